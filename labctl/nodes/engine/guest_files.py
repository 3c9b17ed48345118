"""The files that give a virtual machine its identity and network, and a slow node its timeouts."""

from __future__ import annotations

import uuid
from typing import TYPE_CHECKING

from labctl.base.deadline import scaled
from labctl.base.resolver import RESOLVER
from labctl.nodes.engine.base import PCSD_TIMER, UNITS, WANTS, File, at_boot
from labctl.nodes.engine.container import mac
from labctl.nodes.engine.timeout_factor import EMULATED

if TYPE_CHECKING:
    from labctl.labfile.model import Interface, LabSpec, NodeSpec

PROFILES = "/etc/NetworkManager/system-connections"
# Starting pcsd takes more CPU time than the rest of a boot, and would make Pacemaker's daemons time out.
# So on a slow node it starts after the cluster: `up` starts it the first time, and this timer after a reboot.
PCSD_TIMER_UNIT = """\
[Unit]
Description=pcsd, when the cluster has had time to start
# systemctl disable removes this link (see cluster_timeout_files).
ConditionPathExists={wants}/pcsd.service
[Timer]
OnBootSec={delay}s
Unit=pcsd.service
"""
PCSD_DELAY_SECONDS = 25  # at factor 1
# By default, pcsd polls for finished tasks ten times a second (pcs/daemon/env.py), which takes a ninth of an
# emulated CPU.
PCSD_POLL_INTERVAL = "[Service]\nEnvironment=PCSD_CHECK_INTERVAL_MS=1000\n"
# pcsd's web server sometimes hangs at "Gracefully stopping" (Puma 6; zammad/zammad#5438). With a slow node's
# default, a reboot would then wait for up to half an hour.
PCSD_RUBY_STOP_TIMEOUT = "[Service]\nTimeoutStopSec=20s\n"
# pcs has no configuration file, so this edits its settings.py. --request-timeout is no alternative, because
# only some commands accept it. The second name is crm_resource_binary before pcs 0.11.6.
PCS_SECONDS = 60
PCS_SETUP, PCS_CRM_RESOURCE = "/usr/lib/labctl/pcs-timeouts", "/usr/lib/labctl/pcs-crm-resource"
PCS_SETUP_SCRIPT = """\
#!/bin/sh
sed -i -E -e 's/^(default_request_timeout) = .*/\\1 = {seconds}/' \\
    -e 's,^(crm_resource_(exec|binary)) = .*,\\1 = "{wrapper}",' /usr/lib/python3*/*-packages/pcs/settings.py
"""
PCS_TIMEOUT_UNIT = f"""\
[Unit]
Description=Lengthen the timeouts of pcs for a slow node
Before=pcsd.service
[Service]
Type=oneshot
ExecStart=-{PCS_SETUP}
"""
# pcs copies the timeouts in an agent's metadata into each new resource, where they override the operation
# defaults. It reads them with this command (_load_metadata_xml() in pcs/lib/resource_agent/xml.py).
PCS_CRM_RESOURCE_SCRIPT = """\
#!/bin/bash
# crm_resource for pcs on a slow node: multiplies the timeouts that agents advise.
[ "$1" = --show-metadata ] || exec /usr/sbin/crm_resource "$@"
set -o pipefail
/usr/sbin/crm_resource "$@" | awk 'match($0, /[ \\t]timeout="[0-9]+/) {{
    timeout = substr($0, RSTART + 10, RLENGTH - 10)
    $0 = substr($0, 1, RSTART + 9) timeout * {factor} substr($0, RSTART + RLENGTH)
}} 1'
"""
# drbdadm gives up on drbdsetup after 5 s. The option takes up to 900, and belongs into the only section
# `global` (parse_global() in drbdadm_parser.c of drbd-utils). A value of the user's stays.
DRBD_SECONDS, MAX_DRBD_SECONDS = 5, 900
DRBD_CONF = "/etc/drbd.d/global_common.conf"
DRBD_TIMEOUT_UNIT = """\
[Unit]
Description=Lengthen the timeout of drbdadm for a slow node
ConditionPathExists={conf}
Before=pacemaker.service drbd.service
[Service]
Type=oneshot
ExecStart=-/bin/sh -c 'grep -q "^[^#]*cmd-timeout-short" {conf} || \
sed -i "/^global {{/a cmd-timeout-short {seconds};" {conf}'
"""
# TimeoutStartSec includes ExecStartPost. The CPU weight is high because pacemakerd kills a daemon that does
# not respond for half a minute, and other services can keep an emulated CPU busy for that long.
PACEMAKER_SECONDS = 30
PACEMAKER_DROP_IN = """\
[Service]
TimeoutStartSec={limit}
CPUWeight=1000
ExecStartPre=-/usr/lib/labctl/wrap-fence-agents
ExecStartPost=-/usr/lib/labctl/pacemaker-patience $MAINPID {seconds}
"""
# Agents have Pacemaker's weight, and some wait for udev: dlm_controld exits unless /dev/misc/dlm-control
# appears within 10 s (find_udev_device() in dlm_controld/action.c).
UDEV_FIRST = "[Service]\nCPUWeight=4000\n"
# Nodes boot seconds apart, and with dc-deadtime: 1s a quorum would fence the last one. So at boot Pacemaker
# waits until corosync has all nodes, by default for at most 20 s, the default of dc-deadtime.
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
# At each switch between processes, QEMU discards its caches of addresses and of jumps in translated code.
# An emulated CPU does little in the default slice of a millisecond, so it would mostly refill them. Corosync
# and sbd have real-time priority, and are not delayed. The first two files are those of Linux before 6.6
# (kernel/sched/debug.c). As a generator, this runs before any unit (systemd.generator(7)).
LONG_TIME_SLICES = """\
#!/bin/sh
[ -d /sys/kernel/debug/sched ] || mount -t debugfs debugfs /sys/kernel/debug
cd /sys/kernel/debug/sched || exit 0
[ ! -e latency_ns ] || echo 400000000 >latency_ns
[ ! -e min_granularity_ns ] || echo 100000000 >min_granularity_ns
[ ! -e base_slice_ns ] || echo 100000000 >base_slice_ns
"""
SYSTEMD_SECONDS = 90  # systemd's own default
IMAGE_SECONDS = 300  # the VM image's, in system.conf.d/vm.conf


def network_files(lab: LabSpec, node: NodeSpec) -> list[File]:
    """A NetworkManager profile for each of the node's interfaces."""
    return [_profile(lab, node, interface) for interface in node.interfaces]


def identity_files() -> list[File]:
    """Generate a VM's /etc/machine-id and SSH host keys, because that would take seconds in the VM itself.

    machine-id(5); sshd(8), FILES.
    """
    # Imported late, because the lab's daemon creates no VMs.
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


def long_time_slices() -> File:
    """The file that makes an emulated node switch less often between busy processes."""
    return File("/etc/systemd/system-generators/labctl-time-slices", LONG_TIME_SLICES.encode(), mode=0o755)


def peer_files(seconds: int = 20) -> list[File]:
    """The unit that makes Pacemaker wait for the other nodes at boot."""
    unit = AWAIT_PEERS.format(seconds=seconds)
    return [File(f"{UNITS}/{PEERS_UNIT}", unit.encode()), at_boot(PEERS_UNIT, UNITS)]


def timeout_files(timeout_factor: float) -> list[File]:
    """Return the files that lengthen the timeouts of a slow node's services and logins; none if fast."""
    # EMULATED is the factor above which a node counts as slow.
    if timeout_factor <= EMULATED:
        return []
    bus_seconds = f"{scaled(SYSTEMD_SECONDS, timeout_factor):.0f}"
    unit_seconds = f"{max(IMAGE_SECONDS, scaled(SYSTEMD_SECONDS, timeout_factor)):.0f}"
    keys = ("DefaultTimeoutStartSec", "DefaultTimeoutStopSec", "DefaultDeviceTimeoutSec")
    systemd_conf = "[Manager]\n" + "".join(f"{key}={unit_seconds}\n" for key in keys)
    # Resource agents call systemctl. If it gets no reply within 25 s (sd_bus_set_method_call_timeout(3)), the
    # nfsserver agent reports that its program is not installed, and its resource leaves the node.
    systemd_conf += f"DefaultEnvironment=SYSTEMD_BUS_TIMEOUT={bus_seconds}\n"
    sshd_conf = f"SetEnv SYSTEMD_BUS_TIMEOUT={bus_seconds}\n"  # sshd_config(5)
    return [
        # The last file by name wins (systemd-system.conf(5)), and the image has a vm.conf.
        File("/etc/systemd/system.conf.d/zz-vm-pace.conf", systemd_conf.encode()),
        File("/etc/ssh/sshd_config.d/vm-pace.conf", sshd_conf.encode()),
    ]


def cluster_timeout_files(timeout_factor: float) -> list[File]:
    """Return the files that lengthen the timeouts of the cluster's programs on a slow node; none if fast.

    pcsd is started by a timer instead of at boot, because its start would make Pacemaker's daemons time out.
    A machine that is no node, such as the iSCSI target, must not get these files, because of that timer.
    """
    # EMULATED is the factor above which a node counts as slow.
    if timeout_factor <= EMULATED:
        return []
    start_timeout = f"{scaled(SYSTEMD_SECONDS, timeout_factor):.0f}"
    pcsd_delay = f"{scaled(PCSD_DELAY_SECONDS, timeout_factor):.0f}"
    pcs_unit = "labctl-pcs-timeout.service"
    pacemaker_drop_in = PACEMAKER_DROP_IN.format(
        limit=start_timeout, seconds=round(scaled(PACEMAKER_SECONDS, timeout_factor))
    )
    return [
        *pcsd_not_at_boot(),
        File(f"{UNITS}/pcsd.service.d/vm-pace.conf", PCSD_POLL_INTERVAL.encode()),
        File(f"{UNITS}/pcsd-ruby.service.d/vm-pace.conf", PCSD_RUBY_STOP_TIMEOUT.encode()),
        File(f"{UNITS}/pacemaker.service.d/vm-pace.conf", pacemaker_drop_in.encode()),
        File(f"{UNITS}/systemd-udevd.service.d/vm-pace.conf", UDEV_FIRST.encode()),
        File(f"{UNITS}/{PCSD_TIMER}", PCSD_TIMER_UNIT.format(delay=pcsd_delay, wants=WANTS).encode()),
        File(f"{UNITS}/timers.target.wants/{PCSD_TIMER}", b"", link_to=f"{UNITS}/{PCSD_TIMER}"),
        File(f"{UNITS}/{pcs_unit}", PCS_TIMEOUT_UNIT.encode()),
        at_boot(pcs_unit, UNITS),
        *pcs_timeout_files(timeout_factor),
        *_drbd_timeout_files(timeout_factor),
    ]


def _drbd_timeout_files(timeout_factor: float) -> list[File]:
    name = "labctl-drbd-timeout.service"
    seconds = min(round(scaled(DRBD_SECONDS, timeout_factor)), MAX_DRBD_SECONDS)
    unit = DRBD_TIMEOUT_UNIT.format(conf=DRBD_CONF, seconds=seconds)
    return [File(f"{UNITS}/{name}", unit.encode()), at_boot(name, UNITS)]


def pcsd_not_at_boot() -> list[File]:
    """Return the links that keep pcsd from starting at boot.

    A link to /dev/null masks the dependency (systemd.unit(5)). The units can still be started.
    """
    units = ("pcsd.service", "pcsd-ruby.service")
    return [File(f"{WANTS}/{unit}", b"", link_to="/dev/null") for unit in units]


def pcs_timeout_files(timeout_factor: float) -> list[File]:
    """The scripts that make plain pcs commands work on a slow node, once PCS_SETUP has run."""
    seconds = round(scaled(PCS_SECONDS, timeout_factor))
    setup = PCS_SETUP_SCRIPT.format(seconds=seconds, wrapper=PCS_CRM_RESOURCE)
    wrapper = PCS_CRM_RESOURCE_SCRIPT.format(factor=round(timeout_factor))
    return [File(PCS_SETUP, setup.encode(), mode=0o755), File(PCS_CRM_RESOURCE, wrapper.encode(), mode=0o755)]


def _profile(lab: LabSpec, node: NodeSpec, interface: Interface) -> File:
    """Return the NetworkManager profile of one interface (nm-settings-keyfile(5))."""
    network, name = lab.network(interface.network), interface.name
    address = f"{interface.address}/{network.subnet.prefixlen}"
    connection = [f"id={name}", f"uuid={uuid.uuid5(uuid.NAMESPACE_DNS, f'{name} {address}')}"]
    connection += ["type=ethernet", f"interface-name={name}", "autoconnect=true"]
    ethernet = [f"mac-address={mac(node.name, name)}"]
    if network.mtu:
        ethernet.append(f"mtu={network.mtu}")
    if network.internal:
        ipv4 = ["method=manual", f"address1={address}", "never-default=true"]
    else:
        ipv4 = ["method=manual", f"address1={address},{network.bridge}", f"dns={RESOLVER};"]
    sections = {"connection": connection, "ethernet": ethernet, "ipv4": ipv4, "ipv6": ["method=disabled"]}
    text = "\n".join("\n".join([f"[{section}]", *lines, ""]) for section, lines in sections.items())
    return File(f"{PROFILES}/{name}.nmconnection", text.encode(), mode=0o600)
