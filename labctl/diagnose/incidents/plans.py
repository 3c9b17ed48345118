"""The scheduler's transitions, as its log summarises them."""

from __future__ import annotations

from dataclasses import dataclass, field

from labctl.diagnose.incidents.index import ORDER, RecordIndex, reports
from labctl.pacemaker.logs.events import ActionPlanned, TransitionSaved
from labctl.pacemaker.logs.records import EventRecord, LogRecord

SAME_RUN_SECONDS = 3.0


@dataclass(eq=False)
class LoggedPlan:
    """The actions of one run of the scheduler, on the DC `host`.

    written: when its input was saved, by the DC's clock. An unchanged input is not saved again.
    """

    at: float
    position: int
    host: str
    actions: list[EventRecord[ActionPlanned]] = field(default_factory=list)
    saved: EventRecord[TransitionSaved] | None = None
    written: float = 0.0

    @property
    def disruptions(self) -> list[ActionPlanned]:
        """The actions that take a resource, or its promoted role, off its node."""
        return [record.event for record in self.actions if record.event.is_disruptive]

    @property
    def awaits_unfencing(self) -> bool:
        """Whether it restarts resources around an unfencing, as for a new or changed device."""
        return any(
            (action.verb, action.reason) == ("Restart", "required stonith") for action in self.disruptions
        )

    def follows(self, record: LogRecord) -> bool:
        """Whether the plan was completed after this record, so that it can be a reaction to it."""
        last_line = self.saved or self.actions[-1]
        return last_line.position >= record.position


def find_plans(index: RecordIndex) -> list[LoggedPlan]:
    """Group the scheduler's actions into plans. A plan ends with the message that names its transition."""
    plans: list[LoggedPlan] = []
    latest_plan: dict[str, LoggedPlan] = {}  # by DC, as are the next two
    input_path: dict[str, str] = {}
    input_written: dict[str, float] = {}
    records: list[LogRecord] = [*index.all(ActionPlanned), *index.all(TransitionSaved)]
    for record in sorted(records, key=ORDER):
        host = record.host
        plan = latest_plan.get(host)
        if plan is None or plan.saved or record.at - plan.at > SAME_RUN_SECONDS:
            plan = latest_plan[host] = LoggedPlan(record.at, record.position, host)
            plans.append(plan)
        if reports(record, ActionPlanned):
            plan.actions.append(record)
        elif reports(record, TransitionSaved):
            # An unchanged input keeps its file and its time. Transition 0 is a new controller's first.
            is_new_input = input_path.get(host) != record.event.path or record.event.number == 0
            if is_new_input:
                input_path[host] = record.event.path
                input_written[host] = record.at + record.skew
            plan.saved = record
            plan.written = input_written[host]
    return plans
