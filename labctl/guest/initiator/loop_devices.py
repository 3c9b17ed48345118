"""Loop devices by ioctl(2), which needs neither losetup nor /dev/loopN (linux/loop.h, Linux 5.8)."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import fcntl
import os
import stat
import struct
import time
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

LOOP_MAJOR = 7
_CONTROL = os.makedev(10, 237)
_GET_FREE, _CONFIGURE, _CLEAR, _GET_STATUS = 0x4C82, 0x4C0A, 0x4C01, 0x4C05
_INFO = struct.Struct("=5Q4I64s64s32s2Q")  # struct loop_info64, which begins with its file's device and inode
DEVICES = Path("/dev")
_READ_ONLY, AUTOCLEAR, _PARTSCAN, _DIRECT = 1, 4, 8, 16
_FLUSH = 0x1261  # BLKFLSBUF
_WRITE_AND_WAIT = 7  # all three flags of sync_file_range(2)
_LOOKS, _LOOK_SECONDS = 50, 0.02
_TRIES = 64  # another node or lab may take the free device first
_libc = ctypes.CDLL(None)


class NoLoopDevice(Exception):
    """No loop device is available; str() is the reason."""


class Loop:
    """A file as a block device, which exists until the last user has closed it; this object is one.

    number: N of loopN. Raises NoLoopDevice.
    """

    def __init__(self, file: Path) -> None:
        try:
            backing = os.open(file, os.O_RDWR | os.O_DIRECT | os.O_CLOEXEC)
        except OSError as error:  # the process that serves the file has ended
            raise NoLoopDevice(f"cannot open {file}: {error.strerror}") from None
        try:
            self.number, self.fd = attach(backing, str(file), AUTOCLEAR | _PARTSCAN | _DIRECT)
        finally:
            os.close(backing)

    @property
    def sysfs(self) -> Path:
        return Path(f"/sys/devices/virtual/block/loop{self.number}")

    @property
    def device(self) -> int:
        return os.makedev(LOOP_MAJOR, self.number)

    def flush(self) -> None:
        """Write all dirty data to the target, including that of a mounted file system."""
        # If the daemon has ended, its users have got errors already. ValueError: closed meanwhile.
        with contextlib.suppress(OSError, ValueError):
            fcntl.ioctl(self.fd, _FLUSH)

    def release_cache(self) -> None:
        """Write the device's own dirty blocks and drop its cached ones, as the last close of a disk does.

        See blkdev_flush_mapping() in block/bdev.c of Linux. Unlike flush(), this does not sync a file system
        that has been mounted meanwhile, and unlike fsync(2), it does not flush the target's write cache.
        The kernel does not drop blocks that it is still reading ahead, so this repeats for up to a second.
        """
        whole_device = ctypes.c_int64(0), ctypes.c_int64(0)
        with contextlib.suppress(OSError):  # closed meanwhile
            for _ in range(_LOOKS):
                still = not self._reads_in_flight()
                _libc.sync_file_range(self.fd, *whole_device, _WRITE_AND_WAIT)
                os.posix_fadvise(self.fd, 0, 0, os.POSIX_FADV_DONTNEED)
                if still:
                    return
                time.sleep(_LOOK_SECONDS)

    def _reads_in_flight(self) -> bool:
        """/sys/block/loopN/inflight: reads and writes (Documentation/ABI/stable/sysfs-block of Linux)."""
        return int((self.sysfs / "inflight").read_text().split()[0]) > 0

    def in_use(self) -> bool:
        """Whether a mounted file system, LVM or swap holds it."""
        with device_node(stat.S_IFBLK, self.device) as path:
            try:
                os.close(os.open(path, os.O_RDONLY | os.O_EXCL | os.O_CLOEXEC))
            except OSError as error:
                return error.errno == errno.EBUSY
        return False

    def partitions(self) -> dict[int, int]:
        """Number and device number of each partition that the kernel knows."""
        found = {}
        for folder in self.sysfs.glob(f"loop{self.number}p*"):
            with contextlib.suppress(OSError, ValueError):  # the partition may disappear meanwhile
                major, minor = (folder / "dev").read_text().strip().split(":")
                found[int((folder / "partition").read_text())] = os.makedev(int(major), int(minor))
        return found

    def counters(self) -> list[int]:
        """/sys/block/loopN/stat (Documentation/block/stat.rst of Linux)."""
        with contextlib.suppress(OSError):
            return [int(word) for word in (self.sysfs / "stat").read_text().split()]
        return [0] * 17

    def close(self) -> None:
        """Close it. The device disappears when its last user has closed it."""
        if self.fd >= 0:
            with contextlib.suppress(OSError):
                fcntl.ioctl(self.fd, _CLEAR, 0)
            os.close(self.fd)
            self.fd = -1


def attach(backing: int, name: str, flags: int, directory: Path = DEVICES) -> tuple[int, int]:
    """Attach an open file to a free loop device, and return its number and descriptor. Raises NoLoopDevice.

    directory: for temporary device nodes.
    """
    try:
        return _attach(_config(backing, name, flags), directory)
    except OSError as error:
        raise NoLoopDevice(_reason(error)) from None


def open_attached(file: Path) -> BinaryIO | None:
    """Open the loop device that this file is attached to. It stays attached while it is open.

    Devices that differ from labctl's are ignored, such as one with which the user inspects the file.
    """
    wanted = file.stat()
    for backing_file in Path("/sys/block").glob("loop*/loop/backing_file"):
        with contextlib.suppress(OSError), contextlib.ExitStack() as stack:  # it may be detached meanwhile
            if Path(backing_file.read_text().strip()).name != file.name:
                continue
            number = int(backing_file.parents[1].name[len("loop") :])
            with device_node(stat.S_IFBLK, os.makedev(LOOP_MAJOR, number)) as path:
                loop = stack.enter_context(path.open("rb"))
            info = _INFO.unpack(fcntl.ioctl(loop, _GET_STATUS, bytes(_INFO.size)))
            device, inode, _, offset, size_limit, _, _, _, flags = info[:9]
            is_like_ours = offset == size_limit == 0 and flags & (AUTOCLEAR | _READ_ONLY) == AUTOCLEAR
            if (device, inode) == (wanted.st_dev, wanted.st_ino) and is_like_ours:
                stack.pop_all()
                return loop
    return None


def _attach(config: bytes, directory: Path) -> tuple[int, int]:
    with device_node(stat.S_IFCHR, _CONTROL, directory) as path:
        control = os.open(path, os.O_RDWR | os.O_CLOEXEC)
    try:
        for _ in range(_TRIES):
            number = fcntl.ioctl(control, _GET_FREE)
            try:
                return number, _configure(number, config, directory)
            except OSError as error:
                if error.errno not in (errno.EBUSY, errno.ENXIO):  # another process has taken or removed it
                    raise
    finally:
        os.close(control)
    raise NoLoopDevice(f"{_TRIES} times another process took the free loop device first")


def _configure(number: int, config: bytes, directory: Path) -> int:
    """Open and configure a free loop device, and return its descriptor. Raises OSError."""
    with device_node(stat.S_IFBLK, os.makedev(LOOP_MAJOR, number), directory) as path:
        loop = os.open(path, os.O_RDWR | os.O_CLOEXEC)
    try:
        fcntl.ioctl(loop, _CONFIGURE, config)
    except OSError:
        os.close(loop)
        raise
    return loop


def _config(backing: int, name: str, flags: int) -> bytes:
    """struct loop_config: the file, block size (0: 512), struct loop_info64 with flags and name."""
    info = _INFO.pack(0, 0, 0, 0, 0, 0, 0, 0, flags, name.encode()[:63], b"", b"", 0, 0)
    return struct.pack("=II", backing, 0) + info + bytes(64)


@contextlib.contextmanager
def device_node(kind: int, number: int, directory: Path = DEVICES) -> Iterator[Path]:
    """A temporary device node, since /dev of a node has none for loop devices."""
    path = directory / f".labctl-{os.getpid()}-{number}"
    path.unlink(missing_ok=True)
    os.mknod(path, kind | 0o600, number)
    try:
        yield path
    finally:
        path.unlink(missing_ok=True)


def _reason(error: OSError) -> str:
    if error.errno in (errno.ENOSPC, errno.ENOMEM):
        return (
            "no free loop device: the kernel has reached its limit; "
            "`losetup -a` on the host shows their users, `labctl down` of another lab frees some"
        )
    if error.errno in (errno.EPERM, errno.EACCES):
        return "no permission to create loop devices (CAP_MKNOD and CAP_SYS_ADMIN are needed)"
    if error.errno in (errno.ENOENT, errno.ENXIO, errno.ENODEV):
        return "the kernel has no loop devices (CONFIG_BLK_DEV_LOOP, or `modprobe loop` on the host)"
    return f"cannot make a loop device: {error.strerror}"
