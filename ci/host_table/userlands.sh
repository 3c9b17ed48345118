# shellcheck shell=bash
# The user lands of other distributions: how they are made, entered, and set up for a case.

bootstrap() { # SUITE FOLDER MMDEBSTRAP-OPTION …: from this host's mirror and through its proxy, if any
    local options=() key value mirror
    for key in Acquire::http::Proxy Acquire::https::Proxy Acquire::Check-Valid-Until; do
        value=$(apt-config dump --format '%v' "$key" 2>/dev/null || true)
        [ -z "$value" ] || options+=("--aptopt=$key \"$value\"")
    done
    # shellcheck disable=SC2016  # apt replaces these
    mirror=$(apt-get indextargets --format '$(LABEL) $(COMPONENT) $(REPO_URI)' 'Created-By: Packages' \
        2>/dev/null | sed -n 's/^Debian main //p' | head -n 1 || true)
    # Its mounts and processes end with it.
    timeout --foreground --kill-after=30 1500 unshare --mount --pid --fork --kill-child --mount-proc -- \
        mmdebstrap --quiet --format=directory "${options[@]}" "${@:3}" "$1" "$2" ${mirror:+"$mirror"}
}

# A user land starts with a minimal installation and git; ./lab installs the rest. It keeps that, and a node
# image of its own: building it is a part of what could fail there, so this host's image would prove less.
make_land() { # SUITE FOLDER MMDEBSTRAP-OPTION …
    # One that has no user is from an older version of this script.
    [ -z "$fresh" ] && [ -d "$2$user_home" ] && [ -n "$(find "$2" -maxdepth 0 -mtime "-$days")" ] && return
    rm -rf --one-file-system -- "$2.new" && mkdir -p -- "$2.new" || return
    # No package may start a service: its processes would be this machine's.
    # shellcheck disable=SC2016  # mmdebstrap's shell replaces $1
    bootstrap "$1" "$2.new" --variant=minbase --include=ca-certificates,git \
        --customize-hook='printf "#!/bin/sh\nexit 101\n" >"$1/usr/sbin/policy-rc.d"' \
        --customize-hook='chmod 755 "$1/usr/sbin/policy-rc.d"' "${@:3}" || return
    rm -rf --one-file-system -- "$2" && touch "$2.new" && mv -- "$2.new" "$2"
}

# In a new user land.
add_user() {
    set -eu
    useradd --create-home --home-dir "$user_home" "$user"
    printf '%s\n' 'Defaults secure_path="/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"' \
        "$user ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers
}

# In a new user land of sid. /usr/local/bin comes first in the PATH of the user and of sudo.
use_new_tools() {
    set -eu
    local sources
    sources=$(sed -n 's/ sid / experimental /p' /etc/apt/sources.list)
    echo "$sources" >>/etc/apt/sources.list
    printf '%s\n' 'Package: podman netavark aardvark-dns golang-github-containers-*' \
        'Pin: release a=experimental' 'Pin-Priority: 990' >/etc/apt/preferences.d/podman
    ln -s /usr/lib/cargo/bin/coreutils/* /usr/lib/cargo/bin/sudo /usr/local/bin/
}

provide_land() { # FOLDER for the row's user land
    local script=$work/customize packages=sudo
    { declare -p user user_home && declare -f add_user use_new_tools && echo add_user; } >"$script"
    if [ "$userland" = sid-next ]; then
        packages=sudo-rs,rust-coreutils
        echo use_new_tools >>"$script"
    fi
    make_land "${userland%-*}" "$1" --include="passwd,$packages" --customize-hook="chroot \"\$1\" bash <$script"
}

conda_prefix() { echo "$conda/$1-${2#conda:}"; } # PACKAGE conda:VERSION

get_from_conda() { # FOLDER PACKAGE VERSION [PACKAGE …]: nothing unless the version begins with conda:
    [[ $3 == conda:* ]] || return 0
    (cd -- "$clone" && timeout 900 "$python" -m tests.rig.conda "$1" "$(conda_prefix "$2" "$3")" "$2=${3#conda:}" "${@:4}")
}

get_programs() { # CASE FOLDER: the programs of the row that its distribution lacks
    local beside_python=()
    [ "$installer" != uv ] || beside_python=(uv)
    get_from_conda "$2" podman "$wanted_podman" \
        && get_from_conda "$2" python "$wanted_python" "${beside_python[@]}" \
        && { [ "$1" != old-crun ] || get_old_crun "$2$old_crun"; }
}

get_old_crun() { # FOLDER: Debian 12's, with its libraries
    [ ! -x "$1/usr/bin/crun" ] || return 0
    rm -rf --one-file-system -- "$1" "$1.new" \
        && bootstrap bookworm "$1.new" --variant=extract --include=crun \
        && mv -- "$1.new" "$1"
}

apt_install() { # PACKAGE …
    dpkg -s "$@" >/dev/null 2>&1 && return
    as_root apt-get -q update && as_root apt-get -q -y --no-install-recommends install "$@"
}

# In the user land, and only in this run's mounts. The distribution's package brings podman's configuration.
use_conda_podman() {
    apt_install podman && as_root mount -t tmpfs -o mode=755 tmpfs /usr/local/bin \
        && as_root ln -s "$(conda_prefix podman "$wanted_podman")/bin/podman" /usr/local/bin/
}

# In the user land, and only in this run's mounts: what podman starts lies where a static podman has it.
like_static_podman() { # FOLDER of the old crun
    apt_install podman crun netavark aardvark-dns || return
    (cd "$1" && cp -P --parents usr/lib/*/libyajl.so.2* /) \
        && mount -t tmpfs tmpfs /usr/local/bin && cp /usr/bin/crun /usr/local/bin/ \
        && mount -t tmpfs tmpfs /usr/local/lib && cp -r /usr/lib/podman /usr/local/lib/ \
        && mount --bind "$1/usr/bin/crun" /usr/bin/crun && mount -t tmpfs tmpfs /usr/lib/podman \
        && /usr/bin/crun --version
}

install_labctl() { # as the row's installer does for its users; ./lab installs itself
    local interpreter=${LABCTL_PYTHON:-/usr/bin/python3} venv
    case $installer in
        lab) return ;;
        pip)
            venv=/opt/labctl
            apt_install python3-venv && "$interpreter" -m venv --clear "$venv" && "$venv/bin/pip" install "$clone"
            ;;
        pipx)
            venv=/opt/pipx/venvs/labctl
            rm -rf -- "$venv"
            apt_install pipx && PIPX_HOME=/opt/pipx pipx install --force --python "$interpreter" "$clone"
            ;;
        uv)
            venv=/opt/uv/labctl
            UV_TOOL_DIR=/opt/uv "${interpreter%/*}/uv" tool install --force --reinstall --python "$interpreter" "$clone"
            ;;
    esac || return
    program=$HOME/.local/bin/labctl python=$venv/bin/python
    [ "$installer" != pip ] || program=$venv/bin/labctl
}

set_up() { # CASE: in its user land
    read_row "$1"
    [[ $wanted_python != conda:* ]] || LABCTL_PYTHON=$(conda_prefix python "$wanted_python")/bin/python3
    export LABCTL_PYTHON
    if [[ $wanted_podman == conda:* ]]; then
        # Two versions of podman cannot share an image store.
        labctl_state=/var/lib/labctl-$1
        export LABCTL_STATE=$labctl_state
        step "$1" podman use_conda_podman || return
    fi
    [ "$1" != old-crun ] || step "$1" layout like_static_podman "$old_crun" || return
    [ "$1" != used-laptop ] || step "$1" years use_for_years || return
    step "$1" install install_labctl || return
    [ ! -e "$saved_image" ] || seconds=3000 step "$1" image lab image load "$saved_image"
}

# Runs as the first process of namespaces of its own. FOLDER becomes their root: in a chroot, unshare,
# mount and podman do less than on a host.
enter() { # FOLDER COMMAND …
    set -eu
    cd -- "$1"
    mount --bind . .
    cd -- "$1"
    mkdir -p old
    mount -t proc proc proc
    for each in sys dev; do mount --rbind "/$each" "$each"; done
    for each in run tmp; do mount -t tmpfs tmpfs "$each"; done
    # The way to the network is this host's: its resolver, certificates and Python package index.
    for each in resolv.conf ssl/certs/ca-certificates.crt pip.conf; do
        [ ! -e "/etc/$each" ] || cp -L --remove-destination "/etc/$each" "etc/$each"
    done
    pivot_root . old
    umount -l /old
    cd /root
    shift
    exec "$@"
}

in_land() { # FOLDER COMMAND …
    local kept
    mapfile -t kept < <(env | grep -E \
        '^(PIP_(CERT|INDEX_URL)|SSL_CERT_FILE|(HTTPS?|NO|https?|no)_(PROXY|proxy))=' || true)
    env -i "${kept[@]}" HOME=/root LANG=C.UTF-8 \
        PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
        unshare --mount --propagation private --pid --fork --kill-child -- \
        bash -c "$(declare -f enter); enter \"\$@\"" bash "$@"
}

get_clone() { # FOLDER HOME
    rm -rf -- "$1$2/labctl" && git clone --quiet --no-hardlinks -- "$clone" "$1$2/labctl" \
        && chown -R --reference="$1$2" -- "$1$2/labctl"
}

put_image() { # FOLDER: the file of --image, or none
    rm -f -- "$1$saved_image"
    [ -z "$image" ] || cp --reflink=auto -- "$image" "$1$saved_image"
}

visit() { # CASE: the journey in its user land
    read_row "$1"
    local land=$state/$userland home=/root as_user=()
    exec 9>"$state/.$userland.lock"
    flock -w 7200 9 || die "Timed out waiting for another run in $land."
    if [ "$login" = sudo ]; then
        home=$user_home
        as_user=(setpriv --reuid="$user" --regid="$user" --init-groups env --chdir="$home" HOME="$home")
    fi
    step "$1" land provide_land "$land" \
        && step "$1" programs get_programs "$1" "$land" \
        && step "$1" clone get_clone "$land" "$home" \
        && put_image "$land" || return
    in_land "$land" "${as_user[@]}" labctl/ci/hosts --entered "$1" \
        --expect-family "$expect_family" --expect-driver "$expect_driver" -- "${up_options[@]}"
}
