"""Checks of the devices that Pacemaker would use to fence each node."""

from __future__ import annotations

from labctl.base.text import Text, listed
from labctl.diagnose.checks.causes import of_name
from labctl.diagnose.checks.cluster import NO_CLUSTER
from labctl.diagnose.checks.fencing import FENCING_IS_OFF, fencer_of, is_labs, reported_fence_setup
from labctl.diagnose.checks.result import CheckProblem, CheckResult, in_node, in_order, judged, skipped
from labctl.diagnose.checks.roster import ClusterMember, Roster
from labctl.nodes.facts import Facts
from labctl.pacemaker.fencer import FencerModel

LEVELS, UNUSED = OF_LAB = ("fencing.levels", "fencing.unused")  # the ids of this module's checks


def check_all(roster: Roster, facts: Facts) -> list[CheckResult]:
    """Return the results of fencing.levels and fencing.unused for one cluster."""
    if not roster.lab.fencing.enabled:
        return [skipped(check, None, FENCING_IS_OFF) for check in OF_LAB]
    fence_setup = reported_fence_setup(roster, facts)
    if fence_setup is None or roster.view is None:
        return [skipped(check, None, NO_CLUSTER) for check in OF_LAB]
    reporting_machine, cib = fence_setup
    fencer = fencer_of(roster, facts, reporting_machine, cib)
    # Pacemaker fences a guest node by stopping its resource, and not with a device.
    nodes = [node for node in roster.entries if node.machine and node.kind != "guest"]
    return [
        _check_levels(fencer, nodes, reporting_machine),
        _check_unused_devices(fencer, nodes, reporting_machine),
    ]


def _check_levels(fencer: FencerModel, nodes: list[ClusterMember], machine: str) -> CheckResult:
    """fencing.levels: each node has a fencing level that can succeed, or without levels, a device that can.

    machine: where the suggested commands are to run.
    """
    members = {node.name for node in nodes if node.kind == "member"}
    problems = []
    doubts = []
    details_command = in_node(machine, "pcs", "stonith", "config")
    fix_command = details_command  # unless a real fix is found below
    for node in nodes:
        # The other members carry out the fencing. A node fences itself only if it is the only member.
        other_members = members - {node.name}
        attempt = fencer.attempt(node.name, other_members or members)
        if attempt.succeeds is None:  # the outcome cannot be predicted
            doubts.append(attempt.obstacle)
        elif not attempt.succeeds:
            devices = fencer.candidates(node.name)
            # If another check finds one of these parts broken, that explains this problem.
            possible_causes = of_name("fencing", node.name)
            for device in devices:
                possible_causes |= of_name("device", device)
            problems.append(CheckProblem(attempt.obstacle, explained_by=possible_causes))
            if disabled := [name for name in devices if fencer.is_disabled(name)]:
                fix_command = in_node(machine, "pcs", "stonith", "enable", *disabled)
    good = Text("Each node has a fencing level or device that can succeed.")
    if doubts:
        good = Text("Each node has a fence device, but {doubts}.", doubts=listed(doubts))
    return judged(LEVELS, None, problems, good=good, hint=fix_command, look=details_command)


def _check_unused_devices(fencer: FencerModel, nodes: list[ClusterMember], machine: str) -> CheckResult:
    """fencing.unused: the lab's fence device does not take the place of a device that the user has added.

    If the user's own levels leave a device out, the check passes, and its message names that device.
    machine: where the suggested commands are to run.
    """
    problems: list[CheckProblem] = []
    commands: list[tuple[str, ...]] = []
    unused = fencer.unused()
    for node in nodes:
        if displacement := _find_displacement(fencer, node, unused):
            problem, node_commands = displacement
            problems.append(problem)
            commands += node_commands
    good = Text("Every enabled fence device is in use.")
    if unused:
        good = Text("No fencing level uses these devices: {devices}.", devices=listed(unused))
    details_command = in_node(machine, "pcs", "stonith", "level")
    fix_command = in_node(machine, *in_order(commands)) if commands else details_command
    return judged(UNUSED, None, problems, good=good, hint=fix_command, look=details_command)


def _find_displacement(
    fencer: FencerModel, node: ClusterMember, unused: list[str]
) -> tuple[CheckProblem, list[tuple[str, ...]]] | None:
    """If the lab's device displaces a user's device for a node, return that problem and its fix commands.

    unused: the enabled devices that no fencing level names.
    """
    # The device that labctl has created for this node; empty if there is none.
    lab_device = next((name for name, device in fencer.devices.items() if is_labs(device, node.machine)), "")
    levels = fencer.levels(node.name)
    user_devices = [name for name in fencer.enabled_for(node.name) if name != lab_device]
    if levels:  # a device that is in a level cannot be displaced
        user_devices = [name for name in user_devices if name in unused]
    # Only a device that can fence the node alone, unlike fence_kdump, can replace the lab's.
    has_replacement = any(fencer.is_sufficient(name) for name in user_devices)
    values = {"devices": listed(user_devices), "host": node.name, "device": lab_device}
    is_lab_device_the_only_level = levels == ((lab_device,),)
    is_lab_device_enabled = bool(lab_device) and not fencer.is_disabled(lab_device)
    if user_devices and is_lab_device_the_only_level:
        text = Text(
            "{devices} is never used, because the only fencing level of {host} names {device}", **values
        )
    elif has_replacement and not levels and is_lab_device_enabled:  # the fencer may then use any device
        text = Text("the lab's device {device} may fence {host} instead of {devices}", **values)
    else:
        return None

    commands: list[tuple[str, ...]] = []
    if has_replacement and is_lab_device_the_only_level:
        target = fencer.setup.target_of(node.name) or node.name
        commands.append(("pcs", "stonith", "level", "clear", "target", target))
    if has_replacement and not fencer.is_disabled(lab_device):
        commands.append(("pcs", "stonith", "disable", lab_device))
    # If one of the user's devices has failed, that failure is the root cause, to be repaired first.
    possible_causes = frozenset(part for name in user_devices for part in of_name("resource", name))
    return CheckProblem(text, breaks=of_name("fencing", node.name), explained_by=possible_causes), commands
