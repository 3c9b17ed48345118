"""PID 1 of a lab's bubble.

unshare(1) starts it in new mount and PID namespaces. It creates the rest of the bubble (cgroup and network
namespaces, a private /run), starts the lab's services, and reaps orphans. When it exits for any reason, the
kernel kills every process of the lab, and removes every mount, link and rule with the namespaces.

Run as: python -m labctl.bubble.init SETTINGS.json
"""

from __future__ import annotations

import contextlib
import json
import logging
import os
import re
import signal
import socket
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from labctl.base import crashes, files, syscalls
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.resolver import RESOLVER
from labctl.base.run import run, spawn, succeeds
from labctl.base.threads import ThreadPool
from labctl.bubble import apparmor, code, memory_limits
from labctl.bubble.listeners import listen
from labctl.bubble.network import enable_nat, enter_network_namespace, isolate_internal_networks, make_bridge
from labctl.bubble.settings import BubbleForward, BubbleSettings, libvirt_mount_points_file
from labctl.host import filesystems
from labctl.host.cgroups import REMOUNTED
from labctl.host.peers import CONNECTIONS
from labctl.nodes.engine import node_disk

log = logging.getLogger("labctl.bubble")

CGROUP = Path("/sys/fs/cgroup")
RESTARTS_PER_MINUTE = 5
ESSENTIAL = frozenset({"podman", "labd", "libvirtd", "wires", "exports"})
LIBVIRT_ACCOUNTS = ("libvirt-qemu",)  # Debian's; in other families they come with QEMU
LIBVIRT_FOLDERS = ("etc/libvirt", "var/lib/libvirt", "var/cache/libvirt", "var/log/libvirt")
DEVICES = ("null", "zero", "full", "random", "urandom", "tty", "fuse", "net/tun")


def main() -> int:
    """Run as the lab's PID 1: set up its namespaces, then start its services and supervise them.

    The outcome of the setup, an error or the forwarded ports, reaches labctl on the host in ready.json.
    """
    logging.basicConfig(level=logging.INFO, stream=sys.stderr, format="%(asctime)s %(message)s")
    settings_file = Path(sys.argv[1])
    settings = BubbleSettings.load(settings_file)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    try:
        host_mounts = enter_mount_namespace()
        # The host's TCP table, in which the daemon looks up the user who connects to a forwarded port.
        connections = os.open(CONNECTIONS, os.O_RDONLY)
        paths = LabPaths(settings.lab, Path(settings.root))
        enter_cgroup(paths.cgroup, limits_memory=bool(settings.memory_limits))
        policy_namespace = apparmor.create_namespace(paths)
        load_configfs()
        filesystems.load()  # the kernel modules of the file systems that the nodes may mount
        private_run_and_dev(settings)
        if settings.libvirtd:
            private_libvirt(Path(settings.root) / "libvirt")
            add_libvirt_accounts(Path(settings.root) / "libvirt")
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
    except Exception as error:  # noqa: BLE001 (labctl on the host reports the error)
        log.error("bubble: %s", error)
        if isinstance(error, LabError) and error.fix:
            tell(settings, {"error": error.message, "fix": error.fix, "code": error.code})
        else:
            tell(settings, {"error": str(error)})
        return 1
    host = HostHandles(host_network, host_mounts, connections)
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


def enter_mount_namespace() -> int:
    """Enter a new mount namespace, and return a file descriptor of the host's."""
    before = os.open("/proc/self/ns/mnt", os.O_RDONLY)
    syscalls.unshare(syscalls.CLONE_NEWNS)
    return before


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


def private_run_and_dev(settings: BubbleSettings) -> None:
    """Hide the host's /run and /dev. Only a lab with a libvirtd gets /dev/kvm."""
    if settings.libvirtd:
        unmount_hugepages()
    private_run(settings)
    private_dev((*DEVICES, "kvm") if settings.libvirtd else DEVICES)


def unmount_hugepages() -> None:
    """Remove the host's hugetlbfs mounts, such as systemd's /dev/hugepages, from our mount namespace.

    libvirtd exits if /proc/mounts lists one that our /dev or /run hides (virFileFindHugeTLBFS() in
    virfile.c), and creates directories in the others (qemuStateInitialize() in qemu_driver.c).
    """
    run(["umount", "--all", "--types", "hugetlbfs", "--lazy", "--no-mtab"], timeout=10, check=False)


def private_run(settings: BubbleSettings) -> None:
    """Mount an empty /run for podman, crun and netavark, and install the lab's resolver configuration.

    These programs keep state about the lab's processes in /run, so it must disappear when the lab stops.
    """
    resolv_conf = Path(os.path.realpath("/etc/resolv.conf"))
    content = f"nameserver {RESOLVER}\n" if settings.outside else "# this lab has no outside\n"
    # settings.seen is the socket directory of a libvirtd outside the lab, if the VMs run in one.
    # Otherwise "/" is a placeholder: it is not below /run, so nothing is mounted for it.
    libvirt_sockets = Path(os.path.realpath(settings.seen)) if settings.seen else Path("/")
    sockets_fd = os.open(libvirt_sockets, os.O_PATH)  # keeps it reachable after the mount hides it
    run(["mount", "-t", "tmpfs", "-o", "mode=0755,size=256m", "labctl", "/run"], timeout=10)
    Path("/run/lock").mkdir()
    if libvirt_sockets.is_relative_to("/run"):
        # The VMs run in the host's libvirtd, and labd needs its socket to control their power.
        libvirt_sockets.mkdir(parents=True)
        run(
            ["mount", "--no-canonicalize", "--bind", f"/proc/self/fd/{sockets_fd}", str(libvirt_sockets)],
            timeout=10,
            pass_fds=[sockets_fd],
        )
    os.close(sockets_fd)
    # If /etc/resolv.conf is a link into /run, create its target. Otherwise mount the lab's file over it.
    if resolv_conf.is_relative_to("/run"):
        resolv_conf.parent.mkdir(parents=True, exist_ok=True)
        resolv_conf.write_text(content)
        return
    lab_resolv_conf = Path(settings.root) / "conf" / "resolv.conf"
    lab_resolv_conf.write_text(content)
    if resolv_conf.exists():
        run(["mount", "--bind", str(lab_resolv_conf), str(resolv_conf)], timeout=10)


def private_dev(devices: Sequence[str]) -> None:
    """Mount a /dev with only these devices, and without the host's disks and terminals.

    This limits the nodes, because a privileged container gets every device in its engine's /dev.
    """
    device_nodes = {}
    for name in devices:
        with contextlib.suppress(OSError):  # a device that the host lacks is omitted
            status = Path("/dev", name).stat()
            device_nodes[name] = (status.st_mode, status.st_rdev)
    run(["mount", "-t", "tmpfs", "-o", "mode=0755,size=1m", "labctl", "/dev"], timeout=10)
    old_umask = os.umask(0)  # so that the devices get the same permissions as on the host
    for name, (mode, number) in device_nodes.items():
        path = Path("/dev", name)
        path.parent.mkdir(exist_ok=True)
        os.mknod(path, mode, number)
    os.umask(old_umask)
    for name, target in {"fd": "/proc/self/fd", "stdin": "fd/0", "stdout": "fd/1", "stderr": "fd/2"}.items():
        Path("/dev", name).symlink_to(target)
    Path("/dev/pts").mkdir()
    devpts_options = "newinstance,ptmxmode=0666,mode=620,gid=5"
    run(["mount", "-t", "devpts", "-o", devpts_options, "devpts", "/dev/pts"], timeout=10)
    Path("/dev/ptmx").symlink_to("pts/ptmx")
    shm = Path("/dev", "shm")
    shm.mkdir()
    run(["mount", "-t", "tmpfs", "-o", "mode=1777", "shm", str(shm)], timeout=10)


def private_libvirt(folder: Path) -> None:
    """Mount subdirectories of `folder` over libvirt's standard ones, so it never touches the host's VMs."""
    for name in LIBVIRT_FOLDERS:
        lab_directory, mount_point = folder / name.replace("/", "-"), Path("/", name)
        lab_directory.mkdir(mode=0o755, parents=True, exist_ok=True)
        if not mount_point.is_dir():
            # This directory is created on the host, so record it for labctl.lab.down to remove.
            mount_point.mkdir(mode=0o755)
            labs_directory = folder.parents[1]  # `folder` is LABS/LAB/libvirt
            with libvirt_mount_points_file(labs_directory).open("a") as record:
                record.write(f"{mount_point}\n")
        run(["mount", "--bind", str(lab_directory), str(mount_point)], timeout=10)


def add_libvirt_accounts(folder: Path) -> None:
    """Add the accounts that libvirtd needs in order to start, although the VMs run as root (qemu.conf).

    They exist only in the bubble. Debian creates them in libvirt-daemon-system, but installing that package
    would also start a libvirtd on the host.
    """
    # What follows an account's name in its line of /etc/passwd and /etc/group; 64055 is its UID and GID.
    entry_suffixes = {"passwd": ":x:64055:64055::/nonexistent:/usr/sbin/nologin", "group": ":x:64055:"}
    for name, suffix in entry_suffixes.items():
        content = Path("/etc", name).read_text()
        missing = [user for user in LIBVIRT_ACCOUNTS if not re.search(rf"(?m)^{user}:", content)]
        if missing:
            # Mount an extended copy over the file, so that the host's own stays unchanged.
            copy = folder / name
            copy.write_text(content + "".join(f"{user}{suffix}\n" for user in missing))
            copy.chmod(0o644)
            run(["mount", "--bind", str(copy), f"/etc/{name}"], timeout=10)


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
        policy_namespace: the AppArmor namespace for podman, if one is needed.
        """
        listener_fds = [listener.fileno() for _, listener in listeners]
        host_namespaces = [f"--mount=/proc/self/fd/{host.mounts}", f"--net=/proc/self/fd/{host.network}"]
        labd_fds = [host.network, host.connections, *listener_fds]
        # A service with an empty command is not needed in this lab.
        commands: dict[str, list[str]] = {
            "podman": [*settings.podman, "system", "service", "--time", "0", f"unix://{settings.socket}"],
            "labd": code.command("labctl.bubble.labd", str(settings_file), *map(str, labd_fds)),
            # "outside" needs the host's mounts, because it forwards DNS queries to the server in
            # /etc/resolv.conf (libslirp, get_dns_addr). The lab's own file points back at this service.
            "outside": ["nsenter", *host_namespaces, "--", *settings.outside] if settings.outside else [],
            "wires": code.command("labctl.bubble.wires", settings.wires) if settings.wires else [],
            "exports": settings.exports,
            "libvirtd": settings.libvirtd,
        }
        self._commands = {name: argv for name, argv in commands.items() if argv}
        self._descriptors = {"labd": labd_fds, "outside": [host.mounts, host.network]}
        self._policy_namespaces = {"podman": policy_namespace}  # AppArmor's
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
        process = apparmor.start_in(self._policy_namespaces.get(name, ""), start)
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
