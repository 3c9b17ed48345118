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
# Files that users mistake for a disk image: the first bytes, a description, and the fix.
_OTHERS = (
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
    """Validate the file. Raises UsageError if missing, BadFile if invalid, HostLacks without qemu-img."""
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
            start = file.read(512)
    except OSError as error:
        raise BadFile(
            Text("{path} cannot be read.", path=path), details=str(error), code="cloud_image.unreadable"
        ) from None
    form = detect_format(start, path)
    if form == "qcow2":
        require_self_contained(start, path)
    size = path.stat().st_size if form == "raw" else _qcow2(path)
    require_size(size, path)
    with path.open("rb") as file:
        digest = hashlib.file_digest(file, "sha256").hexdigest()
    return CloudFile(path, form, size, digest)


def detect_format(start: bytes, path: Path) -> Literal["qcow2", "raw"]:
    """Detect the image's format from its first 512 bytes. Raises BadFile."""
    if start.startswith(QCOW2):
        return "qcow2"
    for magic, what, fix in _OTHERS:
        if start.startswith(magic):
            raise BadFile(
                Text("{path} is not a disk image: it is {form}.", path=path, form=what),
                fix=fix.format(file=path),
                code="cloud_image.wrong_format",
            )
    if start[510:512] == b"\x55\xaa":
        return "raw"
    raise BadFile(
        Text("{path} is not a qcow2 image or a raw disk image with a partition table.", path=path),
        fix=Text("download a cloud image for x86_64, for example debian-12-generic-amd64.qcow2"),
        code="cloud_image.wrong_format",
    )


def require_self_contained(start: bytes, path: Path) -> None:
    """Raises BadFile for a qcow2 that refers to another file, before qemu-img would open that one.

    See backing_file_offset and bit 2 of the incompatible features (version 3) in QEMU's
    docs/interop/qcow2.txt.
    """
    start = start.ljust(104, b"\0")
    version, backing = struct.unpack_from(">IQ", start, 4)
    features = struct.unpack_from(">Q", start, 72)[0] if version >= 3 else 0
    if backing:
        raise _refused(path, Text("the image depends on a backing file"))
    if features & 4:
        raise _refused(path, Text("the image stores its data in an external file"))


def _refused(path: Path, words: str) -> BadFile:
    return BadFile(
        Text("{path} cannot be used: {reason}.", path=path, reason=words),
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
    special = info.get("format-specific", {}).get("data", {})
    refused = (
        (
            info.get("backing-filename") or info.get("full-backing-filename"),
            Text("the image depends on a backing file"),
        ),
        (special.get("data-file"), Text("the image stores its data in an external file")),
        (info.get("encrypted") or special.get("encrypt"), Text("the image is encrypted")),
        (special.get("corrupt"), Text("the image is marked as corrupt")),
    )
    for found, words in refused:
        if found:
            raise _refused(path, words)
    size = info.get("virtual-size")
    if info.get("format") != "qcow2" or not isinstance(size, int):
        raise BadFile(
            Text("{path} is not a qcow2 image.", path=path),
            details=json.dumps(dict(info))[:400],
            code="cloud_image.wrong_format",
        )
    return size


def _qcow2(path: Path) -> int:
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
    # A truncated download reads as zeros, which only `qemu-img check` detects. Its exit code 3 means leaked
    # clusters, which are harmless.
    checked = run.run(["qemu-img", "check", *arguments], timeout=CHECK_SECONDS, check=False)
    if checked.rc not in (0, 3):
        raise BadFile(
            Text("{path} is damaged; the download may be incomplete.", path=path),
            details="\n".join(checked.stderr.splitlines()[:5]),
            fix=Text("download the image again and verify it against the distribution's checksum"),
            code="cloud_image.damaged",
        )
    return size


def require_boot_code(disk: Path, path: Path) -> None:
    """Raise HostLacks if a raw disk has no BIOS boot code in its first sector."""
    with disk.open("rb") as file:
        if any(file.read(440)):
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
