"""A root directory that has only listed parts of the host, for the bubble and the image store.

Each part keeps the path that it has on the host (docs/adr/0094-listed-root.md). Every call of the image
store imports this module, so it avoids pathlib and other slow imports.
"""

from __future__ import annotations

import contextlib
import os
import stat
from collections.abc import Iterable, Iterator

from labctl.base import syscalls

# The host's programs and their settings. Nix, Guix and Homebrew keep their libraries outside /usr.
SYSTEM = (
    "/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/libx32", "/etc", "/sys",
    "/nix", "/gnu", "/home/linuxbrew", "/var/lib/ca-certificates", "/var/lib/containers/sigstore",
)  # fmt: skip
PODMAN_SETTINGS = ("/etc/containers", "/usr/share/containers")
# Of these, the new root has only what concerns registries: mirrors, authorities, logins and the signature
# policy. So it lacks the host's containers.conf, storage.conf, mounts.conf and OCI hooks.
REGISTRY_SETTINGS = ("registries", "certs", "auth.json", "policy.json")
DIRECTORIES = {"/proc": 0o555, "/dev/shm": 0o1777, "/run/lock": 0o755, "/tmp": 0o1777, "/var/tmp": 0o1777}  # noqa: S108
VARIABLES = ("PATH", "HOME", "LD_LIBRARY_PATH", "LC_ALL", "LANGUAGE", "LABCTL_")
INSTALLED = ("lib", "lib64", "libexec", "share", "etc")  # beside a program's directory
# Variables that are meant for a lab file, and may be secrets. labctl.base.callers would be slow to import.
PASSED_PREFIX = "LABCTL_CALLER_"
SELINUX_LABEL = "security.selinux"  # an extended attribute, see xattr(7)
MAX_LINKS = 40  # as in path_resolution(7)


class HostPath:
    """A file or directory of the host with all mounts below it, ready to be mounted in another root.

    While it is open, the host's umount(8) fails with "target is busy". Otherwise it would succeed, although
    the other mount keeps the disk in use. Create it in the host's mount namespace. Raises OSError.
    """

    def __init__(self, path: str) -> None:
        self._links, self.path = _follow_links(path)
        self._link_labels = {link: _label_of(link) for link, _ in self._links}
        self._original = os.open(self.path, os.O_PATH)
        self._tree = syscalls.clone_mounts(self._original)

    def mount(self) -> bool:
        """Mount it under its own path, and create the links to it. False if it is there already."""
        for link, target in self._links:
            if not os.path.lexists(link):
                os.makedirs(os.path.dirname(link), exist_ok=True)
                os.symlink(target, link)
                _set_label(link, self._link_labels[link])
        original = os.fstat(self._original)
        with contextlib.suppress(FileNotFoundError):
            if os.path.samestat(os.stat(self.path), original):
                return False
        with contextlib.suppress(OSError):  # an earlier version, which the host has replaced
            syscalls.detach_mount(self.path)
        if stat.S_ISDIR(original.st_mode):
            os.makedirs(self.path, exist_ok=True)
        elif not os.path.exists(self.path):
            os.makedirs(os.path.dirname(self.path), exist_ok=True)
            os.mknod(self.path)
        syscalls.attach_mounts(self._tree, self.path)
        # The host's unmounts must arrive here, and nothing that is mounted here may reach the host.
        syscalls.mount(self.path, flags=syscalls.MS_REC | syscalls.MS_SLAVE)
        return True

    def close(self) -> None:
        os.close(self._tree)
        os.close(self._original)


def _follow_links(path: str) -> tuple[list[tuple[str, str]], str]:
    """Return the symbolic links on the way to a file, each with its target, and the file's real path."""
    links: list[tuple[str, str]] = []
    real, remaining = "/", path.split("/")
    while remaining and len(links) <= MAX_LINKS:
        step = os.path.normpath(os.path.join(real, remaining.pop(0)))
        if os.path.islink(step):
            target = os.readlink(step)
            links.append((step, target))
            remaining = [*target.split("/"), *remaining]
            real = "/" if target.startswith("/") else real
        else:
            real = step
    return links, real


def _label_of(path: str) -> bytes:
    """Return the SELinux label of a directory or of a link itself; empty on a host without SELinux."""
    with contextlib.suppress(OSError):
        return os.getxattr(path, SELINUX_LABEL, follow_symlinks=False)
    return b""


def _set_label(path: str, label: bytes) -> None:
    """Give a part of the new root the label that it has on the host.

    What a user creates on a tmpfs is user_tmp_t (userdom_manage_tmp_role in Fedora's policy). A confined
    program, such as the nft that netavark starts, could neither search such a root nor follow its /lib64.
    """
    if label:
        with contextlib.suppress(OSError):  # a policy may refuse it, and unconfined programs need no label
            os.setxattr(path, SELINUX_LABEL, label, follow_symlinks=False)


def open_paths(paths: Iterable[str]) -> list[HostPath]:
    """Open those of these paths that exist and can be shared, each directory before its content."""
    opened = [HostPath(path) for path in dict.fromkeys(paths) if _can_share(path)]
    return sorted(opened, key=lambda host_path: host_path.path)


def _can_share(path: str) -> bool:
    if not (os.path.isabs(path) and os.path.exists(path)):
        return False
    real = os.path.realpath(path)
    # The host's versions of these would hide the new root's own, or give the nodes its devices.
    is_own = real in ("/", "/run") or f"{real}/".startswith(("/proc/", "/dev/"))
    return not is_own or real.startswith("/dev/shm/")  # noqa: S108


def mount_all(paths: Iterable[HostPath]) -> Iterator[HostPath]:
    """Mount these paths. Yields those that were missing, which must stay open, and closes the others."""
    for path in paths:
        if path.mount():
            yield path
        else:
            path.close()


def enter(paths: Iterable[str], *, devices: HostPath | None = None) -> list[HostPath]:
    """Enter a new mount namespace, whose root has the host's SYSTEM and these paths. Raises OSError.

    Call it as PID 1 of a new PID namespace, before any thread starts.
    devices: the host's /dev. Without it, /dev has no devices.
    """
    system, registry_settings, listed = map(open_paths, (SYSTEM, _registry_settings(), paths))
    root_label = _label_of("/")
    syscalls.unshare(syscalls.CLONE_NEWNS)
    syscalls.replace_root()
    umask = os.umask(0)
    for directory, mode in DIRECTORIES.items():
        os.makedirs(os.path.dirname(directory), mode=0o755, exist_ok=True)
        os.mkdir(directory, mode)
    os.umask(0o022)
    os.symlink("../run", "/var/run")
    syscalls.mount("/proc", file_system="proc", flags=syscalls.MS_NOSUID | syscalls.MS_NODEV)
    mounted = list(mount_all([*system, devices] if devices else system))
    # podman keeps its locks there. Of two podmans that share them and differ in num_locks, one fails.
    syscalls.mount("/dev/shm", file_system="tmpfs")  # noqa: S108
    for directory in filter(os.path.isdir, PODMAN_SETTINGS):
        syscalls.mount(directory, file_system="tmpfs", options="mode=0755")
    mounted += mount_all([*listed, *registry_settings])
    _set_label("/", root_label)  # last, or /run, /tmp and /dev would derive their labels from it
    os.umask(umask)
    return mounted


def _registry_settings() -> Iterator[str]:
    for directory in filter(os.path.isdir, PODMAN_SETTINGS):
        yield from (
            f"{directory}/{name}" for name in os.listdir(directory) if name.startswith(REGISTRY_SETTINGS)
        )


def keep_environment(more: tuple[str, ...] = ()) -> None:
    """Remove this process's environment variables, except VARIABLES and `more`, which are prefixes."""
    for name in list(os.environ):
        if not name.startswith(VARIABLES + more) or name.startswith(PASSED_PREFIX):
            del os.environ[name]


def paths_named_in(words: Iterable[str]) -> Iterator[str]:
    """The paths in arguments for podman, as in `--file=PATH` or `dir:PATH`. All are taken for the host's.

    A file that does not exist yet may be an output, so the nearest directory above it is returned.
    """
    for word in words:
        pieces = word.translate(str.maketrans("=:,@+]", "\0" * 6)).split("\0")
        for path in (word, *pieces, *(part for piece in pieces for part in piece.split())):
            existing = path
            while existing.startswith("/") and not os.path.lexists(existing):
                existing = os.path.dirname(existing)
            if existing.startswith("/") and existing.strip("/"):
                yield existing


def installations(programs: Iterable[str]) -> Iterator[str]:
    """The directories that these programs need, such as /opt/conda/lib for /opt/conda/bin/podman.

    programs: paths, or names to look for on PATH. A link and its target may be in different installations.
    """
    for program in programs:
        candidates = (os.path.join(directory, program) for directory in os.get_exec_path())
        for found in filter(os.path.isfile, candidates):  # a wrapper may start the next one
            yield found
            directory = os.path.dirname(os.path.realpath(found))
            yield directory
            if os.path.basename(directory) in ("bin", "sbin"):
                yield from (f"{os.path.dirname(directory)}/{name}" for name in INSTALLED)
