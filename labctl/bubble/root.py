"""The bubble's root directory: the parts of the host that a lab needs, and its own /dev and resolver."""

from __future__ import annotations

import contextlib
import json
import os
import re
import socket
import threading
from collections.abc import Iterator, Sequence
from pathlib import Path

from labctl.base import syscalls
from labctl.base.resolver import RESOLVER
from labctl.base.threads import ThreadPool
from labctl.bubble import code
from labctl.bubble.settings import BubbleSettings, libvirt_mount_points_file
from labctl.host import own_root, shared_paths

LIBVIRT_ACCOUNTS = ("libvirt-qemu",)  # Debian's; in other families they come with QEMU
LIBVIRT_FOLDERS = ("etc/libvirt", "var/lib/libvirt", "var/cache/libvirt", "var/log/libvirt")
DEVICES = ("null", "zero", "full", "random", "urandom", "tty", "fuse", "net/tun")
HOST_SYSTEM_BUS = Path("/run/dbus/system_bus_socket")
# The same socket in the bubble. At its usual path, libvirtd and podman would use the host's systemd.
SYSTEM_BUS = Path("/run/labctl-system-bus")


class BubbleRoot:
    """Moves PID 1 into the bubble's mount namespace, and holds the host's paths that are mounted there."""

    def __init__(self, settings: BubbleSettings) -> None:
        """Raises OSError. Only a lab with a libvirtd gets /dev/kvm."""
        self.host_namespace = os.open("/proc/self/ns/mnt", os.O_RDONLY)
        devices = dict(_host_devices((*DEVICES, "kvm") if settings.libvirtd else DEVICES))
        resolv_conf = Path("/etc/resolv.conf").resolve()
        # settings.seen is the socket directory of a libvirtd outside the lab, if the VMs run in one.
        needed = [settings.root, settings.seen, *settings.host_paths, *code.host_paths()]
        system_bus = _clone_system_bus() if settings.machines else None  # for labctl.bubble.host_sleep
        self._mounted = {mounted.path: mounted for mounted in own_root.enter(needed)}
        for mount_point, source in settings.fixed_paths.items():
            Path(mount_point).mkdir(parents=True)
            syscalls.bind(source, mount_point)
        if system_bus is not None:
            SYSTEM_BUS.touch()
            syscalls.attach_mounts(system_bus, str(SYSTEM_BUS))
            os.close(system_bus)
        _create_dev(devices)
        _set_resolver(resolv_conf, f"nameserver {RESOLVER}\n" if settings.outside else "# no outside\n")
        self._mounting = threading.Lock()
        self._own_directories = [Path("/run")]
        if settings.libvirtd:
            _private_libvirt(Path(settings.root) / "libvirt")
            _add_libvirt_accounts()
            self._own_directories += [Path("/", name) for name in LIBVIRT_FOLDERS if name.startswith("var/")]

    def serve(self) -> None:
        """Start to answer the requests of labctl.host.shared_paths."""
        listener = socket.socket(socket.AF_UNIX)
        listener.bind(str(shared_paths.SOCKET))
        shared_paths.SOCKET.chmod(0o600)
        listener.listen()
        threading.Thread(target=self._accept, args=(listener,), daemon=True).start()

    def _accept(self, listener: socket.socket) -> None:
        while True:
            # A path on a file server that is down must not hold up the other requests.
            threading.Thread(target=self._answer, args=(listener.accept()[0],), daemon=True).start()

    def _answer(self, connection: socket.socket) -> None:
        """Mount the requested paths, and send the reason for a failure, or nothing."""
        with contextlib.suppress(OSError, ValueError), connection, connection.makefile() as request:
            try:
                self._share(json.loads(request.readline()))
            except OSError as error:
                connection.sendall(os.fsencode(str(error)))

    def _share(self, paths: Sequence[str]) -> None:
        """Mount these paths of the host, also over earlier versions of them. Raises OSError."""
        for path in map(Path, paths):
            if any(path in directory.parents for directory in self._own_directories):
                raise OSError(f"{path} contains directories that the lab has replaced by its own")
        with ThreadPool(1) as thread:  # a new thread, because it does not return from the host's namespace
            opened = thread.submit(self._open_on_host, paths).result()
        with self._mounting:
            for mounted in own_root.mount_all(opened):
                if replaced := self._mounted.get(mounted.path):
                    replaced.close()
                self._mounted[mounted.path] = mounted

    def _open_on_host(self, paths: Sequence[str]) -> list[own_root.HostPath]:
        syscalls.unshare(syscalls.CLONE_FS)
        syscalls.setns(f"/proc/self/fd/{self.host_namespace}", syscalls.CLONE_NEWNS)
        return own_root.open_paths(paths)


def _clone_system_bus() -> int | None:
    """Return an unattached mount of the host's D-Bus socket; None if the host has none."""
    if not HOST_SYSTEM_BUS.is_socket():
        return None
    original = os.open(HOST_SYSTEM_BUS, os.O_PATH)
    try:
        return syscalls.clone_mounts(original)
    finally:
        os.close(original)


def _host_devices(names: Sequence[str]) -> Iterator[tuple[Path, os.stat_result]]:
    for name in names:
        with contextlib.suppress(OSError):  # a device that the host lacks is omitted
            yield Path("/dev", name), Path("/dev", name).stat()


def _create_dev(devices: dict[Path, os.stat_result]) -> None:
    """Fill /dev with only these devices, and without the host's disks and terminals.

    This limits the nodes, because a privileged container gets every device in its engine's /dev.
    """
    for path, status in devices.items():
        path.parent.mkdir(exist_ok=True)
        os.mknod(path, status.st_mode, status.st_rdev)
        path.chmod(status.st_mode)  # in spite of the umask
    for name, target in {"fd": "/proc/self/fd", "stdin": "fd/0", "stdout": "fd/1", "stderr": "fd/2"}.items():
        Path("/dev", name).symlink_to(target)
    Path("/dev/pts").mkdir()
    syscalls.mount("/dev/pts", file_system="devpts", options="newinstance,ptmxmode=0666,mode=620,gid=5")
    Path("/dev/ptmx").symlink_to("pts/ptmx")


def _set_resolver(resolv_conf: Path, content: str) -> None:
    """Give the lab its own resolver configuration. resolv_conf: the real path of the host's."""
    if resolv_conf.exists():
        _cover(resolv_conf, content)
    elif not resolv_conf.is_relative_to("/etc"):  # /etc/resolv.conf is a link, e.g. into the host's /run
        resolv_conf.parent.mkdir(parents=True, exist_ok=True)
        resolv_conf.write_text(content)


def _cover(file: Path, content: str) -> None:
    """Mount a file with this content over one of the host, which stays unchanged."""
    replacement = Path("/run", f"labctl-{file.name}")
    replacement.write_text(content)
    replacement.chmod(0o644)
    syscalls.bind(str(replacement), str(file))


def _private_libvirt(folder: Path) -> None:
    """Mount subdirectories of `folder` as libvirt's standard ones, so it never touches the host's VMs."""
    for name in LIBVIRT_FOLDERS:
        lab_directory, mount_point = folder / name.replace("/", "-"), Path("/", name)
        lab_directory.mkdir(mode=0o755, parents=True, exist_ok=True)
        if name.startswith("etc/") and not mount_point.is_dir():
            # /etc is the host's, so record the new directory for labctl.lab.down to remove.
            labs_directory = folder.parents[1]  # `folder` is LABS/LAB/libvirt
            with libvirt_mount_points_file(labs_directory).open("a") as record:
                record.write(f"{mount_point}\n")
        mount_point.mkdir(mode=0o755, parents=True, exist_ok=True)
        syscalls.bind(str(lab_directory), str(mount_point))


def _add_libvirt_accounts() -> None:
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
            _cover(Path("/etc", name), content + "".join(f"{user}{suffix}\n" for user in missing))
