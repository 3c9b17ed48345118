"""The check `daemons`: each machine runs the services that its part in a cluster needs."""

from __future__ import annotations

from labctl.base.text import Text
from labctl.diagnose.checks.causes import QUORUM_DEVICE, of_cluster, of_machine, of_unit
from labctl.diagnose.checks.nodes import ENABLED, QDEVICE
from labctl.diagnose.checks.result import (
    CheckProblem,
    CheckResult,
    Fix,
    Part,
    failed,
    in_node,
    in_order,
    judged,
    skipped,
)
from labctl.diagnose.checks.roster import Roster
from labctl.labfile.model import NodeSpec
from labctl.labfile.profile import Service
from labctl.nodes.facts import Facts, NodeFacts, Unit

CHECK = "daemons"
REMOTE = "pacemaker_remote"
SSH, CHRONY = ("sshd", "ssh"), ("chronyd", "chrony")  # families differ in these names
# Many administrators start these by hand, so that a fenced node stays out until they have looked at it.
OF_CLUSTER = frozenset({"corosync", "pacemaker", QDEVICE, REMOTE})


def daemons(
    node: NodeSpec, facts: Facts, answer: NodeFacts, roster: Roster | None, *, set_up: bool
) -> CheckResult:
    """daemons: all are active or starting, and enabled at boot.

    roster: the machine's cluster.  set_up: the lab was brought up beyond bare nodes.
    """
    if reason := answer.silent.get("units"):
        found = Text("systemd is not responding: {reason}", reason=reason)
        return failed(CHECK, node.name, found, f"labctl logs {node.name}")
    if roster and _is_member(node, roster) and not answer.corosync_conf and answer.corosync is None:
        return failed(CHECK, node.name, _without_conf(node, roster), "labctl up")
    wanted: list[tuple[str, ...]] = [SSH, CHRONY] if Service.TIME in node.services else [SSH]
    wanted += [(name,) for name in _of_role(node, answer, roster, set_up=set_up)]
    labs_own = set_up and (roster is None or roster.is_as_described)
    all_stopped = roster is not None and _is_member(node, roster) and _is_stopped(roster, facts)
    with_all = of_cluster(roster.name, "stopped") if roster and all_stopped else frozenset()
    problems, starting = [], []
    commands: dict[tuple[str, ...], list[str]] = {("unmask",): [], ("enable", "--now"): [], ("start",): []}
    for names in wanted:
        unit, at_boot = answer.unit(*names), labs_own or names[0] not in OF_CLUSTER
        if unit and answer.is_starting(unit.name):
            starting.append(unit.name)
        elif text := _trouble(names[0], unit, at_boot=at_boot):
            name = unit.name if unit else names[0]
            breaks = frozenset() if unit and unit.active == "active" else _needing(node.name, name)
            shared = with_all if name in OF_CLUSTER else frozenset()
            files = of_machine(node.name, "files") if name in OF_CLUSTER else frozenset()
            problems.append(CheckProblem(text, breaks | shared, shared | files))
            commands[("enable", "--now") if at_boot else ("start",)].append(name)
            if unit and unit.enabled.startswith("masked"):
                commands["unmask",].append(name)
    if starting and not problems:
        early = Text("These services are still starting: {units}.", units=", ".join(starting))
        return skipped(CHECK, node.name, early)
    names_ = ", ".join(names[0] for names in wanted)
    good = (
        Text("These services are active and enabled: {units}.", units=names_)
        if labs_own
        else Text("These services are active: {units}.", units=names_)
    )
    hint: str | Fix = Fix(
        node.name, in_order(("systemctl", *verb, *units) for verb, units in commands.items() if units)
    )
    if isinstance(hint, Fix) and not set_up and OF_CLUSTER & {*commands["start",]}:
        hint = in_node(node.name, *hint.argv)  # `up --until nodes` leaves the cluster to its user
    if roster and problems and all(problem.after & with_all for problem in problems):
        with_pcs = {member.name for member in roster.members} <= {*(answer.pcs_hosts or ())}
        if with_pcs:
            hint = in_node(node.name, "pcs", "cluster", "start", "--all")
        elif not node.is_plain:
            hint = "labctl up"
    return judged(CHECK, node.name, problems, good=good, hint=hint)


def _is_member(node: NodeSpec, roster: Roster) -> bool:
    return any(member.machine == node.name for member in roster.members)


def _of_role(node: NodeSpec, answer: NodeFacts, roster: Roster | None, *, set_up: bool) -> list[str]:
    wanted = ["corosync-qnetd"] if set_up and node.role == "qnetd" else []
    if roster and _is_member(node, roster):
        wanted += [
            "corosync",
            "pacemaker",
            *([QDEVICE] if answer.corosync and answer.corosync.device else []),
        ]
    elif roster or (set_up and node.is_remote):
        wanted.append(REMOTE)
    return [*wanted, *(["pcsd"] if set_up and Service.PCSD in node.services else [])]


def _without_conf(node: NodeSpec, roster: Roster) -> CheckProblem:
    parts = _needing(node.name, "corosync") | _needing(node.name, "pacemaker")
    if roster.found:
        text = Text("Cluster {name} lists this node, but the node has no corosync.conf.", name=roster.name)
        return CheckProblem(text, parts)
    gone = of_cluster(roster.name, "stopped")
    return CheckProblem(Text("There is no cluster: no node has a corosync.conf."), parts | gone, gone)


def _is_stopped(roster: Roster, facts: Facts) -> bool:
    """Whether the whole cluster was stopped, as by `pcs cluster stop --all`."""
    answers = [
        answer for member in roster.members if isinstance(answer := facts.get(member.machine), NodeFacts)
    ]
    units = [peer.unit("corosync") for peer in answers]
    return len(units) > 1 and all(
        unit and unit.active == "inactive" and not unit.enabled.startswith("masked") for unit in units
    )


def _trouble(name: str, unit: Unit | None, *, at_boot: bool) -> str:
    if unit is None:
        return Text("systemd unit {unit} is not installed", unit=name)
    if unit.active != "active":
        return Text("systemd unit {unit} is {state} instead of active", unit=unit.name, state=unit.active)
    if at_boot and unit.enabled not in ENABLED:
        state = unit.enabled or "disabled"
        return Text("{unit} is running, but will not start at boot ({state})", unit=unit.name, state=state)
    return ""


def _needing(machine: str, unit: str) -> frozenset[Part]:
    """The unit, and what does not work without it."""
    more = {
        "corosync": of_machine(machine, "ring"),
        "pacemaker": of_machine(machine, "pacemaker"),
        REMOTE: of_machine(machine, "pacemaker"),
        QDEVICE: QUORUM_DEVICE,
        **dict.fromkeys(("chrony", "chronyd"), of_machine(machine, "time")),
    }
    return of_unit(machine, unit) | more.get(unit, frozenset())
