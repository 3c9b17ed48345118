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

LEVELS, UNUSED = OF_LAB = ("fencing.levels", "fencing.unused")


def check_all(roster: Roster, facts: Facts) -> list[CheckResult]:
    """Return the results of fencing.levels and fencing.unused for one cluster."""
    if not roster.lab.fencing.enabled:
        return [skipped(check, None, FENCING_IS_OFF) for check in OF_LAB]
    fence_setup = reported_fence_setup(roster, facts)
    if fence_setup is None or roster.view is None:
        return [skipped(check, None, NO_CLUSTER) for check in OF_LAB]
    reporting_machine, cib = fence_setup
    fencer = fencer_of(roster, facts, reporting_machine, cib)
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
    look = in_node(machine, "pcs", "stonith", "config")
    hint = look
    for node in nodes:
        # The other members carry out the fencing. A node fences itself only if it is the only member.
        other_members = members - {node.name}
        attempt = fencer.attempt(node.name, other_members or members)
        if attempt.succeeds is None:  # the outcome cannot be predicted
            doubts.append(attempt.obstacle)
        elif not attempt.succeeds:
            devices = fencer.candidates(node.name)
            after = of_name("fencing", node.name).union(*(of_name("device", name) for name in devices))
            problems.append(CheckProblem(attempt.obstacle, after=after))
            if disabled := [name for name in devices if fencer.is_disabled(name)]:
                hint = in_node(machine, "pcs", "stonith", "enable", *disabled)
    good = Text("Each node has a fencing level or device that can succeed.")
    if doubts:
        good = Text("Each node has a fence device, but {doubts}.", doubts=listed(doubts))
    return judged(LEVELS, None, problems, good=good, hint=hint, look=look)


def _check_unused_devices(fencer: FencerModel, nodes: list[ClusterMember], machine: str) -> CheckResult:
    """fencing.unused: the lab's fence device does not take the place of a device that the user has added.

    If the user's own levels leave a device out, the check passes, and its message names that device.
    machine: where the suggested commands are to run.
    """
    problems: list[CheckProblem] = []
    commands: list[tuple[str, ...]] = []
    unused = fencer.unused()
    for node in nodes:
        labs_device = next(
            (name for name, device in fencer.devices.items() if is_labs(device, node.machine)), ""
        )
        levels = fencer.levels(node.name)
        # These are the user's devices that the lab's device may displace.
        users_devices = [
            name
            for name in fencer.enabled_for(node.name)
            if name != labs_device and (name in unused or not levels)
        ]
        # Only a device that can fence the node alone, unlike fence_kdump, can replace the lab's.
        replacements = [name for name in users_devices if fencer.is_sufficient(name)]
        values = {"devices": listed(users_devices), "host": node.name, "device": labs_device}
        is_labs_the_only_level = levels == ((labs_device,),)
        is_labs_enabled = bool(labs_device) and not fencer.is_disabled(labs_device)
        if users_devices and is_labs_the_only_level:
            text = Text(
                "{devices} is never used, because the only fencing level of {host} names {device}", **values
            )
            if replacements:
                target = fencer.setup.target_of(node.name) or node.name
                commands.append(("pcs", "stonith", "level", "clear", "target", target))
        elif replacements and not levels and is_labs_enabled:  # without levels, the fencer may use any device
            text = Text("the lab's device {device} may fence {host} instead of {devices}", **values)
        else:
            continue
        # If one of the user's devices has failed, that failure is the root cause, to be repaired first.
        after = frozenset(part for name in users_devices for part in of_name("resource", name))
        problems.append(CheckProblem(text, breaks=of_name("fencing", node.name), after=after))
        if replacements and not fencer.is_disabled(labs_device):
            commands.append(("pcs", "stonith", "disable", labs_device))
    good = Text("Every enabled fence device is in use.")
    if unused:
        good = Text("No fencing level uses these devices: {devices}.", devices=listed(unused))
    look = in_node(machine, "pcs", "stonith", "level")
    hint = in_node(machine, *in_order(commands)) if commands else look
    return judged(UNUSED, None, problems, good=good, hint=hint, look=look)
