"""What an Incus cluster has to offer to a class."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.base.context import current
from labctl.base.errors import ActionFailed, HostLacks
from labctl.base.text import Text
from labctl.classroom import capacity
from labctl.classroom.incus.instances import Instances
from labctl.classroom.record import ClassRecord

# Beside the lab (docs/how-to/class-incus.md, "Sizing"). A copy shares no blocks with the image.
INSTANCE_MEMORY, IMAGE_DISK = 0.2 * capacity.GIB, 2 * capacity.GIB
VM_IMAGE_DISK = 4 * capacity.GIB  # an estimate: it also has a kernel, a boot partition and a file system
SHARING_DRIVERS = frozenset({"btrfs", "zfs", "lvm", "ceph"})


def require_machines(instances: Instances) -> None:
    """Raise HostLacks if the class needs virtual machines, and Incus cannot run them."""
    needs_vms = not instances.settings.trusted
    if needs_vms and "qemu" not in instances.incus.connect()["environment"]["driver"]:
        raise HostLacks(
            Text("This Incus cannot run virtual machines, which need KVM and QEMU."),
            details=Text("In a container instead, a student can become root on the Incus host."),
            fix=Text("enable KVM, or set `trusted: true` under `incus` in a class file to use containers"),
            code="incus.no_vms",
        )


def require_capacity(
    instances: Instances, record: ClassRecord, members: Sequence[str], *, starting: int, new: int
) -> None:
    """Raise HostLacks unless the online `members` have enough memory and disk space.

    members: the hosts of the Incus cluster.
    starting: how many instances are to be started.
    new: how many of them have to be created.
    """
    incus = instances.incus
    pool = instances.pool()
    nodes_per_lab = capacity.nodes(record)
    try:
        memory = [incus.get("resources", target=member)["memory"] for member in members]
        disk = [incus.get(f"storage-pools/{pool}/resources", target=member)["space"] for member in members]
        shares_image_blocks = incus.get(f"storage-pools/{pool}")["driver"] in SHARING_DRIVERS
    except ActionFailed as error:  # a restricted certificate cannot query the resources
        current().warn(Text("The capacity was not checked. {reason}", reason=error.message))
        return
    uses_containers = instances.settings.trusted  # untrusted students are isolated in virtual machines
    # A container takes only the memory that it needs. A virtual machine's page cache fills its whole limit.
    memory_limit = instances.memory_gib(record) * capacity.GIB
    container_memory = min(memory_limit, nodes_per_lab * capacity.NODE_MEMORY + INSTANCE_MEMORY)
    memory_each = container_memory if uses_containers else memory_limit
    capacity.require_memory(starting, memory_each, [usage["total"] - usage["used"] for usage in memory])
    lab_bytes = nodes_per_lab * capacity.NODE_DISK
    image_bytes = IMAGE_DISK if uses_containers else VM_IMAGE_DISK
    # Each instance may have a stopped copy on another member. That copy shares no blocks with the image.
    has_copy = len(members) > 1 and instances.settings.copy_minutes > 0
    instance_bytes = lab_bytes + (0 if shares_image_blocks else image_bytes)
    copy_bytes = lab_bytes + image_bytes if has_copy else 0
    # An empty pool has no key "used" (ResourcesStoragePoolSpace in Incus's shared/api/resource.go).
    free_bytes = [usage["total"] - usage.get("used", 0) for usage in disk]
    capacity.require_disk(new, instance_bytes + copy_bytes, free_bytes)


def cpus(instances: Instances, members: Sequence[str]) -> int:
    """Return the total number of CPUs of these members.

    If Incus refuses the query, each member is assumed to have as many CPUs as one instance gets.
    """
    try:
        return sum(instances.incus.get("resources", target=member)["cpu"]["total"] for member in members)
    except ActionFailed:
        return len(members) * instances.settings.cpus
