"""Computes the measurements of one fault: detection, fencing, promotion, outage and recovery."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from labctl.client.history import Gap
from labctl.trials.drills import instances
from labctl.trials.drills.fencing import DeviceAttempt
from labctl.trials.drills.instances import Promotion, PromotionExcess
from labctl.trials.drills.plan import DrillStep
from labctl.trials.drills.takeover import Takeover
from labctl.trials.drills.trace import ActivePeriod, NodeTrace, ResourceOverlap, quorate
from labctl.trials.drills.watchlist import Watchlist, resource_of


@dataclass(frozen=True)
class Round:
    """The result of one fault. Times are seconds after the fault, or None if the event did not occur.

    since_start: the time of the fault, in seconds after the start of the drill's client.
    noticed: Pacemaker detected a lost member or a failed resource.
    fencing: the first node was fenced.
    fenced: all fenced nodes.
    fenced_each_other: every member was reset during a split.
    promoted: see _promoted().
    healed: the fault ended.
    gap: the duration of the longest outage.
    recovered: the end of that outage.
    still_down: that outage had not ended with the round.
    service_periods: when each node ran the service; only known with Pacemaker.
    healthy_after: all nodes and resources were back.
    missing, stopped: the nodes, and the keys of the resources, that did not come back.
    causes: why they did not, as clauses.
    rejoin_error: why the user's command could not rejoin a node.
    switched_on: the nodes that the drill powered on because fencing left them off.
    lost: the writes that were missing after this fault.
    brief_overlaps: a deposed leader has stepped down soon enough. `overlaps` has those that lasted.
    unresponsive: the service was running again but did not reply.
    takeover: None if the fault does not require one.
    interrupted: the drill ended before the cluster had recovered.
    error: why the fault could not be injected or healed.
    """

    step: DrillStep
    began: float
    since_start: float = 0.0
    noticed: float | None = None
    fencing: float | None = None
    fenced: tuple[str, ...] = ()
    fence_attempts: tuple[DeviceAttempt, ...] = ()
    fenced_each_other: bool = False
    healed: float | None = None
    promoted: float | None = None
    promotions: tuple[Promotion, ...] = ()
    gap: float = 0.0
    recovered: float | None = None
    still_down: bool = False
    service_periods: tuple[ActivePeriod, ...] = ()
    healthy_after: float | None = None
    missing: tuple[str, ...] = ()
    switched_on: tuple[str, ...] = ()
    stopped: tuple[str, ...] = ()
    causes: tuple[str, ...] = ()
    rejoin_error: str = ""
    lost: tuple[int, ...] = ()
    overlaps: tuple[ResourceOverlap, ...] = ()
    brief_overlaps: tuple[ResourceOverlap, ...] = ()
    excesses: tuple[PromotionExcess, ...] = ()
    unresponsive: bool = False
    takeover: Takeover | None = None
    interrupted: bool = False
    error: str = ""

    @property
    def is_broken(self) -> bool:
        """Whether the cluster or the service has not recovered from the fault."""
        return self.healthy_after is None or self.unresponsive or self.takeover_failed

    @property
    def takeover_failed(self) -> bool:
        return self.takeover is not None and not self.takeover.succeeded

    @property
    def twice(self) -> list[str]:
        """The resources that ran on two nodes, and the clones that were promoted too often."""
        names = [
            *(overlap.resource for overlap in self.overlaps),
            *(excess.clone for excess in self.excesses),
        ]
        return list(dict.fromkeys(names))


def figures(
    measured: Round,
    traces: Sequence[NodeTrace],
    watchlist: Watchlist,
    *,
    service: str,
    clock_skew: float,
) -> Round:
    """Add the events in the nodes' traces to a round. service: its key.

    clock_skew: see labctl.trials.drills.trace.overlaps.
    """
    began = measured.began
    promotions = instances.promotions(traces, watchlist, began)
    views = [view for trace in traces for view in trace.views]
    earlier_fencings = {fencing for view in views if view.at < began for fencing in view.fenced}
    fencings = {fencing for view in views for fencing in view.fenced} - earlier_fencings
    return replace(
        measured,
        fenced=tuple(sorted({target for target, _ in fencings})),
        promoted=_promoted(promotions, watchlist, service),
        promotions=tuple(promotions),
        service_periods=tuple(instances.periods(traces, service)[0]),
        overlaps=tuple(instances.duplicates(traces, watchlist, clock_skew=clock_skew)),
        excesses=tuple(instances.excesses(traces, watchlist, clock_skew=clock_skew)),
    )


def _promoted(promotions: Sequence[Promotion], watchlist: Watchlist, service: str) -> float | None:
    """The first promotion of the service, if it is promotable; else the latest of all clones' first ones."""
    first = {promotion.clone: promotion.seconds for promotion in reversed(promotions)}
    clone = watchlist.clone_of(resource_of(service))
    return first.get(clone.id) if clone and clone.promotable else max(first.values(), default=None)


def missing(traces: Sequence[NodeTrace]) -> tuple[str, ...]:
    """Return the nodes outside the largest quorate partition; all nodes if there is no quorum."""
    seen = max((view.healthy for view in quorate(traces)), key=len, default=frozenset[str]())
    return tuple(trace.node for trace in traces if trace.node not in seen)


def stopped(traces: Sequence[NodeTrace], running: Sequence[str]) -> tuple[str, ...]:
    """Return the resources that run on fewer nodes than expected. running: see is_healthy()."""
    most = dict.fromkeys(running, 0)
    for view in quorate(traces):
        most |= {name: max(most[name], len(view.started.get(name, ()))) for name in most}
    return tuple(name for name, count in Counter(running).items() if most[name] < count)


def outage_of(traces: Sequence[NodeTrace], resource: str, begin: float, end: float) -> Gap:
    """Return the longest time in which no node ran the resource. Used if there is no client."""
    periods, _ = instances.periods(traces, resource)
    return max(absences(periods, begin, end), key=lambda gap: gap.seconds, default=Gap(begin, begin))


def absences(periods: Iterable[ActivePeriod], begin: float, end: float) -> Iterator[Gap]:
    """Yield each time between begin and end that none of the periods covers."""
    last = begin
    for start, stop in [*sorted((period.begin, period.end) for period in periods), (end, end)]:
        if start > last:
            yield Gap(last, start)
        last = max(last, stop)
