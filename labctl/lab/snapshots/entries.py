"""Copies single directory entries exactly, including every kind that an overlay's upper layer can have.

That includes whiteouts (devices), opaque directories and capabilities (extended attributes), and sockets.
shutil copies no special files, holes or owners, and the cp(1) of uutils fails on a socket with a long path.
"""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import stat
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from labctl.base import syscalls
from labctl.base.context import cancellation

FICLONE = 0x40049409  # ioctl_ficlone(2)
CHUNK = 64 * 1024**2  # bytes between two checks for a cancellation
COMPARED_BYTES = 128 * 1024  # at a time, so that they stay in the CPU's cache
# The kernel manages these, and may refuse to change them.
KERNEL_XATTRS = frozenset({"security.selinux", "security.evm"})


class ByteRange(NamedTuple):
    """A part of a file. The byte at `end` does not belong to it."""

    start: int
    end: int


def copy_entry(source: Path, copy: Path) -> None:
    """Copy anything but a directory to a name that does not exist. Raises OSError.

    The modification time is read first and set last, so an incomplete copy differs from its source.
    """
    info = source.lstat()
    if stat.S_ISREG(info.st_mode):
        _copy_data(source, copy, info.st_size)
    elif stat.S_ISLNK(info.st_mode):
        os.symlink(os.readlink(source), copy)  # noqa: PTH115, PTH211 (Path would normalize the target)
    else:  # a device, a FIFO or a socket
        os.mknod(copy, stat.S_IFMT(info.st_mode) | 0o600, info.st_rdev)
    copy_attributes(source, info, copy)


def update_file(source: Path, copy: Path, ranges: Iterable[ByteRange] | None = None) -> None:
    """Make the earlier copy of a regular file equal to it again, writing only what differs. Raises OSError.

    ranges: the only parts that can differ; None if they are unknown.
    """
    info = source.lstat()
    with _opened(source, copy, os.O_RDWR) as (reader, writer):
        os.ftruncate(writer, info.st_size)
        if not clone(reader, writer):
            for start, end in [ByteRange(0, info.st_size)] if ranges is None else ranges:
                _update_range(reader, writer, start, end)
    copy_attributes(source, info, copy)


def copy_attributes(source: Path, info: os.stat_result, copy: Path) -> None:
    """Copy the owner, extended attributes, mode and timestamps. Raises OSError."""
    # The owner comes first: chown(2) clears the capabilities and the set-user-ID bit.
    os.chown(copy, info.st_uid, info.st_gid, follow_symlinks=False)
    wanted = _xattr_names(source)
    for name in wanted | _xattr_names(copy):
        try:
            if name in wanted:
                value = os.getxattr(source, name, follow_symlinks=False)
                os.setxattr(copy, name, value, follow_symlinks=False)
            else:
                os.removexattr(copy, name, follow_symlinks=False)
        except OSError:
            if name not in KERNEL_XATTRS:  # the kernel may refuse to change its own, e.g. SELinux labels
                raise
    if not stat.S_ISLNK(info.st_mode):  # chmod would change the link's target
        copy.chmod(stat.S_IMODE(info.st_mode))
    os.utime(copy, ns=(info.st_atime_ns, info.st_mtime_ns), follow_symlinks=False)


def clone(source: int, copy: int) -> bool:
    """Make two open files share their blocks. False if the file system has no reflinks."""
    try:
        fcntl.ioctl(copy, FICLONE, source)
    except OSError:
        return False
    return True


def _xattr_names(path: Path) -> set[str]:
    try:
        return set(os.listxattr(path, follow_symlinks=False))
    except OSError as error:
        if error.errno != errno.ENOTSUP:
            raise
        return set()


@contextlib.contextmanager
def _opened(source: Path, copy: Path, copy_flags: int) -> Iterator[tuple[int, int]]:
    """Yield the descriptors of a regular file and its copy."""
    with contextlib.ExitStack() as stack:
        # A running node may have replaced the file by a link or a FIFO.
        reader = os.open(source, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
        stack.callback(os.close, reader)
        writer = os.open(copy, copy_flags | os.O_NOFOLLOW, 0o600)
        stack.callback(os.close, writer)
        yield reader, writer


def _copy_data(source: Path, copy: Path, size: int) -> None:
    """Copy a regular file's content: as a reflink if possible, and otherwise keeping its holes."""
    with _opened(source, copy, os.O_WRONLY | os.O_CREAT | os.O_EXCL) as (reader, writer):
        if clone(reader, writer):
            return
        for start, end in _data_ranges(reader, size):
            position = os.lseek(writer, start, os.SEEK_SET)
            while sent := os.sendfile(writer, reader, position, min(CHUNK, end - position)):
                position += sent
                cancellation().check()
        os.ftruncate(writer, size)  # the file may end with a hole


def _update_range(reader: int, writer: int, start: int, end: int) -> None:
    """Give the open copy the data and the holes that its source has between these positions."""
    position = start
    while position < end:
        cancellation().check()
        data_start = _next_data(reader, position, end)
        if data_start > position:
            if _next_data(writer, position, data_start) < data_start:
                syscalls.punch_hole(writer, position, data_start - position)
            position = data_start
            continue
        length = min(COMPARED_BYTES, end - position)
        data = os.pread(reader, length, position)
        if data != os.pread(writer, length, position):
            written = 0
            while written < len(data):  # a write is short just before the disk is full
                written += os.pwrite(writer, data[written:], position + written)
        position += length


def _next_data(file: int, start: int, end: int) -> int:
    """Return the first position from `start` on that is not in a hole, but at most `end` (lseek(2))."""
    try:
        return min(os.lseek(file, start, os.SEEK_DATA), end)
    except OSError as error:
        if error.errno != errno.ENXIO:
            raise
        return end  # no data follows


def _data_ranges(file: int, size: int) -> Iterator[ByteRange]:
    """The parts of an open file that are not holes."""
    end = 0
    while (start := _next_data(file, end, size)) < size:
        end = os.lseek(file, start, os.SEEK_HOLE)
        yield ByteRange(start, end)
