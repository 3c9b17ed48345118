"""Loop devices by ioctl(2), which needs neither losetup nor /dev/loopN (linux/loop.h, Linux 5.8)."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import os
import stat
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

from labctl.guest.initiator import state

LOOP_MAJOR = 7
_CONTROL = os.makedev(10, 237)
_GET_FREE, _CONFIGURE, _CLEAR, _GET_STATUS = 0x4C82, 0x4C0A, 0x4C01, 0x4C05
_INFO = struct.Struct("=5Q4I64s64s32s2Q")  # struct loop_info64, which begins with its file's device and inode
DEVICES = Path("/dev")
_SYSFS = Path("/sys/devices/virtual/block")  # a node's /sys/block hides the loop devices
_SESSION_FILES = os.fsencode(state.RUN)
_READ_ONLY, AUTOCLEAR, _PARTSCAN, _DIRECT = 1, 4, 8, 16
_FLUSH = 0x1261  # BLKFLSBUF
_TRIES = 64  # another node or lab may take the free device first


class NoLoopDevice(Exception):
    """No loop device is available; str() is the reason."""


class Loop:
    """A session's file as a block device. number: N of loopN. Raises NoLoopDevice.

    The device is not kept open, because the kernel writes and drops a disk's cache only at its last close
    (blkdev_put_whole() in block/bdev.c). So it outlasts a killed session, until detach_orphans().
    """

    def __init__(self, file: Path) -> None:
        self.file = file
        try:
            backing = os.open(file, os.O_RDWR | os.O_DIRECT | os.O_CLOEXEC)
        except OSError as error:  # the process that serves the file has ended
            raise NoLoopDevice(f"cannot open {file}: {error.strerror}") from None
        try:
            self.number, loop = attach(backing, str(file), _PARTSCAN | _DIRECT)
        finally:
            os.close(backing)
        self._identity = self._current_identity()
        os.close(loop)

    @property
    def sysfs(self) -> Path:
        return _SYSFS / f"loop{self.number}"

    @property
    def device(self) -> int:
        return os.makedev(LOOP_MAJOR, self.number)

    def is_attached(self) -> bool:
        """Whether the device still leads to the file. `losetup --detach-all` on the host ends that."""
        return self._current_identity() == self._identity

    def _current_identity(self) -> list[bytes]:
        """The file's path, and since Linux 5.15 a number that differs for each use of a device."""
        identity = []
        for name in ("loop/backing_file", "diskseq"):
            with contextlib.suppress(OSError):
                identity.append((self.sysfs / name).read_bytes())
        return identity

    def flush(self) -> None:
        """Write all dirty data to the target, including that of a mounted file system."""
        self._ioctl(_FLUSH)

    def detach(self) -> None:
        """Detach the device from the file, at once or when its last user has closed it."""
        self._ioctl(_CLEAR)

    def _ioctl(self, request: int) -> None:
        # If the daemon has ended, the disk's users have got errors already.
        with contextlib.suppress(OSError), _open(self.number) as loop:
            if self.is_attached():  # an open device cannot change its file
                fcntl.ioctl(loop, request)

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


def detach_orphans() -> None:
    """Detach the loop devices of killed sessions, of any node and lab.

    Their file was a mount of its own, which is gone, so the kernel shows its path as "/".
    """
    for backing_file in _SYSFS.glob("loop*/loop/backing_file"):
        with contextlib.suppress(OSError):  # it may be detached meanwhile
            if backing_file.read_bytes() != b"/\n":
                continue
            with _open(_number_of(backing_file)) as loop:
                if backing_file.read_bytes() == b"/\n" and _was_of_session(loop):
                    fcntl.ioctl(loop, _CLEAR)


def _was_of_session(loop: BinaryIO) -> bool:
    """Whether a device has a session's file. Once the FUSE server is gone, only that error is left of it."""
    try:
        name: bytes = _INFO.unpack(fcntl.ioctl(loop, _GET_STATUS, bytes(_INFO.size)))[9]
    except OSError as error:
        return error.errno == errno.ENOTCONN
    return name.startswith(_SESSION_FILES)


def _number_of(backing_file: Path) -> int:
    return int(backing_file.parents[1].name[len("loop") :])


def _open(number: int) -> BinaryIO:
    with device_node(stat.S_IFBLK, os.makedev(LOOP_MAJOR, number)) as path:
        return path.open("rb")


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
            loop = stack.enter_context(_open(_number_of(backing_file)))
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
