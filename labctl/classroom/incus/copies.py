"""Keeps a stopped copy of each instance on another member. Incus does the copying.

A copy counts only as far as its snapshot: Incus transfers the instance's own files last, and a host may die
at that moment. The previous snapshot stays on both sides until the next one has arrived, which also lets
btrfs and ZFS send only the difference.
"""

from __future__ import annotations

import logging
import time
from collections.abc import Mapping

from labctl.base.errors import ActionFailed, HostLacks
from labctl.base.text import Text
from labctl.classroom.incus.client import ListedInstance
from labctl.classroom.incus.instances import Instances
from labctl.classroom.record import InstanceCopy, Student, StudentInstance

SNAPSHOT = "labctl-"
log = logging.getLogger(__name__)


def usable(instance: StudentInstance, found: Mapping[int, ListedInstance]) -> InstanceCopy | None:
    """Return the instance's latest copy, if it still exists and its member answers."""
    copy = instance.latest_copy
    return copy if copy and copy.number in found and found[copy.number].state != "silent" else None


def refresh(
    instances: Instances,
    student: Student,
    instance: StudentInstance,
    found: Mapping[int, ListedInstance],
    members: Mapping[str, str],
) -> InstanceCopy:
    """Copy a student's instance to another member (host) of the Incus cluster, or update the copy there.

    If the update fails, this makes a new copy, and the caller removes the previous one.
    found: the student's instances by their numbers.
    members: the status of each member of the cluster.
    Raises HostLacks if no other member is online.
    """
    source = found[instance.number]
    other_members = sorted(
        name for name, status in members.items() if status == "Online" and name != source.member
    )
    if not other_members:
        raise HostLacks(
            Text("No other member of the Incus cluster is online to hold a copy."),
            fix="sudo incus cluster list",
            code="class.no_other_host",
        )
    # The snapshot of the last complete copy stays as a fallback, in case this transfer is interrupted.
    _delete_snapshots_except(
        instances, source.name, instance.latest_copy.snapshot if instance.latest_copy else None
    )
    now = time.time()
    snapshot = f"{SNAPSHOT}{now * 1000:.0f}"
    instances.incus("snapshot", "create", "--no-expiry", source.name, snapshot)

    def transfer(number: int, member: str, *options: str) -> InstanceCopy:
        target = (instances.name(student, number), "--target", member)
        instances.incus("copy", source.name, *target, "--stateless", "--allow-inconsistent", *options)
        return InstanceCopy(number=number, snapshot=snapshot, time=now)

    previous_copy = usable(instance, found)
    if previous_copy and (member := found[previous_copy.number].member) in other_members:
        try:
            return transfer(previous_copy.number, member, "--refresh")
        except ActionFailed as error:
            # E.g. btrfs does not find the parent of a snapshot that the teacher has made.
            log.warning("cannot refresh the copy of %s; making a new one: %s", source.name, error)
    # Incus has no anti-affinity, so the student's id spreads one member's copies over the others.
    return transfer(instances.next_number(student), other_members[int(student.id) % len(other_members)])


def restore(instances: Instances, student: Student, copy: InstanceCopy) -> None:
    """Reset a copy to its snapshot, which is the last state that was transferred completely."""
    name = instances.name(student, copy.number)
    _delete_snapshots_except(instances, name, copy.snapshot)  # ZFS restores only the newest snapshot
    instances.incus("snapshot", "restore", name, copy.snapshot)


def _delete_snapshots_except(instances: Instances, name: str, kept: str | None) -> None:
    """Delete labctl's snapshots of an instance, except `kept`. Those that the teacher has made stay."""
    for snapshot in instances.incus.snapshots(name):
        if snapshot.startswith(SNAPSHOT) and snapshot != kept:
            instances.incus("snapshot", "delete", name, snapshot)
