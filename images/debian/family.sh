# Debian's side of images/common/install.
export DEBIAN_FRONTEND=noninteractive
archives=/var/cache/labctl # the host's, for the time of the build: what was fetched before a failure is there again

begin() {
    # Nothing may start a daemon inside a build.
    printf '#!/bin/sh\nexit 101\n' > /usr/sbin/policy-rc.d
    chmod 755 /usr/sbin/policy-rc.d
    # A node keeps its manual pages; slim base images leave them out.
    rm -f /etc/dpkg/dpkg.cfg.d/docker
    # A sixth of the image that no node misses: other languages than English and Korean, changelogs, Amazon's
    # services that fence_aws does not ask, and PostgreSQL's compiler, a package of its own in Red Hat's family.
    # The last two lines: Java's cache for heaps above 32 GB, and a hook that delays every start of Python.
    cat > /etc/dpkg/dpkg.cfg.d/labctl <<'END'
force-unsafe-io
path-exclude=/usr/share/locale/*/LC_MESSAGES/*
path-include=/usr/share/locale/en*/LC_MESSAGES/*
path-include=/usr/share/locale/ko*/LC_MESSAGES/*
path-exclude=/usr/share/doc/*/changelog*
path-exclude=/usr/lib/python3/dist-packages/botocore/data/*/*
path-include=/usr/lib/python3/dist-packages/botocore/data/ec2/*
path-include=/usr/lib/python3/dist-packages/botocore/data/sts/*
path-exclude=/usr/lib/postgresql/*/lib/llvmjit*
path-exclude=/usr/lib/postgresql/*/lib/bitcode/*
path-exclude=/usr/lib/jvm/*/classes_nocoops.jsa
path-exclude=/usr/lib/python3/dist-packages/google_auth-*-nspkg.pth
END
    [ -e /var/lib/dpkg/info/labctl-no-llvm.list ] || provide_llvm
    # MariaDB makes its first database when it is installed, with a log that is 96 MB of nothing.
    mkdir -p /etc/mysql/mariadb.conf.d
    printf '[server]\ninnodb_log_file_size=4M\n' > /etc/mysql/mariadb.conf.d/zz-labctl.cnf
    # Nothing is started here, and `systemctl preset-all` decides later what starts at boot.
    for program in /usr/bin/deb-systemd-invoke /usr/sbin/invoke-rc.d /usr/sbin/update-rc.d; do
        stand_in "$program" 'exit 0'
    done
    # Host keys are made by each node (images/common/finish); what is there is not made.
    mkdir -p /etc/ssh
    for kind in rsa ecdsa ed25519; do
        [ -e "/etc/ssh/ssh_host_${kind}_key" ] || : > "/etc/ssh/ssh_host_${kind}_key"
    done
    stand_in /usr/bin/py3compile "$compile_beside"
    stand_in /usr/bin/deb-systemd-helper "$enable_later"
    # The ids that Red Hat's pacemaker fixes; labctl places files that must belong to them.
    getent group haclient >/dev/null || groupadd --system --gid 189 haclient
    getent passwd hacluster >/dev/null || useradd --system --uid 189 --gid haclient \
        --home-dir /var/lib/pacemaker --no-create-home --shell /usr/sbin/nologin hacluster
    # mmdebstrap leaves its own there until it is done.
    ls /var/lib/apt/lists/*_Packages* > /dev/null 2>&1 || apt-get update -q -o Acquire::Languages=none
}

# An empty package that satisfies PostgreSQL's dependency on LLVM. The real one can still be installed.
provide_llvm() {
    mkdir -p /tmp/no-llvm/DEBIAN
    chmod 755 /tmp/no-llvm/DEBIAN
    cat > /tmp/no-llvm/DEBIAN/control <<'END'
Package: labctl-no-llvm
Version: 1
Architecture: all
Maintainer: labctl
Provides: libllvm14, libllvm19
Description: lets PostgreSQL be installed without its JIT compiler
END
    dpkg-deb --build /tmp/no-llvm > /dev/null
    dpkg --install /tmp/no-llvm.deb > /dev/null
    rm -r /tmp/no-llvm /tmp/no-llvm.deb
}

# Every Python package compiles its modules before dpkg goes on to the next. Nothing waits for that, and there is
# a second processor: each does so in the background, under a lock that tidy() waits for.
compile_beside='exec 9> /run/labctl-compile
flock --shared 9
/usr/bin/py3compile.distrib "$@" < /dev/null > /dev/null 2>&1 &'

# Packages start Perl three times for each unit. The answers are those for a first installation, and tidy() handles
# all units in one call for each action: deb-systemd-helper(1p).
# shellcheck disable=SC2016  # the text of a script
enable_later='case $* in
"unmask "* | "--quiet was-enabled "*) ;;
"debian-installed "*) exit 1 ;;
"enable "* | "update-state "*) action=$1 && shift && echo "$@" >> "/run/labctl-units.$action" ;;
*) exec /usr/bin/deb-systemd-helper.distrib "$@" ;;
esac'

# Most of the time for unpacking goes to xz, which dpkg runs through `dpkg-deb --fsys-tarfile`, for one package at a
# time. The second processor therefore decompresses the large packages in advance. A package belongs to whoever locks
# its file first. apt passes links to the packages, under other names.
ahead=/var/tmp/labctl-ahead
# shellcheck disable=SC2016  # the text of a script
use_decompressed='#!/bin/sh
if [ "$1" = --fsys-tarfile ]; then
    package=$(readlink -f "$2")
    claim=${0%/*}/${package##*/}
    if [ -e "$claim" ]; then
        exec 9< "$claim" && flock 9 && rm "$claim"
        [ ! -e "$claim.tar" ] || { exec < "$claim.tar" && rm "$claim.tar" && exec cat; }
    fi
fi
exec /usr/bin/dpkg-deb "$@"'

decompress_ahead() {
    # Only for the first list: a second decompressor would write to the same files.
    [ ! -e "$ahead" ] || return 0
    mkdir -p "$ahead"
    echo "$use_decompressed" > "$ahead/dpkg-deb"
    chmod 755 "$ahead/dpkg-deb"
    large=$(find "$archives" -maxdepth 1 -name '*.deb' -size +200k -printf '%s %f\n' | sort -rn | cut -d ' ' -f 2)
    for name in $large; do : > "$ahead/$name"; done
    for name in $large; do
        (
            flock --nonblock 9 && dpkg-deb --fsys-tarfile "$archives/$name" > "$ahead/partial" &&
                mv "$ahead/partial" "$ahead/$name.tar"
        ) 9< "$ahead/$name" || :
    done 2> /dev/null &
}

stand_in() { # PROGRAM SCRIPT: what packages call while they are installed, until tidy()
    dpkg-divert --quiet --local --rename --add "$1"
    printf '#!/bin/sh\n%s\n' "$2" > "$1"
    chmod 755 "$1"
}

has_archives() {
    grep -q " $archives " /proc/self/mountinfo
}

install_packages() {
    set -- install -q -y --no-install-recommends "$@"
    if has_archives; then
        mkdir -p "$archives/partial"
        set -- -o "Dir::Cache::Archives=$archives" -o "Dir::Cache::pkgcache=$archives/pkgcache.bin" "$@"
        apt-get --download-only "$@" || return
        decompress_ahead
        set -- -o "DPkg::Path=$ahead:/usr/sbin:/usr/bin:/sbin:/bin" "$@"
    fi
    apt-get "$@"
}

tidy() {
    wait
    flock /run/labctl-compile true
    for action in enable update-state; do
        [ ! -e "/run/labctl-units.$action" ] || sort -u "/run/labctl-units.$action" |
            DPKG_MAINTSCRIPT_PACKAGE=labctl xargs /usr/bin/deb-systemd-helper.distrib "$action" || :
    done
    rm -rf /run/labctl-compile /run/labctl-units.* "$ahead"
    # Later steps of the build start from these package lists. The rename hides an incomplete copy from them.
    if has_archives && [ ! -e "$archives/lists" ]; then
        cp -aT /var/lib/apt/lists "$archives/lists.new"
        mv "$archives/lists.new" "$archives/lists"
    fi
    for program in /usr/bin/py3compile /usr/bin/deb-systemd-helper /usr/bin/deb-systemd-invoke \
        /usr/sbin/invoke-rc.d /usr/sbin/update-rc.d; do
        rm -f "$program"
        dpkg-divert --quiet --local --rename --remove "$program"
    done
    find /etc/ssh -name 'ssh_host_*_key' -empty -delete
    # Keys that packages generate. Removed in a later step, they would stay in this layer of the image.
    rm -rf /etc/corosync/qnetd/nssdb /etc/booth/authkey /etc/corosync/authkey /etc/pacemaker/authkey
    find /etc/ssl \( -name 'ssl-cert-snakeoil.*' -o -lname '*ssl-cert-snakeoil.*' \) -delete
    apt-get clean
    rm -rf /var/lib/apt/lists/* /usr/sbin/policy-rc.d /etc/dpkg/dpkg.cfg.d/labctl \
        /etc/mysql/mariadb.conf.d/zz-labctl.cnf
}

list_packages() {
    dpkg-query -W -f '${Package} ${Version}\n'
}
