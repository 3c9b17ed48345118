"""Validates a cloud image file before anything is started.

The file is untrusted. Its format is therefore detected from its first bytes, and never guessed by QEMU. An
image that refers to other files is refused, because it could name files of the host.
"""

from __future__ import annotations

import hashlib
import json
import struct
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Literal

from labctl.base import run
from labctl.base.errors import BadFile, HostLacks, UsageError
from labctl.base.text import Text
from labctl.image.vm import DISK_MIB

MIB = 1024**2
LEAST_MIB = 256
CHECK_SECONDS = 300.0
QCOW2 = b"QFI\xfb"
_SECTOR_BYTES = 512
_BOOT_CODE_BYTES = 440  # at the start of a master boot record
_MBR_SIGNATURE = b"\x55\xaa"  # the last two bytes of a master boot record
# The fields of a qcow2 header, from QEMU's docs/interop/qcow2.txt.
_HEADER_BYTES = 104
_VERSION_OFFSET = 4  # backing_file_offset follows the version
_INCOMPATIBLE_FEATURES_OFFSET = 72
_EXTERNAL_DATA_FILE = 1 << 2  # a bit of the incompatible features
_LEAKED_CLUSTERS = 3  # an exit code of `qemu-img check`
# Files that users mistake for a disk image: the first bytes, a description, and the fix.
_OTHER_FORMATS = (
    (b"\xfd7zXZ", Text("compressed with {program}", program="xz"), "xz -dk {file}"),
    (b"\x1f\x8b", Text("compressed with {program}", program="gzip"), "gzip -dk {file}"),
    (b"BZh", Text("compressed with {program}", program="bzip2"), "bzip2 -dk {file}"),
    (b"\x28\xb5\x2f\xfd", Text("compressed with {program}", program="zstd"), "zstd -dk {file}"),
    (b"PK\x03\x04", Text("a zip archive"), "unzip {file}"),
    (b"KDMV", Text("a VMware disk"), "qemu-img convert -O qcow2 {file} new.qcow2"),
    (
        b"<",
        Text("a web page or a text file, so the download probably failed"),
        Text("download the image again"),
    ),
)


@dataclass(frozen=True)
class CloudFile:
    """A validated disk image.

    path: an absolute path.  size: the virtual size in bytes.  digest: the SHA-256 of the file.
    """

    path: Path
    format: Literal["qcow2", "raw"]
    size: int
    digest: str


def inspect(path: Path) -> CloudFile:
    """Validate a cloud image, and return its format, virtual size and SHA-256.

    Raises UsageError if it is missing, BadFile if it is invalid, and HostLacks without qemu-img.
    """
    path = path.absolute()
    if not path.exists():
        raise UsageError(
            Text("There is no file {path}.", path=path),
            fix=Text("specify the path of the downloaded cloud image"),
            code="image.file_not_found",
        )
    if not path.is_file():
        raise BadFile(
            Text("{path} is not a file.", path=path),
            fix=Text("specify a disk image: --vm-image FILE.qcow2"),
            code="image.not_a_file",
        )
    try:
        with path.open("rb") as file:
            start = file.read(_SECTOR_BYTES)
    except OSError as error:
        raise BadFile(
            Text("{path} cannot be read.", path=path), details=str(error), code="cloud_image.unreadable"
        ) from None
    form = detect_format(start, path)
    if form == "qcow2":
        require_self_contained(start, path)
    size = path.stat().st_size if form == "raw" else _check_qcow2(path)
    require_size(size, path)
    with path.open("rb") as file:
        digest = hashlib.file_digest(file, "sha256").hexdigest()
    return CloudFile(path, form, size, digest)


def detect_format(start: bytes, path: Path) -> Literal["qcow2", "raw"]:
    """Detect the image's format from its first 512 bytes. Raises BadFile."""
    if start.startswith(QCOW2):
        return "qcow2"
    for magic, what, fix in _OTHER_FORMATS:
        if start.startswith(magic):
            raise BadFile(
                Text("{path} is not a disk image: it is {form}.", path=path, form=what),
                fix=fix.format(file=path),
                code="cloud_image.wrong_format",
            )
    has_partition_table = start[_SECTOR_BYTES - 2 : _SECTOR_BYTES] == _MBR_SIGNATURE
    if has_partition_table:
        return "raw"
    raise BadFile(
        Text("{path} is not a qcow2 image or a raw disk image with a partition table.", path=path),
        fix=Text("download a cloud image for x86_64, for example debian-12-generic-amd64.qcow2"),
        code="cloud_image.wrong_format",
    )


def require_self_contained(start: bytes, path: Path) -> None:
    """Raise BadFile if a qcow2 header refers to another file, which qemu-img would otherwise open."""
    header = start.ljust(_HEADER_BYTES, b"\0")
    version, backing_file_offset = struct.unpack_from(">IQ", header, _VERSION_OFFSET)
    features = 0
    if version >= 3:  # earlier versions have no feature bits
        (features,) = struct.unpack_from(">Q", header, _INCOMPATIBLE_FEATURES_OFFSET)
    if backing_file_offset:
        raise _refused(path, Text("the image depends on a backing file"))
    if features & _EXTERNAL_DATA_FILE:
        raise _refused(path, Text("the image stores its data in an external file"))


def _refused(path: Path, reason: str) -> BadFile:
    return BadFile(
        Text("{path} cannot be used: {reason}.", path=path, reason=reason),
        fix=Text("use the unmodified image from the distribution"),
        code="cloud_image.unsupported",
    )


def require_size(size: int, path: Path) -> None:
    """Raise BadFile if the virtual size is too small for a node or larger than a node's disk."""
    if not LEAST_MIB * MIB <= size <= DISK_MIB * MIB:
        raise BadFile(
            Text(
                "The virtual size of {path} is {size:.0f} MiB, but must be between {least} and {most} MiB.",
                path=path,
                size=size / MIB,
                least=LEAST_MIB,
                most=DISK_MIB,
            ),
            fix=Text("use the distribution's official cloud image"),
            code="cloud_image.wrong_size",
        )


def judge(info: Mapping[str, Any], path: Path) -> int:
    """Return the virtual size from the output of `qemu-img info`.

    Raises BadFile unless the image is an intact, unencrypted qcow2 that needs no other file.
    """
    qcow2_info = info.get("format-specific", {}).get("data", {})
    if info.get("backing-filename") or info.get("full-backing-filename"):
        raise _refused(path, Text("the image depends on a backing file"))
    if qcow2_info.get("data-file"):
        raise _refused(path, Text("the image stores its data in an external file"))
    if info.get("encrypted") or qcow2_info.get("encrypt"):
        raise _refused(path, Text("the image is encrypted"))
    if qcow2_info.get("corrupt"):
        raise _refused(path, Text("the image is marked as corrupt"))
    size = info.get("virtual-size")
    if info.get("format") != "qcow2" or not isinstance(size, int):
        raise BadFile(
            Text("{path} is not a qcow2 image.", path=path),
            details=json.dumps(dict(info))[:400],
            code="cloud_image.wrong_format",
        )
    return size


def _check_qcow2(path: Path) -> int:
    """Check a qcow2 image with qemu-img, and return its virtual size. Raises BadFile."""
    arguments = ("--output=json", "-f", "qcow2", str(path))
    info = run.run(["qemu-img", "info", *arguments], timeout=CHECK_SECONDS, check=False)
    if not info.ok:
        raise BadFile(
            Text("{path} is a damaged qcow2 image.", path=path),
            details=info.describe(),
            fix=Text("download the image again"),
            code="cloud_image.damaged",
        )
    size = judge(json.loads(info.stdout), path)
    # A truncated download reads as zeros, which only `qemu-img check` detects. Leaked clusters are harmless.
    checked = run.run(["qemu-img", "check", *arguments], timeout=CHECK_SECONDS, check=False)
    if checked.rc not in (0, _LEAKED_CLUSTERS):
        raise BadFile(
            Text("{path} is damaged; the download may be incomplete.", path=path),
            details="\n".join(checked.stderr.splitlines()[:5]),
            fix=Text("download the image again and verify it against the distribution's checksum"),
            code="cloud_image.damaged",
        )
    return size


def require_boot_code(disk: Path, path: Path) -> None:
    """Raise HostLacks if a cloud image has no BIOS boot code in its first sector.

    disk: a raw copy of the image. path: the original, for the message.
    """
    with disk.open("rb") as file:
        if any(file.read(_BOOT_CODE_BYTES)):
            return
    raise HostLacks(
        Text(
            "{path} supports only EFI boot or is for another architecture; labctl requires an x86_64 image"
            " that boots with BIOS.",
            path=path,
        ),
        fix=Text("use an x86_64 image that supports BIOS boot (most do)"),
        code="cloud_image.no_bios_boot",
    )
