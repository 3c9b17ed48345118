"""What the nodes wrote down during a drill (labctl/guest/scripts/drill_watch.py), with types: pure."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import combinations
from typing import Any

FRESH_SECONDS = 3.0  # at pace 1; a node that has not looked for so long is off, or hangs


@dataclass(frozen=True)
class ActivePeriod:
    """A time in which a node ran a resource: from the first look that found it to the last."""

    resource: str
    node: str
    begin: float
    end: float


@dataclass(frozen=True)
class View:
    """What a node's Pacemaker said, in the nodes' short names; it holds until the next one.

    answers: False for a Pacemaker that does not.  unclean: who must be fenced before anything else.
    started: where each resource runs.  fenced: (target, when) of fencing that succeeded.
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


@dataclass(frozen=True)
class NodeTrace:
    """One node's record.

    looked: when it last wrote something.  asked: when we read it.  pace: see labctl.engine.base.Engine.
    """

    node: str
    updated: float = 0.0
    asked: float = 0.0
    periods: tuple[ActivePeriod, ...] = ()
    views: tuple[View, ...] = ()
    pace: float = 1.0

    @property
    def view(self) -> View | None:
        """How it saw the cluster when we asked; None for a node that did not look."""
        is_fresh = self.asked - self.updated < FRESH_SECONDS * self.pace
        return self.views[-1] if self.views and is_fresh else None


def quorate(traces: Iterable[NodeTrace]) -> list[View]:
    """What the nodes with quorum see."""
    return [each.view for each in traces if each.view and each.view.quorate]


def parse(
    node: str, text: str, names: Mapping[str, str], *, asked: float = 0.0, pace: float = 1.0
) -> NodeTrace:
    """names: from Pacemaker's names of nodes to the lab's. A line that is still being written is left out."""
    head, *lines = text.split("\n")
    updated = float(head or 0)
    since: dict[str, float] = {}
    periods: list[ActivePeriod] = []
    views: list[View] = []
    for line in lines[:-1]:
        told = json.loads(line)
        if "runs" not in told:
            views.append(_view(node, told, names))
            continue
        ended = set(since) - set(told["runs"])
        periods += [
            ActivePeriod(resource, node, since.pop(resource), told["before"]) for resource in sorted(ended)
        ]
        for resource in told["runs"]:
            since.setdefault(resource, told["at"])
    periods += [ActivePeriod(resource, node, begin, updated) for resource, begin in since.items()]
    return NodeTrace(node, updated, asked, tuple(periods), tuple(views), pace)


def _view(node: str, told: Mapping[str, Any], names: Mapping[str, str]) -> View:
    seen = told["view"]
    if seen is None:
        return View(told["at"], node)

    def short(name: str) -> str:
        return names.get(name, name)

    return View(
        at=told["at"],
        node=node,
        answers=True,
        dc=short(seen["dc"]),
        quorate=seen["quorate"],
        healthy=frozenset(map(short, seen["healthy"])),
        unclean=frozenset(map(short, seen["unclean"])),
        started={name: tuple(map(short, nodes)) for name, nodes in seen["started"].items()},
        failed=frozenset(seen["failed"]),
        fenced=frozenset((short(target), when) for target, when in seen["fenced"]),
    )


@dataclass(frozen=True)
class Overlap:
    """A resource that two nodes ran at the same time, for so many seconds at least."""

    resource: str
    nodes: tuple[str, ...]
    at: float
    seconds: float


def overlaps(periods: Iterable[ActivePeriod], *, clock_skew: float = 0.0) -> list[Overlap]:
    """Every time in which a resource was active twice.

    doubt: by how many seconds the nodes' clocks may differ; containers share one.
    """
    found = []
    by_resource: dict[str, list[ActivePeriod]] = {}
    for period in periods:
        by_resource.setdefault(period.resource, []).append(period)
    for resource, own in by_resource.items():
        for one, other in combinations(sorted(own, key=lambda period: period.begin), 2):
            both = min(one.end, other.end) - max(one.begin, other.begin)
            if one.node != other.node and both > clock_skew:
                found.append(Overlap(resource, (one.node, other.node), other.begin, both))
    return sorted(found, key=lambda overlap: overlap.at)


def is_healthy(traces: Sequence[NodeTrace], running: Iterable[str] = (), *, since: float = 0.0) -> bool:
    """Whether every node sees every node as a member of one cluster with quorum, and these resources run.

    running: a name for each node that is to run it, so that of a clone there are several.
    since: every node must have looked later than that.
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


def recovered(traces: Sequence[NodeTrace], service: str, since: float) -> bool:
    """Whether the cluster has got on without a node since then: none is to be fenced, the service runs."""
    everyone = frozenset(trace.node for trace in traces)
    return any(
        view.healthy != everyone
        and not view.unclean
        and bool(view.healthy.intersection(view.started.get(service, ())))
        for trace in traces
        for view in trace.views
        if view.at >= since and view.quorate
    )
