"""Watching a lab (docs/how-to/web.md)."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable

from labctl.api import live_result as results
from labctl.api.handle import LabHandle, operation
from labctl.api.live_state import live_state
from labctl.base.context import cancellation
from labctl.diagnose.checks.failovers import describe, failovers
from labctl.lab.watch.observer import Observer, WatchedLab

TICK_SECONDS = 0.5  # for the lab's files on the host; nodes announce their changes
MIN_PAUSE_SECONDS = 0.05
MAX_EVENTS, MAX_FAILOVERS = 200, 20


@operation
def watch(lab: LabHandle, on_update: Callable[[results.Update], object]) -> None:
    """Report the lab's state at once and after every change, until it raises Cancelled.

    The lab need not exist, and may be stopped, restored or removed meanwhile.
    """
    cancel = cancellation()
    last: WatchedLab | None = None
    timeline: results.Timeline | None = None
    with contextlib.closing(Observer(lab.paths)) as observer, cancel.on_cancel(observer.changed.set):
        while True:
            seen = observer.observe()
            # An unfinished failover also ends by the passing of time.
            if seen != last or (timeline and not all(one.done for one in timeline.failovers)):
                before, timeline = timeline, _timeline(seen)
                if seen != last or timeline != before:
                    on_update(results.Update(state=live_state(lab.name, seen), timeline=timeline))
                last = seen
                cancel.sleep(MIN_PAUSE_SECONDS)
            cancel.check()
            observer.changed.wait(TICK_SECONDS)


def unobservable(name: str, problem: str) -> results.Update:
    """An update for the time after watch() has failed."""
    seen = WatchedLab(exists=True, problem=problem)
    return results.Update(state=live_state(name, seen), timeline=_timeline(seen))


def _timeline(seen: WatchedLab) -> results.Timeline:
    resources = (one for _, sides in seen.clusters for side in sides for one in side.view.resources)
    devices = {one.id for one in resources if one.fences}
    outside = seen.machines.keys() - {
        name for roster, _ in seen.clusters if roster.found for name in roster.machines
    }
    events = [event for event in seen.events if event.node not in outside]
    found = failovers(
        events, time.time(), ignored=devices, timeout_factor=seen.known.timeout_factor if seen.known else 1.0
    )
    shown = [event for event in seen.events if event.kind not in ("busy", "idle")]
    return results.Timeline(
        events=[
            results.TimelineEvent(
                at=one.at, kind=one.kind, about=one.about, node=one.node or None, message=describe(one)
            )
            for one in shown[-MAX_EVENTS:]
        ],
        failovers=found[-MAX_FAILOVERS:],
    )
