"""Copy a tree that is in use: most of it while it changes, the rest while it stands still.

cp(1) of GNU coreutils does the copying: it knows reflinks, holes, hard links, devices and extended
attributes (an overlay's upper layer is made of all of them).  Here stands what it cannot know: what has
changed since.
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import shutil
import stat
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from labctl.errors import ActionFailed, HostLacks, is_full
from labctl.run import run
from labctl.text import Text
from labctl.wait import wait_until

COPY_SECONDS = 1800.0
SYNC_SECONDS = 60.0
BATCH = 500  # paths of one cp, to stay below ARG_MAX
FICLONE = 0x40049409  # ioctl_ficlone(2)
MARGIN = 64 * 1024**2  # what must stay free next to the copy
# Ended by the kernel with whoever started it: an orphan must not write on into a folder being removed.
# The signal is not sent for a parent that was dead already (prctl(2)), so that is looked at afterwards.
DIE_WITH_PARENT = ("setpriv", "--pdeathsig", "KILL", "sh", "-c", '[ "$PPID" = "$0" ] && exec "$@"')
CP = ("cp", "-a", "--reflink=auto", "--sparse=auto")
REMOVE_SECONDS = 10.0
FULL = "No space left on device"


@dataclass(frozen=True)
class Usage:
    """What a tree holds: bytes on disk, sum of file sizes, number of entries."""

    disk: int
    size: int
    entries: int


@dataclass(frozen=True)
class Changes:
    """What sets a tree apart from its copy; paths relative to it.

    folders and files are to be brought over, gone is to be removed.  disk: bytes that files take.
    """

    folders: tuple[str, ...]
    files: tuple[str, ...]
    gone: tuple[str, ...]
    disk: int

    def __bool__(self) -> bool:
        return bool(self.folders or self.files or self.gone)


def usage(top: Path, names: Collection[str]) -> Usage:
    """What these entries of the folder take; what vanishes meanwhile does not count."""
    disk = size = entries = 0
    seen: set[int] = set()
    for _, info in _walk(top, names):
        entries += 1
        if info.st_ino in seen:
            continue
        if info.st_nlink > 1 and not stat.S_ISDIR(info.st_mode):
            seen.add(info.st_ino)
        disk += info.st_blocks * 512
        size += info.st_size if stat.S_ISREG(info.st_mode) else 0
    return Usage(disk, size, entries)


def require_space(folder: Path, needed: int, what: str, fix: str, *, freed: int = 0) -> None:
    """Raises HostLacks, with the figures, unless so many bytes can be written below the folder.

    freed: bytes that go before that.
    """
    if can_clone(folder):
        needed = 0
    info = os.statvfs(folder)
    free = info.f_bavail * info.f_frsize + freed
    if free < needed + MARGIN:
        raise HostLacks(
            Text("There is no room for {what}.", what=what),
            details=Text(
                "It needs {needed}, and {free} are free for {folder}.",
                needed=format_size(needed + MARGIN),
                free=format_size(free),
                folder=folder,
            ),
            fix=fix,
        )


@contextlib.contextmanager
def on_disk_full(message: str, details: str, fix: str) -> Iterator[None]:
    """Raises HostLacks with these words when the disk runs full in the block."""
    try:
        yield
    except OSError as error:
        if not is_full(error):
            raise
        raise HostLacks(message, details=details, fix=fix) from None


def can_clone(folder: Path) -> bool:
    """Whether files of this folder can share their blocks (Btrfs, XFS, bcachefs)."""
    one, two = folder / ".clone-1", folder / ".clone-2"
    try:
        one.write_bytes(b"x" * 4096)
        with one.open("rb") as source, two.open("wb") as target:
            fcntl.ioctl(target, FICLONE, source.fileno())
        return True
    except OSError:
        return False
    finally:
        for path in (one, two):
            with contextlib.suppress(OSError):
                path.unlink()


def flush(folder: Path) -> None:
    """Write the folder's file system to disk (syncfs(2)). Raises TimedOut."""
    run(["sync", "-f", folder], timeout=SYNC_SECONDS)


def copy_all(top: Path, names: Sequence[str], copy: Path, *, moving: bool = False) -> None:
    """Copy these entries of a folder. moving: it may change meanwhile; what vanishes is left out.

    Raises OSError (ENOSPC), ActionFailed.
    """
    _cp(["-t", copy, "--", *names], top, copy, moving=moving)


def changes(top: Path, names: Collection[str], copy: Path, *, since: float | None) -> Changes:
    """How the entries differ from the copy, by kind, size, owner, mode and time.

    since: seconds since the epoch of a flush() before the copy was made: a file that was changed later is
    to be copied again, whatever it looks like. A write through mmap(2) leaves no other trace: it moves
    the file's times only when it first touches a page after that was written to disk. None: trust looks.
    """
    folders, files, disk = [], [], 0
    wanted = set()
    for path, info in _walk(top, names):
        wanted.add(path)
        if stat.S_ISDIR(info.st_mode):
            if _differs(info, copy / path, since, ("st_mode", "st_uid", "st_gid", "st_mtime_ns")):
                folders.append(path)
        elif _differs(
            info, copy / path, since, ("st_mode", "st_uid", "st_gid", "st_mtime_ns", "st_size", "st_rdev")
        ):
            files.append((info.st_ino, path))
            disk += info.st_blocks * 512
    there = {path for path, _ in _walk(copy, [path.name for path in copy.iterdir()])}
    gone = sorted(there - wanted, key=len, reverse=True)
    # Names of one file stand side by side, so that they go into one cp and stay one file.
    return Changes(tuple(sorted(folders)), tuple(path for _, path in sorted(files)), tuple(gone), disk)


def apply_changes(top: Path, names: Collection[str], copy: Path, found: Changes, *, moving: bool) -> None:
    """Make the copy equal in what differs. moving: the tree may change meanwhile.

    Raises OSError (ENOSPC), ActionFailed.
    """
    for path in found.gone:
        remove(copy / path)
    for path in found.folders:
        if not _is_directory(copy / path):
            remove(copy / path)
            (copy / path).mkdir(mode=0o700)
    for path in found.files:
        if _is_directory(copy / path):
            remove(copy / path)  # a folder made way for a file, or for an overlay's whiteout
    for batch in _batches(top, found.files):
        _cp(["--parents", "--remove-destination", "-t", copy, "--", *batch], top, copy, moving=moving)
    # Last and from the bottom up: every entry made in a folder changes the folder's time.
    for path, info in sorted(_walk(top, names), reverse=True):
        if stat.S_ISDIR(info.st_mode):
            with contextlib.suppress(FileNotFoundError):
                if path in found.folders or (copy / path).lstat().st_mtime_ns != info.st_mtime_ns:
                    _copy_attributes(top / path, info, copy / path)


def remove_tree(top: Path) -> None:
    """Remove a folder; no error when there is none. Waits for a cp that was killed just now to end."""

    def removed() -> bool:
        try:
            force_remove(top)
        except FileNotFoundError:
            return not top.exists()
        except OSError as error:
            if error.errno != errno.ENOTEMPTY:
                raise
            return False
        return True

    wait_until(f"{top} to be removed", removed, timeout=REMOVE_SECONDS, every=0.05)


def force_remove(top: Path) -> None:
    """Remove a folder, also with files that somebody in a node made immutable (chattr(1)). Raises OSError."""
    try:
        shutil.rmtree(top)
    except PermissionError:
        run(["chattr", "-R", "-f", "-i", "-a", top], timeout=REMOVE_SECONDS, check=False)
        shutil.rmtree(top)


def format_size(amount: int) -> str:
    """A number of bytes for people."""
    if amount < 1024**3:
        return f"{amount / 1024**2:.0f} MiB"
    return f"{amount / 1024**3:.1f} GiB"


def _walk(top: Path, names: Iterable[str]) -> Iterator[tuple[str, os.stat_result]]:
    """Every entry below, folders before what they hold; paths relative to top."""
    for name in sorted(names):
        with contextlib.suppress(FileNotFoundError):
            info = (top / name).lstat()
            yield name, info
            if stat.S_ISDIR(info.st_mode):
                yield from _below(f"{top}/{name}", name)


def _below(folder: str, name: str) -> Iterator[tuple[str, os.stat_result]]:
    try:
        entries = os.scandir(folder)
    except (FileNotFoundError, NotADirectoryError):
        return
    with entries:
        for entry in entries:
            try:
                info = entry.stat(follow_symlinks=False)
            except FileNotFoundError:
                continue
            yield f"{name}/{entry.name}", info
            if stat.S_ISDIR(info.st_mode):
                yield from _below(entry.path, f"{name}/{entry.name}")


def _differs(info: os.stat_result, copy: Path, since: float | None, fields: Sequence[str]) -> bool:
    if since is not None and info.st_ctime >= since:
        return True
    try:
        other = copy.lstat()
    except (FileNotFoundError, NotADirectoryError):
        return True
    return any(getattr(info, field) != getattr(other, field) for field in fields)


def _batches(top: Path, files: Sequence[str]) -> Iterator[list[str]]:
    """The paths in portions; the names of one file are never parted."""
    batch, last = list[str](), -1
    for path in files:
        number = _inode(top / path)
        if len(batch) >= BATCH and number != last:
            yield batch
            batch = []
        batch.append(path)
        last = number
    if batch:
        yield batch


def _inode(path: Path) -> int:
    try:
        return path.lstat().st_ino
    except OSError:
        return -1


def _is_directory(path: Path) -> bool:
    return path.is_dir() and not path.is_symlink()


def remove(path: Path) -> None:
    """Remove an entry of whatever kind; no error when there is none."""
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        if _is_directory(path):
            force_remove(path)
        else:
            path.unlink()


def _copy_attributes(source: Path, info: os.stat_result, copy: Path) -> None:
    """Give a folder the owner, mode, extended attributes and times of another."""
    os.chown(copy, info.st_uid, info.st_gid)
    copy.chmod(stat.S_IMODE(info.st_mode))
    wanted = {name: os.getxattr(source, name) for name in os.listxattr(source)}
    for name in os.listxattr(copy):
        if name not in wanted:
            os.removexattr(copy, name)
    for name, value in wanted.items():
        os.setxattr(copy, name, value)
    os.utime(copy, ns=(info.st_atime_ns, info.st_mtime_ns))


def _cp(words: Sequence[str | Path], folder: Path, copy: Path, *, moving: bool) -> None:
    """Only for the main thread: the kernel ends cp with the thread that started it (prctl(2))."""
    whole = [*DIE_WITH_PARENT, str(os.getpid()), *CP, *words]
    result = run(whole, timeout=COPY_SECONDS, cwd=folder, check=False)
    if FULL in result.stderr:
        raise OSError(errno.ENOSPC, FULL, str(copy))
    if not (result.ok or moving):
        raise ActionFailed(Text("A part of the lab could not be copied."), details=result.describe())
