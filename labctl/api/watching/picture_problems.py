"""The problems that the picture of a lab shows, each in a sentence for a beginner. Pure: no I/O.

The page has only these. labctl.api.explanations.lab_diagnosis adds their causes for the commands.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from labctl.api.faults import FaultInfo
from labctl.api.watching.cluster_picture import IS_ONLINE, LiveCluster, LiveResource, Side
from labctl.base.text import Text, listed
from labctl.diagnose.checks.duplicates import duplicates_warning
from labctl.diagnose.checks.intended import Intent
from labctl.diagnose.ranking import RankedProblem, Urgency, ranked
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import PROMOTED


@dataclass(frozen=True)
class ProblemKind:
    """sentence: has {names} if it is about nodes, resources or links.  checks: those that fail with it."""

    urgency: Urgency
    sentence: Text
    checks: tuple[str, ...] = ()


OF_FENCING = ("nodes.online", "fencing.running", "bmc.answers", "fencing.devices")
# By code. Of equal urgencies, the earlier one comes first.
KINDS = {
    "twice": ProblemKind("data-at-risk", Text("{names}")),
    "split": ProblemKind(
        "recovery-blocked",
        Text("The cluster is split: its sides cannot reach each other ({names})."),
        ("corosync.members", "dc"),
    ),
    "fencing": ProblemKind(
        "recovery-blocked",
        Text("The cluster is fencing {names}. Resources move only after that."),
        OF_FENCING,
    ),
    "inquorate": ProblemKind(
        "recovery-blocked", Text("The cluster has no quorum: too few of its nodes are online."), ("quorum",)
    ),
    "unfenceable": ProblemKind(
        "recovery-blocked", Text("The cluster must fence {names}, but has no fence device."), OF_FENCING
    ),
    "unfenced": ProblemKind(
        "recovery-blocked",
        Text("The cluster has failed to fence {names}, so resources cannot move."),
        ("bmc.answers", "fencing.devices", "resources.failed", "resources.running", "nodes.online"),
    ),
    "unclean": ProblemKind(
        "recovery-blocked", Text("The cluster must fence {names} before resources can move."), OF_FENCING
    ),
    "unnoticed": ProblemKind(
        "recovery-blocked", Text("Powered off or frozen, but still online for the cluster: {names}.")
    ),
    "electing": ProblemKind(
        "recovery-blocked", Text("The cluster is electing a DC, the node that makes its decisions."), ("dc",)
    ),
    "failed": ProblemKind("service-down", Text("Failed or blocked: {names}."), ("resources.failed",)),
    "idle": ProblemKind("service-down", Text("Not running: {names}."), ("resources.running",)),
    "unpromoted": ProblemKind(
        "service-down", Text("Not promoted on any node: {names}."), ("resources.running",)
    ),
    "changing": ProblemKind(
        "service-down", Text("Not available until an action has finished: {names}."), ("resources.running",)
    ),
    "unreachable": ProblemKind(
        "service-down",
        Text("Running, but not listening on the service address: {names}."),
        ("resources.listening",),
    ),
    "stopped": ProblemKind(
        "service-down", Text("The cluster is configured, but Pacemaker is not running."), ("daemons", "dc")
    ),
    "starting": ProblemKind("service-down", Text("The cluster is starting."), ("dc", "quorum")),
    "failed-part": ProblemKind(
        "degraded", Text("A fence device or an instance has failed: {names}."), ("resources.failed",)
    ),
    "offline": ProblemKind("degraded", Text("The cluster works without {names}."), ("nodes.online",)),
    "pending": ProblemKind(
        "degraded", Text("Corosync runs on {names}, but Pacemaker is not ready there."), ("nodes.online",)
    ),
    "joining": ProblemKind(
        "degraded", Text("Corosync runs on {names}, but the cluster does not list it yet."), ("nodes.online",)
    ),
    "off": ProblemKind("degraded", Text("Powered off or frozen: {names}.")),
    "link": ProblemKind(
        "degraded",
        Text("Some nodes cannot reach each other over this Corosync link: {names}."),
        ("corosync.links",),
    ),
    "maintenance": ProblemKind(
        "degraded",
        Text("The cluster is in maintenance mode and does not act on failures."),
        ("nodes.online",),
    ),
    "unmanaged": ProblemKind(
        "degraded",
        Text("In maintenance: {names}. The cluster leaves the resources there alone."),
        ("nodes.online",),
    ),
    "standby": ProblemKind(
        "degraded", Text("In standby: {names}. Resources run only on the other nodes."), ("nodes.online",)
    ),
    "devices": ProblemKind(
        "degraded", Text("Fence devices that are not running: {names}."), ("fencing.running",)
    ),
    "silent": ProblemKind("degraded", Text("Waiting for an answer from {names}…")),
    "fault": ProblemKind("weakness", Text("A fault is active: {names}")),
    "unrepaired": ProblemKind(
        "weakness",
        Text("An action of {names} has failed. After the repair, run `pcs resource cleanup`."),
        ("resources.failed",),
    ),
    "recovered": ProblemKind(
        "past",
        Text("The cluster has recovered from a failure of {names}. To clear it, run `pcs resource cleanup`."),
        ("resources.failed",),
    ),
}


@dataclass(frozen=True)
class MachineStates:
    """off: also the frozen and missing ones.  silent: those that are on, but do not answer."""

    off: Sequence[str]
    silent: Sequence[str]
    with_corosync: Sequence[str]


def problems_in(
    clusters: Sequence[LiveCluster], machines: MachineStates, intended: Intent, faults: Sequence[FaultInfo]
) -> list[RankedProblem]:
    """List what is wrong with a running lab, the worst first. A node is named for its worst problem only."""
    problems = [
        *_about("off", nodes=machines.off),
        *_about("silent", nodes=machines.silent),
        *(_problem("fault", fault.arguments) for fault in faults),
    ]
    for cluster in clusters:
        for problem in _of_cluster(cluster, clusters, machines, intended):
            message = Text("{cluster}: {problem}", cluster=cluster.name, problem=problem.message)
            labelled = problem.model_copy(update={"message": message, "cluster": cluster.name})
            problems.append(labelled if len(clusters) > 1 else problem)
    problems.sort(key=lambda problem: list(KINDS).index(problem.code))
    worst_of_each_node = []
    named_nodes: set[str] = set()
    for problem in ranked(problems):
        if not (problem.nodes and named_nodes.issuperset(problem.nodes)):
            worst_of_each_node.append(problem)
        named_nodes.update(problem.nodes)
    return worst_of_each_node


def _problem(
    code: str, names: str = "", *, nodes: Sequence[str] = (), resources: Sequence[str] = ()
) -> RankedProblem:
    kind = KINDS[code]
    message = kind.sentence.with_values(names=names)
    return RankedProblem(
        urgency=kind.urgency, code=code, message=message, nodes=list(nodes), resources=list(resources)
    )


def _about(code: str, *, nodes: Sequence[str] = (), resources: Sequence[str] = ()) -> Iterator[RankedProblem]:
    """Yield the problem that these nodes or resources have, unless there are none."""
    nodes, resources = list(dict.fromkeys(nodes)), list(dict.fromkeys(resources))
    if nodes or resources:
        yield _problem(code, listed(nodes or resources), nodes=nodes, resources=resources)


def _of_cluster(
    cluster: LiveCluster, sites: Sequence[LiveCluster], machines: MachineStates, intended: Intent
) -> Iterator[RankedProblem]:
    """Yield one cluster's problems. sites: all clusters of the lab."""
    sides = [side for side in cluster.sides if side.phase == "formed"]
    if not sides:
        may_run_unseen = any(name in machines.silent for name in cluster.nodes)
        if cluster.sides:
            yield _problem("starting")
        elif cluster.configured and not may_run_unseen:
            yield _problem("stopped")
        return
    side = sides[0]
    if cluster.duplicates:
        twice = [duplicate.resource for duplicate in cluster.duplicates]
        yield _problem("twice", duplicates_warning(cluster.duplicates), resources=twice)
    if len(sides) > 1:
        cut_off = [name for other in sides[1:] for name in other.observers]
        names = " / ".join(", ".join(other.observers) for other in sides)
        split = _problem("split", names, nodes=cut_off)
        if not any(other.quorate for other in sides):
            message = Text("The cluster is split ({names}), and no side has quorum.", names=names)
            split = split.model_copy(update={"message": message})
        yield split
    if not side.quorate:
        yield _problem("inquorate")
    if not side.dc:
        yield _problem("electing")
    if side.maintenance:
        yield _problem("maintenance")
    yield from _of_fencing(cluster, side)
    yield from _of_members(cluster, side, machines, intended)
    yield from _of_links(cluster, side)
    yield from _of_resources(side, sites)
    yield from _about("unreachable", resources=cluster.unreachable)


def _members_in(side: Side, states: Collection[str], but: Collection[str] = ()) -> list[str]:
    return [name for name, state in side.nodes.items() if state in states and name not in but]


def _of_fencing(cluster: LiveCluster, side: Side) -> Iterator[RankedProblem]:
    """Yield the nodes for whose fencing the cluster waits.

    After a failed fencing, the cluster tries again and again. All these attempts are one problem.
    """
    unclean = _members_in(side, ["unclean"]) if side.fencing_enabled and side.dc else []
    last_result = {action.target: action.status for action in side.fencing if action.status != "pending"}
    unfenced = [name for name in unclean if last_result.get(name) == "failed"]
    actions = [action for other in cluster.sides for action in other.fencing]
    pending = [action.target for action in actions if action.status == "pending"]
    yield from _about("fencing", nodes=[name for name in pending if name not in unfenced])
    if not any(resource.fence_device for resource in side.resources):
        yield from _about("unfenceable", nodes=unclean)
    if unfenced:
        devices = {resource.id for resource in side.resources if resource.fence_device}
        failed_devices = sorted(devices.intersection(failure.resource for failure in side.failures))
        yield _problem("unfenced", listed(unfenced), nodes=unfenced, resources=failed_devices)
    yield from _about("unclean", nodes=unclean)


def _of_members(
    cluster: LiveCluster, side: Side, machines: MachineStates, intended: Intent
) -> Iterator[RankedProblem]:
    unlisted = [name for name in cluster.nodes if name not in side.nodes and name not in machines.off]
    yield from _about(
        "unnoticed", nodes=[name for name in _members_in(side, IS_ONLINE) if name in machines.off]
    )
    yield from _about("offline", nodes=_members_in(side, ["offline", "unclean"]))
    yield from _about("pending", nodes=_members_in(side, ["pending"]))
    yield from _about("joining", nodes=[name for name in unlisted if name in machines.with_corosync])
    yield from _about("unmanaged", nodes=_members_in(side, ["maintenance"], but=intended.maintenance))
    yield from _about("standby", nodes=_members_in(side, ["standby"], but=intended.standby))


def _of_links(cluster: LiveCluster, side: Side) -> Iterator[RankedProblem]:
    """Yield the links that are down between nodes that are online. Any other node has its own problem.

    Both ends notice a broken link. If only one reports it, the other one may have lost power.
    """
    online = set(_members_in(side, IS_ONLINE))
    down = [
        (link, node, peer) for link in cluster.links for node, peer in link.down if {node, peer} <= online
    ]
    reporters = {node for _, node, _ in down}
    yield from _about("silent", nodes=[peer for _, _, peer in down if peer not in reporters])
    broken = dict.fromkeys(link.network or str(link.number) for link, _, peer in down if peer in reporters)
    if broken:
        yield _problem("link", ", ".join(broken))


def _of_resources(side: Side, sites: Sequence[LiveCluster]) -> Iterator[RankedProblem]:
    """Yield the resources that are down, or have failed. Of several sites, only one has to run a resource."""
    everywhere = [resource for site in sites for first in site.sides[:1] for resource in first.resources]
    active = {resource.id for resource in everywhere if resource.nodes}
    working = {resource.id for resource in everywhere if resource.nodes and not _has_failed(resource)}
    promoted = {resource.id for resource in everywhere if resource.role in PROMOTED}
    with_failure = {primitive_of(failure.resource) for failure in side.failures}

    ids_by_code: dict[str, list[str]] = {}
    for resource in side.resources:
        is_idle = not resource.disabled and resource.id not in active
        if _has_failed(resource) or (is_idle and primitive_of(resource.id) in with_failure):
            is_down = resource.id not in working or resource.role in PROMOTED
            code = "failed" if is_down and not resource.fence_device else "failed-part"
        elif is_idle:
            code = "devices" if resource.fence_device else "idle"
        else:
            continue
        ids_by_code.setdefault(code, []).append(resource.id)
    ids_by_code["unpromoted"] = [name for name in side.unpromoted if name not in promoted]
    ids_by_code["changing"] = side.changing

    # The other failed actions are over. But after a failed start, the resource stays off that node.
    still_wrong = {primitive_of(name) for ids in ids_by_code.values() for name in ids}
    for failure in side.failures:
        if (name := primitive_of(failure.resource)) not in still_wrong:
            code = "recovered" if failure.task in ("monitor", "asyncmon") else "unrepaired"
            ids_by_code.setdefault(code, []).append(name)
    for code, ids in ids_by_code.items():
        yield from _about(code, resources=ids)


def _has_failed(resource: LiveResource) -> bool:
    return resource.failed or resource.blocked
