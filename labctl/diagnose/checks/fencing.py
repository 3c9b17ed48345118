"""Checks of fencing: enabled, a started device for each node, BMCs that answer."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from labctl.base.text import Text
from labctl.diagnose.checks.causes import of_cluster, of_machines, of_name
from labctl.diagnose.checks.cluster import NO_CLUSTER, any_pacemaker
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

WITHOUT = Text("Fencing is disabled in the lab file.")
NO_CIB = Text("The cluster configuration (CIB) cannot be read on any node.")


def setup(roster: Roster, facts: Facts) -> tuple[str, FenceSetup] | None:
    """Return a machine's name and the fencing configuration that it reports, or None if no machine does.

    The cluster's reference node is asked first.
    """
    for name in (roster.reference or "", *(node.name for node in roster.lab.nodes)):
        if isinstance(answer := facts.get(name), NodeFacts) and answer.fencing is not None:
            return name, answer.fencing
    return None


def fencer_of(roster: Roster, facts: Facts, machine: str, cib: FenceSetup) -> FencerModel:
    """Build the model that predicts which devices Pacemaker's fencer uses. machine, cib: from setup()."""
    source = facts.get(machine)
    policy = (source.configuration if isinstance(source, NodeFacts) else None) or ClusterPolicy()
    # The status adds each device's agent and whether it is disabled, and the policy its location constraints.
    states = dict.fromkeys((device.id for device in cib.devices), DeviceState(agent=""))
    for resource in roster.view.resources if roster.view else ():
        if resource.fences:
            names = names_of(resource)
            locations = [rule for rule in policy.locations if rule.resource in names and not rule.promoted]
            states[names[0]] = DeviceState(resource.agent.partition(":")[2], resource.disabled, locations)
    return FencerModel(cib, states, {node.name: node.name for node in roster.entries}, policy.properties)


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


def has_own_order(node: ClusterMember, cib: FenceSetup) -> bool:
    """Whether the user's devices take part in the node's fencing, which the lab's level would change."""
    added = {
        device.id for device in cib.devices if device.covers(node.name) and not is_labs(device, node.machine)
    }
    levels = cib.topology.get(cib.target_of(node.name) or "")
    return any(added.intersection(level) for level in levels) if levels else bool(added)


def _lab_provides_device(node: ClusterMember, cib: FenceSetup) -> bool:
    """Whether the node's fencing is the lab's to provide, because the user has not set up their own."""
    if any(is_labs(device, node.machine) for device in cib.devices):
        return True
    if levels := cib.topology.get(cib.target_of(node.name) or ""):  # Pacemaker then uses no other device
        labs_id = f"fence-{node.machine}"
        is_missing = all(device.id != labs_id for device in cib.devices)
        return levels[0] == (labs_id,) and is_missing
    return not cib.watchdog and not any(device.covers(node.name) for device in cib.devices)


def targets(roster: Roster, cib: FenceSetup | None, device: str) -> list[ClusterMember]:
    """The nodes that a device fences."""
    devices = [
        candidate for candidate in (cib.devices if cib else ()) if candidate.id == device.partition(":")[0]
    ]
    return [node for node in roster.entries if any(device.covers(node.name) for device in devices)]


def enabled(roster: Roster, facts: Facts) -> CheckResult:
    """fencing.enabled: the cluster property stonith-enabled is true, unless the lab file says otherwise."""
    check, lab = "fencing.enabled", roster.lab
    if not lab.fencing.enabled or not is_fencing_on(lab.cluster.properties):
        return skipped(check, None, WITHOUT)
    fence_setup = setup(roster, facts)
    if fence_setup is None:
        return failed(check, None, CheckProblem(NO_CIB, after=any_pacemaker(roster)), "labctl up")
    node, cib = fence_setup
    off = Text("the cluster property {name} is false, but must be true", name=cib.switch)
    fix = Fix(node, ("pcs", "property", "set", f"{cib.switch}=true"))
    good = Text("The cluster property {name} is true.", name=cib.switch)
    return judged(check, None, [] if cib.enabled else [off], good=good, hint=fix)


def devices(roster: Roster, facts: Facts, node: ClusterMember) -> CheckResult:
    """fencing.devices: a device can fence the node, and so can every device in the node's fencing levels.

    The lab's own device must also be banned from that node. It must be in a fencing level, too, unless the
    user has added a device for the node.
    """
    check = "fencing.devices"
    if not roster.lab.fencing.enabled:
        return skipped(check, node.machine, WITHOUT)
    fence_setup = setup(roster, facts)
    if fence_setup is None:
        return skipped(check, node.machine, NO_CIB)
    reporting_machine, cib = fence_setup
    device_by_id = {device.id: device for device in cib.devices}
    target = cib.target_of(node.name)
    in_levels = [name for level in cib.topology.get(target or "", ()) for name in level]
    # If a node has fencing levels, Pacemaker uses only their devices.
    device_ids = in_levels or [device.id for device in cib.devices if device.covers(node.name)]
    if not device_ids and cib.watchdog:
        return passed(check, node.machine, Text("The node fences itself with its watchdog (SBD)."))
    breaks = of_name("fencing", node.name)
    needs_level = not in_levels and not has_own_order(node, cib)
    problems = [
        CheckProblem(text, breaks)
        for name in device_ids
        if (text := _device_problem(node, name, device_by_id.get(name), needs_level=needs_level))
    ]
    look = in_node(reporting_machine, "pcs", "stonith", "config")
    if not device_ids and (misnaming := misnaming_device(cib, node.name)):
        device_id, wrong_name = misnaming
        text = Text(
            "fence device {device} lists {found}, but the cluster calls that node {host}.",
            device=device_id,
            found=wrong_name,
            host=node.name,
        )
        return failed(check, node.machine, CheckProblem(text, breaks), f"{look} {device_id}")
    if not device_ids:
        all_devices = of_cluster(roster.name, "devices")  # one `up` adds all that are missing
        text = Text("no fence device is configured to fence {host}", host=node.name)
        problems.append(CheckProblem(text, all_devices | breaks, all_devices))
    hint, restorable = "labctl up", _lab_provides_device(node, cib)
    if roster.lab.cib_text:  # `up` adds no device to a lab with its own CIB
        create = ("create", f"bmc-{node.machine}", "fence_labctl", f"pcmk_host_list={node.name}")
        hint, restorable = in_node(reporting_machine, "pcs", "stonith", *create), False
    # The user's own levels are at fault, and `up` does not rewrite them.
    if target and not restorable:
        hint = in_node(reporting_machine, "pcs", "stonith", "level", "clear", "target", target)
    good = Text("Fence devices for this node: {devices}.", devices=", ".join(device_ids))
    result = judged(check, node.machine, problems, good=good, hint=hint, look=look)
    return replace(result, restorable=restorable)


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


def running(roster: Roster, facts: Facts) -> CheckResult:
    """fencing.running: each fence device that the cluster needs is started.

    A device may be stopped if all nodes that it may run on are in standby: pacemaker-fenced still uses it
    there, because it looks only at the constraints (Pacemaker, daemons/fenced). A device that the constraints
    ban from every node cannot fence.
    """
    check = "fencing.running"
    if not roster.lab.fencing.enabled:
        return skipped(check, None, WITHOUT)
    view, fence_setup = roster.view, setup(roster, facts)
    if view is None or fence_setup is None:
        return skipped(check, None, NO_CLUSTER)
    reporting_machine, cib = fence_setup
    status_by_id = _status_by_id(view)
    active_nodes = {node.name for node in view.nodes if node.online and not (node.standby or node.remote)}
    problems: list[CheckProblem] = []
    repairs: list[Sequence[str]] = []  # commands that `up` may run
    hint: str | Fix = "labctl up"
    look = in_node(reporting_machine, "pcs", "stonith", "status")
    restorable = False
    fencer = fencer_of(roster, facts, reporting_machine, cib)
    needed = [device for device in cib.devices if _is_needed(roster, fencer, device)]
    for device in needed:
        status = status_by_id.get(device.id)
        device_part = of_name("device", device.id)
        is_labs_device = any(is_labs(device, machine) for machine in roster.machines)
        if status and (banned := _banned_everywhere(reporting_machine, facts, status, device)):
            reason, command = banned
            problems.append(CheckProblem(reason, device_part, after=of_name("constraint", device.id)))
            hint = command or hint
        elif status and not status.runs and not status.disabled and active_nodes <= set(device.banned):
            continue  # it has no node to run on at present, but can still fence
        elif text := _state_problem(device, status, labs=is_labs_device):
            after = (
                _parts_stopping(roster, cib, view, status) if status and not status.disabled else frozenset()
            )
            problems.append(CheckProblem(text, device_part, after))
            look = f"labctl why {device.id}"
            restorable = restorable or is_labs_device
            repair = _repair_command(view, status) if status else ()
            if status and status.disabled and not is_labs_device:  # the user's decision, which `up` keeps
                hint = in_node(reporting_machine, *repair)
            elif repair:
                repairs.append(repair)
            else:
                hint = hint if is_labs_device else look  # `up` writes only the lab's own devices again
    if repairs:
        hint = Fix(reporting_machine, in_order(repairs))
    if not cib.devices and not cib.watchdog:
        problems.append(
            CheckProblem(Text("no fence device is configured"), after=of_cluster(roster.name, "devices"))
        )
    if view.being_fenced:
        problems += [_pending_fencing_problem(roster, view, target) for target in view.being_fenced]
        hint = in_node(reporting_machine, "pcs", "stonith", "history")
    good = Text("{count} fence devices are started.", count=len(needed))
    return replace(judged(check, None, problems, good=good, hint=hint, look=look), restorable=restorable)


def _status_by_id(view: ClusterView) -> dict[str, Resource]:
    """Map each primitive to its status. A clone has that of a started instance, if there is one."""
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
    return CheckProblem(text, after=of_name("node", target) | of_cluster(roster.name, "unfencing"))


def _is_needed(roster: Roster, fencer: FencerModel, device: FenceDevice) -> bool:
    """Whether the cluster needs this device to be started.

    It does not if the device's nodes have left the cluster, or if the user has disabled and replaced it.
    labctl.diagnose.checks.fence_levels checks whether the replacement is used.
    """
    nodes = [node.name for node in targets(roster, fencer.setup, device.id)]
    if fencer.is_disabled(device.id):
        nodes = [node for node in nodes if not any(map(fencer.is_sufficient, fencer.enabled_for(node)))]
    return bool(nodes)


def _state_problem(device: FenceDevice, status: Resource | None, *, labs: bool) -> str:
    """Return what is wrong with a device's state, or "".

    status: its resource in the cluster's status, if there is one.
    labs: it is one of the lab's own devices.
    """
    if status is None or status.role != "Started" or not status.nodes:
        role: str = status.role if status else Text("unknown to Pacemaker")
        if status and status.disabled:
            role = Text("disabled")
        return Text("fence device {device} is {role} instead of started", device=device.id, role=role)
    if status.failed:
        return Text("{name} has failed", name=device.id)
    if labs and len(device.hosts) == 1 and device.hosts[0] in status.nodes:
        values = {"device": device.id, "host": device.hosts[0]}
        return Text("fence device {device} is running on {host}, the node that it fences", **values)
    return ""


def _repair_command(view: ClusterView, device: Resource) -> Sequence[str]:
    """Return the command that lets a stopped or failed device start; empty if none is known."""
    if device.disabled:
        return ("pcs", "stonith", "enable", device.id)
    if device.failed or view.has_failed(device.id):
        return ("pcs", "stonith", "cleanup", device.id)
    return BUSY.argv if view.busy else ()


def _parts_stopping(roster: Roster, cib: FenceSetup, view: ClusterView, device: Resource) -> frozenset[Part]:
    """Return the parts whose failure would explain that this device is stopped."""
    bmcs = of_machines((target.machine for target in targets(roster, cib, device.id)), "bmc")
    lost = (of_name("node", name) for name in view.lost)  # nothing starts until they are fenced
    of_all = of_cluster(roster.name, "quorum") | of_cluster(roster.name, "maintenance")
    return of_name("resource", device.id).union(bmcs, of_all, of_cluster(roster.name, "unfencing"), *lost)


def _banned_everywhere(
    reporting_machine: str, facts: Facts, status: Resource, device: FenceDevice
) -> tuple[str, str] | None:
    """If a stopped device may run on no node, return the reason and the command that fixes it.

    reporting_machine: the one whose facts are used, and on which the command is to run.
    """
    answer = facts.get(reporting_machine)
    if status.runs or not (isinstance(answer, NodeFacts) and answer.cluster and answer.configuration):
        return None
    if answer.configuration.is_opt_in and not answer.configuration.allows([device.id, *status.parents]):
        make_symmetric = in_node(reporting_machine, "pcs", "property", "set", "symmetric-cluster=true")
        return Text(
            "symmetric-cluster is false, and no location constraint allows fence device {device} to run",
            device=device.id,
        ), make_symmetric
    cluster_nodes = [
        node.name for node in answer.cluster.nodes if not node.remote
    ]  # a remote node runs no device
    if not cluster_nodes or not {*cluster_nodes} <= {*device.banned}:
        return None
    text = Text("location constraints ban fence device {device} from every node", device=device.id)
    for rule in answer.configuration.locations:
        if rule.by_command and rule.resource in names_of(status) and rule.node not in device.hosts:
            return text, in_node(reporting_machine, "pcs", "resource", "clear", rule.resource)
    return text, f"labctl why {device.id}"
