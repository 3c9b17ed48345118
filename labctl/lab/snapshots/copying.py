"""Copies a directory tree that is in use, incrementally: each pass copies what has changed since the last."""

from __future__ import annotations

import contextlib
import errno
import os
import shutil
import stat
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from labctl.base.context import cancellation
from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, HostLacks, full_disk_details, is_full
from labctl.base.run import run
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.lab.snapshots.entries import ByteRange, clone, copy_attributes, copy_entry, update_file

SYNC_SECONDS = 60.0
MARGIN = 64 * 1024**2  # bytes that must remain free after the copy
REMOVE_SECONDS = 10.0
BLOCK_BYTES = 512  # the unit of st_blocks
# The fields of stat(2) in which an entry and its copy must be equal.
DIRECTORY_FIELDS = ("st_mode", "st_uid", "st_gid", "st_mtime_ns")
FILE_FIELDS = (*DIRECTORY_FIELDS, "st_size", "st_rdev")


@dataclass(frozen=True)
class TreeUsage:
    """The size of a tree: allocated bytes, sum of file sizes, and number of entries."""

    disk: int
    size: int
    entries: int


@dataclass(frozen=True)
class TreeChanges:
    """The differences between a tree and its copy, as relative paths.

    folders and files must be copied, gone must be removed. disk: at most how many bytes must be read.
    ranges: the changed parts of those files for which they are known.
    """

    folders: tuple[str, ...]
    files: tuple[str, ...]
    gone: tuple[str, ...]
    disk: int
    ranges: Mapping[str, Sequence[ByteRange]] = field(default_factory=dict)

    def __bool__(self) -> bool:
        return bool(self.folders or self.files or self.gone)


def usage(top: Path, names: Collection[str]) -> TreeUsage:
    """Return the allocated bytes, total file size and entry count of the entries `names` of a directory.

    Subdirectories are included. Files that disappear meanwhile are ignored.
    """
    disk = size = entries = 0
    hard_linked_inodes: set[int] = set()
    for _, info in walk(top, names):
        entries += 1
        if info.st_ino in hard_linked_inodes:  # the data of hard links counts only once
            continue
        if info.st_nlink > 1 and not stat.S_ISDIR(info.st_mode):
            hard_linked_inodes.add(info.st_ino)
        disk += info.st_blocks * BLOCK_BYTES
        size += info.st_size if stat.S_ISREG(info.st_mode) else 0
    return TreeUsage(disk, size, entries)


def require_space(folder: Path, needed: int, what: str, fix: str, *, freed: int = 0) -> None:
    """Raise HostLacks unless `needed` bytes can be written to the directory.

    freed: bytes that will be deleted first.
    """
    if can_clone(folder):  # a reflink copy shares the blocks of its source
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
    original, copy = folder / ".clone-1", folder / ".clone-2"
    try:
        original.write_bytes(b"x" * 4096)
        with original.open("rb") as source, copy.open("wb") as target:
            return clone(source.fileno(), target.fileno())
    except OSError:
        return False
    finally:
        for path in (original, copy):
            with contextlib.suppress(OSError):
                path.unlink()


def flush(folder: Path) -> None:
    """Flush the directory's file system to disk (syncfs(2)). Raises TimedOut."""
    run(["sync", "-f", folder], timeout=SYNC_SECONDS)


def copy_all(top: Path, names: Sequence[str], copy: Path, *, moving: bool = False) -> None:
    """Copy the entries `names` of the directory `top` into `copy`. Raises OSError (full disk), ActionFailed.

    moving: the source may change during the copy; files that disappear are skipped.
    """
    for name in names:
        with _copy_errors(copy / name, moving=moving):
            (top / name).lstat()  # raises for a missing entry, which walk() would skip
    folders: list[str] = []
    files: list[str] = []
    for path, info in walk(top, names):
        if stat.S_ISDIR(info.st_mode):
            folders.append(path)
        else:
            files.append(path)
    everything = TreeChanges(tuple(folders), tuple(files), gone=(), disk=0)
    apply_changes(top, names, copy, everything, moving=moving)


def changes(
    top: Path,
    names: Collection[str],
    copy: Path,
    *,
    since: float | None,
    tracked: Mapping[Path, Sequence[ByteRange]] | None = None,
) -> TreeChanges:
    """Return the paths to copy and to remove, so that `copy` matches the entries `names` of `top` again.

    Entries are compared recursively by type, size, owner, mode and mtime.
    since: the time of a flush() before the last copy. Files changed after it count as different even if their
    attributes match, because a write through mmap(2) only updates the timestamps when it first dirties a
    clean page. None compares attributes only.
    tracked: for some files, all parts that have changed since the last copy. Their attributes are ignored.
    """
    ranges = {str(file.relative_to(top)): parts for file, parts in (tracked or {}).items()}
    folders, files, bytes_to_copy = [], [], 0
    in_source = set()
    for path, info in walk(top, names):
        in_source.add(path)
        if stat.S_ISDIR(info.st_mode):
            if _differs(info, copy / path, since, DIRECTORY_FIELDS):
                folders.append(path)
        elif path in ranges and (copy / path).exists():
            if ranges[path]:
                files.append(path)
                changed_bytes = sum(end - start for start, end in ranges[path])
                bytes_to_copy += min(changed_bytes, info.st_blocks * BLOCK_BYTES)
        elif _differs(info, copy / path, since, FILE_FIELDS):
            files.append(path)
            bytes_to_copy += info.st_blocks * BLOCK_BYTES
    in_copy = {path for path, _ in walk(copy, [entry.name for entry in copy.iterdir()])}
    gone = sorted(in_copy - in_source, key=len, reverse=True)  # a directory's content before the directory
    return TreeChanges(tuple(folders), tuple(files), tuple(gone), bytes_to_copy, ranges)


def apply_changes(top: Path, names: Collection[str], copy: Path, found: TreeChanges, *, moving: bool) -> None:
    """Update `copy`, a copy of the entries `names` of the directory `top`, with the differences in `found`.

    moving: the source may change during the copy, so errors other than a full disk are ignored.
    Raises OSError (full disk), ActionFailed.
    """
    for path in found.gone:
        remove(copy / path)
    for path in found.folders:
        with _copy_errors(copy / path, moving=moving):
            if not _is_directory(copy / path):
                remove(copy / path)  # a file or a symlink may have had this name
                (copy / path).mkdir(mode=0o700)
    _copy_files(top, found, copy, moving=moving)
    # The directories' attributes come last, because creating an entry changes its directory's mtime.
    changed = set(found.folders)
    for path, info in walk(top, names):
        if stat.S_ISDIR(info.st_mode) and _is_directory(copy / path):
            with _copy_errors(copy / path, moving=moving):
                if path in changed or (copy / path).lstat().st_mtime_ns != info.st_mtime_ns:
                    copy_attributes(top / path, info, copy / path)


def remove_tree(top: Path) -> None:
    """Remove a directory if it exists, retrying while a killed process is still writing to it."""

    def removed() -> bool:
        """Try once to remove the directory. Returns False if its content has changed meanwhile."""
        try:
            force_remove(top)
        except FileNotFoundError:  # either the directory or only one of its entries has vanished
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


def walk(top: Path, names: Iterable[str]) -> Iterator[tuple[str, os.stat_result]]:
    """Yield all entries with paths relative to top, each directory before its content."""
    for name in sorted(names):
        with contextlib.suppress(FileNotFoundError):
            info = (top / name).lstat()
            yield name, info
            if stat.S_ISDIR(info.st_mode):
                yield from _walk_below(f"{top}/{name}", name)


def _walk_below(folder: str, name: str) -> Iterator[tuple[str, os.stat_result]]:
    """Yield the entries below a directory, with `name` as the prefix of their paths."""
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
                yield from _walk_below(entry.path, f"{name}/{entry.name}")


def _differs(info: os.stat_result, copy: Path, since: float | None, fields: Sequence[str]) -> bool:
    """Whether an entry has changed after `since`, is missing in the copy, or differs in these stat fields."""
    if since is not None and info.st_ctime >= since:
        return True
    try:
        other = copy.lstat()
    except (FileNotFoundError, NotADirectoryError):
        return True
    return any(getattr(info, field) != getattr(other, field) for field in fields)


def _copy_files(top: Path, found: TreeChanges, copy: Path, *, moving: bool) -> None:
    """Copy the changed files from `top` to `copy`. Hard links among them stay hard links.

    moving: the source may change during the copy, so errors other than a full disk are ignored.
    """
    first_copies: dict[tuple[int, int], Path] = {}  # of the files with several links, by the source's inode
    for path in found.files:
        cancellation().check()  # raises if the operation has been cancelled
        source, target = top / path, copy / path
        with _copy_errors(target, moving=moving):
            info = source.lstat()
            if _is_unshared_file(info) and _try_update(source, target, found.ranges.get(path)):
                continue
            inode = (info.st_dev, info.st_ino)
            remove(target)  # also a directory that a file or an overlay whiteout has replaced
            if inode in first_copies:
                os.link(first_copies[inode], target, follow_symlinks=False)
            else:
                _copy_or_remove(source, target)
                if info.st_nlink > 1:
                    first_copies[inode] = target


def _is_unshared_file(info: os.stat_result) -> bool:
    """Whether an entry is a regular file without further hard links."""
    return stat.S_ISREG(info.st_mode) and info.st_nlink == 1


def _try_update(source: Path, target: Path, ranges: Sequence[ByteRange] | None) -> bool:
    """Update the earlier copy of a file in place. Returns False if the file needs a new copy.

    That is also the case if the update fails, e.g. because the file system cannot punch holes.
    """
    try:
        if not _is_unshared_file(target.lstat()):
            return False
        update_file(source, target, ranges)
    except OSError:
        return False
    return True


def _copy_or_remove(source: Path, target: Path) -> None:
    """Copy an entry, and leave no incomplete copy, of which a later pass would update only some parts."""
    try:
        copy_entry(source, target)
    except OSError:
        remove(target)
        raise


@contextlib.contextmanager
def _copy_errors(target: Path, *, moving: bool) -> Iterator[None]:
    """Handle the errors of copying one entry.

    A full disk raises OSError. Other errors raise ActionFailed, but are ignored if the source is still in use
    (`moving`), because a later pass copies the entry again.
    """
    try:
        yield
    except OSError as error:
        if is_full(error):
            raise OSError(error.errno, error.strerror, str(target)) from None
        if not moving:
            raise ActionFailed(
                Text("Some files of the lab could not be copied."),
                details=f"{target}: {error}",
                code="snapshot.copy_failed",
            ) from None


def _is_directory(path: Path) -> bool:
    return path.is_dir() and not path.is_symlink()


def remove(path: Path) -> None:
    """Remove a file or directory if it exists."""
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        if _is_directory(path):
            force_remove(path)
        else:
            path.unlink()
