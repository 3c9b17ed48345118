"""Installs the tar archive on standard input, whole or not at all.  argv: main()'s arguments as JSON.

This is the target of a copy, in a node or on the host (labctl.lab.copying). Each new file or directory is
written under a temporary name beside its place. Once the archive is complete and on the disk, they are
renamed. So after a power loss at any moment, a file has its old or its new content.
"""

from __future__ import annotations

import contextlib
import errno
import json
import os
import shutil
import signal
import stat
import sys
import tarfile
from collections.abc import Collection, Iterator
from typing import IO, cast

CHUNK_BYTES = 64 * 1024
WRITE_BACK_BYTES = 2 * 1024**2
# More files are synced with their whole file system, because each fsync(2) waits for the disk. Fewer are not,
# because that also saves the writes that a user's test expects a power loss to discard.
MAX_SINGLE_SYNCS = 100
TEMPORARY = ".labctl-copy."
XATTR = "SCHILY.xattr."  # send_files.py

Parts = tuple[str, ...]
"""The components of a path below the target directory."""


class StagedCopy:
    """The entries of an archive, under temporary names until commit().

    trusted: follow the target's links to directories. On the host, a node could have put them there.
    owners: take the owners from the archive, and also apply its owners and modes to existing directories.
    Otherwise a new file is root's, and a replaced one keeps its owner.
    """

    def __init__(self, directory: str, *, trusted: bool, owners: bool) -> None:
        self._is_trusted, self._takes_owners = trusted, owners
        self._places: dict[Parts, str] = {}  # where each entry is now
        self._existing: dict[Parts, str] = {}  # the directories that the archive is merged into
        self._created: dict[Parts, tarfile.TarInfo] = {}  # the new directories
        self._renames: dict[str, str] = {}  # the temporary path of each final one
        self._files: set[str] = set()
        with open("/proc/sys/kernel/random/boot_id") as boot_id:
            self._of_machine = f"{TEMPORARY}{os.uname().nodename}."
            self._boot = boot_id.read(8)
        self._enter((), directory)

    def _enter(self, parts: Parts, directory: str) -> None:
        """Merge into an existing directory. Remove what a copy has left there when the power failed."""
        self._existing[parts] = directory
        for name in os.listdir(directory):
            is_of_machine = name.rsplit(".", 2)[0] + "." == self._of_machine
            if is_of_machine and not name.startswith(self._of_machine + self._boot):
                # A node of another lab can have this name and directory. Its copy must fail, not lose files.
                with contextlib.suppress(OSError):
                    os.rename(os.path.join(directory, name), doomed := os.path.join(directory, f"{name}~"))
                    remove(doomed)

    def add(self, parts: Parts, entry: tarfile.TarInfo, content: IO[bytes] | None, linked: Parts) -> None:
        """Write an entry. linked: the earlier entry that it is a hard link to, if it is one."""
        for length in range(1, len(parts)):
            if parts[:length] not in self._existing and parts[:length] not in self._created:
                implied = tarfile.TarInfo()
                implied.mode, implied.mtime = 0o755, entry.mtime
                self._add_directory(parts[:length], implied)
        if entry.isdir():
            self._add_directory(parts, entry)
            if self._takes_owners and parts in self._existing:
                self._set_attributes(self._existing[parts], entry, None)
        elif not entry.ischr() and not entry.isblk():
            self._add_file(parts, entry, content, linked)

    def _add_directory(self, parts: Parts, entry: tarfile.TarInfo) -> None:
        if parts in self._existing:
            return
        if parts not in self._created:
            old = self._old_status(parts)
            if parts in self._places or (old and not self._is_directory(parts, old)):
                raise failure(errno.ENOTDIR)
            if old:
                self._enter(parts, self._final_path(parts))
                return
            os.mkdir(self._place(parts), 0o700)
        self._created[parts] = entry

    def _is_directory(self, parts: Parts, status: os.stat_result) -> bool:
        return os.path.isdir(self._final_path(parts)) if self._is_trusted else stat.S_ISDIR(status.st_mode)

    def _add_file(
        self, parts: Parts, entry: tarfile.TarInfo, content: IO[bytes] | None, linked: Parts
    ) -> None:
        old = None if parts in self._existing else self._old_status(parts)
        if parts in self._existing or parts in self._created or (old and stat.S_ISDIR(old.st_mode)):
            raise failure(errno.EISDIR)
        if entry.islnk() and (linked not in self._places or linked == parts):
            raise failure(errno.ENOENT)
        if parts in self._places:  # the archive has a later version
            self._files.discard(self._places[parts])
            os.unlink(self._places.pop(parts))
        path = self._place(parts)
        if entry.islnk():
            os.link(self._places[linked], path, follow_symlinks=False)
        elif entry.issym():
            os.symlink(entry.linkname, path)
        elif content is None:
            os.mkfifo(path, entry.mode & 0o777)
        else:
            with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
                write_content(content, file)
                self._set_attributes(file.fileno(), entry, old if old and stat.S_ISREG(old.st_mode) else None)
            self._files.add(path)

    def _final_path(self, parts: Parts) -> str:
        return os.path.join(self._existing[parts[:-1]], parts[-1])

    def _old_status(self, parts: Parts) -> os.stat_result | None:
        """The status of what an entry replaces; None if nothing is there."""
        if parts[:-1] in self._existing:
            with contextlib.suppress(FileNotFoundError):
                return os.lstat(self._final_path(parts))
        return None

    def _place(self, parts: Parts) -> str:
        """Choose where to write an entry. In a new directory, it needs no temporary name of its own."""
        if directory := self._existing.get(parts[:-1]):
            path = os.path.join(directory, f"{self._of_machine}{self._boot}.{os.urandom(8).hex()}")
            self._renames[self._final_path(parts)] = path
        else:
            path = os.path.join(self._places[parts[:-1]], parts[-1])
        self._places[parts] = path
        return path

    def _set_attributes(self, file: int | str, entry: tarfile.TarInfo, old: os.stat_result | None) -> None:
        owner = (old.st_uid, old.st_gid) if old else None
        owner = (entry.uid, entry.gid) if self._takes_owners else owner
        uid, gid = owner or (os.geteuid(), os.getegid())
        # As with cp(1), a program does not gain the rights of another owner.
        lost = (stat.S_ISUID if uid != entry.uid else 0) | (stat.S_ISGID if gid != entry.gid else 0)
        with contextlib.suppress(PermissionError):  # FAT has neither modes nor owners
            if owner:
                os.chown(file, uid, gid)
        with contextlib.suppress(PermissionError):
            os.chmod(file, entry.mode & ~lost if entry.isreg() else entry.mode)
            os.utime(file, (entry.mtime, entry.mtime))
        for key, value in entry.pax_headers.items():
            if key.startswith((f"{XATTR}user.", f"{XATTR}security.capability")):
                with contextlib.suppress(OSError):  # the file system has none
                    os.setxattr(file, key.removeprefix(XATTR), os.fsencode(value))

    def save(self) -> None:
        """Complete the new directories, and write everything to the disk."""
        for parts, entry in reversed(self._created.items()):
            entry.type = tarfile.DIRTYPE
            self._set_attributes(self._places[parts], entry, None)
        self._sync([*self._files, *(self._places[parts] for parts in self._created)])

    def commit(self) -> None:
        changed = {os.path.dirname(final) for final in self._renames}
        for final, temporary in list(self._renames.items()):
            with reported_as(final):
                replace(temporary, final)
            del self._renames[final]
        self._sync(changed)

    def discard(self) -> None:
        for temporary in self._renames.values():
            remove(temporary)

    def _sync(self, paths: Collection[str]) -> None:
        if len(paths) <= MAX_SINGLE_SYNCS:
            for path in paths:
                sync(path)
        else:
            for directory in {os.stat(path).st_dev: path for path in self._existing.values()}.values():
                sync_file_system(directory)


class ForwardInput:
    """The standard input as a file that seeks only forwards. tarfile's own stream copies all data thrice."""

    def __init__(self) -> None:
        self._position = 0

    def read(self, size: int) -> bytes:
        data = sys.stdin.buffer.read(size)
        self._position += len(data)
        return data

    def tell(self) -> int:
        return self._position

    def seek(self, position: int) -> None:
        while self._position < position and self.read(min(position - self._position, CHUNK_BYTES)):
            pass


def open_archive(*, is_users: bool) -> tarfile.TarFile:
    """A user's archive may be compressed; that of send_files.py is not."""
    if is_users:
        return tarfile.open(fileobj=sys.stdin.buffer, mode="r|*", bufsize=CHUNK_BYTES)
    return tarfile.TarFile(fileobj=cast("IO[bytes]", ForwardInput()))


def write_content(content: IO[bytes], file: IO[bytes]) -> None:
    """Have the disk write a large file while the rest arrives (POSIX_FADV_DONTNEED in posix_fadvise(2))."""
    started = written = 0
    while chunk := content.read(CHUNK_BYTES):
        written += file.write(chunk)
        if written - started >= WRITE_BACK_BYTES:
            os.posix_fadvise(file.fileno(), started, written - started, os.POSIX_FADV_DONTNEED)
            started = written
    file.flush()


def replace(temporary: str, final: str) -> None:
    try:
        os.rename(temporary, final)
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        # A mount point, such as a container's /etc/resolv.conf, can only be overwritten.
        shutil.copyfile(temporary, final)
        sync(final)
        os.unlink(temporary)


def remove(path: str) -> None:
    with contextlib.suppress(OSError):
        if stat.S_ISDIR(os.lstat(path).st_mode):
            shutil.rmtree(path)
        else:
            os.unlink(path)


def sync(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    except OSError as error:
        if error.errno != errno.EINVAL:  # some file systems cannot sync a directory
            raise
    finally:
        os.close(descriptor)


def sync_file_system(directory: str) -> None:
    import ctypes  # slow to import, and rarely needed

    descriptor = os.open(directory, os.O_RDONLY)
    try:
        if ctypes.CDLL(None, use_errno=True).syncfs(descriptor) != 0:
            raise failure(ctypes.get_errno())
    finally:
        os.close(descriptor)


def failure(number: int) -> OSError:
    return OSError(number, os.strerror(number))


@contextlib.contextmanager
def reported_as(path: str) -> Iterator[None]:
    """Have an error name the path that the user knows, instead of a temporary one."""
    try:
        yield
    except OSError as error:
        raise OSError(error.errno, error.strerror, path) from None


def parts_of(name: str) -> Parts:
    parts = tuple(part for part in name.split("/") if part not in ("", "."))
    if ".." in parts:
        raise OSError(errno.EINVAL, "The path leads out of the target", name)
    return parts


def destination(target: str, name: str, *, is_directory: bool) -> tuple[str, Parts]:
    """Return an existing directory, and the name that the source gets in it, by the rules of cp(1)."""
    if os.path.isdir(target):
        return target, parts_of(name)
    if target.endswith("/") and not is_directory:
        raise failure(errno.ENOTDIR if os.path.exists(target.rstrip("/")) else errno.ENOENT)
    if os.path.exists(target) and not os.path.isfile(target):
        raise OSError(errno.EINVAL, "Not a regular file or directory")
    directory, name = os.path.split(os.path.realpath(target))
    return directory, (name,)


def main(target: str, name: str | None, *, trusted: bool, owners: bool = False) -> None:
    """name: that of the source, which is the archive's first entry; None to unpack an archive into target."""
    with open_archive(is_users=name is None) as archive:
        directory, top = target, Parts()
        with reported_as(target):
            if name is not None:
                first = archive.next()
                is_directory = first is not None and first.isdir()
                directory, top = destination(target, name, is_directory=is_directory)
            copy = StagedCopy(directory, trusted=trusted, owners=owners)
        skipped = len(parts_of(name or ""))
        try:
            for entry in archive:
                parts = top + parts_of(entry.name)[skipped:]
                linked = top + parts_of(entry.linkname)[skipped:] if entry.islnk() else ()
                with reported_as(os.path.join(directory, *parts)):
                    copy.add(parts, entry, archive.extractfile(entry) if entry.isreg() else None, linked)
            # tarfile stops silently at a missing or damaged header. An archive ends with two blocks of zeros.
            if archive.fileobj.read(tarfile.BLOCKSIZE) != bytes(tarfile.BLOCKSIZE):
                raise tarfile.ReadError("unexpected end of data")
            with reported_as(target):
                copy.save()
                os.write(1, b"\n")  # this fails if the caller has given up, e.g. on a stalled disk
            copy.commit()
        finally:
            copy.discard()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("Terminated"))  # so that it cleans up
    try:
        main(**json.loads(sys.argv[1]))
    except OSError as error:
        sys.exit(f"{error.filename}: {error.strerror}" if error.filename else str(error))
    except tarfile.TarError as error:
        sys.exit(f"Not a complete tar archive: {error}")
