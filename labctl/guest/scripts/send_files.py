"""Writes a file or directory to standard output as a tar archive.  argv: main()'s arguments as JSON.

This is the source of a copy, in a node or on the host (labctl.lab.copying). After an error the archive has no
end marker, so that receive_files.py discards it.
"""

from __future__ import annotations

import contextlib
import errno
import json
import os
import stat
import sys
import tarfile
from typing import BinaryIO

CHUNK_BYTES = 64 * 1024
TEMPORARY = ".labctl-copy."  # receive_files.py
XATTR = "SCHILY.xattr."  # the prefix of an extended attribute in a pax header (tar(5))
TYPES = {
    stat.S_IFREG: tarfile.REGTYPE,
    stat.S_IFDIR: tarfile.DIRTYPE,
    stat.S_IFLNK: tarfile.SYMTYPE,
    stat.S_IFIFO: tarfile.FIFOTYPE,
}


class TreeSender:
    """Writes an archive. TarFile would look up each owner's name, and copy all data through its buffers."""

    def __init__(self, archive: BinaryIO) -> None:
        self._archive = archive
        self._names_by_inode: dict[tuple[int, int], str] = {}

    def add_tree(self, top: str, top_name: str) -> None:
        waiting = [(top, top_name)]
        while waiting:
            path, name = waiting.pop()
            status = os.lstat(path)
            if stat.S_IFMT(status.st_mode) in TYPES:  # not a socket or a device
                self._add(path, name, status)
            if stat.S_ISDIR(status.st_mode):
                # The temporary files may be those of this copy, if its target is inside its source.
                children = sorted(child for child in os.listdir(path) if not child.startswith(TEMPORARY))
                waiting += [(os.path.join(path, child), f"{name}/{child}") for child in reversed(children)]

    def _add(self, path: str, name: str, status: os.stat_result) -> None:
        entry = tarfile.TarInfo(name)
        entry.type, entry.mode = TYPES[stat.S_IFMT(status.st_mode)], stat.S_IMODE(status.st_mode)
        entry.uid, entry.gid, entry.mtime = status.st_uid, status.st_gid, int(status.st_mtime)
        if entry.issym():
            entry.linkname = os.readlink(path)
        elif entry.isreg() and status.st_nlink > 1:
            first_name = self._names_by_inode.setdefault((status.st_dev, status.st_ino), name)
            if first_name != name:
                entry.type, entry.linkname = tarfile.LNKTYPE, first_name
        if entry.isreg():
            self._add_file(path, entry, status.st_size)
        else:
            self._archive.write(entry.tobuf())

    def _add_file(self, path: str, entry: tarfile.TarInfo, size: int) -> None:
        with open(path, "rb") as file:
            entry.pax_headers = extended_attributes(file.fileno())
            if size > CHUNK_BYTES:
                entry.size = size
                self._archive.write(entry.tobuf())
                self._send(file, size)
            else:  # the files of /proc and /sys do not have the size that they state
                content = file.read()
                entry.size = len(content)
                self._archive.write(entry.tobuf() + content)
        self._archive.write(bytes(-entry.size % tarfile.BLOCKSIZE))

    def _send(self, file: BinaryIO, size: int) -> None:
        self._archive.flush()
        while size:
            if not (sent := os.sendfile(self._archive.fileno(), file.fileno(), None, size)):
                raise OSError(errno.EIO, "The file has shrunk during the copy", file.name)
            size -= sent


def extended_attributes(descriptor: int) -> dict[str, str]:
    """The pax headers for a file's capabilities and user attributes. Security labels belong to the target."""
    with contextlib.suppress(OSError):  # the file system has none
        return {
            XATTR + name: os.fsdecode(os.getxattr(descriptor, name))
            for name in os.listxattr(descriptor)
            if name.startswith(("user.", "security.capability"))
        }
    return {}


def main(source: str, name: str) -> None:
    """name: that of the source in the archive."""
    mode = os.stat(source).st_mode
    if not stat.S_ISREG(mode) and not stat.S_ISDIR(mode):
        raise OSError(errno.EINVAL, "Not a regular file or directory", source)
    with open(1, "wb", CHUNK_BYTES, closefd=False) as archive:
        TreeSender(archive).add_tree(os.path.realpath(source), name)
        archive.write(bytes(2 * tarfile.BLOCKSIZE))


if __name__ == "__main__":
    try:
        main(**json.loads(sys.argv[1]))
    except OSError as error:
        sys.exit(f"{error.filename}: {error.strerror}" if error.filename else str(error))
