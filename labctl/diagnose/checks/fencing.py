"""Checks of fencing: enabled, a started device for each node, BMCs that answer."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from labctl.base.text import Text
from labctl.diagnose.checks.causes import of_cluster, of_machines, of_name
from labctl.diagnose.checks.cluster import NO_CLUSTER, parts_needed_by_pacemaker
from labctl.diagnose.checks.node_names import misnaming_device
from labctl.diagnose.checks.obstacles import BUSY
from labctl.diagnose.checks.resource_state import names_of
from labctl.diagnose.checks.result import (
    CheckProblem,
    CheckResult,
    Fix,
    Part,
    failed,
    in_node,
    in_order,
    judged,
    passed,
    skipped,
)
from labctl.diagnose.checks.roster import ClusterMember, Roster
from labctl.nodes.facts import Facts, NodeFacts
from labctl.pacemaker.cib.policy import ClusterPolicy, FenceDevice, FenceSetup, is_fencing_on
from labctl.pacemaker.fencer import DeviceState, FencerModel
from labctl.pacemaker.status import ClusterView, Resource

FENCING_IS_OFF = Text("Fencing is disabled in the lab file.")
NO_CIB = Text("The cluster configuration (CIB) cannot be read on any node.")


def reported_fence_setup(roster: Roster, facts: Facts) -> tuple[str, FenceSetup] | None:
    """Return a machine's name and the fencing configuration that it reports, or None if no machine does.

    The cluster's reference node is asked first.
    """
    machines = [node.name for node in roster.lab.nodes]
    if roster.reference:
        machines.insert(0, roster.reference)
    for machine in machines:
        machine_facts = facts.get(machine)
        if isinstance(machine_facts, NodeFacts) and machine_facts.fencing is not None:
            return machine, machine_facts.fencing
    return None


def fencer_of(roster: Roster, facts: Facts, machine: str, cib: FenceSetup) -> FencerModel:
    """Build the model that predicts which devices Pacemaker's fencer uses.

    cib: the CIB's fence devices and levels, as `machine` has reported them.
    """
    machine_facts = facts.get(machine)
    policy = ClusterPolicy()  # the CIB's properties and constraints; empty if the machine has reported none
    if isinstance(machine_facts, NodeFacts) and machine_facts.configuration:
        policy = machine_facts.configuration
    # A device keeps this empty state if the cluster's status does not list it.
    state_by_device = {device.id: DeviceState(agent="") for device in cib.devices}
    resources = roster.view.resources if roster.view else ()
    for resource in resources:
        if resource.fences:
            ids = names_of(resource)  # the device's own id, then those of its clone and group
            # A constraint on the promoted role does not decide where a device can be used.
            locations = [rule for rule in policy.locations if rule.resource in ids and not rule.promoted]
            agent = resource.agent.removeprefix("stonith:")
            state_by_device[ids[0]] = DeviceState(agent, resource.disabled, locations)
    display_names = {node.name: node.name for node in roster.entries}  # messages use the names unchanged
    return FencerModel(cib, state_by_device, display_names, policy.properties)


def is_labs(device: FenceDevice, machine: str) -> bool:
    """Whether this is the device that labctl.nodes.cluster.cib wrote for the machine.

    A user may choose the same id, so labctl's unusual power_wait=0 must be there, too.
    """
    return device.id == f"fence-{machine}" and device.options.get("power_wait") == "0"


def to_write(roster: Roster, cib: FenceSetup) -> dict[str, str]:
    """Return the machines whose fence device `up` may write, each with its name in the cluster.

    These have the lab's own device, or lack a device.
    """
    return {
        entry.machine: entry.name
        for entry in roster.entries
        if entry.machine and _lab_provides_device(entry, cib)
    }


def has_users_device(node: ClusterMember, cib: FenceSetup) -> bool:
    """Whether a device that the user has added takes part in fencing this node.

    If so, adding the lab's fencing level would change the order in which the devices are used.
    """
    users_devices = {
        device.id for device in cib.devices if device.covers(node.name) and not is_labs(device, node.machine)
    }
    levels = cib.topology.get(cib.target_of(node.name) or "")
    if levels:  # Pacemaker then uses only the devices in these levels
        return any(users_devices.intersection(level) for level in levels)
    return bool(users_devices)


def _lab_provides_device(node: ClusterMember, cib: FenceSetup) -> bool:
    """Whether the node's fencing is the lab's to provide, because the user has not set up their own."""
    if any(is_labs(device, node.machine) for device in cib.devices):
        return True
    levels = cib.topology.get(cib.target_of(node.name) or "")
    if levels:
        # Pacemaker uses only the levels' devices, so restoring the lab's device helps only if they name it.
        labs_id = f"fence-{node.machine}"
        is_first_level = levels[0] == (labs_id,)
        is_deleted = all(device.id != labs_id for device in cib.devices)
        return is_first_level and is_deleted
    return not cib.watchdog and not any(device.covers(node.name) for device in cib.devices)


def device_targets(roster: Roster, cib: FenceSetup | None, device: str) -> list[ClusterMember]:
    """Return the nodes that the device with this id fences. A clone instance's `:N` is ignored."""
    if cib is None:
        return []
    device_id = device.partition(":")[0]
    matches = [candidate for candidate in cib.devices if candidate.id == device_id]
    return [node for node in roster.entries if any(match.covers(node.name) for match in matches)]


def check_enabled(roster: Roster, facts: Facts) -> CheckResult:
    """fencing.enabled: the cluster property stonith-enabled is true, unless the lab file says otherwise."""
    check = "fencing.enabled"
    if not roster.lab.fencing.enabled or not is_fencing_on(roster.lab.cluster.properties):
        return skipped(check, None, FENCING_IS_OFF)
    fence_setup = reported_fence_setup(roster, facts)
    if fence_setup is None:
        return failed(
            check, None, CheckProblem(NO_CIB, explained_by=parts_needed_by_pacemaker(roster)), "labctl up"
        )
    reporting_machine, cib = fence_setup
    property_name = cib.switch  # stonith-enabled, or its newer name fencing-enabled
    problem = Text("the cluster property {name} is false, but must be true", name=property_name)
    fix = Fix(reporting_machine, ("pcs", "property", "set", f"{property_name}=true"))
    good = Text("The cluster property {name} is true.", name=property_name)
    return judged(check, None, [] if cib.enabled else [problem], good=good, hint=fix)


def check_devices(roster: Roster, facts: Facts, node: ClusterMember) -> CheckResult:
    """fencing.devices: a device can fence the node, and so can every device in the node's fencing levels.

    The lab's own device must also be banned from that node. It must be in a fencing level, too, unless the
    user has added a device for the node.
    """
    check = "fencing.devices"
    if not roster.lab.fencing.enabled:
        return skipped(check, node.machine, FENCING_IS_OFF)
    fence_setup = reported_fence_setup(roster, facts)
    if fence_setup is None:
        return skipped(check, node.machine, NO_CIB)
    reporting_machine, cib = fence_setup
    levels = cib.topology.get(cib.target_of(node.name) or "", ())
    ids_in_levels = [name for level in levels for name in level]
    # If a node has fencing levels, Pacemaker uses only their devices.
    device_ids = ids_in_levels or [device.id for device in cib.devices if device.covers(node.name)]
    node_fencing = of_name("fencing", node.name)  # the part of the lab that each problem below breaks
    show_devices = in_node(reporting_machine, "pcs", "stonith", "config")
    problems: list[CheckProblem] = []
    if device_ids:
        device_by_id = {device.id: device for device in cib.devices}
        is_fenced_by_user = has_users_device(node, cib)
        needs_level = not ids_in_levels and not is_fenced_by_user
        for name in device_ids:
            problem = _device_problem(node, name, device_by_id.get(name), needs_level=needs_level)
            if problem:
                problems.append(CheckProblem(problem, breaks=node_fencing))
    elif cib.watchdog:
        return passed(check, node.machine, Text("The node fences itself with its watchdog (SBD)."))
    elif misnaming := misnaming_device(cib, node.name):
        device_id, wrong_name = misnaming
        text = Text(
            "fence device {device} lists {found}, but the cluster calls that node {host}.",
            device=device_id,
            found=wrong_name,
            host=node.name,
        )
        show_device = f"{show_devices} {device_id}"
        return failed(check, node.machine, CheckProblem(text, breaks=node_fencing), show_device)
    else:
        # One `up` adds all missing devices, so only the first node that lacks one is to be the root cause.
        # Its problem `breaks` this shared part, which then explains the later nodes' problems.
        all_devices = of_cluster(roster.name, "devices")
        text = Text("no fence device is configured to fence {host}", host=node.name)
        problems.append(CheckProblem(text, breaks=all_devices | node_fencing, explained_by=all_devices))
    # `up` can write the node's fencing again, unless the user has set it up or the lab has its own CIB.
    restorable = _lab_provides_device(node, cib) and not roster.lab.cib_text
    hint = _devices_hint(roster, cib, node, reporting_machine, restorable=restorable)
    good = Text("Fence devices for this node: {devices}.", devices=", ".join(device_ids))
    result = judged(check, node.machine, problems, good=good, hint=hint, look=show_devices)
    return replace(result, restorable=restorable)


def _devices_hint(
    roster: Roster, cib: FenceSetup, node: ClusterMember, reporting_machine: str, *, restorable: bool
) -> str:
    """Return the command to suggest if a node's fence devices or levels are wrong.

    reporting_machine: where a pcs command is to run.  restorable: `up` can write the node's fencing again.
    """
    topology_target = cib.target_of(node.name)  # None if the node has no fencing levels
    if topology_target and not restorable:  # the user wrote the levels, and `up` does not rewrite them
        return in_node(reporting_machine, "pcs", "stonith", "level", "clear", "target", topology_target)
    if roster.lab.cib_text:  # `up` adds no device to a lab with its own CIB
        create = ("create", f"bmc-{node.machine}", "fence_labctl", f"pcmk_host_list={node.name}")
        return in_node(reporting_machine, "pcs", "stonith", *create)
    return "labctl up"


def _device_problem(node: ClusterMember, name: str, device: FenceDevice | None, *, needs_level: bool) -> str:
    """Return what is wrong with the configuration of a device that is to fence this node, or "".

    device: None if no device has this name.
    needs_level: the node has no fencing level, although it should have one.
    """
    if device is None:
        if name == "watchdog":  # pacemaker-fenced's own device for SBD
            return ""
        return Text("the fencing topology refers to {device}, which does not exist", device=name)
    if not device.covers(node.name):
        return Text("fence device {device} is not configured to fence {host}", device=name, host=node.name)
    if is_labs(device, node.machine) and needs_level:
        return Text("the fencing topology has no level for {host}", host=node.name)
    if is_labs(device, node.machine) and node.kind == "member" and node.name not in device.banned:
        return Text(
            "fence device {device} is allowed to run on {node}, the node that it fences",
            device=name,
            node=node.machine,
        )
    return ""


def check_devices_running(roster: Roster, facts: Facts) -> CheckResult:
    """fencing.running: each fence device that the cluster needs is started.

    A device may be stopped if all nodes that it may run on are in standby: pacemaker-fenced still uses it
    there, because it looks only at the constraints (Pacemaker, daemons/fenced). A device that the constraints
    ban from every node cannot fence.
    """
    check = "fencing.running"
    if not roster.lab.fencing.enabled:
        return skipped(check, None, FENCING_IS_OFF)
    view, fence_setup = roster.view, reported_fence_setup(roster, facts)
    if view is None or fence_setup is None:
        return skipped(check, None, NO_CLUSTER)
    reporting_machine, cib = fence_setup
    status_by_id = _status_by_id(view)
    active_nodes = {node.name for node in view.nodes if node.online and not (node.standby or node.remote)}
    problems: list[CheckProblem] = []
    repairs: list[Sequence[str]] = []  # commands that `up` may run
    # The result has one hint. The last device that sets it wins, unless there are repairs or a fencing.
    hint: str | Fix = "labctl up"
    look = in_node(reporting_machine, "pcs", "stonith", "status")  # a command that shows more
    restorable = False  # whether one of the lab's own devices, which `up` can write again, has a problem
    fencer = fencer_of(roster, facts, reporting_machine, cib)
    needed = [device for device in cib.devices if _is_needed(roster, fencer, device)]
    for device in needed:
        status = status_by_id.get(device.id)
        device_part = of_name("device", device.id)
        is_labs_device = any(is_labs(device, machine) for machine in roster.machines)
        is_banned_from_active_nodes = active_nodes <= set(device.banned)
        if status and (banned := _banned_everywhere(reporting_machine, facts, status, device)):
            reason, command = banned
            problems.append(
                CheckProblem(reason, breaks=device_part, explained_by=of_name("constraint", device.id))
            )
            hint = command or hint
        elif status and not status.runs and not status.disabled and is_banned_from_active_nodes:
            continue  # it has no node to run on at present, but can still fence
        elif text := _state_problem(device, status, is_labs_device=is_labs_device):
            possible_causes = _parts_stopping(roster, cib, view, status)
            problems.append(CheckProblem(text, breaks=device_part, explained_by=possible_causes))
            look = f"labctl why {device.id}"
            restorable = restorable or is_labs_device
            repair = _repair_command(view, status) if status else ()
            if status and status.disabled and not is_labs_device:  # the user's decision, which `up` keeps
                hint = in_node(reporting_machine, *repair)
            elif repair:
                repairs.append(repair)
            elif not is_labs_device:  # `up` would not help, because it writes only the lab's own devices
                hint = look
    if repairs:
        hint = Fix(reporting_machine, in_order(repairs))
    problems += _missing_device_problems(roster, cib)
    if view.being_fenced:
        problems += [_pending_fencing_problem(roster, view, target) for target in view.being_fenced]
        hint = in_node(reporting_machine, "pcs", "stonith", "history")
    good = Text("{count} fence devices are started.", count=len(needed))
    return replace(judged(check, None, problems, good=good, hint=hint, look=look), restorable=restorable)


def _missing_device_problems(roster: Roster, cib: FenceSetup) -> list[CheckProblem]:
    """Return one problem if the cluster has neither a fence device nor a watchdog, and otherwise none."""
    if cib.devices or cib.watchdog:
        return []
    return [
        CheckProblem(Text("no fence device is configured"), explained_by=of_cluster(roster.name, "devices"))
    ]


def _status_by_id(view: ClusterView) -> dict[str, Resource]:
    """Map each primitive to its status. A clone has that of a started instance, if there is one."""
    # Started instances are sorted last, so that they overwrite the others in the dict.
    started_last = sorted(view.resources, key=lambda instance: instance.is_started)
    return {resource.id.partition(":")[0]: resource for resource in started_last}


def _pending_fencing_problem(roster: Roster, view: ClusterView, target: str) -> CheckProblem:
    """Report that a node is being fenced, or unfenced if "on" is its only pending action."""
    actions = {
        fencing.action for fencing in view.fencings if (fencing.target, fencing.status) == (target, "pending")
    }
    if actions == {"on"}:
        text = Text("{host} is being unfenced", host=target)
    else:
        text = Text("{host} is being fenced", host=target)
    return CheckProblem(text, explained_by=of_name("node", target) | of_cluster(roster.name, "unfencing"))


def _is_needed(roster: Roster, fencer: FencerModel, device: FenceDevice) -> bool:
    """Whether the cluster needs this device to be started.

    A device is not needed if its targets have left the cluster, or if the user has disabled and replaced it.
    labctl.diagnose.checks.fence_levels checks whether the replacement is used.
    """
    nodes = [node.name for node in device_targets(roster, fencer.setup, device.id)]
    if not fencer.is_disabled(device.id):
        return bool(nodes)
    for node in nodes:
        has_replacement = any(fencer.is_sufficient(other) for other in fencer.enabled_for(node))
        if not has_replacement:
            return True
    return False


def _state_problem(device: FenceDevice, status: Resource | None, *, is_labs_device: bool) -> str:
    """Return what is wrong with a device's state, or "".

    status: its resource in the cluster's status, if there is one.
    is_labs_device: labctl has created the device, so it must not run on the node that it fences.
    """
    if status is None or status.role != "Started" or not status.nodes:
        role: str = status.role if status else Text("unknown to Pacemaker")
        if status and status.disabled:
            role = Text("disabled")
        return Text("fence device {device} is {role} instead of started", device=device.id, role=role)
    if status.failed:
        return Text("{name} has failed", name=device.id)
    if is_labs_device and len(device.hosts) == 1 and device.hosts[0] in status.nodes:
        values = {"device": device.id, "host": device.hosts[0]}
        return Text("fence device {device} is running on {host}, the node that it fences", **values)
    return ""


def _repair_command(view: ClusterView, device: Resource) -> Sequence[str]:
    """Return the command that lets a stopped or failed device start; empty if none is known."""
    if device.disabled:
        return ("pcs", "stonith", "enable", device.id)
    if device.failed or view.has_failed(device.id):
        return ("pcs", "stonith", "cleanup", device.id)
    if view.busy:  # the cluster may be about to start the device
        return BUSY.argv  # waits until the cluster is idle
    return ()


def _parts_stopping(
    roster: Roster, cib: FenceSetup, view: ClusterView, device: Resource | None
) -> frozenset[Part]:
    """Return the parts of the lab whose failure would explain that this device is stopped.

    No failure explains a device that is disabled, or unknown to Pacemaker (None).
    """
    if device is None or device.disabled:
        return frozenset()
    # Each of_*() function returns a set of parts.
    failed_resource = of_name("resource", device.id)  # e.g. if the device has a failed action
    bmcs = of_machines((target.machine for target in device_targets(roster, cib, device.id)), "bmc")
    lost_nodes = [of_name("node", name) for name in view.lost]  # nothing starts until they are fenced
    cluster_wide = [of_cluster(roster.name, aspect) for aspect in ("quorum", "maintenance", "unfencing")]
    return failed_resource.union(bmcs, *cluster_wide, *lost_nodes)


def _banned_everywhere(
    reporting_machine: str, facts: Facts, status: Resource, device: FenceDevice
) -> tuple[str, str] | None:
    """If a stopped device may run on no node, return the reason and the command that fixes it.

    reporting_machine: the one whose facts are used, and on which the command is to run.
    """
    machine_facts = facts.get(reporting_machine)
    if status.runs or not isinstance(machine_facts, NodeFacts):
        return None
    view = machine_facts.cluster
    policy = machine_facts.configuration
    if view is None or policy is None:
        return None
    if policy.is_opt_in and not policy.allows([device.id, *status.parents]):
        text = Text(
            "symmetric-cluster is false, and no location constraint allows fence device {device} to run",
            device=device.id,
        )
        return text, in_node(reporting_machine, "pcs", "property", "set", "symmetric-cluster=true")
    members = {node.name for node in view.nodes if not node.remote}  # a remote node runs no device
    if not members or not members.issubset(device.banned):
        return None
    text = Text("location constraints ban fence device {device} from every node", device=device.id)
    for rule in policy.locations:
        # Look for a leftover of `pcs resource ban` or `move`. A ban from the device's own target is intended.
        if rule.by_command and rule.resource in names_of(status) and rule.node not in device.hosts:
            return text, in_node(reporting_machine, "pcs", "resource", "clear", rule.resource)
    return text, f"labctl why {device.id}"
