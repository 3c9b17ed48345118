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
from labctl.diagnose.checks.daemons import check_daemons
from labctl.diagnose.checks.failed_actions import FailureCauses
from labctl.diagnose.checks.guards import check_guards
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
    """Return every check's result, in a fixed order: node by node, then each cluster with its fencing.

    facts: what the probes found in each node. The checks of a node without an entry are skipped.
    stage: how far the lab was brought up. Later stages are skipped, except for a cluster that a user built.
    no_outside: why no external connectivity is expected; "" if the host has it and the probes tested it.
    storage: the state of the shared disks. None counts as a lab without shared disks.
    faults: the injected faults. The hint of a failure that they explain is the command that heals them.
    tolerated_units: systemd units that fail in every node on this host, and so are no problem.
    diagnoses: why resources are stopped, keyed by the node whose view of each cluster is most reliable.
    failure_causes: why actions have failed, with the same keys.
    intended: the standby and maintenance that an exercise has prepared, and that are no problem.
    """
    set_up = lab.cluster.enabled and stage != "nodes"  # whether labctl has set up a cluster
    # If it has not, only those clusters count whose corosync.conf was found on a machine.
    clusters = [roster for roster in rosters(lab, facts) if roster.found or set_up]
    results = _of_nodes(lab, facts, clusters, no_outside, tolerated_units, set_up=set_up)
    for roster in clusters:
        cluster_results = [
            corosync.check_quorum(roster, facts),
            cluster.check_dc(roster, facts),
            cluster.check_nodes_online(roster, set_up=set_up, intended=intended),
            settings.check_properties(roster, facts),
            *resources.check_all(roster, facts, diagnoses, failure_causes),
            *_fencing_results(lab, roster, facts),
        ]
        cluster_label = roster.name if len(clusters) > 1 else ""
        results += [
            result if result.node else replace(result, cluster=cluster_label) for result in cluster_results
        ]
    if lab.cluster.enabled:
        results += _skipped_outside_clusters(lab, clusters)
    else:  # in a lab with a cluster, the BMCs are among the fencing checks
        results += [bmc(lab, facts, node) for node in lab.nodes]
    results += [
        arbitration.check_qnetd(lab, facts, node) for node in lab.others if set_up and node.role == "qnetd"
    ]
    results += _storage_results(lab, facts, stage, storage)
    results = [_with_lab_option(causes.by_faults(result, faults), lab) for result in results]
    results = causes.with_root_causes(results)  # marks the failures that follow from another
    if any(node.is_plain for node in lab.members):
        return [_for_users_cluster(result, lab) for result in results]
    return results


def _for_users_cluster(result: CheckResult, lab: LabSpec) -> CheckResult:
    """Replace the hint `labctl up` if it would not help.

    Plain nodes run a user's own image, and `up` does not repair their cluster. The new hint is that of the
    root cause if it is usable, or else `result.look`, a command that shows more about the failure.
    """
    up = for_lab(lab.name, "labctl up")
    if result.hint != up or result.id in REPAIRED_ON_PLAIN_NODES:
        return result
    cause = result.cause
    if cause and cause.hint and (cause.hint != up or cause.id in REPAIRED_ON_PLAIN_NODES):
        return replace(result, hint=cause.hint)
    return replace(result, hint=result.look)


def _with_lab_option(result: CheckResult, lab: LabSpec) -> CheckResult:
    """Add --lab to a failed result's commands, which would otherwise address the default lab.

    They are `hint` and `look`. The latter shows more about the failure, by default a node's logs.
    """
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
    """Run the checks of the individual nodes. The results are ordered by check, and then by node.

    no_outside: why no external connectivity is expected, or "".
    tolerated_units: systemd units whose failure is no problem.
    set_up: labctl has set up a cluster.
    """
    results = [nodes.check_running(node, facts.get(node.name)) for node in lab.nodes]
    checks_by_node: dict[str, dict[str, OfNode]] = {}  # each node's check functions, by their ids
    for node in lab.nodes:
        roster = roster_of(clusters, node.name)
        machine_checks = _of_machine(
            lab, facts, node, roster, no_outside, tolerated_units=tolerated_units, set_up=set_up
        )
        cluster_checks = _of_cluster_node(lab, facts, node, clusters, set_up=set_up)
        checks_by_node[node.name] = machine_checks | cluster_checks
    ordered_check_ids = (*OF_MACHINE, *CLUSTER_OF_NODE)
    for check_id in ordered_check_ids:
        for node in lab.nodes:
            check = checks_by_node[node.name].get(check_id)
            node_facts = facts.get(node.name)
            if check is None:
                # A check that does not apply is reported only if the lab file makes the node a member.
                if node.is_member and lab.cluster.enabled:
                    results.append(skipped(check_id, node.name, _why_no_member(lab, clusters, node)))
            elif isinstance(node_facts, NodeFacts):
                results.append(check(node_facts))
            else:
                results.append(nodes.without_facts(check_id, node))
    return results


def _skipped_outside_clusters(lab: LabSpec, clusters: Sequence[Roster]) -> list[CheckResult]:
    """Return skipped results for the checks that need a cluster.

    These are the fencing checks of each member that is in no cluster and, if there is no cluster at all, the
    cluster-wide checks.
    """
    results = [
        skipped(check_id, node.name, _why_no_member(lab, clusters, node))
        for check_id in FENCING_OF_NODE
        for node in lab.members
        if roster_of(clusters, node.name) is None
    ]
    if not clusters:
        results += [skipped(check_id, None, _why_no_cluster(lab)) for check_id in CLUSTER_OF_LAB]
    return results


def _why_no_cluster(lab: LabSpec) -> str:
    if lab.is_plain:
        return Text("No cluster runs on these plain nodes yet.")
    return Text("The lab was started with --until nodes, so labctl has not set up a cluster.")


def _why_no_member(lab: LabSpec, clusters: Sequence[Roster], node: NodeSpec) -> str:
    """Why the checks of a member do not apply to a machine that the lab file describes as one."""
    if not clusters:
        return _why_no_cluster(lab)
    if roster_of(clusters, node.name):  # it is in a cluster, although not as a member
        return Text("{node} is a Pacemaker Remote node.", node=node.name)
    # Suggest the cluster that the lab file puts the node in, or else the first one.
    suggested = next(
        (cluster for cluster in clusters if cluster.lab.nodes[0].cluster == node.cluster), clusters[0]
    )
    add = ("pcs", "cluster", "node", "add", node.hostname, "--start", "--enable")
    return Text(
        "{node} is in no cluster. To add it: {command}",
        node=node.name,
        command=for_lab(lab.name, in_node(suggested.reference or suggested.lab.nodes[0].name, *add)),
    )


def _fencing_results(lab: LabSpec, roster: Roster, facts: Facts) -> list[CheckResult]:
    """Check a cluster's fencing, including the devices and the BMC of each node that is a lab machine."""
    # A guest node needs no device, because Pacemaker fences it by stopping its resource.
    fence_targets = [entry for entry in roster.entries if entry.machine and entry.kind != "guest"]
    return [
        fencing.check_enabled(roster, facts),
        *(fencing.check_devices(roster, facts, entry) for entry in fence_targets),
        fencing.check_devices_running(roster, facts),
        *fence_levels.check_all(roster, facts),
        *(bmc(lab, facts, lab.node(entry.machine)) for entry in fence_targets),
    ]


def _storage_results(
    lab: LabSpec, facts: Facts, stage: Stage, storage: StorageFacts | None
) -> list[CheckResult]:
    if lab.is_plain:
        return disks.skip_all(lab, Text("Plain nodes have no shared disks."))
    if stage in ("nodes", "cluster"):
        why = Text(
            "The lab was started with --until {stage}, so labctl has not set up shared disks.", stage=stage
        )
        return disks.skip_all(lab, why)
    if storage is None or storage.driver == "none":
        why = Text(
            "The lab has no shared disks: {reason}.",
            reason=storage.reason if storage else Text("storage was not examined"),
        )
        return disks.skip_all(lab, why)
    return disks.check_all(lab, facts, storage)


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
    """Return the checks that apply to every machine, by id. Each is a function of the machine's facts.

    roster: the machine's cluster, if it is in one.
    no_outside: why no external connectivity is expected, or "".
    tolerated_units: systemd units whose failure is no problem.
    set_up: labctl has set up a cluster.
    """
    return {
        "node.units": lambda node_facts: nodes.check_units(
            node, node_facts, resources.started_by(roster) if roster else (), tolerated_units
        ),
        "daemons": lambda node_facts: check_daemons(node, facts, node_facts, roster, set_up=set_up),
        "names.hostname": lambda node_facts: nodes.check_hostname(
            node, node_facts, roster.name_of(node.name) if roster else None, lab.nodes
        ),
        "names.resolve": partial(nodes.check_name_resolution, lab, node),
        "time.source": partial(nodes.time_source, lab, node),
        "time.agree": partial(nodes.time_agree, lab, facts, node),
        "disk.room": partial(nodes.disk_space, node),
        "network.addresses": partial(network.check_addresses, lab, node),
        "network.reachable": partial(network.check_reachable, facts, lab, node),
        "network.outside": lambda node_facts: network.check_outside(lab, node, node_facts, no_outside),
        "node.guards": partial(check_guards, node),
    }


def _of_cluster_node(
    lab: LabSpec, facts: Facts, node: NodeSpec, clusters: Sequence[Roster], *, set_up: bool
) -> dict[str, OfNode]:
    """Return the checks of corosync and pcs that apply to a machine, by id. Each is a function of its facts.

    set_up: labctl has set up a cluster.
    """
    roster = next(
        (cluster for cluster in clusters if any(member.machine == node.name for member in cluster.members)),
        None,
    )
    # `labs_own` says that labctl, and not a user, has built the machine's cluster: it still has the names
    # that `up` gave it. For a machine that is no member, this must hold for all clusters.
    relevant_clusters = [roster] if roster else clusters
    labs_own = set_up and all(cluster.is_as_described for cluster in relevant_clusters)
    checks: dict[str, OfNode] = {}
    if roster:
        checks |= {
            "corosync.links": partial(corosync.check_links, roster, facts, node, labs_own=labs_own),
            "corosync.members": partial(corosync.check_members, roster, facts, node),
            "corosync.internal-only": partial(corosync.internal_only, roster, node, labs_own=labs_own),
            "corosync.conf": lambda _: settings.corosync_conf(roster.lab, facts, node),
        }
    node_facts = facts.get(node.name)
    # If corosync.conf or an authkey is empty, the check corosync.conf reports only that.
    if isinstance(node_facts, NodeFacts) and node_facts.empty_files:
        peers = roster.lab.nodes if roster else ()  # there is no roster if every corosync.conf is empty
        checks["corosync.conf"] = partial(settings.check_empty_files, facts, node, peers, labs_own=labs_own)
    # These are the machines for which this machine's pcs must have tokens.
    if wanted_hosts := pcs.wanted_hosts(lab, roster, labs_own=labs_own):
        checks |= {
            "pcs.hosts": lambda answer: pcs.check_tokens(lab, node, answer, wanted_hosts),
            "pcs.reach": lambda answer: pcs.check_pcsd_reachable(lab, facts, node, answer, wanted_hosts),
        }
    return checks
