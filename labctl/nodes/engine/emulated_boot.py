"""The files that shorten the boot, logins and resource starts of an emulated node.

They change when a program starts and what waits for it, but not what it does.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from labctl.base.deadline import scaled
from labctl.labfile.profile import Service
from labctl.nodes.engine.appliance_boot import GENERATORS
from labctl.nodes.engine.base import UNITS, File, at_boot
from labctl.nodes.engine.timeout_factor import EMULATED

if TYPE_CHECKING:
    from labctl.labfile.model import NodeSpec

# A login waits until the user's own systemd has started (pam_systemd(8)), which takes up to half a minute.
USER_MANAGER_IN_BACKGROUND = "[Service]\nType=simple\nCPUWeight=10\n"
# OpenSSH 9 prefers sntrup761, whose key exchange takes an emulated CPU seconds.
CHEAP_KEY_EXCHANGE = "KexAlgorithms ^curve25519-sha256\n"
# LVM-activate adds this order at its first start after each boot, unless it is there, and then reloads
# systemd (lvm_start() in the agent). That takes longer than the rest of the start.
AFTER_BLOCK_DEVICES = "[Unit]\nAfter=blk-availability.service\n"
# These generators read only kernel arguments that labctl never gives (systemd.generator(7)).
IDLE_GENERATORS = ("systemd-debug-generator", "systemd-hibernate-resume-generator", "systemd-run-generator")

# corosync starts no earlier than this after power-on, at factor 1. A boot normally takes longer anyway. With
# this guarantee, a fenced node can boot while its cluster is still detecting the loss (BootGate).
HEAD_START_SECONDS = 2.0
AWAIT_UPTIME = "/usr/lib/labctl/await-uptime"
AWAIT_UPTIME_SCRIPT = """\
#!/bin/sh
# await-uptime SECONDS: waits until the machine has been on for that long.
read -r uptime _ </proc/uptime
remaining=$(($1 - ${uptime%.*}))
[ "$remaining" -le 0 ] || sleep "$remaining"
"""
HEAD_START_DROP_IN = f"{UNITS}/corosync.service.d/labctl-head-start.conf"

FIRST_PCSD, FIRST_PCSD_PENDING = "labctl-first-pcsd.service", "/var/lib/labctl/first-pcsd"
FIRST_PCSD_UNIT = f"""\
[Unit]
Description=Start pcsd in a new cluster
ConditionPathExists={FIRST_PCSD_PENDING}
After=pacemaker.service
[Service]
Type=oneshot
ExecStart=/bin/sh -c 'rm {FIRST_PCSD_PENDING} && systemctl start --no-block pcsd.service'
"""
AWAIT_FIRST_PACEMAKER = f"while [ -e {FIRST_PCSD_PENDING} ]; do sleep 3; done"


def node_files() -> list[File]:
    """Return the files for every emulated node."""
    return [
        File(f"{UNITS}/user@.service.d/labctl-emulated.conf", USER_MANAGER_IN_BACKGROUND.encode()),
        File("/etc/ssh/ssh_config.d/labctl-emulated.conf", CHEAP_KEY_EXCHANGE.encode()),
        # systemd-logind would load the graphics subsystem, although the machine has no display.
        File(f"{UNITS}/modprobe@drm.service", b"", link_to="/dev/null"),
        *(File(f"{GENERATORS}/{name}", b"", link_to="/dev/null") for name in IDLE_GENERATORS),
    ]


def cluster_files(timeout_factor: float) -> list[File]:
    """Return the additional files for an emulated node of a lab with a cluster."""
    head_start = math.ceil(scaled(HEAD_START_SECONDS, timeout_factor))
    return [
        File(f"{UNITS}/resource-agents-deps.target.d/labctl-emulated.conf", AFTER_BLOCK_DEVICES.encode()),
        File(AWAIT_UPTIME, AWAIT_UPTIME_SCRIPT.encode(), mode=0o755),
        File(HEAD_START_DROP_IN, f"[Service]\nExecStartPre=-{AWAIT_UPTIME} {head_start}\n".encode()),
    ]


def boots_without_pcsd(node: NodeSpec, timeout_factor: float) -> bool:
    """Whether the node is a slow VM whose pcsd starts only after its cluster."""
    return node.runtime.boots_slowly and timeout_factor > EMULATED and Service.PCSD in node.services


def first_pcsd_files() -> list[File]:
    """Return the files that start pcsd right after Pacemaker, in the first boot only.

    A slow node boots without pcsd. `up` would start it only after a poll has found the cluster formed, and
    the host's CPUs would be idle until then.
    """
    return [
        File(FIRST_PCSD_PENDING, b""),
        File(f"{UNITS}/{FIRST_PCSD}", FIRST_PCSD_UNIT.encode()),
        at_boot(FIRST_PCSD, UNITS),
    ]
