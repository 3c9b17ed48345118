# CentOS's side of images/vm/add-kernel and, for cloud images, of images/vm/prepare/prepare.
# shellcheck disable=SC2034  # prepare reads it
modules="softdog i6300esb dlm gfs2 iscsi_tcp target_core_mod iscsi_target_mod target_core_iblock
    target_core_file dm_mod dm_multipath nfsd nfs virtio_net virtio_console xfs"
# shellcheck disable=SC2034
units="NetworkManager.service qemu-guest-agent.service iscsid.socket iscsi.service"

before_kernel() {
    # The kernel's package would build two large initramfs images that are never used.
    mkdir -p /etc/kernel/install.d
    for hook in 50-dracut 51-dracut-rescue; do
        ln -sf /dev/null "/etc/kernel/install.d/$hook.install"
    done
}

before_packages() {
    systemctl stop dnf-makecache.timer dnf-makecache.service > /dev/null 2>&1 || :
}

make_initramfs() {
    # On a host with SELinux, a build's files have one fixed label. dracut fails to copy it, and then omits the
    # dependencies of modules (cp() and install_module() in its dracut-install.c).
    DRACUT_NO_XATTR=1 dracut --force --no-hostonly --no-early-microcode --lz4 --filesystems "ext4 xfs" \
        --add-drivers 'virtio_pci virtio_blk virtio_scsi sd_mod ext4 xfs' \
        --omit 'crypt dm lvm mdraid multipath nvdimm network plymouth' "$2" "$1"
}

kernel_file() {
    echo "/lib/modules/$1/vmlinuz"
}

after_files() {
    # finish.sh switched SELinux off for the next boot, as the packed disk has it.
    :
}
