"""The state of a lab's nodes and clusters, derived from what the nodes report."""

from __future__ import annotations

from collections.abc import Container, Mapping
from typing import Any, Literal

from labctl.checks.cluster import best_view
from labctl.description.model import Lab, NodeSpec
from labctl.engine.base import Machine, State
from labctl.lab.clones import clone_documents
from labctl.probe.facts import ClusterView, Facts, NodeFacts, Resource

LabState = Literal["up", "degraded", "nodes", "stopped", "absent"]
GONE = frozenset({State.OFF, State.MISSING})  # nothing runs on such a machine


def status_document(
    lab: Lab,
    machines: Mapping[str, Machine],
    facts: Facts,
    storage: Mapping[str, Any] | None = None,
) -> dict[str, Any]:
    """The part of `status --json` that describes nodes and clusters; labctl.api.status has its schema.

    machines: what the engine observes.  facts: from labctl.probe.gather.  storage: from labctl.lab.storage.
    """
    dead = {node.hostname for node in lab.nodes if machine_state(machines, node.name) in GONE}
    seen = [(cluster, best_view(cluster, facts)) for cluster in lab.clusters]
    views = {node.name: view for cluster, view in seen for node in cluster.nodes}
    clusters = [_cluster(cluster, view, dead) | _cluster_found(cluster, facts) for cluster, view in seen]
    for document, (_, view) in zip(clusters, seen, strict=True):
        document["clones"] = clone_documents(view, facts, dead)
    return {
        "lab": lab.name,
        "mode": lab.nodes[0].mode,
        "family": lab.family,
        "state": lab_state(lab, machines, facts),
        "nodes": [
            {
                "name": node.name,
                "hostname": node.hostname,
                "state": machine_state(machines, node.name).value,
                "addresses": {interface.network: str(interface.address) for interface in node.interfaces},
                "addresses_set": _addresses_set(node, machine_state(machines, node.name), facts),
                "cluster": _member_state(node, views.get(node.name), dead),
                **_role(lab, node),
            }
            for node in lab.nodes
        ],
        "cluster": clusters[0],
        **({"clusters": clusters} if len(clusters) > 1 else {}),
        "storage": dict(storage) if storage else {"driver": None, "disks": []},
    }


def lab_state(lab: Lab, machines: Mapping[str, Machine], facts: Facts) -> LabState:
    """absent: no machine.  stopped: none on.  nodes: all on, none a cluster member by its files.
    up: all on, answering and online in a quorate cluster with a DC.  degraded: all else.
    """
    states = [machine_state(machines, node.name) for node in lab.nodes]
    if all(state is State.MISSING for state in states):
        return "absent"
    if all(state in {State.MISSING, State.OFF} for state in states):
        return "stopped"
    own = [facts.get(node.name) for node in lab.nodes]
    known = [fact for fact in own if isinstance(fact, NodeFacts)]
    if len(known) < len(own) or any(state is not State.ON for state in states):
        return "degraded"
    if not any(fact.corosync_conf or fact.cluster for fact in known):
        return "nodes"
    return "up" if all(_is_healthy(cluster, facts) for cluster in lab.clusters) else "degraded"


def machine_state(machines: Mapping[str, Machine], name: str) -> State:
    """A machine's state; MISSING when the engine does not know it."""
    return machines[name].state if name in machines else State.MISSING


def _addresses_set(node: NodeSpec, state: State, facts: Facts) -> dict[str, bool | None]:
    """Whether the node has each of its addresses, by network."""
    own = facts.get(node.name)
    if state is not State.ON or not isinstance(own, NodeFacts):
        unknown = None if state in {State.ON, State.FROZEN} else False
        return {interface.network: unknown for interface in node.interfaces}
    return {
        interface.network: interface.name in own.nics
        and str(interface.address)
        in {address.partition("/")[0] for address in own.nics[interface.name].addresses}
        for interface in node.interfaces
    }


def _cluster_found(lab: Lab, facts: Facts) -> dict[str, Any]:
    known = [fact for node in lab.nodes if isinstance(fact := facts.get(node.name), NodeFacts)]
    configured = any(fact.corosync_conf or fact.cluster for fact in known) if known else None
    by_corosync = [fact.corosync.cluster_name for fact in known if fact.corosync]
    by_pacemaker = [fact.fencing.cluster_name for fact in known if fact.cluster and fact.fencing]
    return {"configured": configured, "found": next(filter(None, by_corosync + by_pacemaker), None)}


def _is_healthy(cluster: Lab, facts: Facts) -> bool:
    view, own = best_view(cluster, facts), [facts.get(node.name) for node in cluster.nodes]
    if view is None or not all(isinstance(fact, NodeFacts) and fact.cluster for fact in own):
        return False
    return bool(view.quorate and view.dc) and all(node.hostname in view.healthy for node in cluster.nodes)


def _role(lab: Lab, node: NodeSpec) -> dict[str, Any]:
    """A node's role and cluster, in a lab whose nodes are not all members of one cluster."""
    if lab.is_one_cluster:
        return {}
    name = lab.cluster_of(node).cluster.name if node.is_member else None
    return {"role": node.role, "cluster_name": name}


def _member_state(node: NodeSpec, view: ClusterView | None, dead: Container[str]) -> str | None:
    """The node's state in its cluster, the most severe one that applies; None without a cluster status."""
    if view is None:
        return None
    known = next((one for one in view.nodes if one.name in (node.hostname, node.name)), None)
    if known is None or node.hostname in dead:
        return "offline"
    states = {
        "unclean": known.unclean,
        "offline": not known.online,
        "pending": known.pending,
        "maintenance": known.maintenance,
        "standby": known.standby,
    }
    return next((word for word, so in states.items() if so), "online")


def _cluster(lab: Lab, view: ClusterView | None, dead: Container[str]) -> dict[str, Any]:
    """dead: host names of machines that are off, which a cluster may take some time to notice."""
    online = [name for name in view.online if name not in dead] if view else []
    return {
        "name": lab.cluster.name,
        "quorate": view.quorate if view else False,
        "dc": (view.dc or None) if view else None,
        "online": online,
        "offline": [node.hostname for node in lab.nodes if node.hostname not in online],
        "fencing": "enabled" if view and view.stonith else "disabled",
        "maintenance": bool(view and view.maintenance),
        "resources": [_resource(resource, dead) for resource in (view.resources if view else ())],
        "failures": [
            {
                "resource": failure.resource,
                "task": failure.task,
                "node": failure.node,
                "reason": failure.reason or failure.status,
            }
            for failure in (view.failures if view else ())
        ],
    }


def _resource(resource: Resource, dead: Container[str]) -> dict[str, Any]:
    nodes = [node for node in resource.nodes if node not in dead]
    return {
        "id": resource.id,
        "agent": resource.agent,
        "role": resource.role if nodes or not resource.nodes else "Stopped",
        "nodes": nodes,
        "managed": resource.managed,
        "failed": resource.failed,
        "disabled": resource.disabled,
        "blocked": resource.blocked,
    }
