"""A stand-in for Incus's image images:debian/13 of a virtual machine. The host VM cannot download that.

An instance in the host VM has no network either. So the image has the packages and libraries that labctl
installs, as if an older labctl were in it.
"""

from __future__ import annotations

import json
import tarfile
import tempfile
import time
from pathlib import Path

from root_filesystem import BUILD_SECONDS, EARLY_FILES, install_debian, share_network, write_files

from labctl.base import run
from labctl.base.text import ProgressCallback
from labctl.classroom import source
from labctl.classroom.incus.layout import INSTALLED, STAGED
from labctl.host.namespaces import PRIVATE, unshare

# The two files of a split image (Incus, doc/reference/image_format.md).
METADATA, DISK = "metadata.tar", "disk.qcow2"
PACKAGES = (
    "linux-image-amd64 initramfs-tools zstd systemd-sysv systemd-boot-efi dbus udev kmod procps incus-agent"
    " systemd-repart e2fsprogs dosfstools mtools ca-certificates"
)
DISK_MODULES = {"usr/share/initramfs-tools/modules.d/incus": "virtio_scsi\nsd_mod\n"}  # for Incus's root disk
# host_machine.py gives the reasons for the last three.
KERNEL_ARGUMENTS = "root=PARTLABEL=root rw console=ttyS0 mitigations=off norandmaps clearcpuid=cx16"
FILES = {
    "etc/fstab": "PARTLABEL=root / ext4 x-systemd.growfs 0 0\n",
    "etc/systemd/network/enp5s0.network": "[Match]\nName=enp5s0\n[Network]\nDHCP=true\n",
    # At the boot, the root partition grows to the disk's size (repart.d(5)).
    "etc/repart.d/root.conf": "[Partition]\nType=root\n",
    "build/esp/loader/entries/debian.conf": f"linux /linux\ninitrd /initrd\noptions {KERNEL_ARGUMENTS}\n",
    "build/partitions/1.conf": "[Partition]\nType=esp\nCopyFiles=/build/esp:/\nSizeMinBytes=260M\n",
    "build/partitions/2.conf": (
        "[Partition]\nType=root\nLabel=root\nFormat=ext4\nCopyFiles=/\nSizeMinBytes=3G\n"
        "ExcludeFiles=/build\nExcludeFiles=/proc/\nExcludeFiles=/var/tmp/\n"
    ),
}
SET_UP = f"""\
mount -t proc proc /proc
sh {STAGED}/src/labctl/classroom/incus/install.sh older
mv {STAGED} {INSTALLED}
systemctl enable systemd-networkd.service
: >/etc/machine-id
cd /build
install -D /usr/lib/systemd/boot/efi/systemd-bootx64.efi esp/EFI/BOOT/BOOTX64.EFI
cp /boot/vmlinuz-* esp/linux
cp /boot/initrd.img-* esp/initrd
systemd-repart --definitions=partitions --offline=yes --empty=create --size=auto disk.raw
"""


def make(directory: Path, say: ProgressCallback) -> None:
    """Build the image's two files in `directory`. Raises CommandFailed, TimedOut."""
    say("building the base image for Incus")
    directory.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir="/var/tmp") as scratch:
        tree = Path(scratch, "tree")
        install_debian(tree, "apt", PACKAGES, EARLY_FILES | DISK_MODULES)
        share_network(tree)
        _unpack_labctl(tree)
        write_files(tree, FILES)
        chroot = [*unshare(*PRIVATE), "chroot", str(tree), "sh", "-ec", SET_UP]
        run.run(chroot, timeout=BUILD_SECONDS, env={"PATH": "/usr/sbin:/usr/bin"})
        convert = ["qemu-img", "convert", "-f", "raw", "-O", "qcow2"]
        run.run([*convert, tree / "build/disk.raw", directory / DISK], timeout=BUILD_SECONDS)
        metadata = Path(scratch, "metadata.yaml")
        metadata.write_text(json.dumps({"architecture": "x86_64", "creation_date": int(time.time())}))
        with tarfile.open(directory / METADATA, "w") as archive:
            archive.add(metadata, metadata.name)


def _unpack_labctl(tree: Path) -> None:
    file = tree.with_name("source.tar")
    source.write(file)
    staged = tree / STAGED.relative_to("/")
    staged.mkdir()
    run.run(["tar", "-xf", file, "-C", staged], timeout=BUILD_SECONDS)
