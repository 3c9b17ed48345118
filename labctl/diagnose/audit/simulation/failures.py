"""The failures that the audit tries."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import combinations
from typing import Literal, get_args

from labctl.base.text import Text
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import score

FailureKind = Literal["node", "split", "monitor", "start", "stop", "fence-device", "quorum-device"]
KINDS: tuple[FailureKind, ...] = get_args(FailureKind)
MEMBERSHIP_KINDS: tuple[FailureKind, ...] = ("node", "split")
ALL_SPLITS = 6  # up to so many nodes; the number of splits doubles with each


@dataclass(frozen=True)
class InjectedFailure:
    """One failure of a node, the network, an operation or a device.

    nodes: the one that fails, those that are cut off, or the one on which the operation fails.
    instance: for an operation, the resource's name in the history; otherwise empty.
    is_cloned: the target has further instances.
    failover_node: an earlier failover has moved the services to this node; empty without one.
    """

    kind: FailureKind
    target: str
    nodes: tuple[str, ...] = ()
    instance: str = ""
    is_cloned: bool = False
    failover_node: str = ""

    @property
    def is_operation(self) -> bool:
        """Whether it is the failure of a resource's monitor, start or stop."""
        return bool(self.instance)

    @property
    def without_failover(self) -> InjectedFailure:
        """The same failure, with the services where they began."""
        return replace(self, failover_node="")

    @property
    def key(self) -> str:
        """The name of this failure in waivers and reports, e.g. monitor:web.

        A failed operation's key names the node only for a clone. So a waiver still fits a moved primitive.
        """
        if self.failover_node:  # the failure happens after the services have moved to this node
            return f"{self.without_failover.key}/failover:{self.failover_node}"
        if self.is_cloned:
            return f"{self.kind}:{self.target}@{self.nodes[0]}"
        return f"{self.kind}:{self.target}"

    def on_fail(self, baseline: Baseline, operation: str) -> str:
        """Return the on-fail setting for an operation of the failing resource.

        If none is configured, return Pacemaker's default for a cluster with fencing enabled.
        """
        cluster = baseline.cluster
        interval = 0
        if operation == "monitor":
            interval = baseline.cib.monitor_interval(self.nodes[0], self.instance)
        options = cluster.configuration.operation(cluster.element_of(self.target), operation, interval)
        return options.get("on-fail", "fence" if operation == "stop" else "restart")

    def clause(self, baseline: Baseline) -> Text:
        """Describe the failure in words that can follow "If"."""
        if self.failover_node:
            return Text(
                "{failure} after a failover to {node}",
                failure=self.without_failover.clause(baseline),
                node=baseline.cluster.short_name(self.failover_node),
            )
        # A split is described by both of its sides, unless it isolates one node of a larger cluster.
        if self.kind == "split" and (len(self.nodes) > 1 or len(baseline.members) == 2):
            other_nodes = baseline.members - set(self.nodes)
            first_side, second_side = sorted([sorted(self.nodes), sorted(other_nodes)])
            return Text(
                "the network separates {nodes} from {others}",
                nodes=_short_names(baseline, first_side),
                others=_short_names(baseline, second_side),
            )
        values = {"name": self.target, "nodes": _short_names(baseline, self.nodes)}
        clauses = {
            "node": Text("{nodes} loses power", **values),
            "split": Text("the network cuts off {nodes}", **values),
            "monitor": Text("{name} fails on {nodes}", **values),
            "start": Text("{name} cannot start again on {nodes}", **values),
            "stop": Text("{name} fails to stop on {nodes}", **values),
            "fence-device": Text("fence device {device} fails", device=self.target),
            "quorum-device": Text("the quorum device fails"),
        }
        return clauses[self.kind]


Failures = tuple[InjectedFailure, ...]
"""The failures of one scenario, which happen at the same moment."""


def scenario_key(failures: Failures) -> str:
    """Return the name of a scenario in waivers and reports."""
    return "+".join(sorted(failure.key for failure in failures))


def _short_names(baseline: Baseline, nodes: Iterable[str]) -> str:
    return ", ".join(baseline.cluster.short_name(node) for node in nodes)


def single_failures(baseline: Baseline) -> Iterator[InjectedFailure]:
    """Yield each failure that the cluster can have."""
    yield from membership_failures(baseline)
    yield from _operation_failures(baseline)
    if baseline.fencer.setup.enabled:
        for name in baseline.fencer.devices:
            yield InjectedFailure("fence-device", name)
    if baseline.quorum.has_device:
        yield InjectedFailure("quorum-device", baseline.quorum.conf.value("quorum.device.net", "host"))


def membership_failures(baseline: Baseline) -> Iterator[InjectedFailure]:
    """Yield the power loss of each online node, and then the network splits."""
    cluster = baseline.cluster
    for node in cluster.nodes.values():
        if node.online and node.name not in cluster.guest_providers:  # a guest fails with its resource
            yield InjectedFailure("node", node.name, (node.name,))
    ordered_members = [node for node in cluster.nodes if node in baseline.members]
    for nodes in _splits(ordered_members):
        yield InjectedFailure("split", ",".join(nodes), nodes)


def pairs(singles: Sequence[InjectedFailure]) -> Iterator[Failures]:
    """Yield the pairs of these failures that are worth simulating at the same moment."""
    for first, second in combinations(singles, 2):
        if first.kind == second.kind == "split":  # the audit simulates at most two sides
            continue
        has_same_nodes = first.nodes == second.nodes
        # Nothing else can fail on a node without power. Node failures come first in `singles`.
        if has_same_nodes and first.kind == "node":
            continue
        is_same_instance = has_same_nodes and first.is_operation and first.instance == second.instance
        if is_same_instance:  # one instance fails in only one way at a time
            continue
        yield first, second


def _splits(members: Sequence[str]) -> Iterator[tuple[str, ...]]:
    """Yield the smaller side of each network split: every node alone, then the larger groups."""
    count = len(members)
    if count < 2:
        return
    for node in members:
        yield (node,)
    for size in range(2, count // 2 + 1):
        if count > ALL_SPLITS:  # a large cluster has too many splits, so try only one of each size
            yield tuple(members[-size:])
        elif 2 * size == count:  # both halves describe the same split; take the one without the first node
            yield from combinations(members[1:], size)
        else:
            yield from combinations(members, size)


def _operation_failures(baseline: Baseline) -> Iterator[InjectedFailure]:
    """Yield a failed monitor, start and stop for each running instance of a resource."""
    cluster = baseline.cluster
    for resource in cluster.view.resources:
        name = primitive_of(resource.id)
        top = cluster.outermost(name)
        is_orphan = top not in cluster.elements
        # Fence devices and the connections to remote nodes have their own kinds of failure.
        if resource.fences or baseline.is_remote_node(name) or is_orphan:
            continue
        # Only a bundle's primitive has an element in the CIB. Pacemaker derives its containers and addresses.
        is_primitive_of_bundle = cluster.is_bundle(top) and name in cluster.elements
        is_cloned = cluster.is_clone(top) or is_primitive_of_bundle
        # In the operation history, only an instance of a unique clone keeps its number.
        instance = resource.id if cluster.is_unique(top) else name
        # The status may list an instance as running, although the simulation knows that it has failed.
        working_nodes = set(resource.nodes) & set(baseline.simulation.nodes(instance))
        for node in working_nodes:
            has_monitor = bool(baseline.cib.monitor_interval(node, instance))
            if has_monitor:
                yield InjectedFailure("monitor", name, (node,), instance, is_cloned)
            yield InjectedFailure("start", name, (node,), instance, is_cloned)
            yield InjectedFailure("stop", name, (node,), instance, is_cloned)


def next_failure_bans(baseline: Baseline, name: str, node: str) -> bool:
    """Tell whether one more failure of a resource on a node reaches its migration-threshold."""
    fail_count = 0
    for attribute, value in baseline.cluster.attributes(node).items():
        if attribute.startswith(f"fail-count-{name}#"):
            fail_count += score(value)
    threshold = baseline.cluster.numeric_meta(name, "migration-threshold", default=0)
    return threshold > 0 and fail_count + 1 >= threshold
