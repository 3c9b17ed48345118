"""The rule for location constraints that have no effect, because their node does not exist."""

from __future__ import annotations

from collections.abc import Iterator

from labctl.base.errors import did_you_mean
from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.diagnose.audit.rules.rule import RuleBreach, RuleList, cite_pacemaker_explained
from labctl.diagnose.audit.run import AuditRun
from labctl.pacemaker.cib.constraints import named_nodes

RULES = RuleList()


@RULES.rule("constraint.unknown_node", cite_pacemaker_explained("Deciding Which Nodes a Resource Can Run On"))
def _unknown_node(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the location constraints that name a node which the cluster does not have."""
    cluster = run.baseline.cluster
    nodes = [*cluster.nodes, *cluster.guest_providers, *run.baseline.quorum.nodes]
    if not nodes:  # the audit reports a cluster without nodes elsewhere
        return
    lowercase_nodes = {node.lower() for node in nodes}  # Pacemaker ignores the case of node names
    for constraint in cluster.configuration.constraints("rsc_location"):
        for name in named_nodes(constraint, ("eq", "ne")):  # also from rules such as `#uname eq node1`
            if name.lower() in lowercase_nodes:
                continue
            text = Text(
                "The node {name} in constraint {subjects} does not exist{nearest}.",
                name=name,
                subjects=constraint.get("id", ""),
                nearest=_suggest_node(name, nodes),
            )
            fix = Text("Use the name that the node has in the cluster, or remove the constraint.")
            yield RuleBreach(constraint.get("id", ""), text, fix)


def _suggest_node(name: str, nodes: list[str]) -> str:
    """Suggest the node that was probably meant: one that differs only in its domain, or a similar one."""
    for node in nodes:
        if short(node).lower() == short(name).lower():
            return Text(" (did you mean {near}?)", near=node)
    return did_you_mean(name, nodes)
