"""The bytes of a CIB in a plain file, a compressed file or an archive. Everything stays in memory."""

from __future__ import annotations

import bz2
import gzip
import io
import lzma
import posixpath
import tarfile
import zipfile
import zlib
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import islice
from pathlib import Path
from typing import Any

import zstandard

from labctl.base.errors import BadFile
from labctl.base.text import Text

MAX_BYTES = 32 * 2**20  # of the file, and of its content after each decompression
MAX_LAYERS = 3
MAX_MEMBERS = 1000

DECOMPRESSORS: dict[bytes, Callable[[io.BytesIO], Any]] = {
    b"BZh": bz2.open,
    b"\x1f\x8b": gzip.open,
    b"\xfd7zXZ\x00": lzma.open,
    b"\x28\xb5\x2f\xfd": lambda file: zstandard.ZstdDecompressor().stream_reader(
        file, read_across_frames=True
    ),
}
# RuntimeError: an encrypted zip member, or a compression method that zipfile lacks.
DAMAGE = (
    OSError, EOFError, ValueError, RuntimeError, OverflowError,
    zlib.error, lzma.LZMAError, zstandard.ZstdError, tarfile.TarError, zipfile.BadZipFile,
)  # fmt: skip

# Name, link target (relative to the archive's root; empty for other members), and a regular file's reader.
Member = tuple[str, str, Callable[[], Any] | None]


def contents(path: Path) -> tuple[bytes, bytes]:
    """The CIB, and corosync.conf if the same archive has one."""
    data = decompressed(path)
    try:
        if data[257:262] == b"ustar":
            return _from_archive(_tar_members(data), path)
        if data.startswith(b"PK\x03\x04"):
            return _from_archive(_zip_members(data), path)
    except DAMAGE as error:
        raise _damaged(path, error) from None
    return data, b""


def decompressed(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            data = _limited(file, path)
    except OSError as error:
        raise BadFile(
            Text("Cannot read {path}: {reason}.", path=path, reason=error.strerror),
            fix=Text("Check the file's name and permissions."),
            code="cib.unreadable",
        ) from None
    return _decompress(data, path)


def _decompress(data: bytes, path: Path) -> bytes:
    for _ in range(MAX_LAYERS):
        opener = next((opener for magic, opener in DECOMPRESSORS.items() if data.startswith(magic)), None)
        if opener is None:
            break
        try:
            with opener(io.BytesIO(data)) as file:
                data = _limited(file, path)
        except DAMAGE as error:
            raise _damaged(path, error) from None
    return data


def _limited(file: Any, path: Path) -> bytes:
    data = bytearray()
    while block := file.read(2**20):
        data += block
        if len(data) > MAX_BYTES:
            raise BadFile(
                Text("{path} holds more than {limit} MiB.", path=path, limit=MAX_BYTES >> 20),
                fix=Text("Save the configuration without the status: pcs cluster cib --config > cib.xml"),
                code="cib.too_large",
            )
    return bytes(data)


def _tar_members(data: bytes) -> Iterator[Member]:
    with tarfile.open(fileobj=io.BytesIO(data), mode="r:") as archive:
        for member in archive:
            folder = posixpath.dirname(member.name) if member.issym() else ""
            link = posixpath.join(folder, member.linkname) if member.linkname else ""
            reader = partial(archive.extractfile, member)
            yield member.name, link, reader if member.isfile() else None


def _zip_members(data: bytes) -> Iterator[Member]:
    with zipfile.ZipFile(io.BytesIO(data)) as archive:
        for member in archive.infolist():
            if member.compress_type not in (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED):
                raise ValueError("unsupported compression method")  # zipfile cannot limit their output
            reader = partial(archive.open, member)
            yield member.filename.replace("\\", "/"), "", None if member.is_dir() else reader


def _from_archive(members: Iterable[Member], path: Path) -> tuple[bytes, bytes]:
    """pcs stores cib.xml and corosync.conf at the top (pcs/config.py, config_backup_path_list).

    The other members, which include the cluster's keys, are not read.
    """
    files: dict[str, bytes] = {}
    names: list[str] = []
    for number, (name, link, reader) in enumerate(islice(members, MAX_MEMBERS + 1)):
        if number == MAX_MEMBERS:
            raise BadFile(
                Text("The archive {path} has more than {limit} members.", path=path, limit=MAX_MEMBERS),
                fix=Text("Unpack the archive and name one CIB file."),
                code="cib.too_large",
            )
        if _leaves(name) or _leaves(link):
            raise BadFile(
                Text("The member {name!r} of {path} leaves the archive's directory.", name=name, path=path),
                fix=Text("Do not unpack this archive. Ask for a new one from `pcs config backup`."),
                code="cib.unsafe_archive",
            )
        base = posixpath.basename(name)
        if reader and base in ("cib.xml", "corosync.conf"):
            if base == "cib.xml":
                names.append(name)
            if base not in files:
                with reader() as file:
                    files[base] = _limited(file, path)
    if len(names) != 1:
        raise BadFile(
            Text("The archive {path} has {count} files named cib.xml.", path=path, count=len(names)),
            details=", ".join(map(repr, names[:10])),
            fix=Text("Unpack the archive and name one CIB file."),
            code="cib.several" if names else "cib.not_in_archive",
        )
    return files["cib.xml"], files.get("corosync.conf", b"")


def _leaves(name: str) -> bool:
    return name.startswith("/") or posixpath.normpath(name).split("/")[0] == ".."


def _damaged(path: Path, error: Exception) -> BadFile:
    return BadFile(
        Text("{path} cannot be unpacked: it is damaged, incomplete or encrypted.", path=path),
        details=ascii(str(error))[1:-1],
        fix=Text("Copy the file again, in binary mode."),
        code="cib.damaged",
    )
