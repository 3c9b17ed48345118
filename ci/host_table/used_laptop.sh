# shellcheck shell=bash
# The row used-laptop: the states of a host that has been in use for years, all at once.
# They are set up in a user land of their own. The numbers are those of public bug reports.

second_disk="/run/media/gildong/Kim's SSD #2"
stick=/run/media/gildong/STICK

put() { as_root mkdir -p -- "${1%/*}" && as_root tee -- "$1" >/dev/null; } # FILE, from standard input

have_docker() { # Docker brings runc, with which apt installs podman without crun
    apt_install runc podman acl e2fsprogs && as_root apt-get -q -y remove crun
}

configure_podman() {
    # Another number of locks (podman 16119), and a description of a GPU that podman cannot read (nvidia-container-toolkit 1860).
    printf '%s\n' '[engine]' 'num_locks = 8192' '[containers]' 'env = ["HOSTS_OWN=1"]' \
        | put /etc/containers/containers.conf
    echo 'cdiVersion: [' | put /etc/cdi/nvidia.yaml
    printf '%s\n' '[storage]' 'driver = "vfs"' 'runroot = "/run/own"' 'graphroot = "/var/lib/own"' \
        | put /etc/containers/storage.conf
    # A hook that fails (podman 16094), and a secret that the host's podman gives every container.
    echo '{"version": "1.0.0", "hook": {"path": "/bin/false"}, "when": {"always": true}, "stages": ["prestart"]}' \
        | put /usr/share/containers/oci/hooks.d/gpu.json
    echo secret | put /etc/subscription/key
    echo /etc/subscription:/run/secrets | put /etc/containers/mounts.conf
}

configure_system() {
    as_root rm -f /etc/hosts # podman 12667
    # resolvconf's chain of links (podman 12461)
    put /etc/resolvconf/original </etc/resolv.conf && as_root ln -sfn /run/resolvconf /etc/resolvconf/run \
        && as_root ln -sf resolvconf/run/resolv.conf /etc/resolv.conf
}

# The state and the clone are on a team's disk with a default ACL (podman 6816), which udisks mounts without
# set-user-ID programs (minikube 12953). A link leads to the state (podman 20872).
prepare_second_disk() {
    as_root mkdir -p /var/lib/second-disk/{state,labctl} && as_root chmod 2775 /var/lib/second-disk/state \
        && as_root setfacl -d -m "g:$user:rwx,o::-" /var/lib/second-disk/state \
        && as_root ln -sfn "$second_disk/state" /var/lib/lab-state
}

mount_at_boot() (
    umask 022
    put /run/resolvconf/resolv.conf </etc/resolvconf/original && as_root mkdir -p "$second_disk" \
        && as_root mount --bind -o nosuid,nodev /var/lib/second-disk "$second_disk" \
        && as_root mount --bind "$clone" "$second_disk/labctl" \
        && as_root mount -t tmpfs shm /dev/shm && own_podman_works
)

plug_stick_in() {
    truncate -s 32M "$work/stick.img" && /usr/sbin/mke2fs -q -t ext4 "$work/stick.img" && as_root mkdir "$stick" \
        && as_root mount -o loop "$work/stick.img" "$stick"
}

own_podman_works() { as_root podman ps; }

use_for_years() {
    have_docker && configure_podman && configure_system && prepare_second_disk && mount_at_boot && plug_stick_in || return
    echo 'raise ImportError("an old library")' | put /opt/old-libraries/yaml.py
    umask 077
    labctl_state=/var/lib/lab-state program=$second_disk/labctl/lab python=$second_disk/labctl/.venv/bin/python
    export LABCTL_STATE=$labctl_state
    # The last three are left by a service of systemd, such as a CI runner (podman 4600 and 20968).
    user_variables=(PIP_USER=1 PYTHONPATH=/opt/old-libraries NOTIFY_SOCKET=/run/systemd/notify LISTEN_PID=1 LISTEN_FDS=1)
}

is_unharmed() { # while a lab runs
    own_podman_works || return
    # shellcheck disable=SC2016  # the node's shell replaces it
    lab exec node1 --lab "$name" -- sh -exc '[ ! -e /run/secrets/key ]; [ -z "$HOSTS_OWN" ]; [ -u /usr/bin/su ]
        ! findmnt -no OPTIONS / | grep nosuid' || return
    echo thesis | put "$stick/thesis" && as_root umount "$stick" || return
    echo "The stick must have its last file, and must not be in use."
    as_root debugfs -R 'cat thesis' "$work/stick.img" | grep -x thesis && ! as_root losetup -j "$work/stick.img" | grep .
}
