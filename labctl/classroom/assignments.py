"""What the teacher has last assigned to each student, who may since have passed it and moved on."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Final

from pydantic import Field

from labctl.base.errors import suppress_full_disk
from labctl.base.stored_file import StoredFile
from labctl.classroom.record import WRITE_SECONDS, Model, Store, Student


class AssignedWork(Model):
    """name: an exercise's id, a day or "path".  exercises: those of it that the class's labs can run."""

    name: str
    exercises: tuple[str, ...]

    def is_passed(self, passed: Collection[str]) -> bool:
        return all(exercise in passed for exercise in self.exercises)


class StoredAssignments(Model):
    """students: by id. The last entry is the newest."""

    format: int = 1
    students: dict[str, AssignedWork] = Field(default_factory=dict)


FILE: Final = StoredFile(StoredAssignments.model_validate)


def load(store: Store) -> dict[str, AssignedWork]:
    """Return each student's assignment by their id, the newest last. Raises BadFile for a newer format."""
    return (FILE.read_unless_damaged(store.assignments) or StoredAssignments()).students


def assign(store: Store, students: Iterable[Student], work: AssignedWork | None) -> None:
    """Replace these students' assignments, or with None end them. A full disk must not stop the class."""
    ids = [student.id for student in students]
    with suppress_full_disk(), store.locked("record", WRITE_SECONDS):
        others = {student_id: old for student_id, old in load(store).items() if student_id not in ids}
        assigned = others | (dict.fromkeys(ids, work) if work else {})
        FILE.write(store.assignments, StoredAssignments(students=assigned).model_dump(mode="json"))
