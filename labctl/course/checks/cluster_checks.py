"""Checks that judge a cluster by the facts of all its nodes."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.course.checks.evaluator import from_lab_facts, no_cluster
from labctl.course.checks.fact_checks import (
    FENCING_DISABLED,
    QUORUM_IGNORED,
    ExerciseFacts,
    no_answer_finding,
)
from labctl.course.files.check_types import (
    ClusterCheck,
    FencingCheck,
    QuorumCheck,
)
from labctl.diagnose.checks.cluster import abnormal_states_of, most_reliable_view, views_by_node
from labctl.pacemaker.corosync_status import Corosync
from labctl.pacemaker.status import ClusterView


@from_lab_facts
def membership(observed: ExerciseFacts, check: ClusterCheck) -> list[str]:
    """Report how the cluster differs from a healthy one with exactly the expected members."""
    problems = list(_membership_problems(observed, check))
    custom_message = check.found  # the exercise's author may replace the problems by one message
    return [custom_message.text] if problems and custom_message else problems


def _membership_problems(observed: ExerciseFacts, check: ClusterCheck) -> Iterator[str]:
    """Yield each difference from a healthy cluster, as seen by the member with the best view of it."""
    for name in check.members:
        if no_answer := no_answer_finding(observed, name):
            yield no_answer
    all_views = views_by_node(observed.lab, observed.facts)
    member_views = {name: view for name, view in all_views.items() if name in check.members}
    best_view = most_reliable_view(observed.lab, member_views)
    if best_view is None:
        yield no_cluster(check.members)
        return
    yield from _name_problems(observed, check)
    if not best_view.quorate:
        yield Text("the cluster has no quorum")
    if not best_view.dc:
        yield Text("no DC is elected")
    dcs = sorted({view.dc for view in member_views.values() if view.dc})
    if len(dcs) > 1:
        yield Text("the nodes report different DCs: {names}", names=", ".join(dcs))
    yield from _node_problems(observed, check, best_view)


def _node_problems(observed: ExerciseFacts, check: ClusterCheck, view: ClusterView) -> Iterator[str]:
    """Report each expected member that is missing from the cluster or not online, and each extra member."""
    unmatched = {node.name: node for node in view.nodes}
    expected_hostnames = [observed.lab.node(name).hostname for name in check.members]
    for hostname in expected_hostnames:
        node = unmatched.pop(hostname, None)
        if node is None and short(hostname) in unmatched:
            del unmatched[short(hostname)]
            yield Text(
                "{short} is in the cluster under its short name instead of {name}",
                name=hostname,
                short=short(hostname),
            )
        elif node is None:
            yield Text("{name} is not in the cluster", name=hostname)
        elif abnormal_state := abnormal_states_of(node):
            if not node.online and _is_pacemaker_stopped(observed, hostname):
                yield Text(
                    "the cluster is not started on {name} (`systemctl status pacemaker` there shows more)",
                    name=hostname,
                )
            else:
                yield Text("{name} is {found}, not online", name=hostname, found=abnormal_state)
    for name in unmatched:
        yield Text("{name} is an extra member of the cluster", name=name)


@from_lab_facts
def quorum(observed: ExerciseFacts, check: QuorumCheck) -> Iterator[str]:
    """Report a problem unless exactly one partition has quorum, and has the size that the check requires."""
    daemons = _corosyncs(observed, observed.targets(check))
    quorate_partitions = {frozenset(corosync.members.values()) for corosync in daemons if corosync.quorate}
    if not quorate_partitions:
        yield Text("no node has quorum")
    elif len(quorate_partitions) > 1:
        listed = sorted(" ".join(sorted(map(short, members))) for members in quorate_partitions)
        yield Text("several partitions have quorum: {groups}", groups=", ".join(listed))
    else:
        (partition,) = quorate_partitions
        required_size = check.members
        if required_size is not None and len(partition) != required_size:
            words = {"right": required_size, "found": len(partition)}
            yield Text("the quorate partition has {found} nodes, not {right}", **words)


@from_lab_facts
def fencing(observed: ExerciseFacts, check: FencingCheck) -> Iterator[str]:
    """Report unsafe cluster options. Every node's view counts, because there may be several clusters."""
    nodes = observed.targets(check)
    node_views = [view for name, view in views_by_node(observed.lab, observed.facts).items() if name in nodes]
    if not node_views:
        yield no_cluster(nodes)
    if not check.allow_disabled and not all(view.stonith for view in node_views):
        yield FENCING_DISABLED
    if any(view.no_quorum == "ignore" for view in node_views):
        yield QUORUM_IGNORED


def _is_pacemaker_stopped(observed: ExerciseFacts, hostname: str) -> bool:
    """Whether the node responds and reports that Pacemaker is stopped."""
    name = next((node.name for node in observed.lab.nodes if node.hostname == hostname), "")
    daemon = (
        observed.facts_by_responding_node[name].unit("pacemaker")
        if name in observed.facts_by_responding_node
        else None
    )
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
    return [
        facts.corosync
        for name, facts in observed.facts_by_responding_node.items()
        if name in nodes and facts.corosync
    ]
