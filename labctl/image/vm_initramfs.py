"""A base disk's initramfs for emulated machines, which finds the root file system without udev.

The initramfs lists the modules that it needs, and blkid finds the disk. Its udev would still handle each of
the machine's 300 devices, which takes a sixth of an emulated boot. The system's own udev starts as usual.
Format: Documentation/driver-api/early-userspace/buffer-format.rst of the kernel's sources.
"""

from __future__ import annotations

import hashlib
import stat
from pathlib import Path

from labctl.base import files

# The init of initramfs-tools(7) reads the files of this directory before it runs any script. dracut does not.
SETTINGS_FILE = "conf/conf.d/without-udev"
WITHOUT_UDEV = """\
for program in /bin/udevadm /lib/systemd/systemd-udevd; do
    [ ! -e $program ] || echo '#!/bin/sh' >$program
done
"""
_BLOCK_BYTES = 512


def without_udev(initramfs: Path) -> Path:
    """Return a copy of the initramfs that starts no udev. It is created next to it at the first call."""
    addition = _archive()
    copy = initramfs.with_name(f"{initramfs.name}-{hashlib.sha256(addition).hexdigest()[:8]}")
    if not copy.exists():
        # The kernel unpacks one archive after the other. It cannot always find the end of a compressed one.
        with files.replacing(copy, mode=0o444) as output:
            output.write(addition + initramfs.read_bytes())
    return copy


def _archive() -> bytes:
    """Return an uncompressed cpio archive with SETTINGS_FILE and its directories."""
    members = [
        _member("conf", stat.S_IFDIR | 0o755),
        _member("conf/conf.d", stat.S_IFDIR | 0o755),
        _member(SETTINGS_FILE, stat.S_IFREG | 0o644, WITHOUT_UDEV.encode()),
        _member("TRAILER!!!", 0),
    ]
    return _padded(b"".join(members), _BLOCK_BYTES)


def _member(name: str, mode: int, content: bytes = b"") -> bytes:
    """Return one member of a cpio archive in the format "newc"."""
    terminated_name = name.encode() + b"\0"
    # inode, mode, uid, gid, links, time, size, four device numbers, the name's size, checksum
    fields = (0, mode, 0, 0, 1, 0, len(content), 0, 0, 0, 0, len(terminated_name), 0)
    header = b"070701" + b"".join(b"%08X" % field for field in fields)
    return _padded(header + terminated_name, 4) + _padded(content, 4)


def _padded(data: bytes, multiple: int) -> bytes:
    return data + bytes(-len(data) % multiple)
