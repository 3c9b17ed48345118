"""From an image in the store to a virtual machine's disk: its file system, packed into one file.

No loop device and no mount of the disk: mke2fs(8) -d writes a directory's content into the file itself.
The machine boots directly from the kernel and initramfs that are copied out next to the disk.
"""

from __future__ import annotations

from pathlib import Path

from labctl.image import watchdog
from labctl.image.store import ImageStore

PACK_SECONDS = 1800.0

# $1 the image, $2 a directory of additions, $3 the output directory, $4 the size in MiB, the rest: podman
# image. The additions are a read-only overlay on the image, which ends with this mount namespace.
# Of several kernels the last in the order of versions is taken.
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
    """Write the image's file system to folder/disk.img, and what boots it to vmlinuz and initramfs there.

    The disk is raw and sparse, ext4 without partitions, with the label root.  extra: a directory whose
    content is put on top of the image's.  Raises CommandFailed (no kernel in it, no free space), TimedOut.
    """
    arguments = ("sh", "-c", _PACK, "sh", reference, str(extra), str(folder), str(size_mib))
    argv = store.isolated(*arguments, *store.podman_argv("image"))
    watchdog.capture(argv, timeout=PACK_SECONDS, env=store.environment).required()
