"""Extracts the uncompressed kernel from a vmlinuz, so that the guest need not unpack it at each boot.

A distribution's vmlinuz (bzImage) unpacks itself in the guest; under emulation that takes seconds of every
boot. QEMU also starts an ELF kernel that has an entry for PVH, the boot protocol of Xen's and KVM's guests.
Formats: Documentation/arch/x86/boot.rst of the kernel's sources (payload_offset, payload_length), elf(5),
xen/include/public/elfnote.h (XEN_ELFNOTE_PHYS32_ENTRY).
"""

from __future__ import annotations

import lzma
import struct
import zlib
from collections.abc import Iterator

_SETUP_SECTS, _MAGIC, _PAYLOAD = 0x1F1, 0x202, 0x248
_PHYS32_ENTRY = 18
_PT_NOTE = 4
_NOTE_HEADER_BYTES = 12
_SECTOR_BYTES = 512
_DEFAULT_SETUP_SECTS = 4  # applies if the header's field is 0


def pvh_kernel(bzimage: bytes) -> bytes | None:
    """Return the ELF kernel inside a bzImage; None if it cannot be unpacked or has no PVH entry point.

    PVH is Xen's boot protocol, with which QEMU starts an uncompressed kernel directly.
    This function supports xz, lzma and gzip. Python 3.11 has no modules for the others (zstd, lz4).
    """
    try:
        kernel = _unpacked(_payload(bzimage))
        has_pvh_entry = kernel is not None and _PHYS32_ENTRY in set(_xen_notes(kernel))
        return kernel if has_pvh_entry else None
    except (ValueError, struct.error, lzma.LZMAError, zlib.error):
        return None


def _payload(bzimage: bytes) -> bytes:
    """Return the compressed kernel inside a bzImage. Raises ValueError for any other file."""
    if bzimage[_MAGIC : _MAGIC + 4] != b"HdrS":
        raise ValueError("not a bzImage")
    offset, length = struct.unpack_from("<II", bzimage, _PAYLOAD)
    setup_sectors = bzimage[_SETUP_SECTS] or _DEFAULT_SETUP_SECTS
    start = (1 + setup_sectors) * _SECTOR_BYTES + offset  # the boot sector precedes the setup code
    return bzimage[start : start + length]


def _unpacked(payload: bytes) -> bytes | None:
    """Decompress the payload. Returns None if its format is unsupported or it is truncated."""
    decoder: lzma.LZMADecompressor | zlib._Decompress
    if payload.startswith((b"\xfd7zXZ\x00", b"\x5d\x00\x00")):  # xz, lzma
        decoder = lzma.LZMADecompressor()
    elif payload.startswith(b"\x1f\x8b"):  # gzip
        decoder = zlib.decompressobj(wbits=31)
    else:
        return None
    kernel = decoder.decompress(payload)
    # The compressed data is followed by a four-byte length, which these decoders ignore.
    return kernel if decoder.eof else None


def _xen_notes(kernel: bytes) -> Iterator[int]:
    """Yield the type of each note named "Xen" in a 64-bit ELF file.

    It looks for note segments in the program header table; see elf(5) for the layouts.
    """
    if kernel[:5] != b"\x7fELF\x02":
        raise ValueError("not a 64-bit ELF file")
    (table_offset,) = struct.unpack_from("<Q", kernel, 0x20)  # e_phoff
    header_size, header_count = struct.unpack_from("<HH", kernel, 0x36)  # e_phentsize, e_phnum
    for index in range(header_count):
        segment_type, _, offset, _, _, length = struct.unpack_from(
            "<IIQQQQ", kernel, table_offset + index * header_size
        )
        if segment_type != _PT_NOTE:
            continue
        position, end = offset, offset + length
        while position + _NOTE_HEADER_BYTES <= end:
            name_size, data_size, note_type = struct.unpack_from("<III", kernel, position)
            name_start = position + _NOTE_HEADER_BYTES
            if kernel[name_start : name_start + name_size] == b"Xen\x00":
                yield note_type
            position = name_start + _padded(name_size) + _padded(data_size)


def _padded(size: int) -> int:
    """Round a size up to the four-byte alignment of a note's name and data."""
    return (size + 3) // 4 * 4
