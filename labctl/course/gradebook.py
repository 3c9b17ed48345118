"""One learner's record as a table, as results, and as the export for a teacher."""

from __future__ import annotations

import json
import socket
from pathlib import Path
from typing import Any

from labctl import files
from labctl.checks.result import CheckResult, failed, passed, skipped
from labctl.course.catalog import Catalog
from labctl.course.progress import FORMAT, CourseProgress, ExerciseRecord, now
from labctl.paths import require_output_path
from labctl.text import Text


def state_of(record: ExerciseRecord) -> str:
    """done, open (begun, graded or not) or todo."""
    return "done" if record.passed else "open" if record.started else "todo"


def export(course: Catalog, known: CourseProgress, *, student: str) -> dict[str, Any]:
    """A learner's record as a document that labctl.course.class_report merges."""
    return {
        "format": FORMAT,
        "student": student,
        "host": socket.gethostname(),
        "lab": known.lab,
        "exported": now(),
        "exercises": {
            each: {"state": state_of(known.of(each)), **known.of(each).model_dump(mode="json")}
            # Those of a teacher's folder, too, even if it is not given now.
            for each in dict.fromkeys([*(one.id for one in course.exercises), *known.exercises])
        },
    }


def write(document: dict[str, Any], path: Path) -> None:
    """Write an export atomically. Raises UsageError if path cannot be a file."""
    require_output_path(path)
    text = json.dumps(document, indent=1, ensure_ascii=False) + "\n"
    if path.is_symlink() or (path.exists() and not path.is_file()):
        path.write_text(text, encoding="utf-8")  # replacing /dev/null would break the host
    else:
        files.write(path, text)


def of_record(exercise: str, record: ExerciseRecord, lab: str) -> CheckResult:
    """An exercise as one result, from its last grading."""
    if record.passed:
        day, hints = record.passed[:10], record.hints
        if record.solved:
            return passed(
                exercise,
                None,
                Text("Passed on {day} ({hints} hints, solved by the tool).", day=day, hints=hints),
            )
        return passed(exercise, None, Text("Passed on {day} ({hints} hints).", day=day, hints=hints))
    if record.checks and record.wrong:
        text = Text(
            "{right} of {count} points were right when it was last graded.",
            right=record.right,
            count=record.right + record.wrong,
        )
        return failed(exercise, None, text, f"labctl exercise {exercise} --lab {lab}")
    return skipped(exercise, None, Text("Not done yet."))
