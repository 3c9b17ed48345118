"""When a resource ran nowhere, for the page's timeline and the incidents of `why` alike. Pure: no I/O."""

from __future__ import annotations

from collections.abc import Container, Sequence
from dataclasses import dataclass
from typing import Generic, TypeVar

from labctl.nodes.fault_history import MeasuredOutage

Role = tuple[str, bool]  # a resource, with STARTED or PROMOTED
STARTED, PROMOTED = False, True
Origin = TypeVar("Origin")


@dataclass(eq=False)
class RoleOutage(Generic[Origin]):
    """A time without a running instance, or without a promoted one. end: None if the logs have none.

    is_exact: otherwise it may have ended earlier, on a node without a log.
    is_timed: the lab knows its start, so it is given to a tenth of a second.
    is_measured: a lesson or drill has measured it at the service.
    """

    resource: str
    promoted: bool
    start: float
    cause: Origin
    is_exact: bool = True
    end: float | None = None
    is_timed: bool = False
    is_measured: bool = False


class RoleTracker(Generic[Origin]):
    """Opens an outage when a role is active nowhere, and ends it when the role is active again.

    devices: fence devices, which are no services.  clones: the primitives that have several instances.
    """

    def __init__(self, devices: Container[str], clones: Container[str]) -> None:
        self._devices, self._clones = devices, clones
        self._active: dict[Role, dict[str, bool]] = {}  # by node, which is missing while its state is unknown
        self.open_outages: dict[Role, RoleOutage[Origin]] = {}

    def mark_active(
        self, role: Role, node: str, at: float, *, is_exact: bool = True
    ) -> RoleOutage[Origin] | None:
        """Note that a role is active on a node. Returns the outage that this ends, if any."""
        self._active.setdefault(role, {})[node] = True
        outage = self.open_outages.pop(role, None)
        if outage:
            close(outage, at, is_exact=is_exact)
        return outage

    def mark_inactive(self, role: Role, node: str, at: float, cause: Origin) -> None:
        """Note that a role has ended on a node, and open an outage if it is now active nowhere."""
        resource, is_promoted_role = role
        states = self._active.setdefault(role, {})
        was_known_inactive = states.get(node) is False
        states[node] = False
        # A stopped instance is no longer promoted either.
        if not is_promoted_role and self._active.get((resource, PROMOTED), {}).get(node):
            self.mark_inactive((resource, PROMOTED), node, at, cause)

        if resource in self._devices or role in self.open_outages or any(states.values()):
            return
        if is_promoted_role and was_known_inactive:
            return  # this instance was not promoted, so no promoted role is lost
        if not is_promoted_role and self._may_run_elsewhere(resource):
            return
        self.open_outages[role] = RoleOutage(resource, is_promoted_role, at, cause)
        self._opened(self.open_outages[role])

    def is_known(self, role: Role) -> bool:
        return role in self._active

    def _may_run_elsewhere(self, resource: str) -> bool:
        """Whether an instance may run on a node that has logged nothing about it."""
        return resource in self._clones

    def _opened(self, outage: RoleOutage[Origin]) -> None:
        """Called for each new outage."""


def close(outage: RoleOutage[Origin], at: float, *, is_exact: bool) -> None:
    outage.end = max(at, outage.start)
    outage.is_exact = outage.is_exact and is_exact


def apply_lab_times(
    outages: Sequence[RoleOutage[Origin]], fault_at: float | None, measurements: Sequence[MeasuredOutage]
) -> None:
    """Correct the outages of one incident by what a lesson or drill has measured, or by the fault's time.

    The logs begin an outage when the cluster notices it, which is some seconds after the fault.
    """
    for outage in outages:
        if measured := _measurement(outage, measurements):
            outage.start, outage.end = measured.begin, measured.end
            outage.is_exact = outage.is_timed = outage.is_measured = True
        elif fault_at is not None and _is_first(outage, outages):
            outage.start, outage.is_timed = fault_at, True


def _measurement(outage: RoleOutage[Origin], measurements: Sequence[MeasuredOutage]) -> MeasuredOutage | None:
    end = outage.start if outage.end is None else outage.end
    for measured in measurements:
        if measured.resource == outage.resource and measured.overlaps(outage.start, end):
            return measured
    return None


def _is_first(outage: RoleOutage[Origin], outages: Sequence[RoleOutage[Origin]]) -> bool:
    """A resource that has recovered can go down again, e.g. to return to its node."""
    return not any(
        other.resource == outage.resource and other.end is not None and other.end <= outage.start
        for other in outages
        if other is not outage
    )
