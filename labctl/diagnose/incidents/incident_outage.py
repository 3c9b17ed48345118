"""The one outage of an incident, from the downtimes of its resources. Pure: no I/O."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, replace

from labctl.diagnose.incidents.draft import IncidentDraft, Outage
from labctl.diagnose.incidents.outages import Role
from labctl.diagnose.incidents.recovery_steps import tenths


@dataclass(frozen=True)
class IncidentOutage:
    """The outage that a client saw, or else the downtime from the first resource's loss until all are back.

    end: None while a role in `still_down` is active nowhere.
    downtime: the seconds according to the logs; None unless a client has measured `start` and `end`.
    """

    start: float
    end: float | None
    still_down: tuple[Role, ...]
    downtime: float | None = None

    @property
    def seconds(self) -> float | None:
        return None if self.end is None else tenths(self.end - self.start)


def incident_outage(draft: IncidentDraft) -> IncidentOutage | None:
    """Combine the downtimes that overlap; None if there are none.

    If all resources were back in between, an incident has several downtimes. It is then given the one that
    continues, or else the longest.
    """
    periods: list[list[Outage]] = []
    all_back_at = -math.inf
    for downtime in sorted(draft.outages, key=lambda downtime: downtime.start):
        if downtime.start > all_back_at:
            periods.append([])
        periods[-1].append(downtime)
        all_back_at = max(all_back_at, math.inf if downtime.end is None else downtime.end)
    logged = max(
        map(_combined, periods), key=lambda period: (period.end is None, period.seconds), default=None
    )
    if logged is None or logged.end is None or draft.measured is None:
        return logged
    return replace(logged, start=draft.measured.begin, end=draft.measured.end, downtime=logged.seconds)


def _combined(downtimes: Sequence[Outage]) -> IncidentOutage:
    """downtimes: they overlap, and are sorted by their start."""
    still_down = [(downtime.resource, downtime.promoted) for downtime in downtimes if downtime.end is None]
    ends = [downtime.end for downtime in downtimes if downtime.end is not None]
    return IncidentOutage(
        start=downtimes[0].start,
        end=None if still_down else max(ends),
        still_down=tuple(dict.fromkeys(still_down)),
    )
