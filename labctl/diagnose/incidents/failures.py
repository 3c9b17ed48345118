"""One record for each failed operation, from the best of the daemons that report it."""

from __future__ import annotations

from dataclasses import replace

from labctl.diagnose.incidents.index import TIME, RecordIndex
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.logs.records import LogRecord

SAME_FAILURE_SECONDS = 15.0
RECOVERY_SECONDS = 600.0  # a recovery that the scheduler still plans after this is taken for a new one
SYNC_SECONDS = 90.0  # a node that has joined learns the old fail counts within this time


def find_failures(index: RecordIndex) -> list[LogRecord]:
    """Records of the kind "failed". The node's own log is best; Pacemaker 1.1 leaves monitors out of it."""
    times: dict[tuple[str, str], list[tuple[float, str]]] = {}
    failures: list[LogRecord] = []

    def add(record: LogRecord, before: float) -> None:
        resource = primitive_of(record.about)
        known = times.setdefault((resource, record.node), [])
        if not any(
            -SAME_FAILURE_SECONDS <= record.at - at <= before and task == record.task for at, task in known
        ):
            failures.append(replace(record, kind="failed", about=resource, reason=_reason(index, record)))
        known.append((record.at, record.task))

    for record in index.all("failed", "probe-failed"):
        times.setdefault((primitive_of(record.about), record.node), []).append((record.at, record.task))
        failures.append(
            replace(record, kind="failed", about=primitive_of(record.about), reason=_reason(index, record))
        )
    for record in index.all("failure-seen"):
        add(record, SAME_FAILURE_SECONDS)
    for record in index.all("failure-counted"):
        if not index.between(record.at - SYNC_SECONDS, record.at + 5, "member", "crashed", host=record.host):
            add(record, SAME_FAILURE_SECONDS)
    for record in index.all("failure-recorded"):
        plans = index.between(record.at, record.at + 2, "planned", host=record.host)
        wanted = ("Recover", primitive_of(record.about), record.node)
        if any((plan.task, primitive_of(plan.about), plan.node) == wanted for plan in plans):
            add(record, RECOVERY_SECONDS)
    return sorted(failures, key=TIME)


def _reason(index: RecordIndex, failure: LogRecord) -> str:
    """The result with the agent's exit reason, which older versions log apart from it."""
    if failure.kind in ("failed", "probe-failed") and "(" in failure.reason:
        return failure.reason
    same = [
        record
        for record in index.between(failure.at - 2, failure.at + 5, "exit-reason", "failure-recorded")
        if (primitive_of(record.about), record.node or record.host, record.task)
        == (primitive_of(failure.about), failure.node, failure.task)
    ]
    stated = [record.reason for record in same if record.kind == "exit-reason"]
    recorded = [record.reason for record in same if record.kind != "exit-reason" and record.at >= failure.at]
    result = failure.reason if failure.kind.endswith("failed") else next(iter(recorded), failure.reason)
    return f"{result} ({stated[-1]})" if stated and result else result
