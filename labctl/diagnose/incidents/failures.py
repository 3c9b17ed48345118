"""One record for each failed operation, from the best of the daemons that report it."""

from __future__ import annotations

import math
from bisect import bisect, insort
from dataclasses import replace

from labctl.diagnose.incidents.index import ORDER, RecordIndex
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.logs.clocks import MAX_ZONE, ZONE_STEP
from labctl.pacemaker.logs.records import LogRecord

SAME_FAILURE_SECONDS = 15.0
RECOVERY_SECONDS = 600.0  # a recovery that the scheduler still plans after this is taken for a new one


def find_failures(index: RecordIndex) -> list[LogRecord]:
    """Records of the kind "failed". The node's own log is best; Pacemaker 1.1 leaves monitors out of it."""
    times: dict[tuple[str, str, str], list[float]] = {}
    failures: list[LogRecord] = []

    def add(record: LogRecord, before: float | None) -> None:
        """before: a known failure up to so many seconds earlier is the same one; None if none is."""
        resource = primitive_of(record.about)
        known = times.setdefault((resource, record.node, record.task), [])
        if before is None or bisect(known, record.at - before) == bisect(
            known, record.at + SAME_FAILURE_SECONDS
        ):
            failure = replace(record, kind="failed", about=resource, reason=_reason(index, record))
            if not known or record.at - known[-1] > SAME_FAILURE_SECONDS:
                failure.position = _before_recovery(index, failure)
            failures.append(failure)
        insort(known, record.at)

    for record in index.all("failed", "probe-failed"):
        add(record, None)
    for record in index.all("failure-seen"):
        add(record, SAME_FAILURE_SECONDS)
    for record in index.all("failure-counted"):
        # A node that joins learns the old failures, too; the value is the time of the failure.
        age = record.at - int(record.detail)
        if record.zone is None and abs(age) <= MAX_ZONE:
            age = math.remainder(age, ZONE_STEP)
        if abs(age) <= SAME_FAILURE_SECONDS:
            add(record, SAME_FAILURE_SECONDS)
    for record in index.all("failure-recorded"):
        decisions = index.between(record.at, record.at + 2, "planned", "to-fence", host=record.host)
        if any(_acts_on(decision, record) for decision in decisions):
            add(record, RECOVERY_SECONDS)
    return sorted(failures, key=ORDER)


def _before_recovery(index: RecordIndex, failure: LogRecord) -> int:
    """Its position. In logs with whole seconds, the DC's reaction can be merged ahead of the failure."""
    decisions = index.between(failure.at, failure.at, "planned", "to-fence")
    if any(_acts_on(decision, failure) for decision in decisions):
        return min(failure.position, decisions[0].position - 1)
    return failure.position


def _acts_on(decision: LogRecord, failure: LogRecord) -> bool:
    """Whether the scheduler reacts to a failure, which is therefore no old one."""
    if decision.kind == "to-fence":
        return decision.about == failure.node and decision.reason.startswith(f"{failure.about} failed")
    return (decision.task, decision.about, decision.node) == ("Recover", failure.about, failure.node)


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
