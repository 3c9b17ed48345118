"""What a teacher's table shows of a student, with a cache whose size does not grow with their attempts."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from labctl.base.stored_file import StoredFile
from labctl.base.times import epoch
from labctl.course.records import record
from labctl.course.records.attempts import ExerciseAttempt
from labctl.course.records.exam_record import Sitting, for_teacher
from labctl.course.records.record import ExerciseRecord
from labctl.labfile.sections import Frozen


class Standing(Frozen):
    """Where a student is in the course.

    attempt, exam: the attempt that they are at, or their exam, whichever began later.
    history, attempts: the summary and the number of all attempts at that attempt's exercise.
    passed: the ids of the exercises that they have passed.
    """

    attempt: ExerciseAttempt | None = None
    exam: Sitting | None = None
    history: ExerciseRecord = ExerciseRecord()
    attempts: int = 0
    passed: tuple[str, ...] = ()


class CachedStanding(Frozen):
    """revision: of the student's file from which it was derived."""

    format: int
    revision: str
    standing: Standing


FILE: Final = StoredFile(CachedStanding.model_validate, is_cache=True)


def of(attempts: Sequence[ExerciseAttempt], exams: Sequence[Sitting]) -> Standing:
    passed = tuple(dict.fromkeys(attempt.exercise for attempt in attempts if attempt.passed))
    current, exam = record.current_attempt(attempts), for_teacher(exams)
    if current is None or (exam and epoch(exam.started) >= epoch(current.opened)):
        return Standing(exam=exam, passed=passed)
    of_exercise = [attempt for attempt in attempts if attempt.exercise == current.exercise]
    return Standing(
        attempt=current,
        history=record.summary(of_exercise),
        attempts=sum(not attempt.is_totals for attempt in of_exercise),
        passed=passed,
    )


def cached(record_file: Path) -> Standing | None:
    """Return the standing that was stored for a student's file, unless that has changed since."""
    stored = FILE.read(cache_of(record_file))
    return stored.standing if stored and stored.revision == revision_of(record_file) else None


def store(record_file: Path, standing: Standing) -> None:
    """Cache the standing of a student's file. The caller must hold that file's lock.

    The write is neither atomic nor flushed, because a reader ignores an incomplete cache.
    """
    document = {"revision": revision_of(record_file), "standing": standing.model_dump(mode="json")}
    with contextlib.suppress(OSError):
        cache_of(record_file).write_bytes(FILE.encode(document))


def cache_of(record_file: Path) -> Path:
    return record_file.with_name(f".{record_file.stem}.standing")


def revision_of(*paths: Path) -> str:
    """Return a value that changes whenever one of these files is written or deleted.

    Every write replaces the file, so its inode or its time differs afterwards.
    """

    def revision_of_file(path: Path) -> str:
        try:
            status = path.stat()
        except FileNotFoundError:
            return "none"
        return f"{status.st_ino:x}.{status.st_mtime_ns:x}"

    return "-".join(map(revision_of_file, paths))
