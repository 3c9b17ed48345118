"""The scheduler's transitions, as its log summarises them."""

from __future__ import annotations

from dataclasses import dataclass, field

from labctl.diagnose.incidents.index import RecordIndex
from labctl.pacemaker.logs.records import LogRecord

DISRUPTIONS = frozenset({"Stop", "Move", "Recover", "Restart", "Demote"})
SAME_RUN_SECONDS = 3.0


@dataclass(eq=False)
class LoggedPlan:
    """actions: records of the kind "planned".  saved: the one that names the transition and its input.

    written: when that file was written, by the DC's clock. An input that has not changed is not saved again.
    """

    at: float
    position: int
    host: str
    actions: list[LogRecord] = field(default_factory=list)
    saved: LogRecord | None = None
    written: float = 0.0

    @property
    def disruptions(self) -> list[LogRecord]:
        return [action for action in self.actions if action.task in DISRUPTIONS and not is_blocked(action)]


def is_blocked(action: LogRecord) -> bool:
    return action.reason.endswith("(blocked)")


def is_dependent(action: LogRecord) -> bool:
    """Whether the scheduler's reason is another resource, e.g. "required db start"."""
    return action.reason.startswith(("required ", "unrunnable ", "colocation with "))


def destination(action: LogRecord) -> str:
    return action.detail.partition(" ")[2]


def was_promoted(action: LogRecord) -> bool:
    return action.task != "Promote" and action.detail.startswith(("Master ", "Promoted "))


def find_plans(index: RecordIndex) -> list[LoggedPlan]:
    plans: list[LoggedPlan] = []
    latest: dict[str, LoggedPlan] = {}
    files: dict[str, tuple[str, float]] = {}
    for record in index.logs.records:
        if record.kind not in ("planned", "transition"):
            continue
        plan = latest.get(record.host)
        if plan is None or plan.saved or record.at - plan.at > SAME_RUN_SECONDS:
            plan = latest[record.host] = LoggedPlan(record.at, record.position, record.host)
            plans.append(plan)
        if record.kind == "planned":
            plan.actions.append(record)
        else:
            if files.get(record.host, ("", 0.0))[0] != record.about or record.task == "0":
                files[record.host] = record.about, record.at + record.skew
            plan.saved, plan.written = record, files.get(record.host, ("", 0.0))[1]
    return plans


def awaits_unfencing(plan: LoggedPlan) -> bool:
    """Whether it restarts resources around an unfencing, as for a new device or new parameters of one."""
    return any(action.task == "Restart" and action.reason == "required stonith" for action in plan.actions)
