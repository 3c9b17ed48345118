"""Watching a lab (docs/how-to/web.md)."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable

from labctl.api.common.handle import LabHandle, operation
from labctl.api.watching import live_result as results
from labctl.api.watching.live_state import live_state
from labctl.base.context import cancellation
from labctl.base.deadline import Deadline
from labctl.diagnose.incidents.failovers import describe, failovers
from labctl.lab.watch.observer import Observer, WatchedLab
from labctl.nodes.engine.base import State

TICK_SECONDS = 0.5  # for the lab's files on the host; nodes announce their changes
MIN_PAUSE_SECONDS = 0.05
FIRST_ANSWER_SECONDS = 15.0
MAX_EVENTS, MAX_FAILOVERS = 200, 20


@operation
def watch(lab: LabHandle, on_update: Callable[[results.Update], object]) -> None:
    """Call on_update with the lab's state, at once and after every change. It ends by raising Cancelled.

    The lab need not exist, and may be stopped, restored or removed meanwhile.
    """
    cancel = cancellation()
    last_observation: WatchedLab | None = None
    timeline: results.Timeline | None = None
    last_flags: dict[str, bool] = {}
    first_answers = _FirstAnswers()
    with contextlib.closing(Observer(lab.paths)) as observer, cancel.on_cancel(observer.changed.set):
        while True:
            observation = observer.observe()
            flags = {
                "connecting": first_answers.are_due(observation),
                "concealed": lab.paths.concealed.exists(),
            }
            changed = (observation, flags) != (last_observation, last_flags)
            # An unfinished failover also ends by the passing of time.
            is_failing_over = timeline and not all(failover.done for failover in timeline.failovers)
            if changed or is_failing_over:
                last_timeline = timeline
                timeline = _timeline(observation)
                if flags["connecting"]:  # split brain would look like a failover
                    timeline = timeline.model_copy(update={"failovers": []})
                if changed or timeline != last_timeline:
                    state = live_state(lab.name, observation).model_copy(update=flags)
                    on_update(results.Update(state=state, timeline=timeline))
                last_observation, last_flags = observation, flags
                cancel.sleep(MIN_PAUSE_SECONDS)
            cancel.check()
            observer.changed.wait(TICK_SECONDS)


class _FirstAnswers:
    """Tracks whether a new observer still waits for the first answer of some nodes.

    They answer one by one. Until all have, one side of a split cluster looks like the whole cluster.
    """

    def __init__(self) -> None:
        self._deadline: Deadline | None = None

    def are_due(self, seen: WatchedLab) -> bool:
        """Whether a running node has not answered yet, and the time for that is not over."""
        if self._deadline is None:
            self._deadline = Deadline(FIRST_ANSWER_SECONDS, seen.known.timeout_factor if seen.known else 1.0)
        if all(name in seen.reports for name, machine in seen.machines.items() if machine.state is State.ON):
            self._deadline = Deadline.fixed(0)
        return not self._deadline.expired


def unobservable(name: str, problem: str) -> results.Update:
    """Return an update that says only why the lab cannot be observed, for use after watch() has failed."""
    seen = WatchedLab(exists=True, problem=problem)
    return results.Update(state=live_state(name, seen), timeline=_timeline(seen))


def _timeline(seen: WatchedLab) -> results.Timeline:
    """Return the lab's latest events, and the failovers that are recognized in them."""
    # What happens on a machine outside all clusters is no failover.
    in_clusters = {name for roster, _ in seen.clusters if roster.found for name in roster.machines}
    outside_clusters = seen.machines.keys() - in_clusters
    events = [event for event in (*seen.history.events, *seen.events) if event.node not in outside_clusters]
    events.sort(key=lambda event: event.at)
    timeout_factor = seen.known.timeout_factor if seen.known else 1.0
    found = failovers(seen.recoveries, events, time.time(), seen.resources, timeout_factor=timeout_factor)
    # Without a cluster, no log would ever report that the failure was noticed.
    if seen.known and not seen.known.lab.cluster.enabled:
        found = []
    return results.Timeline(
        events=[
            results.TimelineEvent(
                at=event.at,
                kind=event.kind,
                about=event.about,
                node=event.node or None,
                message=describe(event),
            )
            for event in seen.events[-MAX_EVENTS:]
        ],
        failovers=found[-MAX_FAILOVERS:],
    )
