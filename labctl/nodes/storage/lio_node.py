"""Creates the device nodes and links of a node's disks in its /dev, because udev does not run in containers.

One idempotent command in the node does all of it. It records the session in /run/labctl-iscsi. That record is
gone after a restart of the node, which shows that the session belongs to the previous boot.
"""

from __future__ import annotations

import json
import string
from collections.abc import Sequence

from labctl.guest import scripts
from labctl.guest.initiator.state import LIO, file
from labctl.nodes.engine.base import UNITS, File, at_boot
from labctl.nodes.storage.lio_kernel import BlockDevice, IscsiSession, SessionLun

STATE = "/run/labctl-iscsi"  # the same place and form as the userspace driver's
STATE_FILE = str(file("sessions", LIO))
SECONDS = 30.0
UNIT = "labctl-disks.service"
# If the target is away, the boot continues without the disks, as it does with open-iscsi.
AWAIT_DISKS = f"""\
[Unit]
Description=Wait for the shared disks
Wants=remote-fs-pre.target
Before=remote-fs-pre.target pacemaker.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=-/usr/bin/timeout 60 sh -c 'until [ -e {STATE_FILE} ]; do sleep 0.2; done'
"""


def boot_files() -> list[File]:
    """Return the unit that makes Pacemaker wait for the disks, without which a Filesystem resource fails."""
    return [File(f"{UNITS}/{UNIT}", AWAIT_DISKS.encode()), at_boot(UNIT, UNITS)]


def argv() -> list[str]:
    """The command to run in the node, with placed() or nothing() on its stdin."""
    return ["sh", "-c", scripts.source("place_disks.sh"), "labctl-disks", STATE, LIO, "/dev"]


def nothing() -> str:
    """The input that removes all devices."""
    return "\n"


def placed(session: IscsiSession, names: Sequence[str], portal: str) -> str:
    """Return the input for place_disks.sh, which creates a session's disk devices in a node's /dev.

    It consists of DEVICE and LINK lines, an empty line, and the session's state as JSON, which the script
    stores in the node.
    names: the disk names of LUN 1, LUN 2, … Any other LUN gets the next free name.
    portal: the ADDRESS:PORT for the links in /dev/disk/by-path.
    """
    lines: list[str] = []
    disks: list[dict[str, object]] = []
    for lun, name in named(session.luns, names):
        lines += _device_lines(lun, name, f"ip-{portal}-iscsi-{session.target}-lun-{lun.lun}")
        disks.append(
            {
                "lun": lun.lun,
                "name": name,
                "size": lun.size,
                "wwn": f"wwn-0x{lun.naa}" if lun.naa else "",
                "serial": lun.serial,
                "host": lun.disk.kernel_name,
            }
        )
    state = {
        "sid": session.sid,
        "state": session.state,
        "target": session.target,
        "portal": portal,
        "tpgt": 1,
        "initiator": session.initiator,
        "iface": "default",
        "disks": disks,
    }
    return "\n".join(lines) + "\n\n" + json.dumps(state, indent=1) + "\n"


def _device_lines(lun: SessionLun, name: str, path_name: str) -> list[str]:
    """Return the lines that make place_disks.sh create the devices and links of a disk and its partitions.

    They are "DEVICE NAME MAJOR MINOR" and "LINK NAME TARGET", with names relative to /dev.
    name, path_name: the disk's names in the node's /dev and /dev/disk/by-path.
    """
    links = [f"disk/by-path/{path_name}", *(f"disk/by-id/{disk_id}" for disk_id in ids(lun))]
    whole_disk = (lun.disk, name, "")
    partitions = [(part, f"{name}{part.partition}", f"-part{part.partition}") for part in lun.partitions]
    lines = []
    for block, device_name, link_suffix in [whole_disk, *partitions]:
        lines.append(_device(device_name, block))
        lines += [f"LINK {link}{link_suffix} ../../{device_name}" for link in links]
    return lines


def named(luns: Sequence[SessionLun], names: Sequence[str]) -> list[tuple[SessionLun, str]]:
    """Pair each LUN with its device name in the node.

    names: the names of LUN 1, LUN 2, … Any other LUN gets the next unused name from sdb to sdz.
    """
    all_names = [f"sd{letter}" for letter in string.ascii_lowercase[1:]]
    unused_names = (name for name in all_names if name not in names)
    pairs = []
    for lun in sorted(luns, key=lambda disk: disk.lun):
        is_lab_disk = 0 < lun.lun <= len(names)
        pairs.append((lun, names[lun.lun - 1] if is_lab_disk else next(unused_names)))
    return pairs


def ids(lun: SessionLun) -> list[str]:
    """Names in /dev/disk/by-id, as udev's 60-persistent-storage.rules make them from VPD page 0x83."""
    return [f"scsi-3{lun.naa}", f"wwn-0x{lun.naa}"] if lun.naa else []


def _device(name: str, block: BlockDevice) -> str:
    return f"DEVICE {name} {block.number[0]} {block.number[1]}"
