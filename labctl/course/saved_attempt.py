"""Reopens the attempt that was saved with a lab's unfinished work (docs/adr/0089-saved-work.md)."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from labctl.base import files
from labctl.base.errors import BadFile
from labctl.base.paths import LabPaths
from labctl.base.stored_file import DamagedFile
from labctl.base.text import Text
from labctl.course import attempt_notes
from labctl.course.attempt_notes import AttemptNotes
from labctl.course.records import lab_clock, progress
from labctl.course.records.attempts import ExerciseAttempt
from labctl.course.records.progress import CourseProgress


@dataclass(frozen=True)
class SavedAttempt:
    """An attempt that was saved with a snapshot. directory: holds copies of the lab's files about it."""

    directory: Path
    state: CourseProgress
    notes: AttemptNotes


def load(paths: LabPaths, directory: Path) -> SavedAttempt:
    """Read the attempt in a snapshot's directory of course files. Raises BadFile if it is damaged."""
    try:
        state = progress.FILE.read(directory / paths.course.name)
        notes = attempt_notes.FILE.read(directory / paths.attempt_notes.name)
    except DamagedFile:
        state = notes = None
    if state is None or not state.active:
        snapshot = directory.parent.name
        raise BadFile(
            Text("Snapshot {name} is damaged.", name=snapshot),
            fix=f"labctl snapshot delete {snapshot} --lab {paths.lab}",
            code="snapshot.damaged",
        )
    return SavedAttempt(directory, state, notes or AttemptNotes())


def reopen(paths: LabPaths, attempt: SavedAttempt) -> None:
    """Make the saved attempt the active one. The lab's content must be the one that was saved with it."""
    saved, notes = attempt.state, attempt.notes
    exercise_id = saved.active
    is_same_exercise_active = progress.of_lab(paths).active == exercise_id
    later_hints = attempt_notes.load(paths).hints if is_same_exercise_active else ()
    changed_notes = {
        "began": notes.began or saved.attempt.started,
        "hints": tuple(dict.fromkeys([*notes.hints, *later_hints])),
    }

    def activate(known: CourseProgress) -> CourseProgress:
        """Return the progress with the saved exercise active, in the case (variant) that was saved."""
        resumed = _reopened(known, saved)
        fields = {name: getattr(saved, name) for name in ("folders", "track", "home")}
        # The lab is in no untouched start state now, so clear that state's name (`at`) and digest (`rest`).
        active = resumed.model_copy(update=fields | {"at": "", "rest": ""})
        return active.with_case(exercise_id, saved.attempt.case)

    progress.change(paths, activate, saved.owner)
    attempt_notes.save(paths, notes.model_copy(update=changed_notes))
    # The lab's other files about the attempt become as they were saved, which may mean absent.
    for file in (
        paths.intent,
        paths.concealed,
        paths.loses_writes,
        paths.prepared,
        paths.boot,
        paths.last_check,
    ):
        if (saved_copy := attempt.directory / file.name).exists():
            files.write(file, saved_copy.read_text())
        else:
            file.unlink(missing_ok=True)


def _reopened(known: CourseProgress, saved: CourseProgress) -> CourseProgress:
    """Continue a saved attempt in the student's record. The help of later attempts counts for it, too.

    If the attempt has passed since it was saved, its earlier work becomes a new attempt.
    """
    attempts = [attempt for attempt in known.attempts if attempt.exercise == saved.active]
    found = next((attempt for attempt in attempts if saved.attempt.is_of(attempt, saved.active)), None)
    # The record lacks the attempt if its day was reset, or if an older labctl kept only a later one.
    original = found or ExerciseAttempt(
        exercise=saved.active, started=saved.attempt.started, migrated="attempt"
    )
    used = saved.attempt.help
    for attempt in attempts:
        if max(attempt.updated, attempt.opened) >= max(original.updated, original.opened):
            used = used.at_least(attempt.help)
    if original.passed:
        resumed = known.with_new_attempt(saved.active)
    else:
        now = lab_clock.now()
        resumed = known.with_opened(original.changed(reopened=now, updated=now, running=None))
    return resumed.with_current(lambda attempt: attempt.with_help_of(used))
