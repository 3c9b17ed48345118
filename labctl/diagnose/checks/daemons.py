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
CLUSTER_UNITS = frozenset({"corosync", "pacemaker", QDEVICE, REMOTE})


def check_daemons(
    node: NodeSpec, facts: Facts, answer: NodeFacts, roster: Roster | None, *, set_up: bool
) -> CheckResult:
    """daemons: the services that the machine needs are active or starting.

    They must also be enabled at boot, except for the cluster's own daemons.

    answer: the facts of `node`.
    roster: the machine's cluster, if it is in one.
    set_up: the lab was brought up beyond bare nodes.
    """
    if error := answer.tool_errors.get("units"):  # why the node could not list its units
        message = Text("systemd is not responding: {reason}", reason=error)
        return failed(CHECK, node.name, message, f"labctl logs {node.name}")
    if roster and _is_member(node, roster) and not answer.has_corosync_conf and answer.corosync is None:
        return failed(CHECK, node.name, _without_conf(node, roster), "labctl up")
    # Each service is a tuple of the names that its unit has in different distributions.
    services: list[tuple[str, ...]] = [SSH, CHRONY] if Service.TIME in node.services else [SSH]
    services += [(name,) for name in _units_of_role(node, answer, roster, set_up=set_up)]
    is_set_up_by_labctl = set_up and (roster is None or roster.is_as_described)
    started_by_hand = _may_be_started_by_hand(answer) if is_set_up_by_labctl else CLUSTER_UNITS
    stopped_cluster: frozenset[Part] = frozenset()  # empty unless the whole cluster was stopped
    if roster and _is_member(node, roster) and _is_stopped(roster, facts):
        stopped_cluster = of_cluster(roster.name, "stopped")

    problems: list[CheckProblem] = []
    starting: list[str] = []
    # The repair: systemctl's subcommands in the order in which they must run, each with its units.
    units_by_verb: dict[str, list[str]] = {"unmask": [], "enable --now": [], "start": []}
    for names in services:
        unit = answer.unit(*names)
        must_start_at_boot = names[0] not in started_by_hand
        if unit and answer.is_starting(unit.name):
            starting.append(unit.name)
        elif text := _unit_trouble(names[0], unit, at_boot=must_start_at_boot):
            name = unit.name if unit else names[0]
            problems.append(_unit_problem(text, node, name, unit, stopped_cluster))
            units_by_verb["enable --now" if must_start_at_boot else "start"].append(name)
            if unit and unit.enabled.startswith("masked"):
                units_by_verb["unmask"].append(name)
    if starting and not problems:
        too_early = Text("These services are still starting: {units}.", units=", ".join(starting))
        return skipped(CHECK, node.name, too_early)

    service_names = ", ".join(names[0] for names in services)
    good = Text("These services are active: {units}.", units=service_names)
    hint = _systemctl_hint(node, units_by_verb, set_up=set_up)
    is_only_cluster_stopped = bool(problems) and all(
        problem.explained_by & stopped_cluster for problem in problems
    )
    if roster and is_only_cluster_stopped:
        hint = _cluster_start_hint(node, answer, roster) or hint
    return judged(CHECK, node.name, problems, good=good, hint=hint)


def _may_be_started_by_hand(answer: NodeFacts) -> frozenset[str]:
    """Return the units that need not be enabled in a cluster that labctl has set up.

    A corosync that starts at boot needs its quorum device.
    """
    corosync = answer.unit("corosync")
    starts_at_boot = corosync is not None and corosync.enabled in ENABLED
    return CLUSTER_UNITS - ({REMOTE, QDEVICE} if starts_at_boot else {REMOTE})


def _cluster_start_hint(node: NodeSpec, node_facts: NodeFacts, roster: Roster) -> str:
    """Return one command that starts the whole cluster, or "" if there is none."""
    pcs_knows_all_members = {member.name for member in roster.members} <= set(node_facts.pcs_hosts or ())
    if pcs_knows_all_members:
        return in_node(node.name, "pcs", "cluster", "start", "--all")
    runs_users_image = node.is_plain
    return "" if runs_users_image else "labctl up"


def _unit_problem(
    text: str, node: NodeSpec, name: str, unit: Unit | None, stopped_cluster: frozenset[Part]
) -> CheckProblem:
    """Return the problem of the unit `name`, with its effects and its possible causes.

    Both are sets of parts of the lab, such as a unit or a node's corosync files.
    unit: its state, or None if it is not installed.
    stopped_cluster: the part that stands for a stop of the whole cluster; empty if there was no such stop.
    """
    is_active = unit is not None and unit.active == "active"
    breaks = frozenset() if is_active else _parts_needing(node.name, name)
    if name not in CLUSTER_UNITS:
        return CheckProblem(text, breaks)
    # Every member reports a stop of the cluster. As both an effect and a cause, it makes the first report
    # the root cause of the others.
    possible_causes = stopped_cluster | of_machine(node.name, "files")
    return CheckProblem(text, breaks=breaks | stopped_cluster, explained_by=possible_causes)


def _systemctl_hint(node: NodeSpec, units_by_verb: dict[str, list[str]], *, set_up: bool) -> str | Fix:
    """Return the systemctl commands that repair these units, as a Fix if `up` may run them.

    units_by_verb: the units for each subcommand of systemctl, such as "enable --now".
    set_up: labctl has set up the cluster. Otherwise, only the user may start the cluster's daemons.
    """
    argv = in_order(("systemctl", *verb.split(), *units) for verb, units in units_by_verb.items() if units)
    # Without `set_up`, the cluster's daemons need not be enabled, so they are never under "enable --now".
    starts_cluster = not CLUSTER_UNITS.isdisjoint(units_by_verb["start"])
    if starts_cluster and not set_up:
        return in_node(node.name, *argv)
    return Fix(node.name, argv)


def _is_member(node: NodeSpec, roster: Roster) -> bool:
    return any(member.machine == node.name for member in roster.members)


def _units_of_role(
    node: NodeSpec, node_facts: NodeFacts, roster: Roster | None, *, set_up: bool
) -> list[str]:
    """Return the systemd units that a machine needs for its role in a cluster.

    roster: the machine's cluster, if it is in one.
    set_up: labctl has set up the cluster, so the roles and services of the lab file apply, too.
    """
    units = []
    if set_up and node.role == "qnetd":
        units.append("corosync-qnetd")
    if roster and _is_member(node, roster):
        units += ["corosync", "pacemaker"]
        if node_facts.corosync and node_facts.corosync.device:
            units.append(QDEVICE)
    elif roster or (set_up and node.is_remote):  # in a cluster, a node that is no member is a remote node
        units.append(REMOTE)
    if set_up and Service.PCSD in node.services:
        units.append("pcsd")
    return units


def _without_conf(node: NodeSpec, roster: Roster) -> CheckProblem:
    """Return the problem of a cluster member that has no corosync.conf."""
    breaks = _parts_needing(node.name, "corosync") | _parts_needing(node.name, "pacemaker")
    other_node_has_conf = roster.found
    if other_node_has_conf:
        text = Text("Cluster {name} lists this node, but the node has no corosync.conf.", name=roster.name)
        return CheckProblem(text, breaks)
    # Every member reports this. The stopped cluster is both its effect (`breaks`) and its possible cause
    # (`explained_by`), so only the first report counts as the root cause.
    whole_cluster = of_cluster(roster.name, "stopped")
    text = Text("There is no cluster: no node has a corosync.conf.")
    return CheckProblem(text, breaks=breaks | whole_cluster, explained_by=whole_cluster)


def _is_stopped(roster: Roster, facts: Facts) -> bool:
    """Whether the whole cluster was stopped, as by `pcs cluster stop --all`.

    That is assumed if several members have answered, and corosync is inactive but not masked on all of them.
    """
    units = [
        member_facts.unit("corosync")
        for member in roster.members
        if isinstance(member_facts := facts.get(member.machine), NodeFacts)
    ]
    return len(units) > 1 and all(
        unit and unit.active == "inactive" and not unit.enabled.startswith("masked") for unit in units
    )


def _unit_trouble(name: str, unit: Unit | None, *, at_boot: bool) -> str:
    """Return what is wrong with a systemd unit, or "". at_boot: the unit must also be enabled."""
    if unit is None:
        return Text("systemd unit {unit} is not installed", unit=name)
    if unit.active != "active":
        return Text("systemd unit {unit} is {state} instead of active", unit=unit.name, state=unit.active)
    if at_boot and unit.enabled not in ENABLED:
        state = unit.enabled or "disabled"
        return Text("{unit} is running, but will not start at boot ({state})", unit=unit.name, state=state)
    return ""


def _parts_needing(machine: str, unit: str) -> frozenset[Part]:
    """Return the parts of the lab that do not work without this unit, including the unit itself."""
    dependents_by_unit = {
        "corosync": of_machine(machine, "ring"),
        "pacemaker": of_machine(machine, "pacemaker"),
        REMOTE: of_machine(machine, "pacemaker"),
        QDEVICE: QUORUM_DEVICE,
        **dict.fromkeys(("chrony", "chronyd"), of_machine(machine, "time")),
    }
    return of_unit(machine, unit) | dependents_by_unit.get(unit, frozenset())
