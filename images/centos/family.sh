# CentOS Stream 9's side of images/common/install.
archives=/var/cache/labctl # the host's, for the time of the build: what was fetched before a failure is there again
epel=/etc/yum.repos.d/epel.repo
repositories="baseos appstream crb highavailability"
# DLM and GFS2 need virtual machines, which need x86_64. On arm64 the repository may not exist.
[ "$(uname -m)" != x86_64 ] || repositories="$repositories resilientstorage"

# labctl mounts this file if the host trusts additional certificate authorities (labctl/image/host_access.py).
dnf() {
    [ ! -e /run/labctl-host/ca.pem ] || [ "$1" = config-manager ] || set -- --setopt=sslcacert=/run/labctl-host/ca.pem "$@"
    command dnf "$@"
}

begin() {
    # A node keeps its manual pages; the container base leaves documentation out.
    sed -i '/^tsflags=nodocs/d' /etc/dnf/dnf.conf
    [ ! -e /usr/lib/labctl/repositories ] || return 0
    dnf install -q -y dnf-plugins-core
    # shellcheck disable=SC2086  # a list of words
    dnf config-manager --set-enabled $repositories
    : > /usr/lib/labctl/repositories
}

install_packages() {
    # dnf.conf(5): packages stay in cachedir until a transaction has succeeded.
    if grep -q " $archives " /proc/self/mountinfo; then
        set -- "--setopt=cachedir=$archives" "$@"
    fi
    set -- install -y --setopt=install_weak_deps=False "$@"
    [ -e "$epel" ] || {
        dnf "$@"
        return
    }
    # dnf fails if an enabled repository is unreachable (dnf.conf(5), skip_if_unavailable), and only a user's own
    # packages may need EPEL.
    dnf --disablerepo='epel*' "$@" || dnf "$@"
}

tidy() {
    dnf clean all
    rm -rf /var/cache/dnf
}

list_packages() {
    rpm -qa --qf '%{NAME} %{EVR}\n'
}
