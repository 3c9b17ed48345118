"""All checks of `labctl validate`, as a pure function from facts to results."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Literal

from labctl.checks import arbitration, cluster, disks, fencing, network, nodes, resources, settings
from labctl.checks.result import CheckResult, skipped
from labctl.description.model import Lab, NodeSpec
from labctl.paths import for_lab
from labctl.probe.facts import Facts, NodeFacts, StorageFacts
from labctl.text import Text

Stage = Literal["nodes", "cluster", "storage", "all"]
OfNode = Callable[[NodeSpec, NodeFacts], CheckResult]

OF_MEMBER = ("corosync.links", "corosync.members", "corosync.internal-only", "corosync.conf")
CLUSTER_OF_NODE = (*OF_MEMBER, "pcs.hosts", "pcs.reach")
CLUSTER_OF_LAB = (
    "quorum", "dc", "nodes.online", "cluster.properties", *resources.OF_LAB,
    "fencing.enabled", "fencing.running",
)  # fmt: skip
FENCING_OF_NODE = ("fencing.devices", "bmc.answers")


def validate(
    lab: Lab,
    facts: Facts,
    *,
    stage: Stage = "all",
    no_outside: str = Text("external connectivity was not tested"),
    storage: StorageFacts | None = None,
) -> list[CheckResult]:
    """Every check's result, in a fixed order: node by node, then each cluster with its fencing.

    facts: of labctl.probe.gather.gather; a lab's node without an entry is skipped.
    stage: how far the lab was brought up; what comes later is skipped with that reason.
    storage: of labctl.lab.storage.look; None counts as a lab without shared disks.
    no_outside: why the host itself has no outbound connectivity; "" when it has and the probe asked for it.
    """
    return [_addressed(result, lab) for result in _every(lab, facts, stage, no_outside, storage)]


def _addressed(result: CheckResult, lab: Lab) -> CheckResult:
    """The result with --lab added to its hint, which would otherwise address the default lab."""
    return replace(result, hint=for_lab(lab.name, result.hint)) if result.hint else result


def _every(
    lab: Lab, facts: Facts, stage: Stage, no_outside: str, storage: StorageFacts | None
) -> list[CheckResult]:
    results = [nodes.running(node, facts.get(node.name)) for node in lab.nodes]
    for name, check in _of_node(lab, facts, stage, no_outside).items():
        asked = lab.members if name in OF_MEMBER else lab.nodes
        results += [_apply(name, check, node, facts) for node in asked]
    if stage == "nodes":
        why = Text("The lab was started with --until nodes, so labctl has not set up a cluster.")
        of_node = [*CLUSTER_OF_NODE, *FENCING_OF_NODE]
        results += [skipped(name, node.name, why) for name in of_node for node in lab.members]
        results += [skipped(name, None, why) for name in CLUSTER_OF_LAB]
        return results + _storage(lab, facts, stage, storage)
    several = len(lab.clusters) > 1
    for one in lab.clusters:
        name = one.cluster.name if several else ""
        results += [result if result.node else replace(result, cluster=name) for result in _of(one, facts)]
    results += [arbitration.qnetd(lab, facts, node) for node in lab.others if node.role == "qnetd"]
    return results + _storage(lab, facts, stage, storage)


def _of(lab: Lab, facts: Facts) -> list[CheckResult]:
    """The cluster-wide checks. lab: the view of one cluster."""
    return [
        cluster.quorum(lab, facts),
        cluster.coordinator(lab, facts),
        cluster.online(lab, facts),
        settings.properties(lab, facts),
        *resources.every(lab, facts),
        fencing.enabled(lab, facts),
        *(fencing.devices(lab, facts, node) for node in lab.nodes),
        fencing.running(lab, facts),
        *(fencing.bmc(lab, facts, node) for node in lab.nodes),
    ]


def _storage(lab: Lab, facts: Facts, stage: Stage, storage: StorageFacts | None) -> list[CheckResult]:
    if stage in ("nodes", "cluster"):
        why = Text(
            "The lab was started with --until {stage}, so labctl has not set up shared disks.", stage=stage
        )
        return disks.none(lab, why)
    if storage is None or storage.driver == "none":
        why = Text(
            "The lab has no shared disks: {reason}.",
            reason=storage.reason if storage else Text("storage was not examined"),
        )
        return disks.none(lab, why)
    return disks.every(lab, facts, storage)


def _of_node(lab: Lab, facts: Facts, stage: Stage, no_outside: str) -> dict[str, OfNode]:
    """Check id → the check of one node that answered its probe."""
    with_cluster = stage != "nodes"
    found: dict[str, OfNode] = {
        "node.units": lambda node, own: nodes.units(node, own, _of_cluster(lab, facts, node, own)),
        "daemons": lambda node, own: nodes.daemons(node, own, cluster=with_cluster),
        "names.hostname": nodes.hostname,
        "names.resolve": lambda node, own: nodes.resolve(lab, node, own),
        "time.source": lambda node, own: nodes.time_source(lab, node, own),
        "time.agree": lambda node, own: nodes.time_agree(lab, facts, node, own),
        "disk.room": nodes.disk_space,
        "network.addresses": lambda node, own: network.addresses(lab, node, own),
        "network.reachable": lambda node, own: network.reachable(facts, lab, node, own),
        "network.outside": lambda node, own: network.outside(lab, node, own, no_outside),
    }
    if with_cluster:
        found |= {
            "corosync.links": lambda node, own: network.links(lab.cluster_of(node), facts, node, own),
            "corosync.members": lambda node, own: network.members(lab.cluster_of(node), node, own),
            "corosync.internal-only": lambda node, own: network.internal_only(lab, node, own),
            "corosync.conf": lambda node, _: settings.corosync_conf(lab.cluster_of(node), facts, node),
            "pcs.hosts": lambda node, own: cluster.pcs_hosts(lab, node, own),
            "pcs.reach": lambda node, own: cluster.pcs_reach(lab, facts, node, own),
        }
    return found


def _of_cluster(lab: Lab, facts: Facts, node: NodeSpec, own: NodeFacts) -> frozenset[str]:
    """The units that the node's cluster starts; looked for only where one has failed."""
    if not (node.is_member and own.failed_units):
        return frozenset()
    return resources.started_by(lab.cluster_of(node), facts)


def _apply(name: str, check: OfNode, node: NodeSpec, facts: Facts) -> CheckResult:
    own = facts.get(node.name)
    if isinstance(own, NodeFacts):
        return check(node, own)
    return skipped(
        name,
        node.name,
        Text("No data was collected from {node}; see the result of check `node.running`.", node=node.name),
    )
