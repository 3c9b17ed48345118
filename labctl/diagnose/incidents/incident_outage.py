"""The one outage of an incident, from the downtimes of its resources. Pure: no I/O."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass

from labctl.diagnose.incidents.draft import Outage
from labctl.diagnose.incidents.outages import Role
from labctl.diagnose.incidents.recovery_steps import tenths
from labctl.nodes.fault_history import MeasuredOutage


@dataclass(frozen=True)
class IncidentOutage:
    """The time from the first resource's going down until the last one is back.

    end: None while a role in `still_down` is active nowhere.
    measured: what a lesson or drill has measured of it at a service.
    """

    start: float
    end: float | None
    still_down: tuple[Role, ...]
    measured: MeasuredOutage | None

    @property
    def seconds(self) -> float | None:
        return None if self.end is None else tenths(self.end - self.start)


def incident_outage(downtimes: Sequence[Outage]) -> IncidentOutage | None:
    """Combine the downtimes that overlap; None if there are none.

    If all resources were back in between, an incident has several outages. It is then given the one that
    continues, or else the measured one, or else the longest.
    """
    periods: list[list[Outage]] = []
    all_back_at = -math.inf
    for downtime in sorted(downtimes, key=lambda downtime: downtime.start):
        if downtime.start > all_back_at:
            periods.append([])
        periods[-1].append(downtime)
        all_back_at = max(all_back_at, math.inf if downtime.end is None else downtime.end)
    return max(map(_combined, periods), key=_importance, default=None)


def _combined(downtimes: Sequence[Outage]) -> IncidentOutage:
    """downtimes: they overlap, and are sorted by their start."""
    still_down = [(downtime.resource, downtime.promoted) for downtime in downtimes if downtime.end is None]
    ends = [downtime.end for downtime in downtimes if downtime.end is not None]
    measured = next((downtime.measured for downtime in downtimes if downtime.measured), None)
    return IncidentOutage(
        start=measured.begin if measured else downtimes[0].start,  # a client knows better than the logs
        end=None if still_down else max(ends),
        still_down=tuple(dict.fromkeys(still_down)),
        measured=measured,
    )


def _importance(outage: IncidentOutage) -> tuple[bool, bool, float]:
    return outage.end is None, outage.measured is not None, outage.seconds or 0.0
