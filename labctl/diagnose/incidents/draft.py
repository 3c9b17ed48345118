"""An incident as a tree of steps, each of which is linked to the step that has led to it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from labctl.diagnose.incidents.index import E
from labctl.diagnose.incidents.losses import NodeLoss
from labctl.diagnose.incidents.plans import LoggedPlan
from labctl.diagnose.incidents.result import LinkBasis
from labctl.nodes.fault_history import MeasuredOutage
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.records import EventRecord, LogRecord

# These are no faults: an administrator or a rule has asked for them.
CHANGES = (events.ActionPlanned, events.OperationSucceeded)
INTENDED = (*CHANGES, events.ShutdownRequested)
FAULTS = (events.OperationFailed, events.FenceRequested, events.UnfencingFailed, events.SelfReset)
# The cluster's reactions, and the events that they can react to.
REACTIONS = (events.FenceDecided, events.QuorumLost, *CHANGES)
TRIGGERS = (*FAULTS, events.PeerLost, events.DaemonFailed, events.ShutdownRequested)
# None of these happens in an orderly change.
DISORDER = (*FAULTS, events.FencingEvent, events.QuorumLost, events.DaemonFailed)
SIMULTANEOUS_SECONDS = 3.0
MAX_SIMULTANEOUS = 200  # steps among which the first cause is looked for


class CauseLink(NamedTuple):
    """The step that has led to another one, and what the two have in common."""

    cause: IncidentStep
    basis: LinkBasis


@dataclass(eq=False, slots=True)
class IncidentStep:
    """One occurrence in an incident.

    link: None for the incident's first step.  loss: all reports, if the step is the loss of nodes.
    """

    record: LogRecord
    incident: IncidentDraft
    link: CauseLink | None
    loss: NodeLoss | None = None

    @property
    def at(self) -> float:
        return self.record.at

    @property
    def since(self) -> float:
        """When its first sign appeared."""
        return self.loss.since if self.loss else self.at

    @property
    def event(self) -> events.LoggedEvent:
        return self.record.event


def link_by(basis: LinkBasis, cause: IncidentStep | None) -> CauseLink | None:
    """Link to a cause on this basis; None if there is no such cause."""
    return CauseLink(cause, basis) if cause else None


def link_by_time(cause: IncidentStep | None, at: float, seconds: float) -> CauseLink | None:
    """Link to a cause only because it was at most `seconds` before `at`.

    This is the last resort, for steps that the logs do not connect.
    """
    return CauseLink(cause, "time") if cause and at - cause.at <= seconds else None


@dataclass(eq=False)
class Outage:
    """A time without a running instance, or without a promoted one. end: None if the logs have none.

    is_exact: otherwise it may have ended earlier, on a node without a log.
    is_timed: its start is the time of a lab's fault.
    node: where the role was lost.  is_in_place: it has come back on that node.
    doubt: a clause that says why it may have ended, although it has no end.
    """

    resource: str
    promoted: bool
    start: float
    cause: IncidentStep
    is_exact: bool = True
    end: float | None = None
    is_timed: bool = False
    node: str = ""
    is_in_place: bool = False
    doubt: str = ""

    @property
    def noticed_at(self) -> float:
        """When the logs first show it. The resources of a dead node have ended before that."""
        return max(self.start, self.cause.since)

    @property
    def has_known_start(self) -> bool:
        """Whether it cannot have begun earlier. A monitor's failure or a stop is logged only afterwards."""
        loss = self.cause.loss
        return self.is_timed or (loss is not None and loss.last_heard_at == self.start)


@dataclass(eq=False)
class IncidentDraft:
    """An incident before it is put into words.

    preceding_plan: the last transition that precedes it.
    last_progress_at: the time of its latest step or transition.
    """

    preceding_plan: LoggedPlan | None
    last_progress_at: float
    steps: list[IncidentStep] = field(default_factory=list)
    plans: list[LoggedPlan] = field(default_factory=list)
    outages: list[Outage] = field(default_factory=list)
    fault_at: float | None = None  # when labctl caused it in a lab
    measured: MeasuredOutage | None = None  # the longest outage that a client saw of its resources
    is_restore: bool = False  # of a lab's snapshot

    def of(self, kind: type[E]) -> list[EventRecord[E]]:
        """List the records of the steps whose event is of this type."""
        records: list[EventRecord[Any]] = [step.record for step in self.steps]
        return [record for record in records if isinstance(record.event, kind)]

    @property
    def fencings(self) -> list[EventRecord[events.FenceResult]]:
        """The results of the successful fencings."""
        return [record for record in self.of(events.FenceResult) if not record.event.error]

    @property
    def failed_fence_targets(self) -> list[str]:
        """The nodes whose fencing has failed at least once."""
        nodes = [record.event.target for record in self.of(events.FenceResult) if record.event.error]
        # The controller also logs "giving up" after a failed unfencing, which is no failed fencing.
        if not self.of(events.UnfencingFailed):
            nodes += [record.event.target for record in self.of(events.FenceAbandoned)]
        return nodes

    @property
    def is_unrecovered(self) -> bool:
        """Whether the logs of all nodes show that a resource is still down."""
        return any(outage.end is None and outage.is_exact for outage in self.outages)

    @property
    def is_intended(self) -> bool:
        """Whether its first cause is a stop, move or shutdown, and no fault."""
        return isinstance(self.origin.event, INTENDED)

    @property
    def has_fault(self) -> bool:
        """Whether any step is a failure, a fencing or a loss of quorum, whatever the first cause is."""
        return any(isinstance(step.event, DISORDER) for step in self.steps)

    @property
    def is_faultless_change(self) -> bool:
        """Whether it is a stop, move or shutdown during which nothing has failed."""
        return self.is_intended and not self.has_fault

    @property
    def origin(self) -> IncidentStep:
        """The step that is reported as the first cause. It is the first step, with three exceptions.

        The last two exist because the order of lines within a few seconds is not reliable.
        """
        first = self.steps[0]
        # A fault during an intended change counts more than the change.
        if isinstance(first.event, INTENDED):
            first = _first_of(self.steps, FAULTS) or first
        # Of simultaneous crashes, that of corosync has caused the others.
        if isinstance(first.event, events.DaemonFailed):
            return min(self._simultaneous_with(first), key=_crash_order)
        # A reaction of the cluster may have been logged just before its trigger.
        if isinstance(first.event, REACTIONS):
            return _first_of(self._simultaneous_with(first), TRIGGERS) or first
        return first

    def _simultaneous_with(self, step: IncidentStep) -> list[IncidentStep]:
        """List the steps within a few seconds of this one, including itself."""
        early_steps = self.steps[:MAX_SIMULTANEOUS]
        return [other for other in early_steps if abs(other.at - step.at) <= SIMULTANEOUS_SECONDS]


def _first_of(steps: list[IncidentStep], kinds: tuple[type[events.LoggedEvent], ...]) -> IncidentStep | None:
    """Find the first step whose event is of one of these types."""
    for step in steps:
        if isinstance(step.event, kinds):
            return step
    return None


def _crash_order(step: IncidentStep) -> int:
    """Sort the crash of corosync before its effects: Pacemaker's daemons exit when corosync does."""
    if isinstance(step.event, events.CorosyncDisconnected):
        return 1
    if isinstance(step.event, events.DaemonFailed) and step.event.daemon == "corosync":
        return 0
    return 2


@dataclass
class LoggedCause:
    """The first cause of an incident, as the logs show it.

    unknown: what the files leave open.  proof: records besides the incident's steps.
    fencing: the record of a fencing that the message tells.
    """

    code: str
    message: str
    node: str = ""
    resource: str = ""
    unknown: list[str] = field(default_factory=list)
    proof: Sequence[LogRecord] = ()
    fencing: LogRecord | None = None


class IncidentGraph:
    """The incidents so far.

    trigger: the latest fault or request, until the DC has completed a transition for it.
    """

    def __init__(self) -> None:
        self.incidents: list[IncidentDraft] = []
        self.trigger: IncidentStep | None = None
        self.last_plan: LoggedPlan | None = None

    def add(self, record: LogRecord, link: CauseLink | None, *, is_trigger: bool = False) -> IncidentStep:
        """Add a record as a step to the incident of its cause. Without a link, it begins a new incident.

        is_trigger: the cluster is expected to react to this step, so later actions can be attributed to it.
        """
        if link:
            incident = link.cause.incident
        else:
            preceding_transition = self.last_plan
            incident = IncidentDraft(preceding_plan=preceding_transition, last_progress_at=record.at)
            self.incidents.append(incident)
        step = IncidentStep(record, incident, link)
        incident.steps.append(step)
        incident.last_progress_at = record.at  # the time of its latest activity
        if is_trigger:
            self.trigger = step
        return step
