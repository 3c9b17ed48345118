"""Gives the files of a container's image the protection that ext4 gives to a file that is replaced.

If a program replaces a file by a rename or by truncating it, ext4 starts to write the new content at once, so
that a power loss leaves the old or the new one (auto_da_alloc in ext4(5)). In a container, the old file is in
a layer of the image. The node's ext4 sees only a new file, which would stay empty and hide the old one.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import struct
from collections.abc import Iterator, Sequence
from pathlib import Path

# linux/fs.h and linux/fiemap.h
FS_IOC_FIEMAP, FIEMAP_EXTENT_DELALLOC = 0xC020660B, 0x4
FIEMAP = struct.Struct("=QQ4xII4x")  # struct fiemap: start, length, mapped extents, room for extents
EXTENT = struct.Struct("=40xI12x")  # struct fiemap_extent: its flags


def save(layer: Path, image_layers: Sequence[Path]) -> None:
    """Sync the files of a writable layer that hide a file of the image, and have no content on the disk yet.

    A file of the image that was only appended to is left alone, because the overlay has synced its copy
    (ovl_copy_up_file() in Linux). It may lose the new data, as on a server.
    """
    for path in _files_that_hide_content(layer, image_layers):
        with contextlib.suppress(OSError), path.open("rb") as file:
            if _is_only_cached(file.fileno()):
                os.fsync(file.fileno())


def _files_that_hide_content(directory: Path, in_image: Sequence[Path]) -> Iterator[Path]:
    """Yield the files below a directory for which the image has a file that is not empty.

    in_image: the same directory in each layer of the image. The directories that only the node has are not
    read, so the time does not grow with the node's data.
    """
    try:
        entries = list(os.scandir(directory))
    except OSError:  # the disk has failed
        return
    for entry in entries:
        hidden = [layer / entry.name for layer in in_image]
        if entry.is_dir(follow_symlinks=False):
            if subdirectories := [path for path in hidden if path.is_dir()]:
                yield from _files_that_hide_content(Path(entry.path), subdirectories)
        elif entry.is_file(follow_symlinks=False) and any(map(_has_content, hidden)):
            yield Path(entry.path)


def _has_content(path: Path) -> bool:
    try:
        return path.lstat().st_size > 0
    except OSError:
        return False


def _is_only_cached(descriptor: int) -> bool:
    """Whether ext4 has yet to allocate the file's first block (Linux's filesystems/fiemap.rst)."""
    request = bytearray(FIEMAP.pack(0, 1, 0, 1) + bytes(EXTENT.size))  # one extent, of the first byte
    fcntl.ioctl(descriptor, FS_IOC_FIEMAP, request)
    (flags,) = EXTENT.unpack_from(request, FIEMAP.size)
    return bool(flags & FIEMAP_EXTENT_DELALLOC)
