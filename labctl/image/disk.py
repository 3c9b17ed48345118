"""Packs the file system of an image in the store into a disk file for virtual machines.

This needs no loop device and does not mount the disk: mke2fs(8) -d writes a directory into the file.
The VM boots directly from the kernel and initramfs that are copied out next to the disk.
"""

from __future__ import annotations

from pathlib import Path

from labctl.image import watchdog
from labctl.image.store import ImageStore

PACK_SECONDS = 1800.0

# $1 is the image, $2 a directory of additions, $3 the output directory, $4 the size in MiB, and the remaining
# arguments are the command `podman image`. The additions are mounted as a read-only overlay on the image,
# which ends with this mount namespace. If there are several kernels, the highest version is used.
_PACK = """\
set -eu
image=$1 extra=$2 out=$3 size=$4
shift 4
top=$("$@" mount "$image")
trap '"$@" unmount "$image" >/dev/null' EXIT
whole=$out/merged
mkdir -p "$whole"
mount -t overlay -o "ro,lowerdir=$extra:$top" labctl "$whole"
kernel=$(ls "$whole"/boot/vmlinuz-* | sort -V | tail -n 1)
cp -- "$kernel" "$out/vmlinuz"
cp -- "$whole/boot/initrd.img-${kernel##*/vmlinuz-}" "$out/initramfs"
rm -f "$out/disk.img"
mke2fs -q -F -t ext4 -L root -m 0 -d "$whole" "$out/disk.img" "${size}M"
umount "$whole"
rmdir "$whole"
"""


def pack(store: ImageStore, reference: str, folder: Path, *, size_mib: int, extra: Path) -> None:
    """Write the image's file system to folder/disk.img, and its kernel and initramfs next to it.

    The disk is raw and sparse, and holds ext4 with the label `root`, without partitions.
    extra: a directory whose files are added to those of the image.
    Raises CommandFailed (the image has no kernel, or the host no free space), TimedOut.
    """
    # The script _PACK mounts the image with `podman image`, adds `extra` as an overlay, and runs mke2fs.
    arguments = ("sh", "-c", _PACK, "sh", reference, str(extra), str(folder), str(size_mib))
    argv = store.isolated(*arguments, *store.podman_argv("image"))
    watchdog.capture(argv, timeout=PACK_SECONDS, env=store.environment).required()
