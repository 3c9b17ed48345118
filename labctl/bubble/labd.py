"""The lab's daemon: BMCs, forwarded ports, restarts after a reboot, and faults.

labctl.bubble.init runs it inside the bubble and restarts it.
Run as: python -m labctl.bubble.labd SETTINGS.json HOST_NETWORK_FD CONNECTIONS_FD [LISTENER_FD …]
"""

from __future__ import annotations

import asyncio
import json
import logging
import os
import signal
import socket
import sys
import threading
import time
import traceback
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import lru_cache, partial
from pathlib import Path

from labctl.base import crashes, files
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.run import python_module
from labctl.bubble import daemon, memory_limits, stale_mounts, switch, workers
from labctl.bubble.exits import exits
from labctl.bubble.faults.base import DaemonAccess
from labctl.bubble.faults.server import FaultServer
from labctl.bubble.forward import start_forwarding
from labctl.bubble.hardware import PowerHardware
from labctl.bubble.listeners import fitting
from labctl.bubble.power import BmcPower, PowerSupply
from labctl.bubble.resets import ResetTracer
from labctl.bubble.root import SYSTEM_BUS
from labctl.bubble.settings import BubbleForward, BubbleSettings
from labctl.bubble.write_saver import WriteSaver
from labctl.guest.initiator.loop_devices import detach_orphans
from labctl.host.peers import PeerUidFilter
from labctl.nodes.engine.base import Engine
from labctl.nodes.engine.podman import PodmanEngine
from labctl.nodes.engine.running_container import CGROUPS
from labctl.nodes.storage.base import LIO, TARGET
from labctl.nodes.storage.cut import cut, cut_at_vm_target

log = logging.getLogger("labctl.labd")

APPLIANCE_STARTS_PER_MINUTE = 5
UNMOUNT_SECONDS = 2.0  # the mounts of a container that has exited are normally gone by then


def main() -> int:
    """Start a thread for each of the daemon's tasks, write ready.json, and then forward ports forever."""
    logging.basicConfig(level=logging.INFO, stream=sys.stderr, format="%(asctime)s %(levelname)s %(message)s")
    code_version = daemon.code_version()
    settings = BubbleSettings.load(Path(sys.argv[1]))
    host_network_fd, connections_fd, *listener_fds = map(int, sys.argv[2:])
    has_vms = bool(settings.machines)  # this stored key names only the VMs
    paths = LabPaths(settings.lab, Path(settings.root))
    crashes.clear(paths)
    threading.excepthook = lambda hook: report_crash(paths, "labd", hook.exc_value)
    inherited = [socket.socket(fileno=fd) for fd in listener_fds]
    # The forwarded ports may have changed since these sockets were opened; reuse those that still apply.
    listeners = fitting(settings.listeners, inherited, host_network_fd)
    stop = threading.Event()

    timeout_factor = 1.0 if has_vms else settings.pace  # in a lab with VMs, the factor applies only to them
    containers = PodmanEngine(settings.lab, Path(settings.socket), timeout_factor=timeout_factor)
    engine = _all_machines(settings, containers)
    # With the lio driver, the host logs in to the iSCSI target for the containers; LioKeeper does that.
    iscsi_sessions = None
    if settings.storage == LIO and not has_vms:
        # Imported only if needed: it loads the lab file's model, which is a third of the daemon's memory.
        from labctl.nodes.storage.lio_daemon import LioKeeper

        iscsi_sessions = LioKeeper(Path(settings.root) / "conf", engine, host_network_fd)
        workers.start(iscsi_sessions.watch, stop)

    abort_disk_io = partial(_cut_everywhere, engine) if has_vms else cut
    hardware = PowerHardware(settings, engine, iscsi_sessions, abort_disk_io)
    write_saver = WriteSaver(paths, engine, containers.running_container, settings.machines, settings.pace)
    power_supply = PowerSupply(hardware, write_saver, containers.running_container)
    fault_server = FaultServer(paths, DaemonAccess(engine, power_supply, iscsi_sessions))
    hardware.around_boot = fault_server.booting
    power_supply.resume(settings.addresses)
    # The tracer disconnects a container that resets itself, as if it had lost power.
    reset_tracer = ResetTracer(containers, power_supply, settings.addresses)
    on_start = partial(_on_container_start, containers, reset_tracer, settings.memory_limits or {})
    workers.start(partial(watch_containers, containers, Path(settings.socket), power_supply, on_start), stop)
    if settings.bmcs:
        threading.Thread(target=serve_bmcs, args=(paths, settings, power_supply, stop), daemon=True).start()
    workers.start(fault_server.watch, stop)  # heals expired faults
    if has_vms and SYSTEM_BUS.exists():
        from labctl.bubble import host_sleep

        pause = host_sleep.SleepPause(paths, engine, settings.machines, SYSTEM_BUS.parent)
        workers.start(partial(host_sleep.watch, paths.lab, pause, SYSTEM_BUS), stop)
    # The sockets of `labctl power` and `labctl fault` must listen before ready.json is written.
    switch.serve(paths.power, power_supply)
    fault_server.serve()

    peer_filter = PeerUidFilter(connections_fd, frozenset(settings.callers))
    forwards = list(zip(settings.listeners, listeners, strict=True))
    ready = settings.ready([listener.getsockname()[1] for listener in listeners])
    # With these keys, labctl.bubble.daemon sees whether this daemon is outdated, and when it has restarted.
    files.write(paths.ready, json.dumps(ready | {"code": code_version, "since": time.time_ns()}))
    asyncio.run(serve_forwards(forwards, peer_filter))
    return 0


def report_crash(paths: LabPaths, service: str, error: BaseException | None) -> None:
    """Log and record the crash of one of the daemon's threads.

    The daemon keeps running, because the lab would end if it exited repeatedly. `up` restarts it.
    """
    details = "".join(traceback.format_exception(error))
    _log_crash(service, details)
    # A "lasting" crash is one that stays unrepaired until the daemon restarts.
    if not crashes.lasting(paths):  # the first error is the cause
        reason = error.message if isinstance(error, LabError) else f"{type(error).__name__}: {error}"
        crashes.record(paths, service, reason, details, lasting=True)


@lru_cache(maxsize=16)  # work that is repeated may crash every second, and is logged once
def _log_crash(service: str, details: str) -> None:
    log.error("%s crashed:\n%s", service, details)


def _cut_everywhere(engine: Engine, addresses: Sequence[str]) -> None:
    """Disconnect initiators from the target VM, and from targets that learners run in containers."""
    cut_at_vm_target(engine, addresses)
    cut(addresses)


def _all_machines(settings: BubbleSettings, containers: PodmanEngine) -> Engine:
    """Return the engine that controls all of the lab's machines: containers, VMs, or both."""
    # settings.machines names only the VMs; settings.addresses has every node.
    if not settings.machines:
        return containers
    # Imported late, because only a lab with VMs needs these modules.
    from labctl.nodes.engine.hypervisors import hypervisor_of
    from labctl.nodes.engine.libvirt import LibvirtEngine
    from labctl.nodes.engine.mixed import MixedEngine

    vms = LibvirtEngine(
        hypervisor_of(LabPaths(settings.lab, Path(settings.root))), timeout_factor=settings.pace
    )
    all_nodes_are_vms = set(settings.addresses) <= set(settings.machines)
    if all_nodes_are_vms:
        return vms
    return MixedEngine(containers, vms, settings.machines)


async def serve_forwards(
    forwards: list[tuple[BubbleForward, socket.socket]], peer_filter: PeerUidFilter
) -> None:
    """Forward connections from the listeners in the host's network to the lab.

    SIGHUP restarts the daemon with changed settings (labctl.bubble.daemon).
    """
    argv = python_module("labctl.bubble.labd", *sys.argv[1:])
    asyncio.get_running_loop().add_signal_handler(signal.SIGHUP, os.execv, argv[0], argv)
    servers = [
        await start_forwarding(
            listener, forward.address, forward.port, replace(peer_filter, source=forward.source)
        )
        for forward, listener in forwards
    ]
    await asyncio.Event().wait()  # forever; `servers` keeps them referenced
    del servers


def serve_bmcs(paths: LabPaths, settings: BubbleSettings, supply: PowerSupply, stop: threading.Event) -> None:
    """Answer IPMI for every node until stop is set."""
    from labctl.bubble.bmc.server import serve

    serve(
        settings.bmcs,
        BmcPower(supply),
        stop=stop,
        on_event=log.info,
        on_crash=partial(report_crash, paths, "BMC"),
    )


def _on_container_start(
    engine: PodmanEngine, tracer: ResetTracer, limits_mib: dict[str, int], name: str
) -> None:
    """Begin to watch a started container for a reset by itself, and set or remove its memory limit."""
    tracer.follow(name)
    cgroup_root = "/" / CGROUPS
    try:
        if memory_limits.is_available(cgroup_root) and (container := engine.running_container(name)):
            memory_limits.apply(cgroup_root, container.cgroup_name, limits_mib.get(name))
    except (LabError, OSError) as error:
        log.warning("cannot set the memory limit of %s: %s", name, error)


def watch_containers(
    engine: PodmanEngine,
    podman_socket: Path,
    supply: PowerSupply,
    on_start: Callable[[str], None],
    stop: threading.Event,
) -> None:
    """Tell the power supply of each node that starts or exits, and restart appliances that have failed.

    An appliance is a helper container, such as the iSCSI target. on_start: receives the name of each
    container that is running or starts.
    """
    starts: dict[str, list[float]] = {}

    def started(name: str) -> None:
        with workers.errors_reported():
            on_start(name)
        if name != TARGET:
            supply.notice_start(name)

    while not stop.is_set():
        try:
            for name, code in exits(engine, stop, started):
                log.info("%s went down with exit code %d", name, code)
                stale_mounts.release(podman_socket)
                threading.Timer(UNMOUNT_SECONDS, detach_orphans).start()
                if name == TARGET:
                    # An appliance that was stopped on purpose exits with 0, and stays off.
                    if code != 0 and _may_restart(starts.setdefault(name, [])):
                        engine.start(name)
                else:
                    supply.notice_exit(name)
        except (LabError, OSError) as error:
            log.warning("watching the nodes: %s", error)
            stop.wait(0.5)


def _may_restart(starts: list[float]) -> bool:
    """Whether the rate limit allows another start of an appliance. If so, add that start to `starts`."""
    now = time.monotonic()
    starts[:] = [started for started in starts if started > now - 60]
    if len(starts) >= APPLIANCE_STARTS_PER_MINUTE:
        return False
    starts.append(now)
    return True


if __name__ == "__main__":
    try:
        sys.exit(main())
    finally:
        logging.disable()  # threads outlive a traceback, and init reports the log's last line as the cause
