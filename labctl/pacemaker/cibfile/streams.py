"""Decompression as a stream, with a limit on how far an input may expand."""

from __future__ import annotations

import bz2
import gzip
import lzma
import tarfile
import zipfile
import zlib
from collections.abc import Callable, Iterator
from typing import Any

import zstandard

from labctl.base.errors import BadFile
from labctl.base.text import Text

BLOCK = 2**18
MAX_LAYERS = 3
# An input may expand to FREE_BYTES plus MAX_RATIO times its size, and never beyond MAX_EXPANDED.
FREE_BYTES = 2 * 2**30
MAX_RATIO = 200
MAX_EXPANDED = 64 * 2**30
MAX_READ = 16 * 2**20  # tarfile reads an extended header at once, whatever size it declares

# RuntimeError: an encrypted zip member, or a compression method that zipfile lacks.
DAMAGE = (
    OSError, EOFError, ValueError, RuntimeError, OverflowError, IndexError,
    zlib.error, lzma.LZMAError, zstandard.ZstdError, tarfile.TarError, zipfile.BadZipFile,
)  # fmt: skip


class Damaged(Exception):
    """The input cannot be read any further. Not an OSError, so that a full disk is never taken for it."""


class Budget:
    """The bytes that one input may still expand to."""

    def __init__(self, name: str, size: int) -> None:
        self._name, self._used = name, 0
        self._limit = min(FREE_BYTES + MAX_RATIO * size, MAX_EXPANDED)

    def require(self, count: int) -> None:
        """Raise BadFile unless so many more bytes are allowed."""
        if self._used + count > self._limit:
            raise BadFile(
                Text("{path} expands to more than {limit} MiB.", path=self._name, limit=self._limit >> 20),
                fix=Text("If you trust the file, unpack it and name the result."),
                code="cib.too_large",
            )

    def spend(self, count: int) -> None:
        """Count bytes against the limit. Raises BadFile."""
        self.require(count)
        self._used += count


class InputStream:
    """Reads forwards only. It delivers everything before a damage, and then raises Damaged.

    source: a binary file, or an iterator of blocks.
    """

    def __init__(self, source: Any, budget: Budget | None = None) -> None:
        is_file = hasattr(source, "read1")
        self._blocks = iter(lambda: source.read1(BLOCK), b"") if is_file else source
        self._budget = budget
        self._buffer = b""
        self._start = 0  # of the unread bytes in the buffer
        self._position = 0  # in the whole stream
        self._damage: Damaged | None = None
        self.last_read = b""

    def head(self, size: int) -> bytes:
        """The next bytes, without consuming them; fewer at the end or before a damage."""
        new_blocks = []
        available = len(self._buffer) - self._start
        while available < size and (block := self._next_block()):
            new_blocks.append(block)
            available += len(block)
        if new_blocks:
            self._buffer = b"".join([self._buffer[self._start :], *new_blocks])
            self._start = 0
        return self._buffer[self._start : self._start + size]

    def read(self, size: int) -> bytes:
        """Consume up to `size` bytes. Raises Damaged once nothing is left before a damage."""
        if not 0 <= size <= MAX_READ:
            raise Damaged("invalid header")
        data = self.last_read = self.head(size)
        if size and not data and self._damage:
            raise self._damage
        self._start += len(data)
        self._position += len(data)
        return data

    def read1(self, size: int = BLOCK) -> bytes:
        """As read(), but at most what one read of the source yields."""
        self.head(1)  # fills an empty buffer
        buffered = len(self._buffer) - self._start
        return self.read(min(size, max(buffered, 1)))  # reading 0 bytes would not report a damage

    def blocks(self) -> Iterator[bytes]:
        return iter(self.read1, b"")

    def tell(self) -> int:
        return self._position

    def seek(self, position: int) -> None:
        """Skip forwards to a position. Raises Damaged if that lies behind, or beyond the end."""
        if position < self._position:
            raise Damaged("invalid header")
        while position > self._position:
            if not self.read1(position - self._position):
                raise Damaged("unexpected end of data")

    def _next_block(self) -> bytes:
        """The next block of the source; empty at its end, or after an error, which is kept for read()."""
        if self._damage:
            return b""
        try:
            block: bytes = next(filter(None, self._blocks), b"")
        except (Damaged, *DAMAGE) as error:
            self._damage = Damaged(str(error))
            return b""
        if self._budget:
            self._budget.spend(len(block))
        return block


def _zstd_blocks(stream: InputStream) -> Iterator[bytes]:
    """Decompress a zstd stream frame by frame, because stream_reader() does not notice a truncated one."""
    frame = None
    while data := stream.read(1024):  # a small input bounds the size of its output
        while data:
            if frame is None:
                frame = zstandard.ZstdDecompressor().decompressobj()
            yield frame.decompress(data)
            data = b""
            if frame.eof:
                data = frame.unused_data
                frame = None
    if frame:
        raise EOFError("the last frame is incomplete")


DECOMPRESSORS: dict[bytes, Callable[[Any], Any]] = {
    b"BZh": bz2.BZ2File,
    b"\x1f\x8b": lambda stream: gzip.GzipFile(fileobj=stream, mode="rb"),
    b"\xfd7zXZ\x00": lzma.LZMAFile,
    b"\x28\xb5\x2f\xfd": _zstd_blocks,
}


def decompressed(stream: InputStream, budget: Budget | None = None) -> InputStream:
    """The stream without its layers of compression, which are recognized by their first bytes."""
    for _ in range(MAX_LAYERS):
        decompressor = _decompressor(stream.head(6))
        if decompressor is None:
            break
        stream = InputStream(decompressor(stream), budget)
    return stream


def _decompressor(first_bytes: bytes) -> Callable[[Any], Any] | None:
    """The decompressor for data that begins with these bytes; None if it is not compressed."""
    for magic, decompressor in DECOMPRESSORS.items():
        if first_bytes.startswith(magic):
            return decompressor
    return None
