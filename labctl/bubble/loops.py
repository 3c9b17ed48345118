"""Loop devices belong to the whole kernel: those of labs are hidden from udev, and removed with the labs.

A node's initiator takes a free one (loop(4), LOOP_CTL_GET_FREE), and the kernel makes one more when
there is none. They free themselves when their initiator ends, but the empty device would stay.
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
# Before 60-persistent-storage.rules, which then does not read the disk: LVM, mdadm and udisks act on what it
# finds. Without nowatch, udev would re-read the partition table whenever a node closes a disk.
RULE = """\
# labctl: these loop devices are the disks of a lab's nodes.
SUBSYSTEM=="block", KERNEL=="loop*", ATTRS{loop/backing_file}=="*/run/labctl-iscsi/*", \\
  ENV{UDEV_DISABLE_PERSISTENT_STORAGE_RULES_FLAG}="1", ENV{UDISKS_IGNORE}="1", ENV{SYSTEMD_READY}="0", \\
  OPTIONS:="nowatch"
"""


def hide(paths: LabPaths) -> None:
    """Keep the host's udev away from the nodes' loop devices until unhide()."""
    udev.add_rule(_rule_name(paths), RULE)


def unhide(paths: LabPaths) -> None:
    udev.remove_rule(_rule_name(paths))


def _rule_name(paths: LabPaths) -> str:
    """Each lab has its own copy, so the rule lasts as long as any lab runs."""
    return f"59-{'-'.join(paths.cgroup.parts)}.rules"


def remember(labs: Path) -> None:
    """Note which loop devices there are before this directory's first lab since the host booted."""
    note = labs / NOTE
    if not files.read(note).startswith(boot_id()):
        note.write_text(" ".join([boot_id(), *map(str, sorted(_present()))]))


def tidy(labs: Path, *, last: bool) -> None:
    """Remove the unused loop devices that were not there before the first lab.

    last: no lab is left, so the note is removed, too.
    """
    note = labs / NOTE
    with contextlib.suppress(OSError, ValueError):
        boot, _, numbers = note.read_text().partition(" ")
        if last:
            note.unlink()
        if boot != boot_id():
            return
        before = {int(word) for word in numbers.split()}
        control = os.open(CONTROL, os.O_RDWR | os.O_CLOEXEC)
        try:
            for number in sorted(_present() - before):
                with contextlib.suppress(OSError):  # EBUSY: another lab's, or somebody else's by now
                    fcntl.ioctl(control, LOOP_CTL_REMOVE, number)
        finally:
            os.close(control)


def _present() -> set[int]:
    names = (path.name.removeprefix("loop") for path in Path("/sys/block").glob("loop*"))
    return {int(name) for name in names if name.isdigit()}
