"""Does what sync(2) does on a server, for one container. It prints DONE once everything is written.

labctl.bubble.sync_server starts it for each call, so it has few imports.
Run as: python -m labctl.bubble.container_sync INIT_PID
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import stat
import sys
from collections.abc import Iterator

from labctl.base import syscalls

DONE = b"synced"
BLKFLSBUF = 0x1261  # linux/fs.h


def sync(init: int) -> None:
    """Write the cached data of a container's disks and file systems. Raises OSError if it has exited."""
    root = f"/proc/{init}/root"
    mounts, disks = _mounts(init), _disks(f"{root}/dev")
    for device, mount_point in mounts:
        # An open directory would make an umount fail, so a shared disk's file system is left to its device.
        if device not in disks:
            with contextlib.suppress(OSError), _opened(root + mount_point, os.O_DIRECTORY) as directory:
                syscalls.syncfs(directory)
    for path in disks.values():
        with contextlib.suppress(OSError), _opened(path) as disk:  # sync(2) reports no errors
            fcntl.ioctl(disk, BLKFLSBUF)  # syncs its file system too: blkdev_flushbuf() in block/ioctl.c
            os.fsync(disk)


def _mounts(pid: int) -> list[tuple[int, str]]:
    """Return the device number and mount point of each mount that a process sees (proc_pid_mountinfo(5))."""
    mounts = []
    with open(f"/proc/{pid}/mountinfo", "rb") as table:  # noqa: PTH123 (pathlib would double the start-up time)
        for line in table:
            if b" - autofs " not in line:  # opening its directory would mount it
                _, _, device, _, escaped_path, *_ = line.split(b" ")
                mount_point = os.fsdecode(escaped_path.decode("unicode_escape").encode("latin-1"))
                mounts.append((os.makedev(*map(int, device.split(b":"))), mount_point))
    return mounts


def _disks(directory: str) -> dict[int, str]:
    """Return the paths of the block devices in a directory, by device number."""
    disks = {}
    with os.scandir(directory) as entries:
        for entry in entries:
            with contextlib.suppress(FileNotFoundError):
                status = entry.stat(follow_symlinks=False)
                if stat.S_ISBLK(status.st_mode):
                    disks[status.st_rdev] = entry.path
    return disks


@contextlib.contextmanager
def _opened(path: str, flags: int = 0) -> Iterator[int]:
    descriptor = os.open(path, os.O_RDONLY | flags)
    try:
        yield descriptor
    finally:
        os.close(descriptor)


if __name__ == "__main__":
    sync(int(sys.argv[1]))
    sys.stdout.buffer.write(DONE)
