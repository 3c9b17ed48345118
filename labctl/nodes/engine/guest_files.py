"""What a virtual machine needs on its disk that a container gets from outside, and slow nodes' timeouts."""

from __future__ import annotations

import shlex
import uuid
from typing import TYPE_CHECKING

from labctl.base.deadline import scaled
from labctl.nodes.engine.base import UNITS, WANTS, Appliance, File, at_boot
from labctl.nodes.engine.container import mac
from labctl.nodes.engine.domain import APPLIANCE_TARGET
from labctl.nodes.engine.timeout_factor import EMULATED

if TYPE_CHECKING:
    from labctl.labfile.model import Interface, LabSpec, NodeSpec

PROFILES = "/etc/NetworkManager/system-connections"
# pcsd takes more processor time to start than all the rest of a boot, and Pacemaker gives a fence agent
# ten seconds to describe itself; so on an emulated machine it starts behind the cluster: `up` starts it
# then, and after a reboot this timer does.
PCSD_TIMER = """\
[Unit]
Description=pcsd, when the cluster has had time to start
# systemctl disable takes this link away (see cluster_timeout_files).
ConditionPathExists={wants}/pcsd.service
[Timer]
OnBootSec={delay}s
Unit=pcsd.service
"""
PCSD_DELAY_SECONDS = 25  # s of a machine under KVM
# pcsd looks for finished tasks ten times a second, a ninth of an emulated processor's time
# (pcs/daemon/env.py). What asks it waits half of this longer.
PCSD_POLL_INTERVAL = "[Service]\nEnvironment=PCSD_CHECK_INTERVAL_MS=1000\n"
# How long pcs waits for the other nodes' pcsd stands in its own source; --request-timeout, which not all
# of its commands take, is the only other way.
PCS_SECONDS = 60
PCS_TIMEOUT_UNIT = """\
[Unit]
Description=pcs waits for other nodes as long as they need
Before=pcsd.service
[Service]
Type=oneshot
ExecStart=-/bin/sh -c 'sed -i "s/^default_request_timeout = .*/default_request_timeout = {seconds}/" \
    /usr/lib/python3*/*-packages/pcs/settings.py'
"""
# Pacemaker's unit has its own limit, which counts this, too. The weight: pacemakerd kills a daemon that does
# not answer it for half a minute, and other services can keep an emulated processor busy for that long.
PACEMAKER_SECONDS = 30
PACEMAKER_DROP_IN = """\
[Service]
TimeoutStartSec={limit}
CPUWeight=1000
ExecStartPost=-/usr/lib/labctl/pacemaker-patience $MAINPID {seconds}
"""
# Agents have Pacemaker's weight, and some wait for udev: dlm_controld ends when /dev/misc/dlm-control has not
# come within 10 s (find_udev_device() in dlm_controld/action.c).
UDEV_FIRST = "[Service]\nCPUWeight=4000\n"
# Machines boot seconds apart, and with dc-deadtime: 1s a quorum would fence the last one. So at boot
# Pacemaker waits until corosync has all nodes, at most for the 20 s that are dc-deadtime's default.
PEERS_UNIT = "labctl-peers.service"
AWAIT_PEERS = """\
[Unit]
Description=Wait for the other cluster nodes
ConditionPathExists=/etc/corosync/corosync.conf
After=corosync.service
Before=pacemaker.service
[Service]
Type=oneshot
ExecStart=-/usr/bin/timeout {seconds} sh -c 'while keys=$$(corosync-cmapctl) && \
[ $$(echo "$$keys" | grep -c "^runtime.members.*= joined") -lt \
$$(echo "$$keys" | grep -c "^nodelist.node.*nodeid ") ]; do sleep 0.5; done'
"""
# The program binds the machine's address. $$ is systemd's way to write $.
AWAIT_ADDRESS = (
    'n=0; until ip -4 -o address | grep -qF " {address}/"; do '
    "n=$$((n+1)); [ $$n -lt 600 ] || exit 1; sleep 0.1; done"
)
# slirp4netns(1): its name server.
RESOLVER = "10.0.2.3"
SYSTEMD_SECONDS = 90  # systemd's own default
IMAGE_SECONDS = 300  # the VM image's, in system.conf.d/vm.conf
# Nothing of a cluster and no time service: the machine has one task.
APPLIANCE_UNITS = {
    APPLIANCE_TARGET: """\
[Unit]
Description=The one program of this machine
Requires=basic.target labctl-appliance.service
Wants=NetworkManager.service qemu-guest-agent.service
After=basic.target
AllowIsolate=yes
""",
    "labctl-appliance.service": """\
[Unit]
Description={name}
Wants=NetworkManager.service
After=NetworkManager.service sys-kernel-config.mount
[Service]
ExecStartPre=/bin/sh -c '{wait}'
ExecStart={program}
Restart=on-failure
RestartSec=1
StandardOutput=journal+console
StandardError=journal+console
""",
}  # fmt: skip


def network_files(lab: LabSpec, node: NodeSpec) -> list[File]:
    """A NetworkManager profile for each of the node's interfaces."""
    return [_profile(lab, node, interface) for interface in node.interfaces]


def identity_files() -> list[File]:
    """A machine's own id and ssh keys: making them in the machine would take it seconds.

    machine-id(5); sshd(8), FILES.
    """
    # Imported by who makes machines: the lab's daemon looks after them without.
    from cryptography.hazmat.primitives.asymmetric import ec, ed25519
    from cryptography.hazmat.primitives.serialization import (
        Encoding,
        NoEncryption,
        PrivateFormat,
        PublicFormat,
    )

    files = [File("/etc/machine-id", f"{uuid.uuid4().hex}\n".encode(), mode=0o444)]
    keys: dict[str, ed25519.Ed25519PrivateKey | ec.EllipticCurvePrivateKey] = {
        "ed25519": ed25519.Ed25519PrivateKey.generate(),
        "ecdsa": ec.generate_private_key(ec.SECP256R1()),
    }
    for kind, key in keys.items():
        path = f"/etc/ssh/ssh_host_{kind}_key"
        secret = key.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption())
        public = key.public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH)
        files += [File(path, secret, mode=0o600), File(f"{path}.pub", public + b"\n")]
    return files


def peer_files(seconds: int = 20) -> list[File]:
    """The unit that makes Pacemaker wait for the other nodes at boot."""
    unit = AWAIT_PEERS.format(seconds=seconds)
    return [File(f"{UNITS}/{PEERS_UNIT}", unit.encode()), at_boot(PEERS_UNIT, UNITS)]


def timeout_files(timeout_factor: float) -> list[File]:
    """What makes an emulated machine's services and logins wait as long as they need; none under KVM."""
    if timeout_factor <= EMULATED:
        return []
    limit = f"{scaled(SYSTEMD_SECONDS, timeout_factor):.0f}"
    keys = ("DefaultTimeoutStartSec", "DefaultTimeoutStopSec", "DefaultDeviceTimeoutSec")
    units = f"{max(IMAGE_SECONDS, scaled(SYSTEMD_SECONDS, timeout_factor)):.0f}"
    manager = "[Manager]\n" + "".join(f"{word}={units}\n" for word in keys)
    # Agents ask systemctl. Without an answer within 25 s (sd_bus_set_method_call_timeout(3)) nfsserver takes
    # its program for not installed, and the service leaves the node.
    manager += f"DefaultEnvironment=SYSTEMD_BUS_TIMEOUT={limit}\n"
    logins = f"SetEnv SYSTEMD_BUS_TIMEOUT={limit}\n"  # sshd_config(5)
    return [
        # The last file by name wins (systemd-system.conf(5)), and the image has a vm.conf.
        File("/etc/systemd/system.conf.d/zz-vm-pace.conf", manager.encode()),
        File("/etc/ssh/sshd_config.d/vm-pace.conf", logins.encode()),
    ]


def cluster_timeout_files(timeout_factor: float) -> list[File]:
    """The same for Pacemaker, pcs and pcsd. Only for nodes: the timer would start pcsd in an appliance."""
    if timeout_factor <= EMULATED:
        return []
    limit = f"{scaled(SYSTEMD_SECONDS, timeout_factor):.0f}"
    delay, timeout_unit = f"{scaled(PCSD_DELAY_SECONDS, timeout_factor):.0f}", "labctl-pcs-timeout.service"
    pcs_seconds = round(scaled(PCS_SECONDS, timeout_factor))
    pacemaker = PACEMAKER_DROP_IN.format(
        limit=limit, seconds=round(scaled(PACEMAKER_SECONDS, timeout_factor))
    )
    return [
        # A link to nothing takes the dependency away (systemd.unit(5)).
        *(
            File(f"{WANTS}/{unit}", b"", link_to="/dev/null")
            for unit in ("pcsd.service", "pcsd-ruby.service")
        ),
        File(f"{UNITS}/pcsd.service.d/vm-pace.conf", PCSD_POLL_INTERVAL.encode()),
        File(f"{UNITS}/pacemaker.service.d/vm-pace.conf", pacemaker.encode()),
        File(f"{UNITS}/systemd-udevd.service.d/vm-pace.conf", UDEV_FIRST.encode()),
        File(f"{UNITS}/labctl-pcsd.timer", PCSD_TIMER.format(delay=delay, wants=WANTS).encode()),
        File(f"{UNITS}/timers.target.wants/labctl-pcsd.timer", b"", link_to=f"{UNITS}/labctl-pcsd.timer"),
        File(f"{UNITS}/{timeout_unit}", PCS_TIMEOUT_UNIT.format(seconds=pcs_seconds).encode()),
        File(f"{WANTS}/{timeout_unit}", b"", link_to=f"{UNITS}/{timeout_unit}"),
    ]


def appliance_files(appliance: Appliance) -> list[File]:
    """The appliance's name, address, and the unit that runs its program."""
    values = {
        "name": appliance.name,
        "wait": AWAIT_ADDRESS.format(address=appliance.address),
        "program": shlex.join(appliance.argv),
    }
    text = profile("eth0", mac(appliance.name, "eth0"), f"{appliance.address}/{appliance.prefix}", "")
    return [
        File("/etc/hostname", f"{appliance.hostname}\n".encode()),
        File(f"{PROFILES}/eth0.nmconnection", text.encode(), mode=0o600),
        *(
            File(f"{UNITS}/{unit}", (content.format(**values) if "{" in content else content).encode())
            for unit, content in APPLIANCE_UNITS.items()
        ),
    ]


def _profile(lab: LabSpec, node: NodeSpec, interface: Interface) -> File:
    network = lab.network(interface.network)
    address = f"{interface.address}/{network.subnet.prefixlen}"
    gateway = "" if network.internal else str(network.bridge)
    text = profile(interface.name, mac(node.name, interface.name), address, gateway)
    return File(f"{PROFILES}/{interface.name}.nmconnection", text.encode(), mode=0o600)


def profile(name: str, hardware: str, address: str, gateway: str) -> str:
    """A keyfile (nm-settings-keyfile(5)). gateway: the way outside, "" for none."""
    lines = ["[connection]", f"id={name}", f"uuid={uuid.uuid5(uuid.NAMESPACE_DNS, f'{name} {address}')}",
             "type=ethernet", f"interface-name={name}", "autoconnect=true", "",
             "[ethernet]", f"mac-address={hardware}", "",
             "[ipv4]", "method=manual", f"address1={address}{',' if gateway else ''}{gateway}"]  # fmt: skip
    lines += [f"dns={RESOLVER};"] if gateway else ["never-default=true"]
    return "\n".join([*lines, "", "[ipv6]", "method=disabled", ""])
