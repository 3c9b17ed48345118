"""Keeps what each lesson has measured in a lab, so that its explanation can be read again later."""

from __future__ import annotations

from typing import Final, Literal

from labctl.base.errors import suppress_full_disk
from labctl.base.paths import LabPaths
from labctl.base.stored_file import StoredFile
from labctl.course import attempt_notes
from labctl.course.files.experiment import LessonObservation
from labctl.course.records import student as students
from labctl.course.records.attempts import Count
from labctl.labfile.sections import Frozen


class LessonRun(Frozen):
    prediction: Count
    observation: LessonObservation


class LessonRuns(Frozen):
    """The last run of each lesson, by its id."""

    format: Literal[1] = 1
    lessons: dict[str, LessonRun] = {}  # noqa: RUF012 - pydantic copies it


FILE: Final = StoredFile(LessonRuns.model_validate)


def load(paths: LabPaths) -> dict[str, LessonRun]:
    """Read the runs, which are empty if the file is missing or damaged. Raises BadFile for a newer format."""
    return (FILE.read_unless_damaged(paths.lessons) or LessonRuns()).lessons


def of_open_attempt(paths: LabPaths) -> LessonRun | None:
    """Return the active lesson's run, or None if its experiment has not finished."""
    notes = attempt_notes.load(paths)
    if notes.prediction and notes.observation:
        return LessonRun(prediction=notes.prediction, observation=notes.observation)
    return None


def keep(paths: LabPaths, lesson: str) -> None:
    """Copy the active lesson's run from the attempt's notes, which the next start discards."""
    if run := of_open_attempt(paths):
        with suppress_full_disk(), students.locked(paths.lessons):
            FILE.write(paths.lessons, LessonRuns(lessons=load(paths) | {lesson: run}).model_dump(mode="json"))
