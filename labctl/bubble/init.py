"""PID 1 of a lab's bubble.

unshare(1) starts it in a new PID namespace. It creates the rest of the bubble (mount, cgroup and network
namespaces), starts the lab's services, and reaps orphans. When it exits for any reason, the
kernel kills every process of the lab, and removes every mount, link and rule with the namespaces.

Run as: python -m labctl.bubble.init SETTINGS.json
"""

from __future__ import annotations

import json
import logging
import os
import signal
import socket
import sys
import time
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from urllib.parse import quote

from labctl.base import crashes, files, syscalls
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.run import run, spawn, succeeds
from labctl.base.threads import ThreadPool
from labctl.bubble import apparmor, code, memory_limits, outside
from labctl.bubble.listeners import listen
from labctl.bubble.network import enable_nat, enter_network_namespace, isolate_internal_networks, make_bridge
from labctl.bubble.root import BubbleRoot
from labctl.bubble.settings import BubbleForward, BubbleSettings
from labctl.bubble.sync_server import SyncServer
from labctl.host import filesystems, own_root
from labctl.host.cgroups import REMOUNTED
from labctl.host.peers import CONNECTIONS
from labctl.nodes.engine import node_disk
from labctl.nodes.engine.sync_filter import start_filtered

log = logging.getLogger("labctl.bubble")

CGROUP = Path("/sys/fs/cgroup")
RESTARTS_PER_MINUTE = 5
ESSENTIAL = frozenset({"podman", "labd", "libvirtd", "wires", "exports"})


def main() -> int:
    """Run as the lab's PID 1: set up its namespaces, then start its services and supervise them.

    The outcome of the setup, an error or the forwarded ports, reaches labctl on the host in ready.json.
    """
    logging.basicConfig(level=logging.INFO, stream=sys.stderr, format="%(asctime)s %(message)s")
    settings_file = Path(sys.argv[1])
    settings = BubbleSettings.load(settings_file)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    try:
        own_root.keep_environment(tuple(settings.environment))
        load_configfs()
        filesystems.load()  # the kernel modules of the file systems that the nodes may mount
        root = BubbleRoot(settings)
        # The host's TCP table, in which the daemon looks up the user who connects to a forwarded port.
        connections = os.open(CONNECTIONS, os.O_RDONLY)
        paths = LabPaths(settings.lab, Path(settings.root))
        enter_cgroup(paths.cgroup, limits_memory=bool(settings.memory_limits))
        policy_namespace = apparmor.create_namespace(paths)
        # The forwarded ports listen on the host, so open them before leaving its network namespace.
        listeners = [(forward, listen(forward.first, forward.last)) for forward in settings.listeners]
        host_network = os.open("/proc/self/ns/net", os.O_RDONLY)
        with ThreadPool(1) as pool:
            # Copy labctl's code for the lab's services while the network is set up.
            installation = pool.submit(code.install)
            enter_network_namespace(settings.subnets)
            for bridge in settings.bridges:
                make_bridge(bridge)
            enable_nat(settings.bridges)
            isolate_internal_networks(settings.bridges, settings.addresses)
            installation.result()
        # The nodes run as root, but share the clock, the kernel modules, the kernel log and raw memory with
        # the host.
        syscalls.drop_capabilities()
        root.serve()
        SyncServer(node_disk.INSIDE).start()
    except Exception as error:  # noqa: BLE001 (labctl on the host reports the error)
        log.error("bubble: %s", error)
        if isinstance(error, LabError) and error.fix:
            tell(settings, {"error": error.message, "fix": error.fix, "code": error.code})
        else:
            tell(settings, {"error": str(error)})
        return 1
    host = HostHandles(host_network, root.host_namespace, connections)
    services = Services(settings, settings_file, listeners, host, policy_namespace)
    services.start_all()
    tell(settings, settings.ready([listener.getsockname()[1] for _, listener in listeners]))
    try:
        return services.reap()
    finally:
        # This also runs at SIGTERM. Processes that wait for a stalled disk would hold up the host's shutdown.
        node_disk.end_stalls(paths.root, node_disk.INSIDE)


def tell(settings: BubbleSettings, what: dict[str, object]) -> None:
    """Report the result of the startup to the host side, in ready.json."""
    files.write(Path(settings.root) / "ready.json", json.dumps(what))


def enter_cgroup(name: Path, *, limits_memory: bool = False) -> None:
    """Move into the cgroup with this name, and mount a cgroup v2 tree that has it as its root.

    The new mount also works on hosts with hybrid cgroups, which have v2, but not at /sys/fs/cgroup. The
    nodes' cgroups are created below this root, and are removed with it.
    """
    run([*REMOUNTED, "true"], timeout=20)  # mounts the whole cgroup v2 tree at CGROUP
    lab_cgroup = CGROUP / name
    lab_cgroup.mkdir(parents=True, exist_ok=True)
    if limits_memory:
        memory_limits.delegate(CGROUP, name)
    (lab_cgroup / "cgroup.procs").write_text("0")  # 0 stands for the process that writes it
    syscalls.unshare(syscalls.CLONE_NEWCGROUP)
    # Mount the tree again, so that it starts at the lab's cgroup. Inside a cgroup namespace, a mount does not
    # change the options of the hierarchy.
    run(["umount", str(CGROUP)], timeout=10)
    run(["mount", "-t", "cgroup2", "cgroup2", str(CGROUP)], timeout=10)
    # cgroup v2 can enable controllers for the children of a cgroup only if it has no processes itself.
    (CGROUP / "init").mkdir(exist_ok=True)
    (CGROUP / "init" / "cgroup.procs").write_text("0")


def load_configfs() -> None:
    """Make configfs's mount point exist: containers can mask it only then (labctl.nodes.engine.container).

    Otherwise it would appear, unmasked, in running nodes when the host loads the module.
    """
    if not Path("/sys/kernel/config").is_dir():
        succeeds(["modprobe", "configfs"], timeout=10)  # a kernel without configfs has no targets


@dataclass(frozen=True)
class HostHandles:
    """Open descriptors of the host's namespaces and of its TCP connection table, for the services."""

    network: int
    mounts: int
    connections: int


class Services:
    """Starts the lab's services, restarts those that exit, and reaps orphaned processes."""

    def __init__(
        self,
        settings: BubbleSettings,
        settings_file: Path,
        listeners: list[tuple[BubbleForward, socket.socket]],
        host: HostHandles,
        policy_namespace: str = "",
    ) -> None:
        """Define the command of each service of the lab, and the file descriptors that it inherits.

        labd is the lab's daemon, outside provides outbound network access, wires connects the VMs of another
        libvirtd to the lab's bridges, and exports serves the disks of VMs on a remote host.
        policy_namespace: the AppArmor namespace for the services that run programs in nodes, if any.
        """
        listener_fds = [listener.fileno() for _, listener in listeners]
        host_namespaces = [f"--mount=/proc/self/fd/{host.mounts}", f"--net=/proc/self/fd/{host.network}"]
        # The host's /proc has other process ids, so the lab's network namespace is passed as a descriptor.
        lab_network = os.open("/proc/self/ns/net", os.O_RDONLY)
        to_outside = [word.replace(outside.LAB_NETWORK, str(lab_network)) for word in settings.outside]
        labd_fds = [host.network, host.connections, *listener_fds]
        # A service with an empty command is not needed in this lab.
        commands: dict[str, list[str]] = {
            "podman": [
                *settings.podman,
                "system",
                "service",
                "--time",
                "0",
                f"unix://{quote(settings.socket)}",
            ],
            "labd": code.command("labctl.bubble.labd", str(settings_file), *map(str, labd_fds)),
            # "outside" needs the host's mounts, because it forwards DNS queries to the server in
            # /etc/resolv.conf (libslirp, get_dns_addr). The lab's own file points back at this service.
            "outside": ["nsenter", *host_namespaces, "--", *to_outside] if to_outside else [],
            "wires": code.command("labctl.bubble.wires", settings.wires) if settings.wires else [],
            "exports": settings.exports,
            "libvirtd": settings.libvirtd,
        }
        self._commands = {name: argv for name, argv in commands.items() if argv}
        self._descriptors = {"labd": labd_fds, "outside": [host.mounts, host.network, lab_network]}
        self._policy_namespaces = dict.fromkeys(("podman", "labd"), policy_namespace)  # AppArmor's
        self._paths = LabPaths(settings.lab, Path(settings.root))
        self._environment = settings.environment
        self._service_by_pid: dict[int, str] = {}
        self._start_times: dict[str, list[float]] = {}

    def start_all(self) -> None:
        for name in self._commands:
            self._start(name)

    def _start(self, name: str) -> None:
        """Start a service, in its AppArmor namespace if it has one, and record its PID and start time."""
        start = partial(
            spawn,
            self._commands[name],
            log_file=self._paths.logs / f"{name}.log",
            env=self._environment,
            pass_fds=self._descriptors.get(name, ()),
        )
        start = partial(apparmor.start_in, self._policy_namespaces.get(name, ""), start)
        # The containers inherit the filter for sync(2) from podman.
        process = start_filtered(node_disk.INSIDE, start) if name == "podman" else start()
        # PID 1 reaps everything itself; Popen must not wait for this child a second time.
        process.returncode = 0
        self._service_by_pid[process.pid] = name
        self._start_times.setdefault(name, []).append(time.monotonic())
        log.info("started %s (%d)", name, process.pid)

    def _record_exit(self, name: str, status: int, *, lasting: bool) -> None:
        """Record a service's crash. status: its exit code, or minus the signal. lasting: it stays down."""
        if status < 0:
            output, reason = "", f"signal {-status} ({signal.strsignal(-status)})"
        else:
            output = files.tail(self._paths.logs / f"{name}.log", crashes.MAX_DETAILS).strip()
            reason = ": ".join([f"exit code {status}", *output.splitlines()[-1:]])
        crashes.record(self._paths, name, reason, output, lasting=lasting)

    def reap(self) -> int:
        """Wait for child processes forever, as PID 1 must, and restart each service that exits.

        A service that keeps failing stays down. If it is essential, this returns the exit code for PID 1,
        which ends the lab.
        """
        while True:
            try:
                pid, status = os.wait()
            except ChildProcessError:  # no process of the lab is left
                return 1
            name = self._service_by_pid.pop(pid, "")
            if not name:  # an orphan, not a service
                continue
            log.info("%s ended with status %d", name, status)
            a_minute_ago = time.monotonic() - 60
            recent_starts = [started for started in self._start_times[name] if started > a_minute_ago]
            gives_up = len(recent_starts) >= RESTARTS_PER_MINUTE
            if name in ESSENTIAL:
                self._record_exit(name, os.waitstatus_to_exitcode(status), lasting=gives_up)
            if gives_up:
                if name not in ESSENTIAL:
                    log.error(
                        "%s ended %d times within a minute; the lab continues without it",
                        name,
                        len(recent_starts),
                    )
                    continue
                log.error("%s ended %d times within a minute; the lab ends", name, len(recent_starts))
                return 1
            self._start(name)


if __name__ == "__main__":
    sys.exit(main())
