"""The students' records on this host, by name. These calls need no lab and read no exercise files."""

from __future__ import annotations

from pathlib import Path

from labctl.api.common.handle import operation
from labctl.api.course import results
from labctl.base.context import Context
from labctl.base.paths import lab_paths
from labctl.course.records import gradebook, progress, student
from labctl.course.records.progress import CourseProgress
from labctl.lab.down import labs


@operation
def record(_context: Context, name: str) -> results.Export:
    """Return the student's record of the started exercises. Raises UsageError, BadFile."""
    stored = student.load(student.valid_name(name))
    course_progress = CourseProgress(lab="", exercises=stored.exercises)  # the record belongs to no lab
    unstarted_exercises = ()  # an export can also list exercises that were never started
    export = gradebook.export(
        unstarted_exercises, course_progress, student=stored.student, exams=stored.exams
    )
    return results.Export.model_validate(export)


def current_exercise(export: results.Export) -> str | None:
    """Return the id of the exercise that was started last, unless it was finished."""
    started = {name: entry for name, entry in export.exercises.items() if entry.started}
    name = max(started, key=lambda name: started[name].started, default=None)
    return None if name is None or started[name].finished else name


def hints_used(export: results.Export, name: str) -> int:
    """Count the hints that were used in all attempts at an exercise of the export."""
    entry, activity = export.exercises[name], export.activity.get(name)
    return max(entry.hints, entry.shown, activity.all_hints if activity else 0)


def has_used_solution(export: results.Export, name: str) -> bool:
    """Whether any attempt at an exercise of the export has used the reference solution."""
    entry, activity = export.exercises[name], export.activity.get(name)
    return entry.solved or entry.helped or bool(activity and activity.solves)


@operation
def dump(_context: Context, name: str) -> bytes:
    """Return the whole record as bytes, for merge() on another host."""
    return student.load(student.valid_name(name)).model_dump_json().encode()


@operation
def merge(_context: Context, name: str, dumped: bytes, *, is_source: bool) -> None:
    """Merge a student's record from another host into this host's. No pass is lost. Raises BadFile.

    dumped: the other host's record, as dump() returns it.
    is_source: whether the other host is the one on which the student works. If so, its entry wins if both
    have changed in the same second. If not, this host's labs are also updated with the hints and solutions
    that the merged record shows as used.
    """
    other_record = student.parse_received(dumped)
    student.change(
        student.valid_name(name), lambda current: current.synchronized(other_record, other_wins=is_source)
    )
    if is_source:
        return
    for paths in map(lab_paths, labs()):
        if paths.course.exists():
            progress.catch_up(paths, name)


@operation
def revision(_context: Context, name: str) -> str:
    """Return a value that changes whenever the student's record does."""
    return revision_of(student.path_of(student.valid_name(name)))


@operation
def delete(_context: Context, name: str) -> bool:
    """Delete the student's record. Returns whether there was one."""
    return student.delete(student.valid_name(name))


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
