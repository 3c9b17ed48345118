"""The state of a cluster's clones, for `status`."""

from __future__ import annotations

from collections.abc import Container
from typing import Any

from labctl.nodes.facts import Facts, NodeFacts
from labctl.pacemaker.cib.clones import Clone, primitive_of
from labctl.pacemaker.cib.elements import PROMOTED, UNPROMOTED
from labctl.pacemaker.status import ClusterView


def clone_documents(view: ClusterView | None, facts: Facts, dead: Container[str]) -> list[dict[str, Any]]:
    """labctl.api.status.CloneStatus for each clone, from the node that has this view.

    dead: the nodes that are off, which the cluster may not have noticed yet.
    """
    for own in facts.values():
        if view and isinstance(own, NodeFacts) and own.cluster == view:
            return [_document(clone, view, dead) for clone in own.clones]
    return []


def _document(clone: Clone, view: ClusterView, dead: Container[str]) -> dict[str, Any]:
    """An instance of a cloned group has the role of its last member, which starts last."""
    roles = sorted(
        (node, each.role)
        for each in view.resources
        if primitive_of(each.id) == clone.members[-1] and each.runs and not each.failed
        for node in each.nodes
        if node not in dead
    )
    return {
        "id": clone.id,
        "resources": list(clone.members),
        "promotable": clone.promotable,
        "max": len(view.nodes) if clone.most is None else clone.most,
        "promoted_max": clone.most_promoted if clone.promotable else None,
        "running": [node for node, role in roles if role not in ("Starting", "Stopping")],
        "promoted": [node for node, role in roles if role in PROMOTED],
        "unpromoted": [node for node, role in roles if role in UNPROMOTED],
    }
