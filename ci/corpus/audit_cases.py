"""Random clusters for the replay of audits, and what their stubs' state means for each service. No I/O."""

from __future__ import annotations

import random
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import NamedTuple
from xml.etree import ElementTree as ET

from ci.corpus.random_clusters import random_cluster
from labctl.api.audits.audit_result import ServicePrediction
from labctl.pacemaker.cib import schema
from labctl.pacemaker.cib.building import child, option_set, primitive
from labctl.pacemaker.cib.configuration import META, PROPERTIES, CibConfiguration
from labctl.pacemaker.cib.elements import ResourceAgent
from labctl.pacemaker.corosync_conf import section

# The number of nodes. They take turns.
LAYOUTS = {"levels": 3, "two-node": 2, "quorum-device": 2, "four-node": 4}
# They take turns, too.
WEAKNESSES = ("no-device", "no-fencing", "pinned", "blocks", "threshold", "none")
MONITOR_SECONDS, TOKEN_MS, SERVICES = 2, 2000, 3


@dataclass(frozen=True)
class GeneratedCluster:
    layout: str
    weakness: str
    cib: ET.Element
    corosync_conf: str


class StubInstance(NamedTuple):
    """since: when it was last started, promoted or demoted."""

    resource: str
    node: str
    role: str
    since: float


class ObservedService(NamedTuple):
    """outage: of a recovery, the seconds after the failure at which it ran again."""

    outcome: str
    nodes: frozenset[str] = frozenset()
    outage: float | None = None


def make_cluster(seed: int, number: int) -> GeneratedCluster:
    """It has the first resources of a random cluster, with fencing, short timers and one weakness."""
    chance = random.Random(f"{seed}/{number}/audit")  # noqa: S311
    layout, weakness = list(LAYOUTS)[number % len(LAYOUTS)], WEAKNESSES[(seed - 1 + number) % len(WEAKNESSES)]
    nodes = [f"n{index + 1}" for index in range(LAYOUTS[layout])]
    generated, root = random_cluster(chance, nodes), ET.Element("configuration")
    resources, constraints = generated.resources, generated.constraints
    del resources[SERVICES:]  # dependencies lead only to earlier resources
    tops = {resource.get("id") for resource in resources}
    constraints[:] = [item for item in constraints if item.get("rsc", item.get("then")) in tops]
    first = resources[0]  # a primitive
    # The audit assumes that a fenced node stays off.
    options = {"stonith-action": "off", "stonith-enabled": str(weakness != "no-fencing").lower()}
    child(root, "crm_config").append(option_set(PROPERTIES, "options", options))
    for index, node in enumerate(nodes, 1):
        ET.SubElement(child(root, "nodes"), "node", id=str(index), uname=node)
    root.extend([resources, constraints])
    for op in resources.iterfind(".//op[@name='monitor']"):
        op.set("interval", f"{MONITOR_SECONDS}s")
    if layout == "levels" or chance.random() < 0.5:
        resources.append(_database())
        roles = {"rsc": first.attrib["id"], "with-rsc": "db-clone", "with-rsc-role": "Promoted"}
        ET.SubElement(constraints, "rsc_colocation", roles, id="with-db", score="INFINITY")
    victim = chance.choice(nodes)
    _add_fencing(root, layout, [node for node in nodes if (weakness, node) != ("no-device", victim)])
    if weakness == "pinned":
        for node in (node for node in nodes if node != victim):
            ban = {"id": f"not-on-{node}", "rsc": first.attrib["id"], "node": node, "score": "-INFINITY"}
            ET.SubElement(constraints, "rsc_location", ban)
    elif weakness == "blocks":
        next(first.iterfind("operations/op[@name='stop']")).set("on-fail", "block")
    elif weakness == "threshold":
        child(root, "rsc_defaults").append(option_set(META, "defaults", {"migration-threshold": "1"}))
    return GeneratedCluster(layout, weakness, schema.document(root, "pacemaker-3.9"), _conf(layout, nodes))


def _database() -> ET.Element:
    monitors = [
        {"id": f"db-{role}", "name": "monitor", "role": role, "interval": f"{MONITOR_SECONDS + extra}s"}
        for extra, role in enumerate(("Promoted", "Unpromoted"))
    ]
    clone = ET.Element("clone", id="db-clone")
    clone.append(option_set(META, "db-clone-meta", {"promotable": "true", "resource-stickiness": "100"}))
    clone.append(primitive("db", ResourceAgent("ocf", "heartbeat", "pgsql"), {"rep_mode": "sync"}, monitors))
    return clone


def _add_fencing(root: ET.Element, layout: str, targets: list[str]) -> None:
    def device(name: str, agent: str, **parameters: str) -> None:
        child(root, "resources").append(primitive(name, ResourceAgent("stonith", "", agent), parameters, ()))

    for node in targets:
        delay = {"pcmk_delay_base": "6s"} if (layout, node) == ("two-node", "n1") else {}
        device(f"bmc-{node}", "fence_ipmilan", pcmk_host_list=node, **delay)
    if layout == "levels":
        device("dump", "fence_kdump", pcmk_host_list=" ".join(targets), timeout="3", pcmk_off_retries="1")
        for node in targets:
            for index, name in enumerate(("dump", f"bmc-{node}"), 1):
                level = {"id": f"{node}-{index}", "target": node, "index": str(index), "devices": name}
                ET.SubElement(child(root, "fencing-topology"), "fencing-level", level)


def _conf(layout: str, nodes: list[str]) -> str:
    entries = [
        section("node", [("name", node), ("nodeid", node[1:]), ("ring0_addr", node)]) for node in nodes
    ]
    net = section("net", [("host", "qnetd"), ("algorithm", "ffsplit")])
    devices = [section("device", [("model", "net"), ("votes", 1)], [net])] * (layout == "quorum-device")
    quorum = section("quorum", [("two_node", int(layout == "two-node"))], devices)
    return section("totem", [("token", TOKEN_MS)]) + section("nodelist", (), entries) + quorum


def observe(
    cib: ET.Element,
    service: str,
    working: list[StubInstance],
    began: float,
    unfenced: Mapping[str, list[StubInstance]],
) -> ObservedService:
    """The outcome as docs/how-to/audit.md defines it. working: the instances in the end.

    unfenced: for each node, the former instances on nodes that are cut off from it, and still have power.
    """
    configuration = CibConfiguration(cib)
    resource = configuration.resources()[service]
    parts, is_promotable = configuration.members(resource), "promotable" in configuration.meta(resource)
    instances = [instance for instance in working if instance.resource in parts]
    serving = [instance for instance in instances if instance.role == "promoted" or not is_promotable]
    places = [{instance.node for instance in serving if instance.resource == part} for part in parts]
    nodes = frozenset(set.union(*places))
    if not all(places):
        return ObservedService("down")
    # The other side may have stopped its instance in time, but this side cannot have waited for that.
    rivals = {
        rival.node
        for instance in serving
        for rival in unfenced.get(instance.node, ())
        if (rival.resource, rival.role) == (instance.resource, instance.role)
    }
    if len(nodes | rivals) > 1 and (is_promotable or resource.tag != "clone"):
        return ObservedService("at-risk", nodes | rivals)
    if all(instance.since < began for instance in instances):
        return ObservedService("unaffected", nodes)
    return ObservedService("recovers", nodes, max(instance.since for instance in serving) - began)


def differences(
    predictions: list[ServicePrediction], observed: Mapping[str, ObservedService]
) -> Iterator[tuple[str, str]]:
    """For each prediction that is not plainly right: its kind, and a description."""
    for predicted in predictions:
        actual, span = observed[predicted.id], predicted.outage
        facts = (
            f"{predicted.id}: predicted {predicted.outcome} {predicted.nodes} {span or ''}; found {actual}"
        )
        if predicted.outcome == "uncertain":
            yield "uncertain", facts
        elif predicted.outcome != actual.outcome:
            yield "wrong outcome", facts
        elif span and actual.outage is not None and not span.min <= actual.outage <= span.max:
            yield "outage out of range", facts
        elif len(predicted.nodes) != len(actual.nodes) or actual.nodes - {
            *predicted.nodes,
            *predicted.alternatives,
        }:
            yield "other nodes", facts
