"""Stand-ins for the images that users name in x-lab.base_image: Debian 12 with the traits of each recipe.

The traits are those that can affect a boot. The recipes are `configure_oci` in Ubuntu's livecd-rootfs,
Fedora's kiwi descriptions, Rocky's container kickstart, AlmaLinux's Containerfiles, the build history of UBI,
and geerlingguy's docker-ubuntu2404-ansible and docker-rockylinux9-ansible. The packages remain Debian's, and
Fedora's stand-in has dnf 4 instead of 5.
"""

from labctl.base.paths import image_store
from labctl.host.limits import container_limits, ulimit_options
from labctl.image.base_image import bare_tag, from_packages
from labctl.image.inputs import hashed, stage
from labctl.image.store import ImageStore
from labctl.labfile.family import load_family
from tests.rig.enterprise_linux import AS_ENTERPRISE_LINUX, OF_PLAIN_NODES, SECONDS

REPOSITORY = "localhost/t-stand-in"
DEBIAN = load_family("debian")
INSTALL = "DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends"
UNITS = "/usr/lib/systemd/system"


def _release(name, like, version):
    return rf"RUN printf 'ID={name}\nID_LIKE={like}\nVERSION_ID={version}\n' >/usr/lib/os-release"


# All share the packages of a plain node, so that these are installed only once.
WITH_APT = f"""FROM {bare_tag(DEBIAN)}
RUN apt-get update -q && {INSTALL} systemd systemd-sysv dbus libpam-systemd openssh-server python3 \
    ca-certificates iproute2 iputils-ping procps ipmitool
"""
# One empty package provides the names that labctl asks dnf for. The links are where rpm's presets put them.
WITH_DNF = rf"""FROM with-apt
RUN {INSTALL} dnf rpm createrepo-c && {" && ".join(AS_ENTERPRISE_LINUX.strip().splitlines())}
RUN printf '%s\n' 'Name: all' 'Version: 1' 'Release: 1' 'Summary: -' 'License: -' 'BuildArch: noarch' \
        'Provides: openssh-server {" ".join(OF_PLAIN_NODES)}' %description %files >/tmp/all.spec && \
    rpmbuild -bb --define '_topdir /srv/packages' /tmp/all.spec && createrepo_c /srv/packages/RPMS && \
    mkdir -p /etc/yum.repos.d /usr/lib/python3/dist-packages/dnf-plugins && \
    printf '[all]\nname=all\nbaseurl=file:///srv/packages/RPMS\ngpgcheck=0\n' >/etc/yum.repos.d/all.repo
RUN printf '[Timer]\nOnBootSec=1h\n' >{UNITS}/dnf-makecache.timer && \
    printf '[Service]\nExecStart=/bin/false\n' >{UNITS}/dnf-makecache.service && \
    systemctl add-wants timers.target dnf-makecache.timer && \
    rm {UNITS}/sockets.target.wants/dbus.socket {UNITS}/multi-user.target.wants/dbus.service && \
    systemctl add-wants sockets.target dbus.socket && : >/etc/machine-id
"""
ENTERPRISE_MASKS = """RUN systemctl mask systemd-logind.service systemd-remount-fs.service getty.target \
    console-getty.service dev-hugepages.mount sys-fs-fuse-connections.mount"""

UBUNTU = rf"""FROM with-apt
{_release("ubuntu", "debian", "24.04")}
RUN printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d && \
    dpkg-divert --local --rename --add /sbin/initctl && ln -s /bin/true /sbin/initctl && \
    mkdir -p /run/systemd && echo docker >/run/systemd/container && useradd -m -u 1000 ubuntu && \
    rm -rf /var/lib/apt/lists/* && systemctl disable ssh.service && systemctl enable ssh.socket
CMD ["/bin/bash"]
"""
ROCKY = f"""FROM with-dnf
{_release("rocky", "rhel", "9.6")}
{ENTERPRISE_MASKS}
COPY nologin /run/
CMD ["/bin/bash"]
"""
RECIPES = {
    "ubuntu": UBUNTU,
    "fedora": f"""FROM with-dnf
{_release("fedora", "", "44")}
RUN for top in /usr /usr/local; do \
        cp -an $top/sbin/. $top/bin/; rm -r $top/sbin && ln -s bin $top/sbin || exit; \
    done && echo '# empty' >/etc/fstab
ENV container=oci PATH=/usr/local/bin:/usr/bin
CMD ["/bin/bash"]
""",
    "rocky": ROCKY,
    "alma": f"""FROM with-dnf
{_release("almalinux", "rhel", "9.6")}
{ENTERPRISE_MASKS}
COPY empty /etc/hostname
COPY empty /etc/resolv.conf
ENV LANG=C.utf8
CMD ["/bin/bash"]
""",
    "ubi-init": f"""FROM with-dnf
{_release("rhel", "fedora", "9.7")}
{ENTERPRISE_MASKS} systemd-udevd.service systemd-udev-trigger.service systemd-random-seed.service \
    systemd-machine-id-commit.service
ENV container=oci
STOPSIGNAL SIGRTMIN+3
CMD ["/sbin/init"]
""",
    "molecule-ubuntu": f"""FROM ubuntu
RUN rm -rf {UNITS}/getty.target {UNITS}/systemd*udev* /usr/share/doc /usr/share/man
VOLUME ["/sys/fs/cgroup", "/tmp", "/run"]
CMD ["/lib/systemd/systemd"]
""",
    "molecule-rocky": f"""FROM rocky
RUN rm -f /etc/systemd/system/*.wants/* {UNITS}/multi-user.target.wants/* {UNITS}/local-fs.target.wants/* \
    {UNITS}/basic.target.wants/* {UNITS}/sockets.target.wants/*initctl*
ENV container=docker
VOLUME ["/sys/fs/cgroup"]
CMD ["/usr/lib/systemd/systemd"]
""",
    # No real recipe: the settings of an application's image, with a Python that labctl cannot use.
    "application": r"""FROM with-apt
RUN useradd -m app && mkdir -p /opt/app/bin && ln -s /bin/false /opt/app/bin/python3 && \
    ln -s /bin/true /opt/app/bin/app && python3 -m venv --without-pip /opt/python && \
    printf '#!/bin/sh\nexec /opt/python/bin/python3 "$@"\n' >/usr/local/bin/python3 && \
    chmod +x /usr/local/bin/python3 && systemctl mask fstrim.timer
ENV HOME=/home/app PATH=/opt/app/bin:/usr/bin
VOLUME ["/var/lib", "/usr/local", "/etc/ssh"]
WORKDIR /opt/app
USER app
SHELL ["/bin/false"]
HEALTHCHECK --interval=1s CMD ["/bin/false"]
STOPSIGNAL SIGKILL
ENTRYPOINT ["/bin/false"]
""",
}
PARENTS = {"with-apt": WITH_APT, "with-dnf": WITH_DNF}
FILES = {"empty": b"", "nologin": b"System is booting up.\n"}


def build_stand_in(name):
    """Return the tag of a stand-in in the host's store, where it is built once for each text."""
    store = ImageStore(image_store())
    first_line, _, steps = (RECIPES | PARENTS)[name].partition("\n")
    parent = first_line.removeprefix("FROM ")
    if parent != bare_tag(DEBIAN):
        parent = build_stand_in(parent)
    text = f"FROM {parent}\n{steps}"
    tag = f"{REPOSITORY}:{name}-{hashed(text, FILES)[:12]}"
    if any(tag in image.get("names", ()) for image in store.records("images")):
        return tag
    # Only Docker's format has SHELL and HEALTHCHECK.
    options = ("--format=docker", "--layers=false", *ulimit_options(container_limits()))
    with store.locked(print), store.temporary_directory() as context:
        if store.inspect(parent) is None:
            from_packages(store, DEBIAN, DEBIAN.suite, print, bare=True)
        stage(FILES, context)
        store.build(
            tag, text, *options, timeout=SECONDS, on_line=print, context=context, suite=DEBIAN.suite
        ).required()
    return tag
