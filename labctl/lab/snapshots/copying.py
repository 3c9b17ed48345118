"""Measures, walks and removes directory trees, and checks the disk space for their copies."""

from __future__ import annotations

import contextlib
import errno
import os
import shutil
import stat
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from labctl.base.deadline import Deadline
from labctl.base.errors import HostLacks, full_disk_details, is_full
from labctl.base.run import run
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.lab.snapshots.entries import clone

SYNC_SECONDS = 60.0
MARGIN = 64 * 1024**2  # bytes that must remain free after the copy
REMOVE_SECONDS = 10.0
BLOCK_BYTES = 512  # the unit of st_blocks


@dataclass(frozen=True)
class TreeUsage:
    """The size of a tree: allocated bytes, sum of file sizes, and number of entries."""

    disk: int
    size: int
    entries: int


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


def is_directory(path: Path) -> bool:
    return path.is_dir() and not path.is_symlink()


def remove(path: Path) -> None:
    """Remove a file or directory if it exists."""
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        if is_directory(path):
            force_remove(path)
        else:
            path.unlink()
