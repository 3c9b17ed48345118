"""Checks that are pure functions of the probe's facts, and the result type of all checks."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from xml.etree import ElementTree as ET

from labctl.base.errors import LabError
from labctl.base.host_names import short
from labctl.base.paths import for_lab
from labctl.base.text import Joined, Text
from labctl.base.threads import SharedResults
from labctl.course.attempt_notes import Guarantee
from labctl.course.files.check_types import (
    AddressCheck,
    BaseCheck,
    ClusterCheck,
    FactCheck,
    FencingCheck,
    HostnameCheck,
    LinksCheck,
    PcsHostsCheck,
    QuorumCheck,
    ResolveCheck,
    TimeSourceCheck,
    UnitCheck,
)
from labctl.diagnose.checks.cluster import best, trouble, views
from labctl.diagnose.checks.network import address_problems
from labctl.diagnose.checks.nodes import ENABLED, name_problems
from labctl.diagnose.checks.result import CheckResult, CheckStatus
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.engine.base import NodeAccess, State
from labctl.nodes.facts import Facts, NodeFacts, ProbeFailure
from labctl.pacemaker.corosync_status import Corosync
from labctl.pacemaker.scheduler.simulation import live_cib

MAX_PROBLEMS = 4
FENCING_DISABLED = Text(
    "fencing is disabled (stonith-enabled), so a lost node may still run resources when another"
    " node starts them"
)
QUORUM_IGNORED = Text(
    "no-quorum-policy is ignore: isolated nodes would run resources that are also active on other nodes"
)


@dataclass(frozen=True)
class ExerciseFacts:
    """The facts of a lab at one moment.

    nodes: those of the exercise.  units: the family's systemd units by logical name.
    began: when the checks began to run on them, by the host's clock.
    late: nodes that answered the probe, but not a check's command in time.
    cibs, journals, guarantees: what several checks read.
    """

    lab: LabSpec
    nodes: tuple[str, ...]
    facts: Facts
    units: Mapping[str, str]
    timeout_factor: float = 1.0
    began: float = field(default_factory=time.time)
    late: set[str] = field(default_factory=set)
    cibs: SharedResults[ET.Element] = field(default_factory=SharedResults)
    guarantees: SharedResults[dict[Guarantee, str]] = field(default_factory=SharedResults)
    journals: SharedResults[list[str]] = field(default_factory=SharedResults)

    @property
    def answered(self) -> dict[str, NodeFacts]:
        """The facts of the nodes that answered the probe."""
        return {name: facts for name, facts in self.facts.items() if isinstance(facts, NodeFacts)}

    def cib(self, node: NodeAccess) -> ET.Element:
        """The node's CIB with its status, which the caller must not change. Raises LabError."""
        return self.cibs.get(node.name, lambda: live_cib(node))

    def targets(self, check: BaseCheck) -> tuple[str, ...]:
        return self.nodes if check.on in (None, ("all",)) else check.on or ()


@dataclass(frozen=True)
class PointResult(CheckResult):
    """The result of an exercise's check.

    task: the number of its task.  causes: how many of the first findings explain the others.
    is_symptom: a resource that is down may explain the failure (labctl.course.causes.resources).
    """

    task: int | None = None
    causes: int = 0
    is_symptom: bool = False


def result(
    observed: ExerciseFacts,
    check: BaseCheck,
    node: str | None,
    problems: list[str],
    *,
    is_symptom: bool = False,
) -> PointResult:
    """A passed result if there are no problems; otherwise "Expected: ... Found: ..."."""
    point = check.point.text
    if not problems:
        return PointResult(check.id, node, CheckStatus.PASSED, point, expected=point, task=check.task)
    look = check.look.replace("{node}", node or observed.targets(check)[0])
    hint = for_lab(observed.lab.name, "labctl up" if _is_off(observed, node) else look)
    shown = problems[:MAX_PROBLEMS]
    if more := len(problems) - len(shown):
        shown.append(Text("and {count} more", count=more))
    return PointResult(
        check.id,
        node,
        CheckStatus.FAILED,
        expected_and_found(point, shown),
        hint,
        expected=point,
        found=tuple(shown),
        task=check.task,
        is_symptom=is_symptom,
    )


def expected_and_found(point: str, findings: Sequence[str]) -> str:
    return Text(
        "Expected: {expected} Found: {found}",
        expected=Joined("", [point], end="."),
        found=Joined("; ", findings, end="."),
    )


def skipped(check: BaseCheck, reason: str) -> PointResult:
    return PointResult(
        check.id, None, CheckStatus.SKIPPED, reason, expected=check.point.text, task=check.task
    )


def unanswered(node: str, error: LabError) -> str:
    """The finding for a command that could not run."""
    return Text("{node} does not answer: {reason}", node=node, reason=error.message)


def silent(observed: ExerciseFacts, node: str) -> str:
    """Why a node has no facts; "" if it responded."""
    facts = observed.facts.get(node)
    if isinstance(facts, NodeFacts):
        return ""
    reason = facts.reason if isinstance(facts, ProbeFailure) else Text("unknown")
    return Text("{node} does not answer: {reason}", node=node, reason=reason)


def _is_off(observed: ExerciseFacts, node: str | None) -> bool:
    """Whether the node must be powered on before anything else can work."""
    facts = observed.facts.get(node) if node else None
    return isinstance(facts, ProbeFailure) and facts.state == State.OFF


def judge(observed: ExerciseFacts, check: FactCheck) -> list[PointResult]:
    """Evaluate a check: one result for each node, or a single one (node None) for the lab."""
    if isinstance(check, ClusterCheck):
        problems = list(_cluster(observed, check))
        return [result(observed, check, None, [check.found.text] if problems and check.found else problems)]
    if isinstance(check, QuorumCheck):
        return [result(observed, check, None, list(_quorum(observed, check)))]
    if isinstance(check, FencingCheck):
        return [result(observed, check, None, list(_fencing(observed, check)))]
    results = []
    for name in observed.targets(check):
        facts = observed.facts.get(name)
        problems = (
            list(_of_node(observed, check, observed.lab.node(name), facts))
            if isinstance(facts, NodeFacts)
            else [silent(observed, name)]
        )
        results.append(result(observed, check, name, problems))
    return results


def _of_node(observed: ExerciseFacts, check: FactCheck, node: NodeSpec, facts: NodeFacts) -> Iterator[str]:
    if isinstance(check, HostnameCheck):
        if facts.hostname != node.hostname:
            words = {"right": node.hostname, "found": facts.hostname}
            yield Text("the hostname is {found}, not {right}", **words)
    elif isinstance(check, ResolveCheck):
        yield from _resolve(observed, check, node, facts)
    elif isinstance(check, AddressCheck):
        yield from address_problems(observed.lab, node, facts, check.networks)
    elif isinstance(check, UnitCheck):
        yield from _units(observed, check, facts)
    elif isinstance(check, TimeSourceCheck):
        yield from _time(observed, check, facts)
    elif isinstance(check, PcsHostsCheck):
        wanted = [observed.lab.node(name).hostname for name in check.hosts]
        missing = [name for name in wanted if name not in (facts.pcs_hosts or ())]
        if missing and check.found:
            yield check.found.text
        elif missing:
            found = ", ".join(facts.pcs_hosts or ())
            yield (
                Text(
                    "pcs has no authentication token for {names} (only for {found})",
                    names=", ".join(missing),
                    found=found,
                )
                if found
                else Text("pcs has no authentication token for {names}", names=", ".join(missing))
            )
    elif isinstance(check, LinksCheck):
        yield from _links(check, node, facts)


def _resolve(observed: ExerciseFacts, check: ResolveCheck, node: NodeSpec, facts: NodeFacts) -> Iterator[str]:
    others = [observed.lab.node(name) for name in observed.nodes]
    yield from name_problems(observed.lab, others, facts)
    for other in others if check.reach else ():
        address = str(other.address(observed.lab.cluster.links[0]))
        if other.name != node.name and not facts.reach.get(address, False):
            yield Text("{name} ({address}) does not answer a ping", name=other.name, address=address)


def _units(observed: ExerciseFacts, check: UnitCheck, facts: NodeFacts) -> Iterator[str]:
    for logical in check.units:
        name = observed.units.get(logical, logical).removesuffix(".service")
        unit = facts.units.get(name)
        if unit is None:
            yield (
                Text("systemd unit {unit} is not installed", unit=name)
                if facts.units
                else Text(
                    "systemd timed out reporting the state of {unit}; run the check again",
                    unit=name,
                )
            )
            continue
        is_in_state = check.active is None or (unit.active == "active") is check.active
        if not is_in_state and not facts.is_delayed(unit):
            right = "active" if check.active else "inactive"
            yield Text("{unit} is {found}, not {right}", unit=name, right=right, found=unit.active)
        if check.enabled is not None and (unit.enabled in ENABLED) is not check.enabled:
            right = "enabled" if check.enabled else "disabled"
            yield Text(
                "{unit} is {found} at boot, not {right}",
                unit=name,
                right=right,
                found=unit.enabled or "disabled",
            )


def _time(observed: ExerciseFacts, check: TimeSourceCheck, facts: NodeFacts) -> Iterator[str]:
    daemon, server = facts.unit("chronyd", "chrony"), observed.lab.node(check.server)
    if daemon is None or daemon.active != "active" or facts.stratum is None:
        yield Text("chronyd is not responding")
        return
    # A time server answers in the cluster's network only (labctl.nodes.cluster.files.chrony_conf).
    address = str(server.address(observed.lab.cluster.links[0]))
    source = next((source for source in facts.sources if source.address == address), None)
    others = ", ".join(other.address for other in facts.sources) or Text("nothing")
    words = {"server": server.hostname, "address": address, "found": source.state if source else others}
    if source is None:
        yield Text(
            "chronyd has no source {server} ({address}); its sources: {found} (restart it after "
            "changing its configuration)",
            **words,
        )
    elif source.state not in ("*", "?"):
        yield Text(
            "chronyd is not yet synchronised to {server} (state {found}); without `iburst` this "
            "takes minutes",
            **words,
        )
    elif source.state == "?" and source.reach:
        yield Text(
            "{server} responds, but chronyd needs more samples; this takes minutes, or seconds "
            "with the `iburst` option",
            **words,
        )
    elif source.state == "?":
        yield Text(
            "chronyd has had no response from {server} yet (state ?); is chronyd running there?", **words
        )


def _links(check: LinksCheck, node: NodeSpec, facts: NodeFacts) -> Iterator[str]:
    if facts.corosync is None or not facts.corosync.links:
        yield Text("corosync is not responding")
        return
    found = {link.number: link.address for link in facts.corosync.links}
    for number, network in enumerate(check.networks):
        right = str(node.address(network))
        if not (used := found.get(number)):
            yield Text(
                "corosync's link {number} is missing; expected address: {right}", number=number, right=right
            )
        elif used != right:
            yield Text(
                "{what} is {found}, not {right}",
                what=Text("corosync's link {number}", number=number),
                right=right,
                found=used,
            )
    for number, address in found.items():
        if number >= len(check.networks):
            yield Text(
                "corosync has an unexpected link {number} with address {found}", number=number, found=address
            )


def _cluster(observed: ExerciseFacts, check: ClusterCheck) -> Iterator[str]:
    for name in check.members:
        if why := silent(observed, name):
            yield why
    seen = {name: view for name, view in views(observed.lab, observed.facts).items() if name in check.members}
    view = best(observed.lab, seen)
    if view is None:
        yield Text("no cluster is running on {names}", names=", ".join(check.members))
        return
    yield from _cluster_name(observed, check)
    if not view.quorate:
        yield Text("the cluster has no quorum")
    if not view.dc:
        yield Text("no DC is elected")
    dcs = sorted({view.dc for view in seen.values() if view.dc})
    if len(dcs) > 1:
        yield Text("the nodes report different DCs: {names}", names=", ".join(dcs))
    known = {node.name: node for node in view.nodes}
    wanted = [observed.lab.node(name).hostname for name in check.members]
    for name in wanted:
        node = known.pop(name, None)
        if node is None and short(name) in known:
            del known[short(name)]
            yield Text(
                "{short} is in the cluster under its short name instead of {name}",
                name=name,
                short=short(name),
            )
        elif node is None:
            yield Text("{name} is not in the cluster", name=name)
        elif state := trouble(node):
            ended = not node.online and _is_down(observed, name)
            yield (
                Text(
                    "the cluster is not started on {name} (`systemctl status pacemaker` there shows more)",
                    name=name,
                )
                if ended
                else Text("{name} is {found}, not online", name=name, found=state)
            )
    for name in known:
        yield Text("{name} is an extra member of the cluster", name=name)


def _quorum(observed: ExerciseFacts, check: QuorumCheck) -> Iterator[str]:
    """A node that is off, or whose corosync does not run, has no quorum."""
    daemons = _corosyncs(observed, observed.targets(check))
    groups = {frozenset(corosync.members.values()) for corosync in daemons if corosync.quorate}
    if not groups:
        yield Text("no node has quorum")
    elif len(groups) > 1:
        parts = sorted(" ".join(sorted(map(short, group))) for group in groups)
        yield Text("several partitions have quorum: {groups}", groups=", ".join(parts))
    elif check.members is not None and len(found := next(iter(groups))) != check.members:
        words = {"right": check.members, "found": len(found)}
        yield Text("the quorate partition has {found} nodes, not {right}", **words)


def _fencing(observed: ExerciseFacts, check: FencingCheck) -> Iterator[str]:
    """Every node's view counts, because the nodes may form several clusters."""
    nodes = observed.targets(check)
    seen = [view for name, view in views(observed.lab, observed.facts).items() if name in nodes]
    if not seen:
        yield Text("no cluster is running on {names}", names=", ".join(nodes))
    if not check.allow_disabled and not all(view.stonith for view in seen):
        yield FENCING_DISABLED
    if any(view.no_quorum == "ignore" for view in seen):
        yield QUORUM_IGNORED


def _is_down(observed: ExerciseFacts, hostname: str) -> bool:
    """Whether the node responds and reports that Pacemaker is stopped."""
    name = next((node.name for node in observed.lab.nodes if node.hostname == hostname), "")
    daemon = observed.answered[name].unit("pacemaker") if name in observed.answered else None
    return daemon is not None and daemon.active == "inactive"


def _cluster_name(observed: ExerciseFacts, check: ClusterCheck) -> Iterator[str]:
    names = {corosync.cluster_name for corosync in _corosyncs(observed, check.members)} - {""}
    if check.name is not None and names != {check.name}:
        actual = ", ".join(sorted(names)) or Text("unknown")
        yield Text(
            "{what} is {found}, not {right}", what=Text("the cluster's name"), right=check.name, found=actual
        )


def _corosyncs(observed: ExerciseFacts, nodes: Collection[str]) -> list[Corosync]:
    """The state of corosync on those of the nodes that run it."""
    return [facts.corosync for name, facts in observed.answered.items() if name in nodes and facts.corosync]
