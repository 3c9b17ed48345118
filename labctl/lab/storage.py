"""Selects a lab's storage driver, starts its iSCSI target, and reports its state."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.base.errors import ActionFailed, LabError
from labctl.base.paths import LabPaths, lab_flag, lab_paths
from labctl.base.text import Joined, Text
from labctl.lab.up.options import settled
from labctl.lab.up.plan import Until
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import Engine, State
from labctl.nodes.facts import StorageFacts
from labctl.nodes.storage import disks, lio_host
from labctl.nodes.storage.base import ASKED_FOR, LIO, NONE, TARGET, USERSPACE, DriverChoice
from labctl.nodes.storage.choose import choose, choose_for_vms, userspace_lacks
from labctl.nodes.storage.driver import Driver
from labctl.nodes.storage.trial import trial


def choice(lab: LabSpec) -> DriverChoice:
    """Choose the storage driver for this lab on this host. Raises HostLacks.

    An obstacle is the reason why the host cannot run a driver; it is empty if the host can.
    """
    wanted = lab.storage.driver
    if lab.has_vms:
        # In a lab with VMs, any containers reach the disks with the userspace driver's initiator.
        container_obstacle = userspace_lacks() if lab.has_containers else ""
        return choose_for_vms(wanted, container_obstacle)
    userspace_obstacle = "" if wanted == NONE else userspace_lacks()
    lio_obstacle: str = ""
    if userspace_obstacle or wanted == LIO:  # LIO is inspected only if it may be used
        lio_obstacle = Joined("; ", [lack.what for lack in _lio_lacks(lab)])
    return choose(wanted, lio=lio_obstacle, userspace=userspace_obstacle)


def candidates(lab: LabSpec) -> list[str]:
    """The lab's driver, followed by the one that `auto` can fall back to. Raises HostLacks."""
    first = choice(lab).driver
    can_fall_back = lab.storage.driver == "auto" and first == USERSPACE and not _lio_lacks(lab)
    return [first, LIO] if can_fall_back else [first]


def resolved(lab: LabSpec) -> LabSpec:
    """The lab with "auto" replaced by the driver that it gets. Raises HostLacks."""
    return settled(lab, lab.family, choice(lab).driver)


def driver(lab: LabSpec, until: Until = Until.ALL) -> Driver | None:
    """Return the driver of the lab's shared disks; None if it has none, or `until` stops `up` before them.

    VMs always use LIO, the kernel's iSCSI target. Only a lab of containers has a choice.
    """
    if lab.storage.driver == NONE or not until.with_storage:
        return None
    if lab.has_vms:
        from labctl.nodes.storage.mixed import Mixed
        from labctl.nodes.storage.vm_lio import VmLio

        return Mixed() if lab.has_containers else VmLio()
    if lab.storage.driver == USERSPACE:
        from labctl.nodes.storage.userspace import Userspace

        return Userspace()
    from labctl.nodes.storage.lio import Lio

    return Lio()


def serve(driver: Driver, engine: Engine, lab: LabSpec, paths: LabPaths, image: str) -> None:
    """Create the iSCSI target's machine, or replace it if its description has changed, and start it.

    That machine is an appliance: a container or VM of the lab that is not a node.
    image: the id of the node image, or of the base disk if the target is a VM.
    Raises ActionFailed, HostLacks.
    """
    disks.prepare(lab, paths, on_host=driver.disks_on_host)
    driver.prepare(lab, paths)
    wanted = driver.appliance(lab, paths)
    machine = engine.appliances().get(TARGET)
    # spec_hash covers the settings that cannot be changed on an existing machine.
    if machine is not None and machine.spec_hash != wanted.spec_hash(machine.image):
        engine.remove(TARGET)
        machine = None
    if machine is None:
        engine.create_appliance(wanted, image, driver.appliance_files(paths))
    elif machine.state is State.OFF and not driver.disks_on_host:
        # The VM keeps its own copy of the configuration, which may predate a change of the lab's disks.
        engine.node(TARGET).put(driver.appliance_files(paths))
    engine.start(TARGET)


def log_out_notice(
    driver: Driver, engine: Engine, lab: LabSpec, paths: LabPaths, nodes: Sequence[NodeSpec]
) -> Text | None:
    """Return a notice that the nodes must log out before the target is updated; None if they need not.

    A session keeps the credentials of its login, so after a change of CHAP it could not reconnect.
    Raises ActionFailed if the nodes must log out while a shared disk is in use.
    """
    if removed_disks := ", ".join(disks.leaving(lab, paths)):
        refusal = Text(
            "Cannot remove the disks {what}: the nodes must log out of the iSCSI target first,"
            " but shared disks are in use.",
            what=removed_disks,
        )
        notice = Text(
            "removing the disks {disks}: logging the nodes out of the iSCSI target first", disks=removed_disks
        )
    elif disks.chap_changes(lab, paths):
        refusal = Text(
            "Cannot change CHAP: the nodes must log out of the iSCSI target first,"
            " but shared disks are in use."
        )
        notice = Text("changing CHAP: logging the nodes out of the iSCSI target first")
    else:
        return None
    busy: list[str] = []
    for node in nodes:
        busy += [f"{node.name}: {use}" for use in driver.in_use(engine, lab, node)]
    if busy:
        raise ActionFailed(
            refusal,
            details="\n".join(busy),
            fix=Text("unmount the disks or stop the cluster resources that use them, then run labctl up"),
            code="storage.disks_in_use",
        )
    return notice


def look(engine: Engine, lab: LabSpec, until: Until, *, try_it: bool) -> StorageFacts:
    """Return the storage driver and the state of the iSCSI target, or why the lab has no shared disks.

    until: the stage at which `up` has stopped.
    try_it: also test writing, reading and an unauthorised login.
    """
    if lab.is_plain:  # all nodes run the user's own images
        return StorageFacts(NONE, Text("the nodes are plain"))
    if not until.with_storage:
        return StorageFacts(NONE, Text("the lab was started with --until {until}", until=until))
    if (lab_driver := driver(lab, until)) is None:
        return StorageFacts(NONE, reason_of(lab))
    target = lab_driver.show(engine, lab)
    if not try_it:
        return StorageFacts(lab_driver.name, reason_of(lab), target)
    return StorageFacts(lab_driver.name, reason_of(lab), target, trial(engine, lab, target))


def reason_of(lab: LabSpec) -> str:
    """Explain why the lab has its storage driver, judging by the host's current state.

    The original reason is not stored, so this compares the driver with the one that `auto` would choose now.
    """
    try:
        automatic_choice = choice(settled(lab, lab.family, "auto"))
    except LabError as error:
        return error.message
    if automatic_choice.driver == lab.storage.driver:
        return automatic_choice.reason
    if lab.storage.driver == NONE:  # `auto` would provide disks, so assume that the user has declined them
        return ASKED_FOR
    return Text("this storage driver was selected when the lab was created")


def why_none(lab: LabSpec) -> tuple[str, str]:
    """Return the reason why this lab has no shared disks, and a command that lets the host provide them."""
    reason = reason_of(lab)
    recreate = f"labctl down{lab_flag(lab.name)} && labctl up{lab_flag(lab.name)}"
    # Either driver would do. Suggest LIO (the kernel's target) if only its packages are missing, and
    # otherwise the kernel modules of the userspace driver.
    missing_for_lio = _lio_lacks(lab)
    lacks_only_packages = len(missing_for_lio) == 1 and missing_for_lio[0].fix == lio_host.install_command()
    if lacks_only_packages:
        return reason, f"{missing_for_lio[0].fix} && {recreate}"
    return reason, f"modprobe -a fuse loop && {recreate}"


def _lio_lacks(lab: LabSpec) -> list[lio_host.Lack]:
    return lio_host.lacks(lio_host.inspect(lab.name, lab_paths(lab.name).root, lab.storage.target))
