"""Copies a directory tree that is in use, incrementally.

GNU cp(1) does the copying, because it handles reflinks, holes, hard links, devices and extended attributes,
all of which occur in an overlay's upper layer. This module finds what changed between two passes.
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

from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, HostLacks, full_disk_details, is_full, reported_full_disk
from labctl.base.run import run
from labctl.base.text import Text
from labctl.base.wait import wait_until

COPY_SECONDS = 1800.0
SYNC_SECONDS = 60.0
BATCH = 500  # paths per cp call, to stay below ARG_MAX
FICLONE = 0x40049409  # ioctl_ficlone(2)
MARGIN = 64 * 1024**2  # bytes that must remain free after the copy
# An orphaned cp must not keep writing to a directory that is being removed. The parent-death signal is not
# sent if the parent has already exited (prctl(2)), so the shell checks that case.
DIE_WITH_PARENT = ("setpriv", "--pdeathsig", "KILL", "sh", "-c", '[ "$PPID" = "$0" ] && exec "$@"')
CP = ("cp", "-a", "--reflink=auto", "--sparse=auto")
REMOVE_SECONDS = 10.0


@dataclass(frozen=True)
class TreeUsage:
    """The size of a tree: allocated bytes, sum of file sizes, and number of entries."""

    disk: int
    size: int
    entries: int


@dataclass(frozen=True)
class TreeChanges:
    """The differences between a tree and its copy, as relative paths.

    folders and files must be copied, gone must be removed. disk: the allocated bytes of files.
    """

    folders: tuple[str, ...]
    files: tuple[str, ...]
    gone: tuple[str, ...]
    disk: int

    def __bool__(self) -> bool:
        return bool(self.folders or self.files or self.gone)


def usage(top: Path, names: Collection[str]) -> TreeUsage:
    """Measure these entries of a directory, ignoring files that disappear meanwhile."""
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
    return TreeUsage(disk, size, entries)


def require_space(folder: Path, needed: int, what: str, fix: str, *, freed: int = 0) -> None:
    """Raise HostLacks unless `needed` bytes can be written to the directory.

    freed: bytes that will be deleted first.
    """
    if can_clone(folder):
        needed = 0
    info = os.statvfs(folder)
    free = info.f_bavail * info.f_frsize + freed
    if free < needed + MARGIN:
        raise HostLacks(
            Text("There is not enough disk space for {what}.", what=what),
            details=Text(
                "Required disk space: {needed}. Available in {folder}: {free}.",
                needed=format_size(needed + MARGIN),
                free=format_size(free),
                folder=folder,
            ),
            fix=fix,
            code="snapshot.no_space",
        )


@contextlib.contextmanager
def on_disk_full(message: str, details: str, fix: str) -> Iterator[None]:
    """Turn a disk-full error in the block into HostLacks with these texts."""
    try:
        yield
    except OSError as error:
        if not is_full(error):
            raise
        details = full_disk_details(error, details)
        raise HostLacks(message, details=details, fix=fix, code="snapshot.disk_full") from None


def can_clone(folder: Path) -> bool:
    """Whether the directory's file system supports reflinks (Btrfs, XFS, bcachefs)."""
    original, clone = folder / ".clone-1", folder / ".clone-2"
    try:
        original.write_bytes(b"x" * 4096)
        with original.open("rb") as source, clone.open("wb") as target:
            fcntl.ioctl(target, FICLONE, source.fileno())
        return True
    except OSError:
        return False
    finally:
        for path in (original, clone):
            with contextlib.suppress(OSError):
                path.unlink()


def flush(folder: Path) -> None:
    """Flush the directory's file system to disk (syncfs(2)). Raises TimedOut."""
    run(["sync", "-f", folder], timeout=SYNC_SECONDS)


def copy_all(top: Path, names: Sequence[str], copy: Path, *, moving: bool = False) -> None:
    """Copy these entries of a directory. Raises OSError (full disk), ActionFailed.

    moving: the source may change during the copy; files that disappear are skipped.
    """
    _cp(["-t", copy, "--", *names], top, copy, moving=moving)


def changes(top: Path, names: Collection[str], copy: Path, *, since: float | None) -> TreeChanges:
    """Compare the entries with their copy by type, size, owner, mode and modification time.

    since: the time of a flush() before the last copy. Files changed after it count as different even if their
    attributes match, because a write through mmap(2) only updates the timestamps when it first dirties a
    clean page. None compares attributes only.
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
    # Sorting by inode puts hard links into the same cp call, which preserves them.
    return TreeChanges(tuple(sorted(folders)), tuple(path for _, path in sorted(files)), tuple(gone), disk)


def apply_changes(top: Path, names: Collection[str], copy: Path, found: TreeChanges, *, moving: bool) -> None:
    """Apply the changes to the copy. Raises OSError (full disk), ActionFailed.

    moving: the source may change during the copy.
    """
    for path in found.gone:
        remove(copy / path)
    for path in found.folders:
        if not _is_directory(copy / path):
            remove(copy / path)
            (copy / path).mkdir(mode=0o700)
    for path in found.files:
        if _is_directory(copy / path):
            remove(copy / path)  # replaced by a file or an overlay whiteout
    for batch in _batches(top, found.files):
        _cp(["--parents", "--remove-destination", "-t", copy, "--", *batch], top, copy, moving=moving)
    # Directories come last and bottom-up, because creating an entry changes its directory's mtime.
    for path, info in sorted(_walk(top, names), reverse=True):
        if stat.S_ISDIR(info.st_mode):
            with contextlib.suppress(FileNotFoundError):
                if path in found.folders or (copy / path).lstat().st_mtime_ns != info.st_mtime_ns:
                    _copy_attributes(top / path, info, copy / path)


def remove_tree(top: Path) -> None:
    """Remove a directory if it exists, retrying while a killed cp is still writing to it."""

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

    wait_until(
        Text("{path} to be removed", path=top), removed, timeout=Deadline.fixed(REMOVE_SECONDS), every=0.05
    )


def force_remove(top: Path) -> None:
    """Remove a directory, including files made immutable on a node (chattr(1)). Raises OSError."""
    try:
        shutil.rmtree(top)
    except PermissionError:
        run(["chattr", "-R", "-f", "-i", "-a", top], timeout=REMOVE_SECONDS, check=False)
        shutil.rmtree(top)


def format_size(amount: int) -> str:
    """Format a number of bytes as MiB or GiB."""
    if amount < 1024**3:
        return f"{amount / 1024**2:.0f} MiB"
    return f"{amount / 1024**3:.1f} GiB"


def _walk(top: Path, names: Iterable[str]) -> Iterator[tuple[str, os.stat_result]]:
    """Yield all entries with paths relative to top, each directory before its content."""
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
    """Split the paths into batches, keeping hard links to one file together."""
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
    """Remove a file or directory if it exists."""
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        if _is_directory(path):
            force_remove(path)
        else:
            path.unlink()


def _copy_attributes(source: Path, info: os.stat_result, copy: Path) -> None:
    """Copy a directory's owner, mode, extended attributes and timestamps."""
    os.chown(copy, info.st_uid, info.st_gid)
    copy.chmod(stat.S_IMODE(info.st_mode))
    wanted = {name: os.getxattr(source, name) for name in os.listxattr(source)}
    for name in os.listxattr(copy):
        if name not in wanted:
            os.removexattr(copy, name)
    for name, value in wanted.items():
        os.setxattr(copy, name, value)
    os.utime(copy, ns=(info.st_atime_ns, info.st_mtime_ns))


def _cp(arguments: Sequence[str | Path], folder: Path, copy: Path, *, moving: bool) -> None:
    """Run cp. The kernel kills it if the calling thread exits (prctl(2))."""
    argv = [*DIE_WITH_PARENT, str(os.getpid()), *CP, *arguments]
    result = run(argv, timeout=COPY_SECONDS, cwd=folder, check=False)
    if full := reported_full_disk(result.stderr, copy):
        raise full
    if not (result.ok or moving):
        raise ActionFailed(
            Text("Some files of the lab could not be copied."),
            details=result.describe(),
            code="snapshot.copy_failed",
        )
