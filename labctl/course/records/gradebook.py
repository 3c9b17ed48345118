"""One learner's progress as check results, and as an export for a teacher."""

from __future__ import annotations

import datetime as dt
import json
import socket
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any, Final

from labctl.base import output_file
from labctl.base.paths import LabPaths, labs_root
from labctl.base.text import Text
from labctl.course.records import lab_clock
from labctl.course.records.attempts import ExerciseAttempt
from labctl.course.records.exam_record import Sitting
from labctl.course.records.record import ExerciseRecord, summaries
from labctl.diagnose.checks.result import CheckResult, failed, passed, skipped

FORMAT: Final = 1
ACTIVITY: Final = {"failing", "solves", "updated", "all_hints", "ready"}


def state_of(record: ExerciseRecord) -> str:
    """Return an exercise's state in an export: "done", "open" (started but not passed) or "todo"."""
    return "done" if record.passed else "open" if record.started else "todo"


def export(
    exercises: Iterable[str],
    attempts: Sequence[ExerciseAttempt],
    exams: Iterable[Sitting] = (),
    *,
    student: str,
    named: bool = False,
    lab: str = "",
) -> dict[str, Any]:
    """Return a learner's progress as the JSON document that labctl.course.class_report merges.

    exercises: the ids to list even if they were never started.
    named: the learner has chosen the name `student`, which is not just that of a login or a host.
    """
    return {
        "format": FORMAT,
        "student": student,
        "named": named,
        "host": socket.gethostname(),
        "lab": lab,
        "exported": dt.datetime.now(dt.UTC).isoformat(timespec="seconds"),
        **entries(exercises, up_to_now(attempts), exams),
    }


def up_to_now(attempts: Iterable[ExerciseAttempt]) -> list[ExerciseAttempt]:
    """Return the attempts, with the running time of those in this host's labs brought up to date."""

    def timed(attempt: ExerciseAttempt) -> ExerciseAttempt:
        return attempt.timed(lab_clock.read(LabPaths(attempt.lab, labs_root() / attempt.lab)))

    return [timed(attempt) if attempt.running else attempt for attempt in attempts]


def entries(
    exercises: Iterable[str], attempts: Sequence[ExerciseAttempt], exams: Iterable[Sitting]
) -> dict[str, Any]:
    """Return an export's attempts and exams, and the summaries that `exercises` and `activity` divide."""
    records = dict.fromkeys(exercises, ExerciseRecord()) | summaries(attempts)
    sittings = [sitting.model_dump(mode="json") for sitting in exams]
    return {
        "exercises": {
            name: {"state": state_of(record), **record.model_dump(mode="json", exclude=ACTIVITY)}
            for name, record in records.items()
        },
        "activity": {
            name: record.model_dump(mode="json", include=ACTIVITY)
            for name, record in records.items()
            if any(getattr(record, field) for field in ACTIVITY)
        },
        # A reading of the clock is valid only on its own host.
        "attempts": [attempt.changed(running=None).model_dump(mode="json") for attempt in attempts],
        **({"exams": sittings} if sittings else {}),
    }


def write(document: dict[str, Any], path: Path) -> None:
    """Write an export. Raises LabError."""
    output_file.write(path, json.dumps(document, indent=1, ensure_ascii=False) + "\n")


def of_record(exercise: str, record: ExerciseRecord, lab: str) -> CheckResult:
    """Summarize an exercise's record as one check result: passed, failed at its last grading, or not done."""
    if record.passed:
        day = record.passed[:10]  # the date in the ISO 8601 time
        hints = record.hints
        if record.solved:  # the student has used the reference solution
            return passed(
                exercise,
                None,
                Text("Passed on {day} (hints used: {hints}; used the solution).", day=day, hints=hints),
            )
        return passed(exercise, None, Text("Passed on {day} (hints used: {hints}).", day=day, hints=hints))
    if record.checks and record.wrong:  # it was graded, and some checks failed the last time
        text = Text(
            "{right} of {count} checks passed in the last grading.",
            right=record.right,
            count=record.right + record.wrong,
        )
        return failed(exercise, None, text, f"labctl exercise {exercise} --lab {lab}")
    return skipped(exercise, None, Text("Not done yet."))
