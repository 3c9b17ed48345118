"""Masks the passwords in the files of the evidence: text in any encoding, CIBs, and compressed files."""

from __future__ import annotations

import bz2
import contextlib
import gzip
import io
import lzma
import zlib
from collections.abc import Callable, Iterable, Iterator
from pathlib import PurePosixPath
from typing import NamedTuple
from xml.etree import ElementTree as ET

from labctl.base.password_mask import PasswordMask
from labctl.base.text_encoding import unicode_encoding
from labctl.pacemaker.cib.elements import xml_or_none
from labctl.pacemaker.cib.passwords import mask_cib

MAX_UNPACKED_BYTES = 32 << 20  # of one compressed file
KEY_FILES = ("authkey",)  # Corosync's and Pacemaker's key: random bytes, which no pattern recognizes
# The first bytes of zip, zstd, lz4 and 7z.
OTHER_ARCHIVES = (b"PK\x03\x04", b"\x28\xb5\x2f\xfd", b"\x04\x22\x4d\x18", b"7z\xbc\xaf")


class Compression(NamedTuple):
    open: Callable[[io.BytesIO], io.BufferedIOBase]
    compress: Callable[[bytes], bytes]


# By a file's first bytes.
COMPRESSIONS = {
    b"BZh": Compression(bz2.BZ2File, lambda content: bz2.compress(content, 1)),
    b"\x1f\x8b": Compression(lambda file: gzip.GzipFile(fileobj=file), lambda data: gzip.compress(data, 1)),
    b"\xfd7zXZ": Compression(lzma.LZMAFile, lambda content: lzma.compress(content, preset=0)),
}
COMPRESSED_SUFFIXES = (".bz2", ".gz", ".tgz", ".xz", ".zip", ".zst", ".lz4", ".7z")


class CannotMask(Exception):
    """A file may hold passwords that cannot be masked. The argument says why."""


def cibs_among(files: Iterable[tuple[str, bytes]]) -> Iterator[ET.Element]:
    """Yield the CIBs and the scheduler inputs among these files, each of which comes with its path."""
    for path, content in files:
        with contextlib.suppress(CannotMask):
            if (cib := _as_cib(_unpacked(path, content)[0])) is not None:
                yield cib


def masked_file(path: str, content: bytes, mask: PasswordMask) -> bytes:
    """Return a file's content in the same format, without its passwords. Raises CannotMask."""
    if PurePosixPath(path).name in KEY_FILES:
        raise CannotMask("it is a key")
    plain, compress = _unpacked(path, content)
    if (cib := _as_cib(plain)) is None:
        return compress(_masked_text(plain, mask))
    mask_cib(cib, mask)
    try:
        return compress(ET.tostring(cib, encoding="unicode").encode())
    except RecursionError:
        raise CannotMask("it is nested too deeply") from None


def _unpacked(path: str, content: bytes) -> tuple[bytes, Callable[[bytes], bytes]]:
    """Return a file's plain content, and the function that compresses it again. Raises CannotMask."""
    compression = next((kind for start, kind in COMPRESSIONS.items() if content.startswith(start)), None)
    if compression is None:
        if content.startswith(OTHER_ARCHIVES) or path.endswith(COMPRESSED_SUFFIXES):
            raise CannotMask("it is cut, damaged, or not compressed with gzip, bzip2 or xz")
        return content, bytes
    try:
        with compression.open(io.BytesIO(content)) as file:
            plain = file.read(MAX_UNPACKED_BYTES + 1)
    except (OSError, EOFError, zlib.error, lzma.LZMAError):  # e.g. a power loss has cut it short
        raise CannotMask("it is damaged") from None
    if len(plain) > MAX_UNPACKED_BYTES:
        raise CannotMask(f"it unpacks to more than {MAX_UNPACKED_BYTES >> 20} MiB")
    return plain, compression.compress


def _as_cib(content: bytes) -> ET.Element | None:
    root = xml_or_none(content.decode(errors="replace")) if b"<cib" in content[:100] else None
    return root if root is not None and root.tag == "cib" else None


def _masked_text(content: bytes, mask: PasswordMask) -> bytes:
    """Mask a file of any kind. The bytes outside of its passwords stay, even if they are not UTF-8."""
    text = content.decode(errors="surrogateescape")
    if "\0" not in text:
        return mask.in_file(text).encode(errors="surrogateescape")
    # A binary file, such as a tar archive, keeps its offsets.
    content = mask.in_file(text, _stars).encode(errors="surrogateescape")
    encoding = unicode_encoding(content)  # SQL Server logs in UTF-16
    wide_text = "" if encoding == "utf_8" else content.decode(encoding, errors="replace")
    masked = mask.in_file(wide_text)
    return content if masked == wide_text else masked.encode(encoding)


def _stars(password: str) -> str:
    return "*" * len(password.encode(errors="surrogateescape"))
