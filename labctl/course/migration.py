"""Moves the record in a lab's progress file (formats 1 and 2) into a student's record."""

from __future__ import annotations

import contextlib
import json
import pwd
import re
from collections.abc import Iterator

from labctl.base.context import current
from labctl.base.errors import BadFile, LabError, raise_if_unreadable, suppress_full_disk
from labctl.base.paths import DEFAULT_LAB, LabPaths, lab_paths, labs_root, students_root
from labctl.base.text import Text
from labctl.course.needs import NEED_SCENARIO
from labctl.course.records import progress
from labctl.course.records import student as students
from labctl.course.records.progress import CourseProgress

# The names that labctl suggested along with those formats.
# A lab with another name may be that of a classmate who uses the same login.
SUGGESTED = re.compile(rf"({'|'.join([DEFAULT_LAB, 'vm', 'disks', 'nodes', *NEED_SCENARIO])})(-\d+)?")


def migrate(paths: LabPaths) -> None:
    """Migrate this lab, and the caller's other labs with suggested names. Raises OSError, LabError."""
    _migrate(paths, students.named())
    if students.named():
        return
    for directory in labs_root().glob("*/"):
        if SUGGESTED.fullmatch(directory.name) and directory.name != paths.lab:
            with contextlib.suppress(LabError):  # it is reported when that lab is used
                other = lab_paths(directory.name)
                if progress.of_lab(other).format < progress.FORMAT and _creator(other) == students.login():
                    _migrate(other, "")


def _migrate(paths: LabPaths, named: str) -> None:
    """Move the record in one lab's old progress file to the student `named`, or else to the lab's creator."""
    if progress.of_lab(paths).format == progress.FORMAT:
        return
    with progress.locked(paths) as old:
        if old.format == progress.FORMAT:  # another process was faster
            return
        student = named or _creator(paths)
        _adopt(paths.lab, old, student)
        owned = {"student": student, "owner": student if old.exercises else "", "assigned": bool(named)}
        new = old.model_copy(update={**owned, "format": progress.FORMAT})
        progress.save(paths, progress.with_attempt(new))


@contextlib.contextmanager
def before_removal(paths: LabPaths, *, use_named: bool) -> Iterator[None]:
    """Save the record in a lab's old progress file, before the block removes the lab.

    If the disk is full, the record is saved after the block, which has freed space.
    use_named: the record belongs to the student whom the caller names, if any.
    """
    try:
        old = progress.FILE.read(paths.course)
    except (BadFile, PermissionError) as error:  # a damaged or newer file must not prevent the removal
        raise_if_unreadable(paths.course, error)
        old = None
    if old is None or old.format == progress.FORMAT:
        yield
        return
    student = (use_named and students.named()) or _creator(paths)
    postponed = True
    with suppress_full_disk():
        _adopt(paths.lab, old, student)
        postponed = False
    yield
    if postponed:
        _adopt(paths.lab, old, student)


def _adopt(lab: str, old: CourseProgress, student: str) -> None:
    """Merge a lab's old record into the student's. It can be called again without harm.

    A copy is kept, in case the record was another person's.
    """
    if not old.exercises:
        return
    counted = {
        name: record.model_copy(update={"solves": int(record.solved or record.helped)})
        for name, record in old.exercises.items()
    }
    students.change(student, lambda record: record.merged(counted, old.cases))
    copies = students_root() / "migrated"
    copies.mkdir(exist_ok=True)
    progress.FILE.write(copies / f"{lab}.json", old.model_dump(mode="json"))
    current().note(
        Text("The progress in lab {lab} was added to the record of {student}.", lab=lab, student=student)
    )


def _creator(paths: LabPaths) -> str:
    """The user who last started the lab through sudo (labctl.bubble.settings), or else the caller."""
    with contextlib.suppress(OSError, ValueError, LookupError, TypeError):
        settings = json.loads((paths.conf / "bubble.json").read_text(encoding="utf-8"))
        if uid := max(settings["callers"]):
            return pwd.getpwuid(uid).pw_name
    return students.login()
