"""Suspects in the options of resources, and in promotion scores."""

from __future__ import annotations

from collections.abc import Iterator
from xml.etree import ElementTree as ET

from labctl.base.text import Text
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.suspect import Edit, Rank, Suspect, overriding_options
from labctl.pacemaker.cib.building import option_set
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.configuration import META, CibPair
from labctl.pacemaker.cib.elements import INFINITY, UNPROMOTED, is_true, score


def of_resources(cluster: ExplainedCluster) -> Iterator[Suspect]:
    """Yield the suspects in the resource defaults, and in each resource's options and scores."""
    fence_devices = {primitive_of(resource.id) for resource in cluster.view.resources if resource.fences}
    for pair in cluster.configuration.defaults():
        yield from _option_suspects(pair, name="", pcs_noun="resource")  # a default has no resource name
    for name, element in cluster.elements.items():
        descendants = set(element.iter())
        for pair in cluster.configuration.pairs(element, META):
            pcs_noun = "stonith" if name in fence_devices else "resource"
            is_shared = pair.element not in descendants  # it comes from a template or a referenced set
            yield from _option_suspects(pair, name, pcs_noun, is_shared=is_shared)
        yield from _utilization_suspects(cluster, name, element)
        if cluster.is_clone(name):
            yield from _clone_limits(cluster, name, element)
        elif element.tag == "bundle":
            yield from _bundle_limits(cluster, name, element)
        if cluster.outermost(name) == name:  # it is not inside a group, clone or bundle
            yield from _stickiness_suspects(cluster, name, element)
            is_promotable = cluster.promoted_max(name) is not None
            if is_promotable:
                yield from _promotion_score_suspects(cluster, name, element)
    yield from _multiple_active(cluster)


def _option_suspects(
    pair: CibPair, name: str, pcs_noun: str, *, is_shared: bool = False
) -> Iterator[Suspect]:
    """Yield a suspect if a meta-attribute disables a resource, forbids its promotion or makes it unmanaged.

    name: the resource, or "" for a resource default.  pcs_noun: "resource" or "stonith", for the command.
    is_shared: the attribute belongs to a template or to a referenced set, and not to the resource itself.
    """
    key, value = pair.name, pair.value
    asks_for_default = "default" in value  # the value "default" or "#default"
    argv: tuple[str, ...]
    if key == "target-role" and value.lower() == "stopped":
        code, normal_value = "disabled", "Started"
        argv = ("pcs", pcs_noun, "enable", name)
        text = Text("{name} is disabled (target-role=Stopped)", name=name)
    elif key == "target-role" and value.capitalize() in UNPROMOTED:
        code, normal_value = "target-role", "Started"
        argv = ("pcs", pcs_noun, "meta", name, "target-role=")
        text = Text("{name} may not be promoted (target-role={role})", name=name, role=value)
    elif key == "is-managed" and not is_true(value) and not asks_for_default:
        code, normal_value = "unmanaged", "true"
        argv = ("pcs", "resource", "manage", name)
        text = Text("{name} is unmanaged (is-managed=false)", name=name)
    elif key == "maintenance" and is_true(value):
        code, normal_value = "unmanaged", "false"
        argv = ("pcs", pcs_noun, "meta", name, "maintenance=")
        text = Text("{name} is in maintenance mode (maintenance=true)", name=name)
    else:
        return
    if not name:
        text = Text("the resource defaults set {option}={value}", option=key, value=value)
        argv = ("pcs", "resource", "defaults", "update", f"{key}=")
    elif is_shared:  # the commands above cannot remove a shared attribute, so it is overridden
        argv = ("pcs", pcs_noun, "meta", name, f"{key}={normal_value}")
    edits = (Edit(pair.element, {"value": normal_value}),)
    resources = (name,) if name else ()
    yield Suspect(
        code, text, edits, resources, id=key, removal_command=argv, is_about_promotion=code == "target-role"
    )


def _utilization_suspects(cluster: ExplainedCluster, name: str, element: ET.Element) -> Iterator[Suspect]:
    """Yield a suspect if a resource needs capacity of a node, and the placement strategy counts it."""
    values = cluster.configuration.values(element, "utilization")
    needed_attributes = [key for key, value in values.items() if score(value) > 0]
    if needed_attributes and cluster.properties.get("placement-strategy", "default") != "default":
        needs = ", ".join(f"{key}={values[key]}" for key in needed_attributes)
        text = Text(
            "the nodes' free capacity is too small for the utilization of {name} ({needs})",
            name=name,
            needs=needs,
        )
        edit = overriding_options(element, "utilization", dict.fromkeys(needed_attributes, "0"))
        yield Suspect("room", text, (edit,), (name,), id="placement-strategy")


def _limit_suspect(name: str, key: str, value: int, edit: Edit, rank: Rank = Rank.OBSTACLE) -> Suspect:
    """Make the suspect for an option that limits a resource's instances. edit: lifts the limit."""
    text = Text("{name} is limited by {option}={value}", name=name, option=key, value=value)
    return Suspect(
        "limit", text, (edit,), (name,), id=key, rank=rank, is_about_promotion=key.startswith("promoted")
    )


def _clone_limits(cluster: ExplainedCluster, name: str, element: ET.Element) -> Iterator[Suspect]:
    """Yield a suspect for each option that restricts a clone's instances, with the edit that lifts the limit.

    The search for causes tries suspects by rank: OBSTACLE (the default), then PREFERENCE, then LINK.
    """
    yield from _instance_limits(cluster, name, element)
    yield from _promotion_limits(cluster, name, element)
    clone_min = cluster.numeric_meta(name, "clone-min", default=0)
    if len(cluster.scheduled_nodes(name)) < clone_min:
        text = Text("{name} has fewer active instances than clone-min={value}", name=name, value=clone_min)
        edits = (overriding_options(element, META, {"clone-min": "0"}),)
        yield Suspect("limit", text, edits, (name,), id="clone-min", rank=Rank.LINK)


def _instance_limits(cluster: ExplainedCluster, name: str, element: ET.Element) -> Iterator[Suspect]:
    """Yield the suspects for a clone's clone-max and clone-node-max.

    A limit of 0 is an obstacle. Any other is probably intended, so its rank has it tried later.
    """
    node_count = len(cluster.nodes)
    clone_max = cluster.numeric_meta(name, "clone-max", default=node_count)
    if clone_max < node_count:
        rank = Rank.OBSTACLE if clone_max == 0 else Rank.PREFERENCE
        edit = overriding_options(element, META, {"clone-max": str(node_count)})
        yield _limit_suspect(name, "clone-max", clone_max, edit, rank)

    clone_node_max = cluster.numeric_meta(name, "clone-node-max", default=1)
    if clone_node_max == 0:
        edit = overriding_options(element, META, {"clone-node-max": "1"})
        yield _limit_suspect(name, "clone-node-max", clone_node_max, edit)
    elif clone_node_max < clone_max and cluster.is_unique(name):  # only unique instances can share a node
        edit = overriding_options(element, META, {"clone-node-max": str(clone_max)})
        yield _limit_suspect(name, "clone-node-max", clone_node_max, edit, Rank.LINK)


def _promotion_limits(cluster: ExplainedCluster, name: str, element: ET.Element) -> Iterator[Suspect]:
    """Yield the suspects for a clone's promoted-max and promoted-node-max."""
    for key, former_key in (("promoted-max", "master-max"), ("promoted-node-max", "master-node-max")):
        if cluster.numeric_meta(name, key, former_key, default=1) == 0:
            yield _limit_suspect(name, key, 0, overriding_options(element, META, {key: "1"}))

    promoted_max = cluster.promoted_max(name) or 0
    promoted_count = len(cluster.current_placement.any_nodes(cluster.primitives_in(name), promoted=True))
    if 0 < promoted_max < promoted_count:  # more instances are promoted now than the limit allows
        edit = overriding_options(element, META, {"promoted-max": str(promoted_count)})
        yield _limit_suspect(name, "promoted-max", promoted_max, edit)


def _bundle_limits(cluster: ExplainedCluster, name: str, element: ET.Element) -> Iterator[Suspect]:
    """Yield a suspect if replicas-per-host may be what keeps some replicas of a bundle stopped."""
    for container in element:  # only the <podman> or <docker> child has these attributes
        replicas = score(container.get("replicas", "1"))  # score() parses a number of the CIB
        per_host = score(container.get("replicas-per-host", "1"))
        if per_host < replicas and not cluster.runs(name):
            edit = Edit(container, {"replicas-per-host": str(replicas)})
            # With the rank LINK, this suspect is among the last that are tried.
            yield _limit_suspect(name, "replicas-per-host", per_host, edit, Rank.LINK)


def _stickiness_suspects(cluster: ExplainedCluster, name: str, element: ET.Element) -> Iterator[Suspect]:
    """If the scheduler moves a resource, yield its low stickiness as a suspect.

    The suspect's edits set the stickiness of the resource, and of all its primitives, to INFINITY.
    """
    members = cluster.primitives_in(name)
    current_nodes = cluster.current_placement.any_nodes(members)
    leaves_a_node = not set(current_nodes) <= set(cluster.scheduled_nodes(name))
    if cluster.runs(name) and leaves_a_node:
        default_stickiness = 1 if cluster.is_clone(name) else 0
        value = cluster.numeric_meta(name, "resource-stickiness", default=default_stickiness)
        text = Text(
            "resource-stickiness={value} is too low to keep {name} on its node", name=name, value=value
        )
        resources = [part for part in element.iter() if part is element or part.tag == "primitive"]
        edits = [overriding_options(part, META, {"resource-stickiness": "INFINITY"}) for part in resources]
        # Stickiness needs the resource's history on its node. The suspect for a failure deletes that history,
        # and may be tried together with this one. So also add a small preference for the current nodes.
        section = cluster.configuration.section("constraints")
        for node in current_nodes:
            preference = ET.Element("rsc_location", id="labctl-why", rsc=name, node=node, score="1")
            edits.append(Edit(section, child=preference))
        yield Suspect(
            "stickiness",
            text,
            tuple(edits),
            (name,),
            id="resource-stickiness",
            rank=Rank.LINK,  # the rank that is tried last
            may_be_consequence=True,
        )


def promotion_score(cluster: ExplainedCluster, name: str, node: str) -> int | None:
    """Add up the promotion scores that a clone's agents have set on a node; None if they have set none.

    An agent stores its score in the node attribute master-PRIMITIVE, or master-PRIMITIVE:NUMBER.
    """
    score_attributes = {f"master-{member}" for member in cluster.primitives_in(cluster.outermost(name))}
    if node in cluster.guest_providers and _stores_attributes_on_host(cluster, name):
        node = _host_of_guest(cluster, node)  # empty if the guest runs nowhere
    node_attributes = cluster.attributes(node) if node in cluster.nodes else {}
    scores = []
    for attribute, value in node_attributes.items():
        without_number = primitive_of(attribute)
        if without_number in score_attributes:
            scores.append(score(value))
    if not scores:
        return None
    return max(-INFINITY, min(INFINITY, sum(scores)))


def _stores_attributes_on_host(cluster: ExplainedCluster, name: str) -> bool:
    """Whether an instance on a guest node keeps its attributes on the node that runs the guest."""
    members = cluster.primitives_in(cluster.outermost(name))
    return any(cluster.meta(member, "container-attribute-target") == "host" for member in members)


def _host_of_guest(cluster: ExplainedCluster, guest: str) -> str:
    """The node that runs a guest node; the containers of a bundle are called BUNDLE-RUNTIME-NUMBER."""
    provider, number = cluster.guest_providers[guest], guest.rpartition("-")[2]
    containers = [provider, *(f"{provider}-{runtime}-{number}" for runtime in ("podman", "docker", "rkt"))]
    return next(iter(cluster.current_placement.any_nodes(containers)), "")


def _promotion_score_suspects(cluster: ExplainedCluster, name: str, element: ET.Element) -> Iterator[Suspect]:
    """Yield the promotion score of a promotable clone or bundle on each node as a suspect.

    A missing or low score may be why no instance is promoted there. The suspect's edits raise it to INFINITY.
    """
    primitives = cluster.configuration.members(element)
    instances = {
        resource.id for resource in cluster.view.resources if primitive_of(resource.id) in primitives
    }
    # An agent stores its score in the node attribute master-PRIMITIVE, or master-INSTANCE.
    attributes = [f"master-{resource_id}" for resource_id in dict.fromkeys([*primitives, *sorted(instances)])]
    if not attributes:
        return
    guests = [node for node, provider in cluster.guest_providers.items() if provider == name]
    nodes = guests if element.tag == "bundle" else list(cluster.nodes)  # a bundle runs on its guest nodes
    for node in nodes:
        value = promotion_score(cluster, name, node)
        values = {"name": name, "nodes": cluster.short_name(node), "attribute": attributes[0], "score": value}
        if value is None:
            text = Text(
                "the agent of {name} has set no promotion score on {nodes} (attribute {attribute})", **values
            )
        else:
            text = Text(
                "the promotion score of {name} is only {score} on {nodes} (attribute {attribute})", **values
            )
        has_positive_score = value is not None and value > 0
        runs_on_node = node in cluster.current_placement.any_nodes(primitives)
        yield Suspect(
            "promotion",
            text,
            _highest_promotion_score(cluster, name, node, attributes),
            resources=(name,),
            nodes=(node,),
            id=attributes[0],
            rank=Rank.PREFERENCE if has_positive_score else Rank.OBSTACLE,
            is_about_promotion=True,
            # Only a running instance sets a score, so the real cause may be whatever keeps it stopped.
            may_be_consequence=not runs_on_node,
        )


def _highest_promotion_score(
    cluster: ExplainedCluster, name: str, node: str, attributes: list[str]
) -> tuple[Edit, ...]:
    """Return the edits that give a clone or bundle the promotion score INFINITY on a node.

    attributes: the names of the node attributes that hold the score.
    """
    holder = node  # the node whose attributes count
    edits = []
    if node in cluster.guest_providers and _stores_attributes_on_host(cluster, name):
        if host := _host_of_guest(cluster, node):
            holder = host
        else:
            # The score belongs on the guest's host, but the guest runs nowhere. So make the guest hold it.
            target = {"container-attribute-target": "guest"}
            primitives = cluster.configuration.members(cluster.elements[name])
            edits = [
                overriding_options(cluster.elements[primitive], META, target) for primitive in primitives
            ]
    # Delete the present scores, and then set the new ones.
    edits += [Edit(pair.element) for pair in cluster.attribute_pairs(holder) if pair.name in attributes]
    edits.append(_node_attributes_edit(cluster, holder, dict.fromkeys(attributes, "INFINITY")))
    return tuple(edits)


def _node_attributes_edit(cluster: ExplainedCluster, node: str, values: dict[str, str]) -> Edit:
    """Return an edit that sets attributes of a node.

    They are permanent ones, because Pacemaker ignores the transient attributes of a guest node that is not
    running.
    """
    if (element := cluster.node_element(node)) is not None:
        return overriding_options(element, "instance_attributes", values)
    # A remote or guest node need not have an element in the configuration, so one is added.
    element = ET.Element("node", id=node, uname=node, type="remote")
    element.append(option_set("instance_attributes", "labctl-why", values))
    return Edit(cluster.configuration.section("nodes"), child=element)


def _multiple_active(cluster: ExplainedCluster) -> Iterator[Suspect]:
    """Yield a suspect for each resource that its multiple-active policy blocks or stops."""
    on_several_nodes = dict.fromkeys(
        primitive_of(resource.id) for resource in cluster.view.resources if len(resource.nodes) > 1
    )
    for name in on_several_nodes:
        if name not in cluster.elements:
            continue
        if (policy := cluster.meta(name, "multiple-active")) in ("block", "stop_only"):
            text = Text(
                "{name} is active on several nodes, and has multiple-active={policy}",
                name=name,
                policy=policy,
            )
            edits = (overriding_options(cluster.elements[name], META, {"multiple-active": "stop_start"}),)
            yield Suspect("multiple-active", text, edits, (cluster.outermost(name),), id="multiple-active")
