"""What a learner has done: one JSON file in the lab's folder.

It is next to the lab's logs, which restoring a snapshot leaves alone.
"""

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
WITH_CASES: Final = 2  # of a record that knows in which case an exercise was begun
LOCK_SECONDS: Final = 60.0  # others hold it for the moment of a write
DAMAGE: Final = (ValueError, RecursionError)  # pydantic's ValidationError is a ValueError


class ExerciseRecord(Frozen):
    """One exercise's history. Times are UTC, ISO 8601, "" when it has not happened.

    hints, solved: how many hints were shown, and whether the tool ran the reference solution, in the
    attempt that passed; until one has, in the last.  shown, helped: the same of the attempt under way.
    checks: how often it was graded.  right, wrong: of the last grading.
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
    """What changes when an attempt begins."""
    again: dict[str, object] = {"started": now(), "finished": "", "shown": 0, "helped": False}
    return again if record.passed else again | {"hints": 0, "solved": False}


def helped(
    record: ExerciseRecord, *, hints: int | None = None, solved: bool | None = None
) -> dict[str, object]:
    """What changes when a hint was shown, or the solution was run."""
    shown = record.shown if hints is None else hints
    ran = record.helped if solved is None else solved
    changes: dict[str, object] = {"shown": shown, "helped": ran}
    return changes if record.passed else changes | {"hints": shown, "solved": ran}


def graded(record: ExerciseRecord, *, right: int, wrong: int, done: bool) -> dict[str, object]:
    """What changes with a grading. An attempt without help replaces one with help."""
    changes: dict[str, object] = {"checks": record.checks + 1}
    if wrong or right >= record.right or not record.passed:  # else it only left the proofs out
        changes |= {"right": right, "wrong": wrong}
    if done and (not record.passed or (record.solved and not record.helped)):
        changes |= {"passed": now(), "hints": record.shown, "solved": record.helped}
    return changes


class CourseProgress(Frozen):
    """The whole record of one lab.

    active: the exercise that the lab is prepared for, "" for none.  at: the start that the lab
    was left at by `finish`, "" when it may be anything; rest: the digest of its facts then.
    lang: the last one that was chosen.  folders: a teacher's, with which the last exercise was begun.
    cases: of exercises that have several, the one in which each was begun last.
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
    """The lab's progress, empty when there is none.

    A damaged file is kept under another name, which damaged() gets. Raises BadFile for
    one of another format, which a newer labctl wrote.
    """
    try:
        return _read(paths)
    except DAMAGE:
        with _alone(paths):  # another call may have put it aside already, and written a new one
            return _whole(paths, damaged)


def change(paths: LabPaths, how: Callable[[CourseProgress], CourseProgress]) -> CourseProgress:
    """Read, change and write the progress, alone among all calls of labctl. Returns the changed one.

    Raises UsageError when the lab was taken down meanwhile.
    """
    try:
        with _alone(paths):
            changed = how(_whole(paths, lambda _: None))
            document = changed.model_dump(mode="json", exclude=None if changed.cases else {"cases"})
            files.write(paths.course, json.dumps(document, indent=1, ensure_ascii=False) + "\n")
            return changed
    except (FileNotFoundError, FileExistsError):  # the latter of mkdir(), when it went in between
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
            Text("The record of your progress, {path}, was written by a newer labctl.", path=path),
            fix=Text("use that labctl, or put the file away: mv {path} {path}.newer", path=path),
        )
    return CourseProgress.model_validate(raw)


def _whole(paths: LabPaths, damaged: Callable[[Path], None]) -> CourseProgress:
    """The progress, a damaged file put aside. The caller must hold the lock."""
    try:
        return _read(paths)
    except DAMAGE:
        aside = paths.course.with_name(f"course.damaged-{dt.datetime.now(dt.UTC):%Y%m%d-%H%M%S}.json")
        paths.course.replace(aside)
        damaged(aside)
        return CourseProgress(lab=paths.lab)


def _alone(paths: LabPaths) -> AbstractContextManager[object]:
    paths.logs.mkdir(mode=0o700, exist_ok=True)  # not the lab's own folder: `down` may have removed it
    lock = paths.logs / f".{paths.course.name}.lock"
    return files.locked(lock, Text("the record of your progress"), timeout=LOCK_SECONDS)
