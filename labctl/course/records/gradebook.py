"""One learner's progress as check results, and as an export for a teacher."""

from __future__ import annotations

import json
import socket
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any, Final

from labctl.base import output_file
from labctl.base.text import Text
from labctl.course.records.exam_record import Sitting
from labctl.course.records.progress import CourseProgress
from labctl.course.records.record import ExerciseRecord, now
from labctl.diagnose.checks.result import CheckResult, failed, passed, skipped

FORMAT: Final = 1
ACTIVITY: Final = {"failing", "solves", "updated", "all_hints", "ready"}


def state_of(record: ExerciseRecord) -> str:
    """Return an exercise's state in an export: "done", "open" (started but not passed) or "todo"."""
    return "done" if record.passed else "open" if record.started else "todo"


def export(
    exercises: Iterable[str], known: CourseProgress, *, student: str, exams: Iterable[Sitting] = ()
) -> dict[str, Any]:
    """Return a learner's progress as the JSON document that labctl.course.class_report merges.

    exercises: the ids to list even if they were never started.
    """
    return {
        "format": FORMAT,
        "student": student,
        "host": socket.gethostname(),
        "lab": known.lab,
        "exported": now(),
        **entries({**dict.fromkeys(exercises, ExerciseRecord()), **known.exercises}),
        **exam_entries(exams),
    }


def exam_entries(exams: Iterable[Sitting]) -> dict[str, Any]:
    """Return the key `exams` of an export, or nothing if the learner has taken no exam."""
    sittings = [sitting.model_dump(mode="json") for sitting in exams]
    return {"exams": sittings} if sittings else {}


def entries(records: Mapping[str, ExerciseRecord]) -> dict[str, Any]:
    """Return the keys `exercises` and `activity` of an export, which divide each record's fields."""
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
