"""Explains the state of a node, for `labctl why`."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

from labctl.base.host_names import short
from labctl.base.text import Text, listed
from labctl.diagnose.checks.cluster import abnormal_states_of
from labctl.diagnose.checks.resource_state import is_starting, is_up
from labctl.diagnose.checks.result import CheckResult
from labctl.diagnose.checks.roster import ClusterMember, roster_of, rosters
from labctl.diagnose.checks.timeline import events_concerning, last_fencing
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.facts import Facts, ProbeFailure
from labctl.pacemaker.log_events import LogEvent
from labctl.pacemaker.status import ClusterNode, ClusterView

# Checks of the whole cluster whose messages have the short names; a fence device is called by its node's.
BY_SHORT_NAME = frozenset(
    {"quorum", "dc", "resources.failed", "resources.moved", "resources.boot", "fencing.running"}
)


@dataclass(frozen=True)
class NodeAnswer:
    """The explanation of a node's state.

    runs_on: the resources that run on the node.
    lines: sentences, each with the command that changes what it describes, or "".
    """

    name: str
    runs_on: tuple[str, ...]
    lines: tuple[tuple[str, str], ...]
    events: tuple[LogEvent, ...] = ()


def of_node(
    lab: LabSpec, facts: Facts, node: NodeSpec, results: Sequence[CheckResult], events: Sequence[LogEvent]
) -> NodeAnswer:
    """Explain a machine's state in its cluster, the root causes of its problems, and its last fencing.

    results: those of the lab's checks.
    events: those from the cluster's logs.
    """
    roster = roster_of(rosters(lab, facts), node.name)
    entry = roster.entry(node.name) if roster else None
    view = roster.view if roster else None
    pacemaker_name = entry.name if entry else node.member_name  # as the cluster calls it
    cluster_node = (
        next((member for member in view.nodes if member.name == pacemaker_name), None) if view else None
    )
    failures = [result for result in results if result.failed and _is_about(result, node, pacemaker_name)]
    root_causes = list(dict.fromkeys(failure.cause or failure for failure in failures))
    lines: list[tuple[str, str]] = []  # each is a sentence and a suggested command, or ""
    node_facts = facts.get(node.name)
    if isinstance(node_facts, ProbeFailure):
        # The sentence below replaces the message of the failed check node.running, but keeps its hint.
        not_running = next(
            (cause for cause in root_causes if cause.id == "node.running" and cause.node == node.name), None
        )
        root_causes = [cause for cause in root_causes if cause is not not_running]
        text = Text("{node} is not running: {reason}.", node=node.name, reason=node_facts.reason)
        lines.append((text, not_running.hint if not_running else ""))
    else:
        lines.append((_membership_text(node, entry, cluster_node), ""))
    if entry and entry.kind != "member":
        lines.append((Text("It is the Pacemaker Remote node {name}.", name=pacemaker_name), ""))
    elif entry and short(pacemaker_name) != node.name:
        lines.append((Text("Its name in the cluster is {name}.", name=pacemaker_name), ""))
    lines += [(_with_node(cause, node), cause.hint) for cause in root_causes]
    if fencing := last_fencing(events, pacemaker_name):
        event, why = fencing
        executor = short(event.node)
        lines.append((Text("The node was fenced by {by}: {why}.", by=executor, why=why), ""))
    running, starting = _running_and_starting(view, pacemaker_name)
    if starting:
        lines.append((Text("Still starting: {names}.", names=listed(starting)), f"labctl why {starting[0]}"))
    if cluster_node and cluster_node.online and not running:
        lines.append((Text("No resources are running on this node."), ""))
    return NodeAnswer(node.name, running, tuple(lines), tuple(events_concerning(events, pacemaker_name)))


def _running_and_starting(view: ClusterView | None, pacemaker_name: str) -> tuple[tuple[str, ...], list[str]]:
    """Return the ids of the resources that run on a node, and of those that are starting there."""
    # The status still lists resources on a lost node, but nothing is known about them.
    resources = view.resources if view and pacemaker_name not in view.lost else ()
    on_node = [resource for resource in resources if pacemaker_name in resource.nodes]
    running = tuple(dict.fromkeys(resource.id for resource in on_node if is_up(resource)))
    starting = [resource.id for resource in on_node if is_starting(resource)]
    return running, starting


def _membership_text(node: NodeSpec, entry: ClusterMember | None, cluster_node: ClusterNode | None) -> str:
    """Say whether a running machine is in a cluster, and in which state.

    entry: the machine's entry in its cluster's roster, or None if it is in no cluster.
    cluster_node: the machine's state in Pacemaker's status, or None if the status lacks it.
    """
    if entry is None and node.is_member:
        return Text("{node} is in no cluster: no nodelist of corosync has it.", node=node.name)
    if entry is None:
        return Text("{node} is not a cluster member; its role is {role}.", node=node.name, role=node.role)
    abnormal_state = abnormal_states_of(cluster_node) if cluster_node else Text("unknown to the cluster")
    if abnormal_state:
        return Text("{node} is {state}.", node=node.name, state=abnormal_state)
    return Text("{node} is online.", node=node.name)


def _is_about(result: CheckResult, node: NodeSpec, pacemaker_name: str) -> bool:
    """Whether a check's result concerns this node.

    A cluster-wide result concerns the node if its message has the node's name as a whole word.
    """
    if result.node is not None:
        return result.node == node.name
    if result.id == "fencing.enabled":  # disabled fencing concerns all nodes
        return True
    names = {pacemaker_name}
    if result.id in BY_SHORT_NAME:  # the messages of these checks use short names
        names |= {node.name, short(pacemaker_name)}
    return any(re.search(rf"(?<!\w){re.escape(name)}(?!\w)", result.message) for name in names)


def _with_node(result: CheckResult, node: NodeSpec) -> str:
    """Return a root cause's message, with the name of its node in front if that is another node."""
    already_names_its_node = result.id == "node.running"
    if result.node in (None, node.name) or already_names_its_node:
        return result.message
    return Text("{node}: {message}", node=result.node, message=result.message)
