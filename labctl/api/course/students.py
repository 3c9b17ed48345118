"""The students' records on this host, by name. These calls need no lab and read no exercise files."""

from __future__ import annotations

from pathlib import Path

from labctl.api.course import results
from labctl.api.handle import operation
from labctl.context import Context
from labctl.course import gradebook, student
from labctl.course.progress import CourseProgress


@operation
def record(_context: Context, name: str) -> results.Export:
    """The exercises that the student has started. Raises UsageError for an invalid name, and BadFile."""
    found = student.load(student.valid_name(name))
    known = CourseProgress(lab="", exercises=found.exercises)
    return results.Export.model_validate(gradebook.export((), known, student=found.student))


@operation
def revision(_context: Context, name: str) -> str:
    """A value that changes whenever the student's record does."""
    return revision_of(student.path_of(student.valid_name(name)))


@operation
def delete(_context: Context, name: str) -> bool:
    """Delete the student's record. Returns whether there was one."""
    return student.delete(student.valid_name(name))


def revision_of(*paths: Path) -> str:
    """Every write replaces the file, so its inode or its time differs afterwards."""

    def one(path: Path) -> str:
        try:
            status = path.stat()
        except FileNotFoundError:
            return "none"
        return f"{status.st_ino:x}.{status.st_mtime_ns:x}"

    return "-".join(map(one, paths))
