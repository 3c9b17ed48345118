"""Checks that judge a cluster by the facts of all its nodes."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.course.checks.evaluator import from_lab_facts, no_cluster
from labctl.course.checks.fact_checks import FENCING_DISABLED, QUORUM_IGNORED, ExerciseFacts, silent
from labctl.course.files.check_types import (
    ClusterCheck,
    FencingCheck,
    QuorumCheck,
)
from labctl.diagnose.checks.cluster import best, trouble, views
from labctl.pacemaker.corosync_status import Corosync


@from_lab_facts
def membership(observed: ExerciseFacts, check: ClusterCheck) -> list[str]:
    """Report how the cluster differs from a healthy one with exactly the expected members."""
    problems = list(_membership_problems(observed, check))
    return [check.found.text] if problems and check.found else problems


def _membership_problems(observed: ExerciseFacts, check: ClusterCheck) -> Iterator[str]:
    """Yield each difference from a healthy cluster, as seen by the member with the best view of it."""
    for name in check.members:
        if why := silent(observed, name):
            yield why
    seen = {name: view for name, view in views(observed.lab, observed.facts).items() if name in check.members}
    view = best(observed.lab, seen)
    if view is None:
        yield no_cluster(check.members)
        return
    yield from _name_problems(observed, check)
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
            ended = not node.online and _is_pacemaker_stopped(observed, name)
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


@from_lab_facts
def quorum(observed: ExerciseFacts, check: QuorumCheck) -> Iterator[str]:
    """Report unless exactly one partition has quorum. A node without a running corosync has none."""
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


@from_lab_facts
def fencing(observed: ExerciseFacts, check: FencingCheck) -> Iterator[str]:
    """Report unsafe cluster options. Every node's view counts, because there may be several clusters."""
    nodes = observed.targets(check)
    seen = [view for name, view in views(observed.lab, observed.facts).items() if name in nodes]
    if not seen:
        yield no_cluster(nodes)
    if not check.allow_disabled and not all(view.stonith for view in seen):
        yield FENCING_DISABLED
    if any(view.no_quorum == "ignore" for view in seen):
        yield QUORUM_IGNORED


def _is_pacemaker_stopped(observed: ExerciseFacts, hostname: str) -> bool:
    """Whether the node responds and reports that Pacemaker is stopped."""
    name = next((node.name for node in observed.lab.nodes if node.hostname == hostname), "")
    daemon = observed.answered[name].unit("pacemaker") if name in observed.answered else None
    return daemon is not None and daemon.active == "inactive"


def _name_problems(observed: ExerciseFacts, check: ClusterCheck) -> Iterator[str]:
    """Yield a problem unless all members' corosync has the cluster name that the check expects."""
    names = {corosync.cluster_name for corosync in _corosyncs(observed, check.members)} - {""}
    if check.name is not None and names != {check.name}:
        actual = ", ".join(sorted(names)) or Text("unknown")
        yield Text(
            "{what} is {found}, not {right}", what=Text("the cluster's name"), right=check.name, found=actual
        )


def _corosyncs(observed: ExerciseFacts, nodes: Collection[str]) -> list[Corosync]:
    """Return the state of corosync on those of the nodes that run it."""
    return [facts.corosync for name, facts in observed.answered.items() if name in nodes and facts.corosync]
