"""Reads the members of a tar or zip archive from a stream."""

from __future__ import annotations

import contextlib
import os
import posixpath
import stat
import tarfile
import tempfile
import time
import zipfile
from collections.abc import Iterator
from typing import IO, Any, BinaryIO, NamedTuple

from labctl.pacemaker.cibfile.streams import BLOCK, DAMAGE, Budget, Damaged, InputStream

MAX_NAME = 4096
ZIP_MAGIC = b"PK\x03\x04"
ZIP_ENCRYPTED = 0x1  # a bit of a member's flags
TAR_MAGIC, TAR_MAGIC_OFFSET = b"ustar", 257


class ArchiveMember(NamedTuple):
    """link: a link's target, relative to the archive's root.  blocks: the content of a regular file."""

    name: str
    modified: float
    link: str = ""
    blocks: Iterator[bytes] | None = None


def is_archive(stream: InputStream) -> bool:
    """Whether the stream begins like a tar or zip file."""
    head = stream.head(TAR_MAGIC_OFFSET + len(TAR_MAGIC))
    return head[TAR_MAGIC_OFFSET:] == TAR_MAGIC or head.startswith(ZIP_MAGIC)


def members(stream: InputStream, budget: Budget, seekable: BinaryIO | None) -> Iterator[ArchiveMember]:
    """The members of an archive, in their order. Raises Damaged and BadFile.

    seekable: the same bytes as a file on the host, if they are one.
    """
    if stream.head(len(ZIP_MAGIC)) == ZIP_MAGIC:
        return _zip_members(stream, budget, seekable)
    return _tar_members(stream, budget)


@contextlib.contextmanager
def _as_damage() -> Iterator[None]:
    """Turn the errors of the archive and compression libraries into Damaged."""
    try:
        yield
    except DAMAGE as error:
        raise Damaged(str(error)) from None


def _tar_members(stream: InputStream, budget: Budget) -> Iterator[ArchiveMember]:
    """Read a tar archive to its end, and check that it is complete."""
    source: Any = stream
    with _as_damage(), tarfile.TarFile(fileobj=source) as archive:
        while header := archive.next():
            archive.members.clear()  # type: ignore[attr-defined]  # tarfile would keep every header
            if max(len(header.name), len(header.linkname)) > MAX_NAME or header.size < 0:
                raise Damaged("invalid header")
            budget.require(header.size)
            is_regular = header.isfile() and not header.issparse()
            blocks = _next_bytes(stream, header.size) if is_regular else None
            yield ArchiveMember(header.name, header.mtime, _tar_link(header), blocks)
    # A complete archive ends with a block of zeros. tarfile also stops silently at a missing or bad header.
    if stream.last_read != bytes(tarfile.BLOCKSIZE):
        raise Damaged("unexpected end of data")
    for _ in stream.blocks():  # reaches the compression's checksum
        pass


def _tar_link(header: tarfile.TarInfo) -> str:
    """A link's target, relative to the archive's root. tar stores a symbolic one relative to the link."""
    if header.linkname and header.issym():
        return posixpath.join(posixpath.dirname(header.name), header.linkname)
    return header.linkname


def _next_bytes(stream: InputStream, size: int) -> Iterator[bytes]:
    """Exactly so many bytes of the stream, in blocks. Raises Damaged."""
    while size:
        block = stream.read1(size)
        if not block:
            raise Damaged("unexpected end of data")
        size -= len(block)
        yield block


def _zip_members(stream: InputStream, budget: Budget, seekable: BinaryIO | None) -> Iterator[ArchiveMember]:
    """Read a zip archive. Its index is at its end, so a mere stream is first copied to a temporary file."""
    with contextlib.ExitStack() as stack:
        file: IO[bytes] = seekable or stack.enter_context(tempfile.TemporaryFile())
        if not seekable:
            file.writelines(stream.blocks())
            file.flush()
        with _as_damage(), zipfile.ZipFile(file) as archive:
            for header in archive.infolist():
                if header.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
                    raise Damaged("unsupported compression method")  # zipfile cannot limit their output
                if header.flag_bits & ZIP_ENCRYPTED:
                    raise Damaged("encrypted")
                budget.spend(header.file_size)
                yield _zip_member(archive, header)


def _zip_member(archive: zipfile.ZipFile, header: zipfile.ZipInfo) -> ArchiveMember:
    """Describe an entry of a zip archive: a symbolic link, a directory or a regular file."""
    name = header.filename.replace("\\", "/")
    modified = time.mktime((*header.date_time, 0, 0, -1))
    unix_mode = header.external_attr >> 16
    if stat.S_ISLNK(unix_mode) and header.file_size <= MAX_NAME:
        target = os.fsdecode(archive.read(header))
        return ArchiveMember(name, modified, link=posixpath.join(posixpath.dirname(name), target))
    if name.endswith("/"):
        return ArchiveMember(name, modified)
    return ArchiveMember(name, modified, blocks=_zip_blocks(archive, header))


def _zip_blocks(archive: zipfile.ZipFile, header: zipfile.ZipInfo) -> Iterator[bytes]:
    with archive.open(header) as file:
        while block := file.read(BLOCK):
            yield block
