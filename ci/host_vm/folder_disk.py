"""A folder's content as a disk of its own."""

from __future__ import annotations

from pathlib import Path

from labctl.base import run

PACK_SECONDS = 600.0


def pack_folder(source: Path, image: Path, *, spare_mib: int, label: str) -> None:
    """Write a folder's content to an ext4 file system in the file `image`, with spare_mib MiB left free.

    Owners, extended attributes and hard links are kept. Raises CommandFailed, TimedOut.
    """
    image.parent.mkdir(parents=True, exist_ok=True)
    image.unlink(missing_ok=True)
    used = run.run(["du", "-sm", "--apparent-size", source], timeout=300).stdout.split()[0]
    # File systems need room of their own: inodes, and whole blocks for small files.
    size = int(int(used) * 1.25) + spare_mib
    # fmt: off
    run.run(["mke2fs", "-q", "-F", "-t", "ext4", "-L", label, "-m", "0", "-d", source, image, f"{size}M"],
            timeout=PACK_SECONDS)
    # fmt: on
