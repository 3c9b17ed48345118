"""Suspects among the constraints."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from weakref import WeakKeyDictionary
from xml.etree import ElementTree as ET

from labctl.base.text import Joined, Text, listed
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.links import describe_link
from labctl.diagnose.why.suspect import Edit, Rank, Suspect, overriding_options
from labctl.pacemaker.cib.constraints import MOVE_AND_BAN_PREFIXES, LocationScores, ResourceLink
from labctl.pacemaker.cib.elements import INFINITY, is_true, score_text
from labctl.pacemaker.protections import Protection, Protections

_PROTECTIONS: WeakKeyDictionary[ExplainedCluster, Protections] = WeakKeyDictionary()


def _protections(cluster: ExplainedCluster) -> Protections:
    """Return the constraints that protect the cluster's data or service, cached per cluster."""
    if cluster not in _PROTECTIONS:
        _PROTECTIONS[cluster] = Protections(cluster.configuration, cluster.cib)
    return _PROTECTIONS[cluster]


def _with_protection_advice(suspect: Suspect, protection: Protection | None) -> Suspect:
    """If a constraint protects data or a service, replace its suspect's command to delete it by advice.

    protection: what the constraint guards against, e.g. lost connectivity; None for an ordinary constraint.
    """
    if protection is None or not suspect.removal_command:
        return suspect
    if suspect.code == "preference":  # it keeps the resource off no node, so it needs no advice
        return replace(suspect, removal_command=())
    return replace(suspect, text=Joined("; ", [suspect.text, protection.advice]), removal_command=())


def of_location(cluster: ExplainedCluster, location: LocationScores) -> Iterator[Suspect]:
    """Yield the suspects in a location constraint, without advising to delete one that is a protection."""
    for suspect in _location_suspects(cluster, location):
        yield _with_protection_advice(suspect, _protections(cluster).of_location(location))


def _location_suspects(cluster: ExplainedCluster, location: LocationScores) -> Iterator[Suspect]:
    """Yield the suspects in a location constraint.

    The constraint is one suspect: a ban if it has negative scores, or else a preference. Its option
    resource-discovery=exclusive is a second one.
    """
    if not location.resources:
        return
    # `pcs resource ban` and `move` leave such constraints.
    is_left_by_command = location.id.startswith(MOVE_AND_BAN_PREFIXES)
    argv = ("pcs", "constraint", "delete", location.id)
    if is_left_by_command:
        argv = ("pcs", "resource", "clear", location.resources[0])
    edits = (Edit(location.element),)  # an edit without changes deletes its element
    concerns_promotion = location.role == "promoted"
    if banned := [node for node, score in location.scores.items() if score < 0]:
        applies_to_all_roles = not location.role
        yield Suspect(
            "ban" if is_left_by_command else "constraint",
            describe_location(cluster, location, banned),
            edits,
            resources=location.resources,
            nodes=tuple(banned),
            id=location.id,
            removal_command=argv,
            # Unless `is_certain`, it is unknown whether the constraint's rule selects these nodes.
            keeps_off_nodes=location.is_certain and applies_to_all_roles,
            is_about_promotion=concerns_promotion,
        )
    elif preferred := [node for node, score in location.scores.items() if score > 0]:
        yield Suspect(
            "preference",
            describe_location(cluster, location, preferred),
            edits,
            resources=location.resources,
            id=location.id,
            removal_command=argv,
            rank=Rank.PREFERENCE,
            is_about_promotion=concerns_promotion,
        )
    yield from _exclusive_discovery_suspects(cluster, location)


def _exclusive_discovery_suspects(cluster: ExplainedCluster, location: LocationScores) -> Iterator[Suspect]:
    """Yield a suspect if a constraint has resource-discovery=exclusive, and does not select every node."""
    unselected_nodes = tuple(node for node in cluster.nodes if node not in location.scores)
    if location.constraint.get("resource-discovery") == "exclusive" and unselected_nodes:
        text = Text(
            "location constraint {id} has resource-discovery=exclusive, which keeps {name} off the nodes"
            " that no such constraint selects",
            id=location.id,
            name=listed(location.resources),
        )
        edits = (Edit(location.constraint, {"resource-discovery": "always"}),)
        yield Suspect(
            "exclusive",
            text,
            edits,
            resources=location.resources,
            nodes=unselected_nodes,
            id=location.id,
            keeps_off_nodes=location.is_certain,
        )


def describe_location(cluster: ExplainedCluster, location: LocationScores, nodes: list[str]) -> Text:
    """Describe, as a clause, what a location constraint does on these nodes.

    The constraint's scores for the nodes must be all positive, or all negative.
    """
    scores = [location.scores[node] for node in nodes]
    values = {
        "id": location.id,
        "name": listed(location.resources),
        "where": listed([cluster.short_name(node) for node in nodes], most=8),
        "score": "/".join(map(score_text, dict.fromkeys(scores))),
        "rule": describe_rule(cluster, location, nodes),
    }
    if location.role == "promoted":
        values["name"] = Text("the promoted instance of {name}", name=values["name"])
    if scores[0] > 0:
        return Text("location constraint {id} prefers {where} for {name} with score {score}{rule}", **values)
    if location.id.startswith(MOVE_AND_BAN_PREFIXES):
        return Text(
            "constraint {id}, left by `pcs resource ban` or `move`, bans {name} from {where}{rule}", **values
        )
    if max(scores) > -INFINITY:
        return Text(
            "location constraint {id} gives {name} the negative score {score} on {where}{rule}", **values
        )
    return Text("location constraint {id} bans {name} from {where}{rule}", **values)


def describe_rule(cluster: ExplainedCluster, location: LocationScores, nodes: list[str]) -> str:
    """Describe a constraint's rule and the attribute values that it reads on these nodes, in parentheses.

    The result is meant to be appended to a clause. It is empty for a constraint without a rule.
    """
    if not location.rule:
        return ""
    parts: list[str] = [Text("rule: {rule}", rule=location.rule)]
    for name in location.attributes:
        distinct_values = dict.fromkeys(cluster.attributes(node).get(name) for node in nodes)
        is_unset_everywhere = list(distinct_values) == [None]
        if is_unset_everywhere:
            parts.append(Text("the node attribute {name} is not set", name=name))
        else:
            shown = Joined(", ", [Text("not set") if value is None else value for value in distinct_values])
            parts.append(Text("the node attribute {name} is {value}", name=name, value=shown))
    return Joined("", [" (", Joined("; ", parts), ")"])


def of_opt_in(cluster: ExplainedCluster, locations: Sequence[LocationScores]) -> Iterator[Suspect]:
    """In a cluster with symmetric-cluster=false, yield a suspect for each node that a resource may not use.

    There a resource runs only on the nodes that one of its location constraints selects. The obstacle is a
    missing constraint, so both the trial (`edits`) and the advice (`removal_command`) add one.
    """
    if is_true(cluster.properties.get("symmetric-cluster", "true")):
        return
    selected_nodes: dict[str, set[str]] = {}  # by outermost resource
    for location in locations:
        if location.is_certain:
            for name in location.resources:
                selected_nodes.setdefault(cluster.outermost(name), set()).update(location.scores)
    section = cluster.configuration.section("constraints")
    # The guest nodes of a bundle run nothing else, so they are left out.
    candidate_nodes = [
        node for node in cluster.nodes if not cluster.is_bundle(cluster.guest_providers.get(node, ""))
    ]
    outermost_resources = dict.fromkeys(cluster.outermost(primitive) for primitive in cluster.parents)
    for resource in outermost_resources:
        for node in candidate_nodes:
            if node in selected_nodes.get(resource, ()):
                continue
            text = Text(
                "symmetric-cluster is false, and no location constraint allows {name} on {nodes}",
                name=resource,
                nodes=cluster.short_name(node),
            )
            # A constraint with the score 0 allows the node without preferring it.
            constraint = ET.Element("rsc_location", id="labctl-why", rsc=resource, node=node, score="0")
            yield Suspect(
                "opt-in",
                text,
                edits=(Edit(section, child=constraint),),
                resources=(resource,),
                nodes=(node,),
                id="symmetric-cluster",
                removal_command=("pcs", "constraint", "location", resource, "prefers", f"{node}=0"),
                keeps_off_nodes=True,
            )


def of_link(cluster: ExplainedCluster, link: ResourceLink) -> Iterator[Suspect]:
    """Yield the suspect for a colocation, an ordering, or the order within a group."""
    if link.element is None:
        return  # the CIB has no element for this link that could be removed
    if link.score == 0 or not link.dependents or not link.primaries:
        return  # the link has no effect
    if link.kind == "group":
        # A group has a link between each two neighbors. Only the first yields a suspect, for the whole group.
        if link.primaries[0] == cluster.primitives_in(link.id)[0]:
            yield _group_suspect(link.id, link.element)
    else:
        yield _constraint_suspect(cluster, link, link.element)


def _group_suspect(name: str, group: ET.Element) -> Suspect:
    """Make the suspect for the order and colocation within a group. It has a colocation's code, "with"."""
    edit = overriding_options(group, "meta_attributes", {"ordered": "false", "collocated": "false"})
    text = Text("the members of the group {id} must start in order on one node", id=name)
    return Suspect("with", text, (edit,), (name,), id=name, rank=Rank.LINK)


def _constraint_suspect(cluster: ExplainedCluster, link: ResourceLink, constraint: ET.Element) -> Suspect:
    """Make the suspect for a colocation or an ordering. constraint: the link's element in the CIB."""
    suspect = Suspect(
        code="apart" if link.score < 0 else link.kind,
        text=describe_link(link, listed(link.dependents), listed(link.primaries)),
        edits=(Edit(constraint),),  # an edit without changes deletes its element
        resources=link.dependents,
        id=link.id,
        rank=Rank.LINK if link.score >= INFINITY else Rank.PREFERENCE,
        is_about_promotion=link.affects_only_promotion,
    )
    primary_nodes = _nodes_of_primaries(cluster, link)
    if link.score >= 0 or not primary_nodes:
        return suspect
    # A negative colocation acts like a ban from the nodes on which its primaries run.
    where = listed([cluster.short_name(node) for node in primary_nodes])
    is_mandatory = link.score <= -INFINITY
    compares_node_names = "node-attribute" not in constraint.attrib  # and not e.g. the nodes' sites
    obstacle = replace(
        suspect,
        text=Text("{link}, which runs on {where}", link=suspect.text, where=where),
        nodes=primary_nodes,
        removal_command=("pcs", "constraint", "delete", link.id),
        rank=Rank.OBSTACLE,
        keeps_off_nodes=is_mandatory and compares_node_names and not link.affects_only_promotion,
    )
    return _with_protection_advice(obstacle, _protections(cluster).of_link(link))


def _nodes_of_primaries(cluster: ExplainedCluster, link: ResourceLink) -> tuple[str, ...]:
    nodes: list[str] = []
    for primary in link.primaries:
        nodes += cluster.scheduled_nodes(primary, promoted=link.needs_promoted_primary)
    return tuple(dict.fromkeys(nodes))
