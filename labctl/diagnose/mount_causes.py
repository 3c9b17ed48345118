"""Finds why a Filesystem resource cannot mount its device, by looking at the device.

The agent only passes on the message of mount(8), which blames the superblock for most errors.
"""

from __future__ import annotations

from collections.abc import Mapping

from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.diagnose.checks.failed_actions import FailureCause
from labctl.pacemaker.cib.schema import CommandRunner

SECONDS = 10.0
# Prints the device's file system and its mount points, a line each; nothing if there is no such device.
# The agent also accepts "-U UUID" and "-L LABEL". blkid(8) exits with 2 if it finds nothing.
INSPECT = r"""
case $1 in
  -U*) device=$(findfs "UUID=$(echo ${1#-U})") ;;
  -L*) device=$(findfs "LABEL=$(echo ${1#-L})") ;;
  *=*) device=$(findfs "$1") ;;
  *) device=$1 ;;
esac
number=$(mountpoint --devno "$device" 2>/dev/null) || exit 0
type=$(blkid --probe --output value --match-tag TYPE "$device" 2>&1) || [ $?:"$type" = 2: ] || exit 0
echo "$type"
findmnt --raw --noheadings --output MAJ:MIN,TARGET | sed -n "s/^$number //p"
"""
EXT = {"ext2", "ext3", "ext4"}  # one driver mounts them all
# Several nodes may mount these.
SHARED = ("gfs2", "ocfs2")


def device_cause(
    parameters: Mapping[str, str], machine: str, nodes: Mapping[str, CommandRunner], owners: set[str]
) -> FailureCause | None:
    """Inspect the device of a Filesystem resource whose start has failed, and return the cause, if any.

    It finds a missing file system, a wrong fstype, and a mount outside the cluster. Raises LabError.
    parameters: those of the resource.
    machine: where the start has failed.
    nodes: a runner for each machine that responds.
    owners: the machines on which the cluster runs the resource.
    """
    device = parameters.get("device", "")
    configured_fstype = parameters.get("fstype", "")

    def inspect(name: str) -> list[str]:
        """Return the device's file system type, then its mount points; nothing if it cannot be read."""
        argv = ["sh", "-c", INSPECT, "inspect", device]
        return nodes[name].run(argv, timeout=SECONDS).stdout.splitlines()

    if not (lines := inspect(machine)):
        return None
    actual_fstype = lines[0]
    blkid_command = ("blkid", "--probe", device)  # the command with which the user can see the cause
    if not actual_fstype:
        return FailureCause(Text("{device} has no file system", device=device), machine, blkid_command)
    are_both_ext = {actual_fstype, configured_fstype} <= EXT  # one driver mounts ext2, ext3 and ext4
    if configured_fstype not in (actual_fstype, "", "auto") and not are_both_ext:
        text = Text(
            "the file system on {device} is {found}, but the resource has fstype={wanted}",
            device=device,
            found=actual_fstype,
            wanted=configured_fstype,
        )
        return FailureCause(text, machine, blkid_command)
    if actual_fstype in SHARED:  # a cluster file system may be mounted on other nodes as well
        return None

    others = [name for name in nodes if name != machine]
    answers = {machine: lines, **dict(zip(others, in_parallel(inspect, others), strict=True))}
    directory = parameters.get("directory", "").rstrip("/")
    for name, answer in answers.items():
        mount_points = answer[1:]
        # The only legitimate mount is at the resource's directory, on a node where the cluster runs it.
        if foreign_mounts := [point for point in mount_points if name not in owners or point != directory]:
            text = Text(
                "{node} has mounted the disk at {directory} outside the cluster, so unmount it there",
                node=name,
                directory=foreign_mounts[0],
            )
            return FailureCause(text, name, ("findmnt", foreign_mounts[0]))
    return None
