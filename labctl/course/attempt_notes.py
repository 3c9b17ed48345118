"""What a lab keeps about its active exercise besides the progress. The next start discards it.

It is a file of its own, so that the formats of the progress and of the students' records stay as they are.
"""

from __future__ import annotations

from typing import Final, NamedTuple

from labctl.base.paths import LabPaths
from labctl.base.stored_file import StoredFile
from labctl.course.files.experiment import LessonObservation
from labctl.course.records import progress
from labctl.course.records import student as students
from labctl.course.records.attempts import Count
from labctl.labfile.sections import Frozen

FORMAT: Final = 2  # adds `began`


class Guarantee(NamedTuple):
    """A property of the cluster that the student must not break (labctl.course.checks.intact).

    name, other: the node, or the one or two resources, that it is about.
    """

    aspect: str
    name: str = ""
    other: str = ""


class AttemptNotes(Frozen):
    """The notes about the current attempt at an exercise.

    began: when the nodes were prepared. Set only if the attempt was reopened (labctl.course.saved_attempt).
    hints: the indexes of the hints that were revealed, in that order.
    guarantees: those that held at the start.
    prediction: the learner's choice in a lesson, once its experiment has begun.
    """

    format: int = FORMAT
    began: str = ""
    hints: tuple[Count, ...] = ()
    guarantees: tuple[Guarantee, ...] = ()
    prediction: Count | None = None
    observation: LessonObservation | None = None


FILE: Final = StoredFile(AttemptNotes.model_validate, newest=FORMAT)


def load(paths: LabPaths) -> AttemptNotes:
    """Read the notes, which are empty if the file is missing or damaged.

    Raises BadFile for a newer format.
    """
    return FILE.read_unless_damaged(paths.attempt_notes) or AttemptNotes()


def update(paths: LabPaths, **fields: object) -> None:
    with students.locked(paths.attempt_notes):
        FILE.write(paths.attempt_notes, load(paths).model_copy(update=fields).model_dump(mode="json"))


def save(paths: LabPaths, notes: AttemptNotes) -> None:
    with students.locked(paths.attempt_notes):
        FILE.write(paths.attempt_notes, notes.model_dump(mode="json"))


def preparation_time(paths: LabPaths) -> str:
    """When the nodes were prepared for the lab's last attempt. This time identifies the attempt."""
    return load(paths).began or progress.of_lab(paths).attempt.started


def discard(paths: LabPaths) -> None:
    FILE.remove(paths.attempt_notes)
