"""The scheduler's transitions, as its log summarises them."""

from __future__ import annotations

from dataclasses import dataclass, field

from labctl.diagnose.incidents.index import ORDER, RecordIndex, has_event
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
    # For each DC: its latest plan, the path of its latest input file, and when it wrote that file.
    latest_plan: dict[str, LoggedPlan] = {}
    input_path: dict[str, str] = {}
    input_written: dict[str, float] = {}
    records: list[LogRecord] = [*index.all(ActionPlanned), *index.all(TransitionSaved)]
    for record in sorted(records, key=ORDER):
        dc = record.host
        plan = latest_plan.get(dc)
        # A new plan begins if the DC's latest one already has its closing message, or is too old.
        if plan is None or plan.saved is not None or record.at - plan.at > SAME_RUN_SECONDS:
            plan = latest_plan[dc] = LoggedPlan(record.at, record.position, dc)
            plans.append(plan)
        if has_event(record, ActionPlanned):
            plan.actions.append(record)
        elif has_event(record, TransitionSaved):
            # An unchanged input is not written again, so the same path means the same file and time. The
            # exception is transition 0, the first of a restarted controller.
            is_new_input = input_path.get(dc) != record.event.path or record.event.number == 0
            if is_new_input:
                input_path[dc] = record.event.path
                input_written[dc] = record.at + record.skew  # by the DC's clock, without its correction
            plan.saved = record
            plan.written = input_written[dc]
    return plans
