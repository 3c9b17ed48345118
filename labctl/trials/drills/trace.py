"""Parses and evaluates the traces that nodes record during a drill (labctl/guest/scripts/drill_watch.py)."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import combinations
from typing import Any

from labctl.base.deadline import scaled
from labctl.base.result_model import Result, internal
from labctl.trials.drills.takeover import TakeoverRule
from labctl.trials.drills.watchlist import resource_of

FRESH_SECONDS = 3.0  # a node whose trace is older is off or frozen


@dataclass(frozen=True)
class ActivePeriod:
    """A period in which a node ran a resource, from the first to the last sample that detected it."""

    resource: str
    node: str
    begin: float
    end: float


@dataclass(frozen=True)
class TracedView:
    """The cluster state on one node, with short node names. It is valid until the next TracedView.

    answers: whether Pacemaker responded.
    unclean: the nodes that await fencing.
    started: the nodes of each key (labctl.trials.drills.watchlist), one per instance.
    failing: the nodes on which each resource has failed and is not stopped yet.
    fenced: (target, time) of each successful fencing.
    before: the last time at which the previous view is known to have been true.
    """

    at: float
    node: str
    answers: bool = False
    dc: str = ""
    quorate: bool = False
    healthy: frozenset[str] = frozenset()
    unclean: frozenset[str] = frozenset()
    started: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    failed: frozenset[str] = frozenset()
    fenced: frozenset[tuple[str, str]] = frozenset()
    before: float = 0.0
    failing: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    def working(self, key: str) -> list[str]:
        """Return the healthy nodes that run the key without a failure, one per instance."""
        failing = self.failing.get(resource_of(key), ())
        return [node for node in self.started.get(key, ()) if node in self.healthy and node not in failing]


@dataclass(frozen=True)
class NodeTrace:
    """One node's trace.

    updated: when the node last wrote it.
    asked: when it was read.
    timeout_factor: the engine's.
    """

    node: str
    updated: float = 0.0
    asked: float = 0.0
    periods: tuple[ActivePeriod, ...] = ()
    views: tuple[TracedView, ...] = ()
    timeout_factor: float = 1.0

    @property
    def view(self) -> TracedView | None:
        """The latest cluster state; None if the trace is stale."""
        is_fresh = self.asked - self.updated < scaled(FRESH_SECONDS, self)
        return self.views[-1] if self.views and is_fresh else None


def quorate(traces: Iterable[NodeTrace]) -> list[TracedView]:
    """Return the current views of the nodes that have quorum."""
    return [trace.view for trace in traces if trace.view and trace.view.quorate]


def parse(
    node: str, text: str, names: Mapping[str, str], *, asked: float = 0.0, timeout_factor: float = 1.0
) -> NodeTrace:
    """Parse a trace, ignoring an incomplete last line.

    names: Pacemaker's name of each traced node to its machine. Other nodes do not count for the health.
    """
    head, *lines = text.split("\n")
    updated = float(head or 0)
    since: dict[str, float] = {}
    periods: list[ActivePeriod] = []
    views: list[TracedView] = []
    for line in lines[:-1]:
        data = json.loads(line)
        if "runs" not in data:
            views.append(_view(node, data, names))
            continue
        ended = set(since) - set(data["runs"])
        periods += [
            ActivePeriod(resource, node, since.pop(resource), data["before"]) for resource in sorted(ended)
        ]
        for resource in data["runs"]:
            since.setdefault(resource, data["at"])
    periods += [ActivePeriod(resource, node, begin, updated) for resource, begin in since.items()]
    return NodeTrace(node, updated, asked, tuple(periods), tuple(views), timeout_factor)


def _view(node: str, data: Mapping[str, Any], names: Mapping[str, str]) -> TracedView:
    seen, before = data["view"], data.get("before", data["at"])
    if seen is None:
        return TracedView(data["at"], node, before=before)

    def short(name: str) -> str:
        return names.get(name, name)

    return TracedView(
        at=data["at"],
        node=node,
        answers=True,
        dc=short(seen["dc"]),
        quorate=seen["quorate"],
        healthy=frozenset(names[name] for name in seen["healthy"] if name in names),
        unclean=frozenset(map(short, seen["unclean"])),
        started={name: tuple(map(short, nodes)) for name, nodes in seen["started"].items()},
        failing={name: tuple(map(short, nodes)) for name, nodes in seen.get("failing", {}).items()},
        failed=frozenset(seen["failed"]),
        fenced=frozenset((short(target), when) for target, when in seen["fenced"]),
        before=before,
    )


class ResourceOverlap(Result):
    """A resource that was active on two nodes at the same time."""

    resource: str
    nodes: list[str]
    seconds: float
    at: float = internal(0.0)  # when it began


def overlaps(periods: Iterable[ActivePeriod], *, clock_skew: float = 0.0) -> list[ResourceOverlap]:
    """Return all periods in which a resource was active on two nodes.

    clock_skew: the possible difference between the nodes' clocks in seconds; 0 for containers.
    """
    found = []
    by_resource: dict[str, list[ActivePeriod]] = {}
    for period in periods:
        by_resource.setdefault(period.resource, []).append(period)
    for resource, of_resource in by_resource.items():
        for earlier, other in combinations(sorted(of_resource, key=lambda period: period.begin), 2):
            both = min(earlier.end, other.end) - max(earlier.begin, other.begin)
            if earlier.node != other.node and both > clock_skew:
                found.append(
                    ResourceOverlap(
                        resource=resource, nodes=[earlier.node, other.node], seconds=both, at=other.begin
                    )
                )
    return sorted(found, key=lambda overlap: overlap.at)


def is_healthy(traces: Sequence[NodeTrace], running: Iterable[str] = (), *, since: float = 0.0) -> bool:
    """Whether all nodes agree on one quorate cluster that includes them all and runs these resources.

    running: one entry per instance, so a clone is listed several times.
    since: every trace must be newer than this time.
    """
    everyone = frozenset(trace.node for trace in traces)
    wanted = Counter(running)
    coordinators = set()
    for trace in traces:
        view = trace.view
        if view is None or trace.updated < since:
            return False
        if not (view.quorate and view.dc) or view.healthy != everyone:
            return False
        if not all(len(view.started.get(name, ())) >= count for name, count in wanted.items()):
            return False
        coordinators.add(view.dc)
    return len(coordinators) == 1


def recovered(traces: Sequence[NodeTrace], service: str, since: float, instances: int = 1) -> bool:
    """Whether, after `since`, the cluster lost a node, finished fencing, and ran the service.

    instances: how many it had. Those of a promoted role count as far as the remaining nodes have candidates.
    """
    everyone = frozenset(trace.node for trace in traces)

    def count(view: TracedView, key: str) -> int:
        return len(view.working(key))

    return any(
        view.healthy != everyone
        and not view.unclean
        and count(view, service) >= max(1, min(instances, count(view, resource_of(service))))
        for trace in traces
        for view in trace.views
        if view.at >= since and view.quorate
    )


def serving_nodes(traces: Sequence[NodeTrace], parts: Sequence[str], rule: TakeoverRule) -> tuple[str, ...]:
    """Return the nodes that run a service now, in a quorate partition and where the rule allows it.

    parts: the keys of its resources. All must run; the first says where the service is.
    """
    everyone = frozenset(trace.node for trace in traces)
    nodes: set[str] = set()
    for view in quorate(traces):
        # A side that has not noticed a split, or not fenced the other side, may be about to be fenced.
        is_undecided = bool(rule.sides) and (view.healthy == everyone or bool(view.unclean))
        places = [set(view.working(key)).difference(rule.vacated) for key in parts]
        if all(places) and not is_undecided:
            nodes |= places[0]
    return tuple(sorted(nodes))
