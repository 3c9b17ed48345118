"""Suspects in the state and the properties of the cluster and its nodes."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from functools import partial
from xml.etree import ElementTree as ET

from labctl.base.text import Text
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.suspect import Edit, Suspect, overriding_options
from labctl.pacemaker.cib.constraints import constrained
from labctl.pacemaker.cib.elements import ONLINE, is_true, score
from labctl.pacemaker.cib.policy import is_fencing_on
from labctl.pacemaker.cib.status import ticket_states
from labctl.pacemaker.status import ClusterNode


def of_cluster(cluster: ExplainedCluster) -> Iterator[Suspect]:
    """Yield the suspects that affect the whole cluster: lost quorum, cluster properties and tickets."""
    properties = cluster.properties

    def by_property(code: str, text: str, name: str, value: str, *, advise: bool = True) -> Suspect:
        """Make a suspect that is removed by setting a cluster property. advise: suggest that to the user."""
        section = cluster.configuration.section("crm_config")
        # Change the property wherever it is set, and also add it, in case it is not set at all.
        changes = [Edit(pair, {"value": value}) for pair in cluster.configuration.property_pairs(name)]
        addition = overriding_options(section, "cluster_property_set", {name: value})
        argv = ("pcs", "property", "set", f"{name}={value}") if advise else ()
        return Suspect(code, text, (*changes, addition), id=name, removal_command=argv)

    policy = properties.get("no-quorum-policy", "stop")
    if not is_true(cluster.cib.get("have-quorum")) and policy != "ignore":
        text = Text("the cluster has no quorum (no-quorum-policy={policy})", policy=policy)
        yield Suspect("quorum", text, (Edit(cluster.cib, {"have-quorum": "1"}),), id="no-quorum-policy")
    if is_true(properties.get("stop-all-resources")):
        text = Text("the cluster property stop-all-resources is true")
        yield by_property("stop-all", text, "stop-all-resources", "false")
    if is_true(properties.get("maintenance-mode")):
        text = Text("the cluster is in maintenance mode, so it starts no resources")
        yield by_property("maintenance", text, "maintenance-mode", "false")
    if is_fencing_on(properties) and not any(resource.fences for resource in cluster.view.resources):
        text = Text("fencing is enabled, but no fence device is configured")
        name = "fencing-enabled" if "fencing-enabled" in properties else "stonith-enabled"
        yield by_property("no-fencing", text, name, "false", advise=False)
    if not cluster.nodes:  # this suspect is removed by adding an online node
        node = ET.Element("node", id="1", uname="node")
        state = ET.Element("node_state", {**node.attrib, **ONLINE})
        edits = (Edit(cluster.configuration.section("nodes"), child=node), Edit(cluster.status, child=state))
        yield Suspect("offline", Text("the cluster has no nodes"), edits)
    yield from _ticket_suspects(cluster)


def _ticket_suspects(cluster: ExplainedCluster) -> Iterator[Suspect]:
    """Yield a suspect for each required ticket that is not granted, or is in standby.

    The suspect's edit grants the ticket in the CIB's status.
    """
    states = ticket_states(cluster.cib)
    resources_by_ticket: dict[str, list[str]] = {}
    for constraint in cluster.configuration.constraints("rsc_ticket"):
        resources_by_ticket.setdefault(constraint.get("ticket", ""), []).extend(
            constrained(cluster.configuration, constraint)
        )
    for ticket, resources in resources_by_ticket.items():
        state = states.get(ticket)
        granted = {"granted": "true", "standby": "false"}
        text = Text("ticket {ticket} is not granted to this cluster", ticket=ticket)
        if state is None:
            state = ET.Element("ticket_state", {"id": ticket, **granted})
            tickets = ET.Element("tickets")
            tickets.append(state)
            edit = Edit(cluster.status, child=tickets)
        elif not is_true(state.get("granted")):
            edit = Edit(state, granted)
        elif is_true(state.get("standby")):
            edit = Edit(state, granted)
            text = Text("ticket {ticket} is in standby", ticket=ticket)
        else:
            continue
        yield Suspect("ticket", text, (edit,), tuple(resources), id=ticket)


def of_node(cluster: ExplainedCluster, node: ClusterNode) -> Iterator[Suspect]:
    """Yield a suspect for each state or attribute that keeps resources off a node, e.g. offline or standby.

    Each suspect has the edits that would undo that state in a copy of the CIB.
    """
    short_name = cluster.short_name(node.name)
    pairs = cluster.attribute_pairs(node.name)
    node_suspect = partial(Suspect, nodes=(node.name,), keeps_off_nodes=True)

    def removal(*names: str) -> tuple[Edit, ...]:
        """Return the edits that delete the node's attributes of these names."""
        # An Edit without attributes or a child deletes its element.
        return tuple(Edit(pair.element) for pair in pairs if pair.name in names)

    attributes = cluster.attributes(node.name)
    rejoin_edits = (_online_edit(cluster, node), *removal("shutdown", "terminate"))
    if not node.online or node.pending or node.unclean:
        text = (
            Text("{node} is unclean and must be fenced first", node=short_name)
            if node.unclean
            else Text("{node} is offline or has not joined the cluster", node=short_name)
        )
        yield node_suspect("offline", text, rejoin_edits)
    elif attributes.get("shutdown", "0") != "0":
        yield node_suspect("shutdown", Text("{node} is shutting down", node=short_name), rejoin_edits)
    if is_true(attributes.get("standby")) and node.name in cluster.intended_standby:
        yield node_suspect(
            "standby", Text("{node} is in standby, as intended", node=short_name), (), is_intended=True
        )
    elif is_true(attributes.get("standby")):
        argv = ("pcs", "node", "unstandby", node.name)
        yield node_suspect(
            "standby", Text("{node} is in standby", node=short_name), removal("standby"), removal_command=argv
        )
    if is_true(attributes.get("maintenance")):
        text = Text("{node} is in maintenance mode", node=short_name)
        argv = ("pcs", "node", "unmaintenance", node.name)
        yield node_suspect("node-maintenance", text, removal("maintenance"), removal_command=argv)
    element = cluster.node_element(node.name)
    if element is not None and score(element.get("score", "0")) < 0:
        text = Text("{node} has the base score {score}", node=short_name, score=element.get("score"))
        yield node_suspect("node-score", text, (Edit(element, {"score": "0"}),))
    if element is not None and element.get("type") == "ping":
        text = Text("{node} only counts for quorum (its type is ping)", node=short_name)
        yield node_suspect("node-type", text, (Edit(element, {"type": "member"}),))
    for attribute, value, is_certain in _bad_health_attributes(cluster, attributes):
        text = Text(
            "the health attribute {name} is {value} on {nodes}", name=attribute, value=value, nodes=short_name
        )
        yield node_suspect("health", text, removal(attribute), id=attribute, keeps_off_nodes=is_certain)


def _bad_health_attributes(
    cluster: ExplainedCluster, attributes: Mapping[str, str]
) -> Iterator[tuple[str, str, bool]]:
    """Yield each of a node's attributes that reports bad health, unless the cluster ignores node health.

    Each comes as its name, its value, and whether it counts as certain to keep resources off the node.
    """
    strategy = cluster.properties.get("node-health-strategy", "none").lower()
    if strategy == "none":
        return
    for attribute, value in attributes.items():
        is_unhealthy = value.lower() in ("red", "yellow") or score(value) < 0
        if attribute.startswith("#health") and is_unhealthy:
            # Under migrate-on-red, only red keeps resources off the node.
            is_certain = value.lower() == "red" or strategy != "migrate-on-red"
            yield attribute, value, is_certain


def _online_edit(cluster: ExplainedCluster, node: ClusterNode) -> Edit:
    """Return the edit that makes a node an online member in the CIB's status."""
    if record := cluster.node_record(node.name):
        return Edit(record.element, {**ONLINE, "node_fenced": "0"})
    return Edit(cluster.status, child=ET.Element("node_state", {"id": node.id, "uname": node.name, **ONLINE}))
