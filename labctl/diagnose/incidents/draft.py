"""An incident while its records are collected."""

from __future__ import annotations

from dataclasses import dataclass, field

from labctl.diagnose.incidents.losses import NodeLoss
from labctl.diagnose.incidents.plans import LoggedPlan
from labctl.pacemaker.logs.merge import ABOUT_NODES
from labctl.pacemaker.logs.records import LogRecord

# The kinds of a first record that are no fault: somebody, or a rule, has asked for a change.
INTENDED = frozenset({"planned", "stopped", "demoted", "shutdown"})
FENCING = frozenset({"to-fence", "fence-requested", "fenced", "not-fenced"})
RESTARTS = frozenset({"booted", "corosync-started"})
SIMULTANEOUS_SECONDS = 3.0


def node_of(record: LogRecord) -> str:
    """The node that a record is about."""
    return record.about if record.kind in ABOUT_NODES else record.node or record.host


@dataclass(eq=False)
class Outage:
    """A time without a running instance, or without a promoted one. end: None if the logs have none.

    is_exact: otherwise it may have ended earlier, on a node without a log.  node: where it ended.
    """

    resource: str
    promoted: bool
    start: float
    incident: IncidentDraft
    is_exact: bool = True
    end: float | None = None
    node: str = ""


@dataclass(eq=False)
class IncidentDraft:
    """before: the last transition that precedes it.  is_settled: the DC has been idle after acting on it."""

    records: list[LogRecord]
    before: LoggedPlan | None
    last: float
    losses: list[NodeLoss] = field(default_factory=list)
    plans: list[LoggedPlan] = field(default_factory=list)
    outages: list[Outage] = field(default_factory=list)
    is_settled: bool = False
    has_acted: bool = False

    def of(self, *kinds: str) -> list[LogRecord]:
        return [record for record in self.records if record.kind in kinds]

    @property
    def is_intended(self) -> bool:
        return self.origin.kind in INTENDED

    @property
    def origin(self) -> LogRecord:
        """The record of the first cause.

        A fault during an intended change counts more than the change. Within a few seconds, the order of
        different daemons' and nodes' lines is not reliable, so the more basic fault wins.
        """
        first = self.records[0]
        if first.kind in INTENDED:
            during = ("failed", "fence-requested", "not-unfenced")
            first = next((record for record in self.records if record.kind in during), first)
        near = (record for record in self.records[:200] if abs(record.at - first.at) <= SIMULTANEOUS_SECONDS)
        if first.kind in ("crashed", "corosync-gone"):
            crashes = [record for record in near if record.kind in ("crashed", "corosync-gone")]
            return min(crashes, key=lambda crash: (crash.about != "corosync", crash.kind == "crashed"))
        if first.kind in ("to-fence", "quorum-lost", "planned", "stopped", "demoted"):
            faults = ("failed", "fence-requested", "lost", "crashed", "shutdown")
            return next((record for record in near if record.kind in faults), first)
        return first

    @property
    def loss(self) -> NodeLoss | None:
        """The loss that is the first cause."""
        origin = self.origin
        return next((loss for loss in self.losses if origin in loss.sightings), None)
