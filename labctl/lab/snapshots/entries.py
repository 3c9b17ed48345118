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
from collections.abc import Iterator
from pathlib import Path

from labctl.base.context import cancellation

FICLONE = 0x40049409  # ioctl_ficlone(2)
CHUNK = 64 * 1024**2  # bytes between two checks for a cancellation
# The kernel manages these, and may refuse to change them.
KERNEL_XATTRS = frozenset({"security.selinux", "security.evm"})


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


def _copy_data(source: Path, copy: Path, size: int) -> None:
    """Copy a regular file's content: as a reflink if possible, and otherwise keeping its holes."""
    with contextlib.ExitStack() as stack:
        # A running node may have replaced the file by a link or a FIFO.
        reader = os.open(source, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
        stack.callback(os.close, reader)
        writer = os.open(copy, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
        stack.callback(os.close, writer)
        if clone(reader, writer):
            return
        for start, end in _data_ranges(reader, size):
            position = os.lseek(writer, start, os.SEEK_SET)
            while sent := os.sendfile(writer, reader, position, min(CHUNK, end - position)):
                position += sent
                cancellation().check()
        os.ftruncate(writer, size)  # the file may end with a hole


def _data_ranges(file: int, size: int) -> Iterator[tuple[int, int]]:
    """The start and end of each part of an open file that is not a hole (lseek(2))."""
    end = 0
    while end < size:
        try:
            start = os.lseek(file, end, os.SEEK_DATA)
            end = os.lseek(file, start, os.SEEK_HOLE)
        except OSError as error:
            if error.errno != errno.ENXIO:
                raise
            return  # no data follows
        yield start, end
