"""Explains the state of a node, for `labctl why`."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

from labctl.base.host_names import short
from labctl.base.text import Text, listed
from labctl.diagnose.checks.cluster import trouble
from labctl.diagnose.checks.resource_state import is_starting, is_up
from labctl.diagnose.checks.result import CheckResult
from labctl.diagnose.checks.roster import ClusterMember, roster_of, rosters
from labctl.diagnose.checks.timeline import concerning, last_fencing
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.facts import Facts, ProbeFailure
from labctl.pacemaker.log_events import LogEvent
from labctl.pacemaker.status import ClusterNode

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
    """Explain a machine's state in its cluster, the root causes of its problems, and its last fencing."""
    roster, answer = roster_of(rosters(lab, facts), node.name), facts.get(node.name)
    entry, view = (roster.entry(node.name), roster.view) if roster else (None, None)
    name = entry.name if entry else node.member_name  # as the cluster calls it
    cluster_node = next((member for member in view.nodes if member.name == name), None) if view else None
    failures = [result for result in results if result.failed and _is_about(result, node, name)]
    roots = list(dict.fromkeys(failure.cause or failure for failure in failures))
    lines: list[tuple[str, str]] = []
    if isinstance(answer, ProbeFailure):
        # This line takes the place of the check node.running, and gets its hint.
        off = next((root for root in roots if (root.id, root.node) == ("node.running", node.name)), None)
        roots = [root for root in roots if root is not off]
        text = Text("{node} is not running: {reason}.", node=node.name, reason=answer.reason)
        lines.append((text, off.hint if off else ""))
    else:
        lines.append((_membership_text(node, entry, cluster_node), ""))
    if entry and entry.kind != "member":
        lines.append((Text("It is the Pacemaker Remote node {name}.", name=name), ""))
    elif entry and short(name) != node.name:
        lines.append((Text("Its name in the cluster is {name}.", name=name), ""))
    lines += [(_with_node(root, node), root.hint) for root in roots]
    if fencing := last_fencing(events, name):
        event, why = fencing
        lines.append((Text("The node was fenced by {by}: {why}.", by=short(event.node), why=why), ""))
    # The status still lists resources on a lost node, but nothing is known about them.
    resources = view.resources if view and name not in view.lost else ()
    here = [resource for resource in resources if name in resource.nodes]
    running = tuple(dict.fromkeys(resource.id for resource in here if is_up(resource)))
    if starting := [resource.id for resource in here if is_starting(resource)]:
        lines.append((Text("Still starting: {names}.", names=listed(starting)), f"labctl why {starting[0]}"))
    if cluster_node and cluster_node.online and not running:
        lines.append((Text("No resources are running on this node."), ""))
    return NodeAnswer(node.name, running, tuple(lines), tuple(concerning(events, name)))


def _membership_text(node: NodeSpec, entry: ClusterMember | None, cluster_node: ClusterNode | None) -> str:
    """Say whether a running machine is in a cluster, and in which state.

    entry: the machine in its cluster's roster. cluster_node: the same in Pacemaker's status.
    """
    if entry is None and node.is_member:
        return Text("{node} is in no cluster: no nodelist of corosync has it.", node=node.name)
    if entry is None:
        return Text("{node} is not a cluster member; its role is {role}.", node=node.name, role=node.role)
    state = trouble(cluster_node) if cluster_node else Text("unknown to the cluster")
    if state:
        return Text("{node} is {state}.", node=node.name, state=state)
    return Text("{node} is online.", node=node.name)


def _is_about(result: CheckResult, node: NodeSpec, name: str) -> bool:
    """Whether a check's result concerns this node. name: the node's name in its cluster.

    A result for the whole cluster does if its message names the node. Disabled fencing concerns all nodes.
    """
    if result.node is not None:
        return result.node == node.name
    words = {name, node.name, short(name)} if result.id in BY_SHORT_NAME else {name}
    return result.id == "fencing.enabled" or any(
        re.search(rf"(?<!\w){re.escape(word)}(?!\w)", result.message) for word in words
    )


def _with_node(result: CheckResult, node: NodeSpec) -> str:
    """Return a root cause's message, with the name of its node in front if that is another node."""
    if result.node in (None, node.name) or result.id == "node.running":
        return result.message
    return Text("{node}: {message}", node=result.node, message=result.message)
