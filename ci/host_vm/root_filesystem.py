"""The host VM's file system: Debian 13 with AppArmor and SELinux, and a user with sudo and a clone."""

from __future__ import annotations

import os
import shlex
import shutil
import ssl
from collections.abc import Mapping
from pathlib import Path

from labctl.base import run
from labctl.base.text import ProgressCallback
from labctl.host.namespaces import PRIVATE, unshare

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
SUITE = "trixie"
# The kernels with which it can boot, by Debian's release: the beginning of their versions.
KERNELS = {"debian13": "6.12.", "debian12": "6.1."}
USER, UID = "student", 1000
CLONE = f"/home/{USER}/labctl"
IMAGES = "/var/lib/labctl/images/storage"
VM_DISKS = "/var/lib/labctl/vm/debian"
INCUS_BASE = "/var/lib/incus-base"  # the files of incus_base.py
BUILD_SECONDS = 1800.0
# Installed but off, until the set-up of a part needs them (proof_hosts.py).
LATER_PROFILES = ("usr.sbin.chronyd", "usr.bin.tcpdump")
LATER_UNITS = (
    "auditd chrony containerd docker docker.socket firewalld systemd-resolved ufw"
    " incus.socket incus-startup incus-user.socket lxcfs"
)
# The label that these files have on a user's host. Without SELinux, mount(8) drops the option.
LABEL = "defcontext=system_u:object_r:var_lib_t:s0"

# Before the kernel is installed: a small initramfs is quicker to build and to boot.
EARLY_FILES = {
    "etc/initramfs-tools/conf.d/labctl": "MODULES=list\n",
    "usr/share/initramfs-tools/modules.d/labctl": "virtio_pci\nvirtio_blk\next4\n",
}
FILES = {
    "etc/fstab": (
        "LABEL=root / ext4 defaults 0 0\n"
        f"LABEL=images {IMAGES} ext4 {LABEL} 0 0\n"
        f"LABEL=vms {VM_DISKS} ext4 {LABEL} 0 0\n"
    ),
    "etc/hostname": "lio-vm\n",
    "etc/iscsi/initiatorname.iscsi": "InitiatorName=iqn.1993-08.org.debian:01:lio-vm\n",
    "etc/hosts": "127.0.0.1 localhost lio-vm\n::1 localhost\n",
    "etc/resolv.conf": "nameserver 10.0.2.3\n",
    "etc/systemd/network/10-outside.network": (
        "[Match]\nName=eth0\n[Network]\nAddress=10.0.2.15/24\nGateway=10.0.2.2\nIPv6AcceptRA=no\n"
    ),
    "etc/ssh/sshd_config.d/lio.conf": "UsePAM no\n",
    "etc/sudoers.d/lio": f"{USER} ALL=(ALL) NOPASSWD: ALL\n",
    "etc/apparmor.d/unix-chkpwd": (HERE / "unix-chkpwd.apparmor").read_text(),
    # As on hosts that use it: two paths with one name become one device.
    "etc/multipath.conf": "defaults {\n find_multipaths yes\n}\n",
    # podman's database names the directories of the machine that the images come from. Only the first boot
    # removes it, so that a reboot finds the store as a user's host would.
    "etc/tmpfiles.d/lio.conf": f"R! {IMAGES}/libpod\nr! {IMAGES}/db.sql\nr! /etc/tmpfiles.d/lio.conf\n",
}
# Runs in the tree, at this machine's speed and with its network: the VM has neither.
SET_UP = f"""\
mount -t proc proc /proc
if ! ls /boot/vmlinuz-{KERNELS["debian12"]}*; then
    sed -n '1s/ {SUITE} / bookworm /p' /etc/apt/sources.list >/etc/apt/sources.list.d/bookworm.list
    apt-get update
    apt-get install --yes --no-install-recommends \\
        "$(apt-cache depends linux-image-amd64/bookworm | awk '/Depends/ {{print $2; exit}}')"
    rm /etc/apt/sources.list.d/bookworm.list
fi
id {USER} || useradd --uid {UID} --shell /bin/bash {USER}
chown {USER}: /home/{USER}
systemctl enable systemd-networkd.service
systemctl mask getty@tty1.service apt-daily.timer apt-daily-upgrade.timer fstrim.timer dpkg-db-backup.timer \\
    systemd-networkd-wait-online.service
systemctl disable iscsid.service {LATER_UNITS}
for name in {" ".join(LATER_PROFILES)}; do ln -sf ../$name /etc/apparmor.d/disable/; done
semodule --noreload --install {CLONE}/ci/host_vm/nodes.cil
mkdir -p {IMAGES} {VM_DISKS}
{CLONE}/lab --version
{CLONE}/.venv/bin/python -c "from labctl.web.server import libraries; libraries(print)"
{CLONE}/.venv/bin/python -m compileall -q {CLONE}/labctl {CLONE}/.venv/lib
"""
# A relabel at boot would be emulated. mke2fs keeps the labels, which are extended attributes.
LABEL_FILES = ("setfiles", "-m", "-F", "/etc/selinux/default/contexts/files/file_contexts", "/")


def make(folder: Path, say: ProgressCallback, *, rebuild: bool) -> Path:
    """Create or update folder/tree, and root's ssh key folder/key. Raises CommandFailed, TimedOut."""
    os.umask(0o022)
    tree, key = folder / "tree", folder / "key"
    _install_packages(tree, say, rebuild=rebuild)
    say("installing this clone")
    copy_clone(f"{tree}{CLONE}")
    share_network(tree)
    environment = {"PATH": "/usr/sbin:/usr/bin", "LABCTL_VENV": "", "LABCTL_PYTHON": ""}
    run.run([*unshare(*PRIVATE), "chroot", tree, "sh", "-ec", SET_UP], timeout=BUILD_SECONDS, env=environment)
    if not key.exists():
        run.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], timeout=30)
    write_files(tree, {**FILES, "root/.ssh/authorized_keys": key.with_suffix(".pub").read_text()})
    say("labelling the files for SELinux")
    run.run(["chroot", tree, *LABEL_FILES], timeout=BUILD_SECONDS, env=environment)
    return tree


def share_network(tree: Path) -> None:
    """Give a chroot in the tree this machine's resolver and trusted certificates."""
    write_files(tree, {name: Path("/", name).read_text() for name in ("etc/resolv.conf", "etc/hosts")})
    if authorities := ssl.get_default_verify_paths().cafile:
        write_files(tree, {"etc/ssl/certs/ca-certificates.crt": Path(authorities).read_text()})


def boot_files(tree: Path, kernel: str) -> tuple[Path, Path]:
    """The kernel of one of KERNELS, and its initramfs."""
    image = max((tree / "boot").glob(f"vmlinuz-{KERNELS[kernel]}*"))
    return image, image.with_name(image.name.replace("vmlinuz", "initrd.img"))


def copy_clone(destination: str, *options: str) -> None:
    """Copy this clone's files for the user. options: rsync's. Raises CommandFailed."""
    excluded = [f"--exclude={name}" for name in ("/.git", "/.venv", "__pycache__", ".*_cache")]
    copy = ["rsync", "--archive", "--delete", "--mkpath", f"--chown={UID}:{UID}", *excluded, *options]
    run.run([*copy, f"{ROOT}/", destination], timeout=300)


def _install_packages(tree: Path, say: ProgressCallback, *, rebuild: bool) -> None:
    packages = " ".join(shlex.split((HERE / "packages.txt").read_text(), comments=True))
    stamp = tree.with_name("system.of")
    if not rebuild and stamp.is_file() and stamp.read_text() == f"{SUITE} {packages}":
        return
    say("installing the system's packages")
    stamp.unlink(missing_ok=True)
    shutil.rmtree(tree, ignore_errors=True)
    install_debian(tree, "minbase", packages, EARLY_FILES)
    stamp.write_text(f"{SUITE} {packages}")


def install_debian(tree: Path, variant: str, packages: str, early_files: Mapping[str, str]) -> None:
    """Create the tree with mmdebstrap(1). early_files: these exist before the first package is installed."""
    early = tree.with_name("early")
    write_files(early, early_files)
    # fmt: off
    run.run([*unshare(*PRIVATE), "mmdebstrap", f"--variant={variant}", "--dpkgopt=force-unsafe-io",
             f"--setup-hook=sync-in {shlex.quote(str(early))} /", f"--include={packages}", SUITE, tree],
            timeout=BUILD_SECONDS)
    # fmt: on


def write_files(tree: Path, files: Mapping[str, str]) -> None:
    for name, content in files.items():
        path = tree / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.unlink(missing_ok=True)  # an absolute link would lead out of the tree
        path.write_text(content)
