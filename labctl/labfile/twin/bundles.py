"""Replaces each bundle with a clone of the same id that has an instance for each replica.

The defaults and the names of a bundle's implicit resources are those of pe__unpack_bundle() in Pacemaker's
lib/pengine/bundle.c.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from xml.etree import ElementTree as ET

from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.cib.building import child
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.configuration import META, PARAMETERS, CibConfiguration
from labctl.pacemaker.cib.elements import ResourceAgent, is_true, score
from labctl.pacemaker.cib.status import NodeRecord, node_records

STANDS_FOR = "labctl-stands-for"  # a meta-attribute of the clone
ENGINES = ("podman", "docker", "rkt")
CONTAINER_MONITOR = "60s"


def replace(cib: ET.Element, report: TwinReport) -> None:
    """Replace each Pacemaker bundle in the CIB with a clone that has one instance per replica.

    Each replica's operation history becomes that of the instance, on the cluster node that ran the container.
    """
    configuration, nodes_by_name = CibConfiguration(cib), node_records(cib)
    for bundle in configuration.element.findall("resources/bundle"):
        name = bundle.get("id", "")
        # The element named after the container engine has the replica counts. Without one, assume podman.
        container = next((part for part in bundle if part.tag in ENGINES), ET.Element(ENGINES[0]))
        primitive = bundle.find("primitive")
        meta = _clone_meta(configuration, container, primitive)
        has_guests = primitive is not None  # only a bundle with a primitive runs guest nodes
        if primitive is None:
            primitive = _add_container_resource(configuration, bundle, container.tag)
        bundle.tag = "clone"
        bundle[:] = [part for part in bundle if part.tag in (META, PARAMETERS, "primitive")]
        # The score gives these meta-attributes precedence over the bundle's own.
        configuration.add_set(bundle, META, f"{name}-replicas", meta).set("score", "INFINITY")
        report.add("bundle", name, container.tag, f"clone of {primitive.get('id')}")
        is_unique = meta["globally-unique"] == "true"
        # In the status section, turn the history of each running replica into that of a clone instance.
        for node, history, number in _running_replicas(nodes_by_name.values(), name, container.tag):
            # Only the instances of a globally unique clone are numbered.
            instance = primitive.get("id", "") + (f":{number}" if is_unique else "")
            if not has_guests:
                history.set("id", instance)
            elif guest := nodes_by_name.get(f"{name}-{number}".lower()):
                _move_from_guest(guest, node, instance)


def _running_replicas(
    nodes: Iterable[NodeRecord], bundle: str, engine: str
) -> Iterator[tuple[NodeRecord, ET.Element, str]]:
    """Yield the node, the lrm_resource element and the number of each running replica of a bundle."""
    for node in nodes:
        for history in node.resources:
            # Pacemaker names the container resource of a replica BUNDLE-ENGINE-NUMBER.
            number = history.id.removeprefix(f"{bundle}-{engine}-")
            is_replica = number != history.id and number.isdecimal()
            if is_replica and history.last_result:  # last_result is empty unless it is running
                yield node, history.element, number


def _clone_meta(
    configuration: CibConfiguration, container: ET.Element, primitive: ET.Element | None
) -> dict[str, str]:
    """Return the meta-attributes of the clone that replaces a bundle.

    The defaults are those of pe__unpack_bundle() in Pacemaker's lib/pengine/bundle.c.
    container: the bundle's podman, docker or rkt element.
    primitive: the resource that runs inside the containers, if any.
    """
    # score() parses an integer as Pacemaker does; `masters` is the old name of promoted-max.
    promoted = max(0, score(container.get("promoted-max", container.get("masters", "0"))))
    replicas = max(1, score(container.get("replicas", str(promoted))))
    per_node = max(1, score(container.get("replicas-per-host", "1")))
    # STANDS_FOR marks the clone as a former bundle, for the warning in limits.py.
    meta = {STANDS_FOR: "bundle", "clone-max": str(replicas), "clone-node-max": str(per_node)}
    meta["globally-unique"] = str(per_node > 1).lower()
    if primitive is not None:
        meta["ordered"] = "true"
        if promoted:
            meta |= {"promotable": "true", "promoted-max": str(promoted)}
        if is_true(configuration.meta(primitive).get("notify")):
            meta["notify"] = "true"
    return meta


def _add_container_resource(configuration: CibConfiguration, bundle: ET.Element, engine: str) -> ET.Element:
    """Add a primitive that stands for the container to a bundle that has no primitive, and return it."""
    primitive = configuration.add(bundle, "primitive", f"{bundle.get('id')}-{engine}")
    ResourceAgent("ocf", "heartbeat", engine).assign(primitive)
    operations, op_id = child(primitive, "operations"), f"{primitive.get('id')}-monitor"
    configuration.add(operations, "op", op_id, name="monitor", interval=CONTAINER_MONITOR)
    return primitive


def _move_from_guest(guest: NodeRecord, node: NodeRecord, instance: str) -> None:
    """Move a running instance's history and the promotion scores from a bundle's guest node to its host.

    instance: the id under which the host's status records the resource, e.g. db or db:1.
    """
    for history in guest.resources:
        if primitive_of(history.id) == primitive_of(instance) and history.last_result:
            history.element.set("id", instance)
            child(child(node.element, "lrm"), "lrm_resources").append(history.element)
    # Promotion scores are the node attributes master-RESOURCE.
    host_attributes = child(child(node.element, "transient_attributes"), "instance_attributes")
    host_attributes.extend(pair.element for pair in guest.attributes if pair.name.startswith("master-"))
