"""Outbound network access through user-mode networking, without routes, addresses or rules on the host.

slirp4netns or pasta gives the bubble an interface tap0 that reaches whatever the host reaches, except the
host's 127.0.0.1, and forwards DNS queries for 10.0.2.3 to the host's resolver. It also runs while the host is
offline, so that the nodes are online as soon as the host is.
"""

from __future__ import annotations

from pathlib import Path

from labctl.base import files
from labctl.base.resolver import RESOLVER
from labctl.base.run import python_module
from labctl.host.namespaces import OWN_MOUNTS, unshare
from labctl.host.packages import find_program

# The bubble's PID 1 replaces this by the number of a descriptor of its network namespace.
LAB_NETWORK = "{network}"
NETWORK_FILE = f"/proc/self/fd/{LAB_NETWORK}"
# pasta closes inherited descriptors, so the namespace is bound to a file, as by ip-netns(8).
# AppArmor's profile for pasta lets it open files in /tmp. pasta gets a private /tmp, and no other process
# does, because the labctl that starts it may be installed in the host's.
NETNS = "/tmp/netns"  # noqa: S108 (a private /tmp)
WITH_NETNS = f'mount -t tmpfs labctl /tmp && : >{NETNS} && mount -c --bind "$0" {NETNS} && exec "$@"'
# slirp4netns(1). It reads /etc/resolv.conf again when that changes.
SLIRP4NETNS = (
    "--configure",
    "--mtu=65520",
    "--disable-host-loopback",
    "--netns-type=path",
    NETWORK_FILE,
    "tap0",
)
# passt(1). It gets the addresses that slirp4netns uses; by default it would copy the host's, and forward
# every open port.
PASTA = (
    "--foreground", "--quiet", "--ipv4-only", "--config-net", "--ns-ifname", "tap0",
    "--address", "10.0.2.100", "--netmask", "24", "--gateway", "10.0.2.2", "--dns-forward", RESOLVER,
    "--no-map-gw", "-t", "none", "-u", "none", "-T", "none", "-U", "none",
    # As its default user, nobody, it may not enter a namespace that belongs to root.
    "--runas", "0", "--netns", NETNS,
    # Otherwise it watches the directory of NETNS, which AppArmor's profile does not let it open. Every
    # version with --netns has this option (conf.c of passt). pasta ends with the bubble's PID namespace.
    "--no-netns-quit",
)  # fmt: skip
SELINUX_ENFORCE = Path("/sys/fs/selinux/enforce")
# SELinux runs the packaged file as pasta_t, which is made for rootless containers: it has sys_admin only in
# user namespaces (contrib/selinux/pasta.te of passt), and cannot enter ours. A copy has another label, and
# runs in the caller's domain as slirp4netns does. This /tmp is the private one of NETNS.
AS_COPY = ("sh", "-c", 'cp -f -- "$0" /tmp/pasta && exec /tmp/pasta "$@"')


def command() -> list[str]:
    """Return the command that gives the lab outbound network access: slirp4netns, or else pasta.

    It is to be run in the host's network namespace. The list is empty if neither program is installed.
    """
    if program := find_program("slirp4netns"):
        return [str(program), *SLIRP4NETNS]
    if program := find_program("pasta"):
        # SELinux does not let the packaged pasta enter the lab's namespace, so a copy of it is run.
        enforcing = files.read(SELINUX_ENFORCE) == "1"
        pasta = [*(AS_COPY if enforcing else ()), str(program), *PASTA]
        with_netns = [*unshare(*OWN_MOUNTS), "sh", "-c", WITH_NETNS, NETWORK_FILE]
        # This wrapper restarts pasta when the host changes networks.
        return python_module("labctl.bubble.pasta", LAB_NETWORK, *with_netns, *pasta)
    return []
