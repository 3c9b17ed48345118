# CentOS Stream 9's side of images/common/install.
archives=/var/cache/labctl # the host's, for the time of the build: what was fetched before a failure is there again
epel=/etc/yum.repos.d/epel.repo
repositories="baseos appstream highavailability"
# DLM and GFS2 need virtual machines, which need x86_64. On arm64 the repository may not exist.
[ "$(uname -m)" != x86_64 ] || repositories="$repositories resilientstorage"

# The release's directory in a mirror.
# shellcheck disable=SC2016  # dnf's variable
mirror_release='$stream'

# The distribution's own servers, for the times when its mirrors fail. Stream's often lag behind the checksums of its
# metalinks, and after its end of life only the vault has the packages. Other distributions have no centos.repo.
own_servers=
[ ! -e /etc/yum.repos.d/centos.repo ] || own_servers="https://mirror.stream.centos.org https://vault.centos.org"

mirror_options() { # URL...: print the options of dnf that take the distribution's repositories from these mirrors
    for pair in baseos:BaseOS appstream:AppStream crb:CRB highavailability:HighAvailability \
        resilientstorage:ResilientStorage extras:extras extras-common:; do
        id=${pair%:*} path=$mirror_release/${pair#*:}/\$basearch/os
        [ "$id" != extras-common ] || path=SIGs/$mirror_release/extras/\$basearch/extras-common
        grep -qsxF "[$id]" /etc/yum.repos.d/*.repo || continue
        urls=
        for mirror; do urls=${urls:+$urls,}$mirror/$path; done
        echo "--setopt=$id.metalink= --setopt=$id.mirrorlist= --setopt=$id.baseurl=$urls"
        # It is outside the release's directory, and has only the optional epel-release.
        [ "$id" != extras-common ] || echo "--setopt=$id.skip_if_unavailable=1"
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
    if [ "$1" = config-manager ]; then
        command dnf "$@"
        return
    fi
    [ ! -e "$lent/ca.pem" ] || set -- "--setopt=sslcacert=$lent/ca.pem" "$@"
    if [ -e "$lent/mirror" ]; then
        # shellcheck disable=SC2046  # a list of words
        command dnf $(mirror_options "$(cat "$lent/mirror")") "$@"
    else
        dnf_or_own_servers "$@"
    fi
}

# Run dnf. If a download fails, run it once more with the distribution's own servers.
dnf_or_own_servers() {
    errors=$(mktemp) status=0
    command dnf "$@" 2> "$errors" || status=$?
    cat "$errors" >&2
    failed_download=$(grep -E 'Failed to download metadata|Error downloading packages' "$errors") || :
    rm "$errors"
    [ "$status" != 0 ] && [ -n "$failed_download" ] && [ -n "$own_servers" ] || return "$status"
    echo "labctl: trying again with $own_servers" # labctl/image/build_log.py reads this line
    # shellcheck disable=SC2046,SC2086  # lists of words
    command dnf $(mirror_options $own_servers) "$@"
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
    # dnf fails if an enabled repository is unreachable (dnf.conf(5), skip_if_unavailable), and only a user's own
    # packages may need EPEL or CRB.
    dnf --disablerepo='epel*' "$@" || dnf --setopt=crb.enabled=1 "$@"
}

tidy() {
    dnf clean all
    rm -rf /var/cache/dnf
}

list_packages() {
    rpm -qa --qf '%{NAME} %{EVR}\n'
}
