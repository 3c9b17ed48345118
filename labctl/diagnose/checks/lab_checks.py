"""All checks of `labctl validate`, as a pure function from facts to results."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Literal

from labctl.base.paths import for_lab
from labctl.base.text import Text
from labctl.diagnose.checks import (
    arbitration,
    causes,
    cluster,
    corosync,
    disks,
    fence_levels,
    fencing,
    network,
    nodes,
    pcs,
    resources,
    settings,
)
from labctl.diagnose.checks.bmc import bmc
from labctl.diagnose.checks.daemons import daemons
from labctl.diagnose.checks.failed_actions import FailureCauses
from labctl.diagnose.checks.guards import guards
from labctl.diagnose.checks.intended import NO_INTENT, Intent
from labctl.diagnose.checks.obstacles import Diagnoses
from labctl.diagnose.checks.result import CheckResult, in_node, skipped
from labctl.diagnose.checks.roster import Roster, roster_of, rosters
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.facts import Facts, NodeFacts, StorageFacts

Stage = Literal["nodes", "cluster", "storage", "all"]
OfNode = Callable[[NodeFacts], CheckResult]

OF_MACHINE = (
    "node.units", "daemons", "names.hostname", "names.resolve", "time.source", "time.agree", "disk.room",
    "network.addresses", "network.reachable", "network.outside", "node.guards",
)  # fmt: skip
OF_MEMBER = ("corosync.links", "corosync.members", "corosync.internal-only", "corosync.conf")
CLUSTER_OF_NODE = (*OF_MEMBER, "pcs.hosts", "pcs.reach")
CLUSTER_OF_LAB = (
    "quorum", "dc", "nodes.online", "cluster.properties", *resources.OF_LAB,
    "fencing.enabled", "fencing.running", *fence_levels.OF_LAB,
)  # fmt: skip
FENCING_OF_NODE = ("fencing.devices", "bmc.answers")
REPAIRED_ON_PLAIN_NODES = ("node.running", "names.resolve")  # of the checks whose hint is `up`


def validate(
    lab: LabSpec,
    facts: Facts,
    *,
    stage: Stage = "all",
    no_outside: str = Text("external connectivity was not tested"),
    storage: StorageFacts | None = None,
    faults: Sequence[causes.Injected] = (),
    tolerated_units: Collection[str] = (),
    diagnoses: Mapping[str, Diagnoses] = {},
    failure_causes: Mapping[str, FailureCauses] = {},
    intended: Intent = NO_INTENT,
) -> list[CheckResult]:
    """Every check's result, in a fixed order: node by node, then each cluster with its fencing.

    facts: of labctl.diagnose.gather; a lab's node without an entry is skipped.
    stage: how far the lab was brought up; what comes later is skipped, except a cluster that a user built.
    storage: of labctl.lab.storage.look; None counts as a lab without shared disks.
    no_outside: why the host itself has no outbound connectivity; "" when it has and the probe asked for it.
    tolerated_units: see labctl.diagnose.checks.nodes.units.
    diagnoses, failure_causes: of labctl.diagnose.diagnosis, by each cluster's reference node. Without them,
    a stopped resource has no reason, and a failed action only its result.
    """
    set_up = lab.cluster.enabled and stage != "nodes"
    clusters = [roster for roster in rosters(lab, facts) if roster.found or set_up]
    results = _of_nodes(lab, facts, clusters, no_outside, tolerated_units, set_up=set_up)
    for roster in clusters:
        of_cluster = [
            corosync.quorum(roster, facts),
            cluster.coordinator(roster, facts),
            cluster.online(roster, set_up=set_up, intended=intended),
            settings.properties(roster, facts),
            *resources.every(roster, facts, diagnoses, failure_causes),
            *_fencing(lab, roster, facts),
        ]
        name = roster.name if len(clusters) > 1 else ""
        results += [result if result.node else replace(result, cluster=name) for result in of_cluster]
    if lab.cluster.enabled:
        results += _skipped_outside_clusters(lab, clusters)
    else:
        results += [bmc(lab, facts, node) for node in lab.nodes]
    results += [arbitration.qnetd(lab, facts, node) for node in lab.others if set_up and node.role == "qnetd"]
    results += _storage(lab, facts, stage, storage)
    results = causes.linked([_addressed(causes.by_faults(result, faults), lab) for result in results])
    if any(node.is_plain for node in lab.members):
        return [_for_users_cluster(result, lab) for result in results]
    return results


def _for_users_cluster(result: CheckResult, lab: LabSpec) -> CheckResult:
    """On plain nodes, `up` repairs only the machines. Replace it in the hint of any other failure.

    The hint of the root cause takes its place, or else the command that shows more.
    """
    up = for_lab(lab.name, "labctl up")
    if result.hint != up:
        return result
    for failure in (result, result.cause):
        if failure and failure.hint and (failure.hint != up or failure.id in REPAIRED_ON_PLAIN_NODES):
            return replace(result, hint=failure.hint)
    return replace(result, hint=result.look)


def _addressed(result: CheckResult, lab: LabSpec) -> CheckResult:
    """The result with --lab added to its commands, which would otherwise address the default lab."""
    if not result.failed:
        return result
    look = result.look or f"labctl logs {result.node or lab.nodes[0].name}"
    return replace(result, hint=for_lab(lab.name, result.hint), look=for_lab(lab.name, look))


def _of_nodes(
    lab: LabSpec,
    facts: Facts,
    clusters: Sequence[Roster],
    no_outside: str,
    tolerated_units: Collection[str],
    *,
    set_up: bool,
) -> list[CheckResult]:
    """set_up: labctl has set up a cluster. A lab that is to have none gets no results about one."""
    results = [nodes.running(node, facts.get(node.name)) for node in lab.nodes]
    checks = {
        node.name: _of_machine(
            lab,
            facts,
            node,
            roster_of(clusters, node.name),
            no_outside,
            tolerated_units=tolerated_units,
            set_up=set_up,
        )
        | _of_cluster_node(lab, facts, node, clusters, set_up=set_up)
        for node in lab.nodes
    }
    for name in (*OF_MACHINE, *CLUSTER_OF_NODE):
        for node in lab.nodes:
            if check := checks[node.name].get(name):
                answer = facts.get(node.name)
                results.append(
                    check(answer) if isinstance(answer, NodeFacts) else nodes.without_facts(name, node)
                )
            elif node.is_member and lab.cluster.enabled:
                results.append(skipped(name, node.name, _outside(lab, clusters, node)))
    return results


def _skipped_outside_clusters(lab: LabSpec, clusters: Sequence[Roster]) -> list[CheckResult]:
    """The fencing checks of the members in no cluster, and the checks of a cluster if there is none."""
    results = [
        skipped(name, node.name, _outside(lab, clusters, node))
        for name in FENCING_OF_NODE
        for node in lab.members
        if roster_of(clusters, node.name) is None
    ]
    if not clusters:
        results += [skipped(name, None, _why_no_cluster(lab)) for name in CLUSTER_OF_LAB]
    return results


def _why_no_cluster(lab: LabSpec) -> str:
    if lab.is_plain:
        return Text("No cluster runs on these plain nodes yet.")
    return Text("The lab was started with --until nodes, so labctl has not set up a cluster.")


def _outside(lab: LabSpec, clusters: Sequence[Roster], node: NodeSpec) -> str:
    """Why the checks of a member do not apply to a machine that the lab file describes as one."""
    if not clusters:
        return _why_no_cluster(lab)
    if roster_of(clusters, node.name):
        return Text("{node} is a Pacemaker Remote node.", node=node.name)
    near = next(
        (cluster for cluster in clusters if cluster.lab.nodes[0].cluster == node.cluster), clusters[0]
    )
    add = ("pcs", "cluster", "node", "add", node.hostname, "--start", "--enable")
    return Text(
        "{node} is in no cluster. To add it: {command}",
        node=node.name,
        command=for_lab(lab.name, in_node(near.reference or near.lab.nodes[0].name, *add)),
    )


def _fencing(lab: LabSpec, roster: Roster, facts: Facts) -> list[CheckResult]:
    fenced = [entry for entry in roster.entries if entry.machine and entry.kind != "guest"]
    return [
        fencing.enabled(roster, facts),
        *(fencing.devices(roster, facts, entry) for entry in fenced),
        fencing.running(roster, facts),
        *fence_levels.every(roster, facts),
        *(bmc(lab, facts, lab.node(entry.machine)) for entry in fenced),
    ]


def _storage(lab: LabSpec, facts: Facts, stage: Stage, storage: StorageFacts | None) -> list[CheckResult]:
    if lab.is_plain:
        return disks.none(lab, Text("Plain nodes have no shared disks."))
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


def _of_machine(
    lab: LabSpec,
    facts: Facts,
    node: NodeSpec,
    roster: Roster | None,
    no_outside: str,
    *,
    tolerated_units: Collection[str],
    set_up: bool,
) -> dict[str, OfNode]:
    """Check id → the check of a machine that answered its probe. roster: the machine's cluster."""
    return {
        "node.units": lambda answer: nodes.units(
            node, answer, resources.started_by(roster) if roster else (), tolerated_units
        ),
        "daemons": lambda answer: daemons(node, facts, answer, roster, set_up=set_up),
        "names.hostname": lambda answer: nodes.hostname(
            node, answer, roster.name_of(node.name) if roster else None, lab.nodes
        ),
        "names.resolve": partial(nodes.resolve, lab, node),
        "time.source": partial(nodes.time_source, lab, node),
        "time.agree": partial(nodes.time_agree, lab, facts, node),
        "disk.room": partial(nodes.disk_space, node),
        "network.addresses": partial(network.addresses, lab, node),
        "network.reachable": partial(network.reachable, facts, lab, node),
        "network.outside": lambda answer: network.outside(lab, node, answer, no_outside),
        "node.guards": partial(guards, node),
    }


def _of_cluster_node(
    lab: LabSpec, facts: Facts, node: NodeSpec, clusters: Sequence[Roster], *, set_up: bool
) -> dict[str, OfNode]:
    """The same for the checks of corosync and pcs that apply to the machine."""
    roster = next(
        (cluster for cluster in clusters if any(member.machine == node.name for member in cluster.members)),
        None,
    )
    labs_own = set_up and all(cluster.is_as_described for cluster in ([roster] if roster else clusters))
    found: dict[str, OfNode] = {}
    if roster:
        found |= {
            "corosync.links": partial(corosync.links, roster, facts, node, labs_own=labs_own),
            "corosync.members": partial(corosync.members, roster, facts, node),
            "corosync.internal-only": partial(corosync.internal_only, roster, node, labs_own=labs_own),
            "corosync.conf": lambda _: settings.corosync_conf(roster.lab, facts, node),
        }
    if isinstance(node_facts := facts.get(node.name), NodeFacts) and node_facts.empty_files:
        peers = roster.lab.nodes if roster else ()  # there is no roster if every corosync.conf is empty
        found["corosync.conf"] = partial(settings.emptied, facts, node, peers, labs_own=labs_own)
    if wanted := pcs.wanted_hosts(lab, roster, labs_own=labs_own):
        found |= {
            "pcs.hosts": lambda answer: pcs.hosts(lab, node, answer, wanted),
            "pcs.reach": lambda answer: pcs.reach(lab, facts, node, answer, wanted),
        }
    return found
