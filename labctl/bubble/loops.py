"""Hides the labs' loop devices from the host's udev, and removes them with the labs.

Loop devices belong to the whole kernel. A node's initiator takes a free one (loop(4), LOOP_CTL_GET_FREE), and
the kernel creates one if none is free. It stays after its use.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
from pathlib import Path

from labctl.base import files
from labctl.base.paths import LabPaths
from labctl.host import udev
from labctl.host.boot import boot_id

LOOP_CTL_REMOVE = 0x4C81  # linux/loop.h
CONTROL = Path("/dev/loop-control")
NOTE = ".loops"
# This rule precedes 60-persistent-storage.rules and keeps that from probing the disk, because LVM, mdadm and
# udisks would act on the result. Without nowatch, udev would re-read the partition table whenever a node
# closes a disk.
RULE = """\
# labctl: these loop devices are the disks of a lab's nodes and of its target.
SUBSYSTEM=="block", KERNEL=="loop*", \\
  ATTRS{loop/backing_file}=="*/run/labctl-iscsi/*|*/node-disks/*.img|*/var/lib/iscsi_disks/*.img", \\
  ENV{UDEV_DISABLE_PERSISTENT_STORAGE_RULES_FLAG}="1", ENV{UDISKS_IGNORE}="1", ENV{SYSTEMD_READY}="0", \\
  OPTIONS:="nowatch"
"""


def hide(paths: LabPaths) -> None:
    """Keep the host's udev away from the lab's loop devices until unhide()."""
    udev.add_rule(_rule_name(paths), RULE)


def unhide(paths: LabPaths) -> None:
    udev.remove_rule(_rule_name(paths))


def _rule_name(paths: LabPaths) -> str:
    """Return the name of the lab's rule file. Each lab has one, so the rule applies while any lab runs."""
    return f"59-{'-'.join(paths.cgroup.parts)}.rules"


def remember(labs: Path) -> None:
    """Record which loop devices exist, unless this directory has a record from the host's current boot."""
    record = labs / NOTE
    if not files.read(record).startswith(boot_id()):
        record.write_text(" ".join([boot_id(), *map(str, sorted(_existing_numbers()))]))


def tidy(labs: Path, *, last: bool) -> None:
    """Remove the unused loop devices that have been created since the first lab started.

    A record in `labs` holds the host's boot id and the numbers of the devices that existed before.
    last: no lab is left, so the record is removed, too.
    """
    record = labs / NOTE
    with contextlib.suppress(OSError, ValueError):
        recorded_boot, _, numbers = record.read_text().partition(" ")
        if last:
            record.unlink()
        if recorded_boot != boot_id():
            return
        preexisting = {int(word) for word in numbers.split()}
        control = os.open(CONTROL, os.O_RDWR | os.O_CLOEXEC)
        try:
            for number in sorted(_existing_numbers() - preexisting):
                with contextlib.suppress(OSError):  # EBUSY: another lab or program is using it
                    fcntl.ioctl(control, LOOP_CTL_REMOVE, number)
        finally:
            os.close(control)


def _existing_numbers() -> set[int]:
    names = (path.name.removeprefix("loop") for path in Path("/sys/block").glob("loop*"))
    return {int(name) for name in names if name.isdigit()}
