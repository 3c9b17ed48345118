# CentOS Stream 9's side of images/common/install.
archives=/var/cache/labctl # the host's, for the time of the build: what was fetched before a failure is there again
epel=/etc/yum.repos.d/epel.repo
repositories="baseos appstream crb highavailability"
# DLM and GFS2 need virtual machines, which need x86_64. On arm64 the repository may not exist.
[ "$(uname -m)" != x86_64 ] || repositories="$repositories resilientstorage"

# The release's directory in a mirror.
# shellcheck disable=SC2016  # dnf's variable
mirror_release='$stream'

mirror_options() { # URL: print the options of dnf that take the distribution's repositories from this mirror
    for pair in baseos:BaseOS appstream:AppStream crb:CRB highavailability:HighAvailability \
        resilientstorage:ResilientStorage extras:extras extras-common:; do
        id=${pair%:*} path=$mirror_release/${pair#*:}/\$basearch/os
        [ "$id" != extras-common ] || path=SIGs/$mirror_release/extras/\$basearch/extras-common
        grep -qsxF "[$id]" /etc/yum.repos.d/*.repo || continue
        echo "--setopt=$id.metalink= --setopt=$id.mirrorlist= --setopt=$id.baseurl=$1/$path"
    done
}

# In a running node (labctl/lab/host_network.py). A network that needs a mirror may have no way to EPEL.
save_mirror() { # URL
    # shellcheck disable=SC2046  # a list of words
    set -- $(mirror_options "$1")
    [ ! -e "$epel" ] || set -- "$@" '--setopt=epel*.skip_if_unavailable=1'
    command dnf config-manager --save "$@"
}

# In a build, labctl mounts the host's certificate authorities and mirror, if there are any
# (labctl/image/host_access.py). config-manager would save them in the image.
dnf() {
    lent=/run/labctl-host
    if [ "$1" != config-manager ]; then
        [ ! -e "$lent/ca.pem" ] || set -- "--setopt=sslcacert=$lent/ca.pem" "$@"
        # shellcheck disable=SC2046
        [ ! -e "$lent/mirror" ] || set -- $(mirror_options "$(cat "$lent/mirror")") "$@"
    fi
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
