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
from labctl.course.records import progress, record
from labctl.course.records.progress import CourseProgress


@dataclass(frozen=True)
class SavedAttempt:
    """An attempt that was saved with a snapshot. directory: holds copies of the lab's files about it."""

    directory: Path
    state: CourseProgress
    notes: AttemptNotes


def is_unfinished(known: CourseProgress) -> bool:
    """Whether an exercise is active, and has not been passed since its start."""
    history = known.of(known.active)
    return bool(known.active) and (not history.passed or record.is_unfinished(history))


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
    """Make the saved attempt the active one. The lab's content must be the one that was saved with it.

    In the student's record the attempt starts anew, so that the record's times never go back. Help that a
    later attempt has used counts for this one, too.
    """
    saved, notes = attempt.state, attempt.notes
    exercise_id = saved.active
    is_same_exercise_active = progress.of_lab(paths).active == exercise_id
    later_hints = attempt_notes.load(paths).hints if is_same_exercise_active else ()
    changed_notes = {
        # The record gets a new start time, so the notes keep the attempt's original one.
        "began": notes.began or saved.attempt.started,
        "hints": tuple(dict.fromkeys([*notes.hints, *later_hints])),
    }

    def activate(known: CourseProgress) -> CourseProgress:
        """Return the progress with the saved exercise active, in the case (variant) that was saved."""
        # `shown` is the number of hints that the attempt has had.
        changes = record.changes_at_reopening(
            known.of(exercise_id), shown=saved.attempt.shown, used_solution=saved.attempt.helped
        )
        resumed = known.with_record(exercise_id, **changes)
        fields = {name: getattr(saved, name) for name in ("active", "folders", "owner", "track", "home")}
        # The lab is in no untouched start state now, so clear that state's name (`at`) and digest (`rest`).
        active = resumed.model_copy(update=fields | {"at": "", "rest": ""})
        return active.with_case(exercise_id, saved.attempt.case)

    progress.change(paths, activate, saved.owner)
    attempt_notes.save(paths, notes.model_copy(update=changed_notes))
    # The lab's other files about the attempt become as they were saved, which may mean absent.
    for file in (paths.intent, paths.concealed, paths.loses_writes, paths.prepared, paths.boot):
        if (saved_copy := attempt.directory / file.name).exists():
            files.write(file, saved_copy.read_text())
        else:
            file.unlink(missing_ok=True)
