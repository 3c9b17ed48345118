"""A learner's progress: one JSON file among the lab's logs, which a snapshot restore does not touch."""

from __future__ import annotations

import datetime as dt
import json
from collections.abc import Callable, Collection, Mapping
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Annotated, Final, Literal

from pydantic import Field

from labctl import files
from labctl.description.sections import Frozen
from labctl.errors import BadFile, UsageError
from labctl.paths import LabPaths
from labctl.text import Text

FORMAT: Final = 1
WITH_CASES: Final = 2  # the format of a file that has `cases`
LOCK_SECONDS: Final = 60.0  # it is held only during a write
DAMAGE: Final = (ValueError, RecursionError)  # pydantic's ValidationError is a ValueError


class ExerciseRecord(Frozen):
    """The history of one exercise. Times are UTC in ISO 8601, or "".

    hints, solved: the help used in the attempt that passed, or else in the last one.
    shown, helped: the help used in the current attempt.
    checks: the number of gradings.  right, wrong: passed and failed checks of the last grading.
    """

    started: str = ""
    passed: str = ""
    finished: str = ""
    hints: Annotated[int, Field(ge=0)] = 0
    solved: bool = False
    shown: Annotated[int, Field(ge=0)] = 0
    helped: bool = False
    checks: Annotated[int, Field(ge=0)] = 0
    right: Annotated[int, Field(ge=0)] = 0
    wrong: Annotated[int, Field(ge=0)] = 0


def started(record: ExerciseRecord) -> dict[str, object]:
    """The fields that change when an attempt starts."""
    again: dict[str, object] = {"started": now(), "finished": "", "shown": 0, "helped": False}
    return again if record.passed else again | {"hints": 0, "solved": False}


def helped(
    record: ExerciseRecord, *, hints: int | None = None, solved: bool | None = None
) -> dict[str, object]:
    """The fields that change when a hint or the solution is shown."""
    shown = record.shown if hints is None else hints
    ran = record.helped if solved is None else solved
    changes: dict[str, object] = {"shown": shown, "helped": ran}
    return changes if record.passed else changes | {"hints": shown, "solved": ran}


def graded(record: ExerciseRecord, *, right: int, wrong: int, done: bool) -> dict[str, object]:
    """The fields that change with a grading. Passing without the solution replaces passing with it."""
    changes: dict[str, object] = {"checks": record.checks + 1}
    if wrong or right >= record.right or not record.passed:  # otherwise it only skipped the proofs
        changes |= {"right": right, "wrong": wrong}
    if done and (not record.passed or (record.solved and not record.helped)):
        changes |= {"passed": now(), "hints": record.shown, "solved": record.helped}
    return changes


class CourseProgress(Frozen):
    """The progress in one lab.

    active: the id of the active exercise, or "".
    at, rest: the start state in which `finish` left the lab and the digest of its facts, or "".
    lang: the last value of --lang.  folders: the course directories of the last exercise started.
    cases: by exercise, the case that was started last.
    """

    format: Literal[1, 2] = 1
    lab: str
    active: str = ""
    at: str = ""
    rest: str = ""
    lang: Literal["", "en", "ko"] = ""
    folders: tuple[str, ...] = ()
    exercises: Mapping[str, ExerciseRecord] = Field(default_factory=dict)
    cases: Mapping[str, str] = Field(default_factory=dict)

    def of(self, exercise: str) -> ExerciseRecord:
        return self.exercises.get(exercise, ExerciseRecord())

    def with_record(self, exercise: str, **changes: object) -> CourseProgress:
        record = ExerciseRecord.model_validate(self.of(exercise).model_dump() | changes)
        return self.model_copy(update={"exercises": {**self.exercises, exercise: record}})

    def with_case(self, exercise: str, case: str) -> CourseProgress:
        """case: "" for an exercise that has none."""
        known = {**self.cases, exercise: case}
        return self.model_copy(update={"cases": known, "format": WITH_CASES}) if case else self

    def cleared(self, exercises: Collection[str], *, started: str) -> CourseProgress:
        """Without the records of these exercises, except for the start time of the one just started."""
        others = {name: one for name, one in self.exercises.items() if name not in exercises}
        fresh = {started: ExerciseRecord(started=self.of(started).started)}
        return self.model_copy(update={"exercises": others | fresh})


def now() -> str:
    return dt.datetime.now(dt.UTC).isoformat(timespec="seconds")


def load(paths: LabPaths, *, damaged: Callable[[Path], None] = lambda _: None) -> CourseProgress:
    """Read the lab's progress; empty if there is none.

    A damaged file is renamed, and its new path passed to damaged(). Raises BadFile for a newer format.
    """
    try:
        return _read(paths)
    except DAMAGE:
        with _locked(paths):  # another process may have replaced it already
            return _read_or_reset(paths, damaged)


def change(paths: LabPaths, how: Callable[[CourseProgress], CourseProgress]) -> CourseProgress:
    """Update the progress under a lock, and return it. Raises UsageError if the lab has been removed."""
    try:
        with _locked(paths):
            changed = how(_read_or_reset(paths, lambda _: None))
            document = changed.model_dump(mode="json", exclude=None if changed.cases else {"cases"})
            files.write(paths.course, json.dumps(document, indent=1, ensure_ascii=False) + "\n")
            return changed
    except (FileNotFoundError, FileExistsError):  # mkdir() raises the latter if `down` races with it
        raise UsageError(
            Text("There is no lab {lab!r}.", lab=paths.lab),
            fix=f"labctl up --lab {paths.lab}",
            code="lab.not_found",
        ) from None


def _read(paths: LabPaths) -> CourseProgress:
    path = paths.course
    try:
        raw = json.loads(path.read_text(encoding="utf-8"))
    except FileNotFoundError:
        return CourseProgress(lab=paths.lab)
    if isinstance(raw, dict) and isinstance(raw.get("format"), int) and raw["format"] > WITH_CASES:
        raise BadFile(
            Text("The progress file {path} was written by a newer version of labctl.", path=path),
            fix=Text("Upgrade labctl, or move the file away: mv {path} {path}.newer", path=path),
        )
    return CourseProgress.model_validate(raw)


def _read_or_reset(paths: LabPaths, damaged: Callable[[Path], None]) -> CourseProgress:
    """Read the progress, renaming a damaged file. The caller must hold the lock."""
    try:
        return _read(paths)
    except DAMAGE:
        aside = paths.course.with_name(f"course.damaged-{dt.datetime.now(dt.UTC):%Y%m%d-%H%M%S}.json")
        paths.course.replace(aside)
        damaged(aside)
        return CourseProgress(lab=paths.lab)


def _locked(paths: LabPaths) -> AbstractContextManager[object]:
    paths.logs.mkdir(mode=0o700, exist_ok=True)  # no parents: `down` may have removed the lab
    lock = paths.logs / f".{paths.course.name}.lock"
    return files.locked(lock, Text("the progress file"), timeout=LOCK_SECONDS)
