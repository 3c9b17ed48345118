"""One fault of a drill in figures: when it was noticed, fenced and over, and what it has cost. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from labctl.drills.ledger import OUTAGE_SECONDS, Gap
from labctl.drills.plan import Step
from labctl.drills.trace import ActivePeriod, NodeTrace, Overlap, overlaps, quorate


@dataclass(frozen=True)
class Round:
    """All times in seconds after the fault; None for what did not happen.

    noticed: a node's Pacemaker missed a member, or saw a resource fail.  fencing: the first node was fenced.
    fenced: all that were.  gap: the service's longest silence; recovered: when that was over.
    whole: every node is a member again, and what ran before runs.  missing, stopped: nodes and resources
    that did not come back.  switched_on: nodes that were fenced and stayed off, until the drill helped them.
    lost: numbers that were acknowledged, and are not on the disk.
    silent: everything ran again, and yet nobody answered the client.
    trouble: what kept the fault from being brought, or from being undone.
    """

    step: Step
    began: float
    noticed: float | None = None
    fencing: float | None = None
    fenced: tuple[str, ...] = ()
    gap: float = 0.0
    recovered: float | None = None
    healthy_after: float | None = None
    missing: tuple[str, ...] = ()
    switched_on: tuple[str, ...] = ()
    stopped: tuple[str, ...] = ()
    lost: tuple[int, ...] = ()
    overlaps: tuple[Overlap, ...] = ()
    unresponsive: bool = False
    error: str = ""


def figures(
    step: Step, began: float, traces: Sequence[NodeTrace], outage: Gap, *, clock_skew: float
) -> Round:
    """What the witnesses and the client say of a fault.

    silence: the service's longest.  doubt: see doubles().
    """
    views = sorted((view for each in traces for view in each.views if view.answers), key=lambda view: view.at)
    before = [view for view in views if view.at < began]
    after = [view for view in views if view.at >= began]
    everyone = frozenset(each.node for each in traces)
    failed = {name for view in before for name in view.failed}
    fenced = {one for view in before for one in view.fenced}
    noticing = [view.at for view in after if view.healthy != everyone or view.failed - failed]
    fencing = [view for view in after if view.fenced - fenced]
    return Round(
        step,
        began,
        noticed=noticing[0] - began if noticing else None,
        fencing=fencing[0].at - began if fencing else None,
        fenced=tuple(sorted({target for view in fencing for target, _ in view.fenced - fenced})),
        gap=outage.seconds,
        recovered=outage.end - began if outage.seconds >= OUTAGE_SECONDS else None,
        overlaps=tuple(
            overlaps((period for each in traces for period in each.periods), clock_skew=clock_skew)
        ),
    )


def missing(traces: Sequence[NodeTrace]) -> tuple[str, ...]:
    """The nodes that are not members for the node that sees most of them; all, when none has quorum."""
    seen = max((view.healthy for view in quorate(traces)), key=len, default=frozenset[str]())
    return tuple(each.node for each in traces if each.node not in seen)


def stopped(traces: Sequence[NodeTrace], running: Sequence[str]) -> tuple[str, ...]:
    """Those of the resources that run on fewer nodes than they should, as any node with quorum sees it.

    running: see is_whole().
    """
    most = dict.fromkeys(running, 0)
    for view in quorate(traces):
        most |= {name: max(most[name], len(view.started.get(name, ()))) for name in most}
    return tuple(name for name, count in Counter(running).items() if most[name] < count)


def outage_of(traces: Sequence[NodeTrace], resource: str, begin: float, end: float) -> Gap:
    """The longest time in which no node ran a resource, for a drill that has nobody to ask it."""
    found = [period for each in traces for period in each.periods if period.resource == resource]
    # Some leave no trace on a node, such as LVM-activate.
    found = found or [period for each in traces for period in _reported_periods(each, resource)]
    periods = sorted(found, key=lambda period: period.begin)
    longest, last = Gap(begin, begin), begin
    for period in [*periods, ActivePeriod(resource, "", end, end)]:
        if period.begin - last > longest.seconds:
            longest = Gap(last, period.begin)
        last = max(last, period.end)
    return longest


def _reported_periods(trace: NodeTrace, resource: str) -> Iterator[ActivePeriod]:
    """When a node ran a resource, as its own Pacemaker saw it."""
    ends = [view.at for view in trace.views[1:]] + [trace.updated]
    for view, end in zip(trace.views, ends, strict=False):
        if trace.node in view.started.get(resource, ()):
            yield ActivePeriod(resource, trace.node, view.at, end)
