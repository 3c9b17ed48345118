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
    """Move the progress in this lab's old-format file into a student's record. Raises OSError, LabError.

    Unless the caller has named a student, the same is done for the caller's other labs that have one of
    labctl's standard names, such as `vm` or `disks`. A lab with any other name may belong to a classmate who
    shares the login.
    """
    named_student = students.named_student_name()
    _migrate(paths, named_student)
    if named_student:
        return
    for directory in labs_root().glob("*/"):
        if SUGGESTED.fullmatch(directory.name) and directory.name != paths.lab:
            with contextlib.suppress(LabError):  # the error is reported when that lab is used
                other_lab = lab_paths(directory.name)
                has_old_format = progress.of_lab(other_lab).format < progress.FORMAT
                if has_old_format and _creator(other_lab) == students.login():
                    _migrate(other_lab, named_student="")


def _migrate(paths: LabPaths, named_student: str) -> None:
    """Move the record in a lab's old progress file to the named student, or else to the lab's creator."""
    if progress.of_lab(paths).format == progress.FORMAT:
        return
    with progress.locked(paths) as old:
        if old.format == progress.FORMAT:  # another process has migrated it in the meantime
            return
        student = named_student or _creator(paths)
        _adopt(paths.lab, old, student)
        ownership = {
            "student": student,  # whose record this is
            "owner": student
            if old.exercises or old.active
            else "",  # who has started the lab's last exercise
            "assigned": bool(named_student),  # the student was named, and is not just the login
        }
        new = old.model_copy(update={**ownership, "format": progress.FORMAT})
        # The new format also keeps the active exercise's attempt, such as its shown hints, in the lab.
        progress.save(paths, progress.with_older_attempt(new))


@contextlib.contextmanager
def before_removal(paths: LabPaths, *, use_named: bool) -> Iterator[None]:
    """Save the record in a lab's old progress file, before the block removes the lab.

    If the disk is full, the record is saved after the block, which has freed space.
    use_named: give the record to the student whom the caller has named, if any, not to the lab's creator.
    """
    try:
        old = progress.FILE.read(paths.course)
    except (BadFile, PermissionError) as error:
        raise_if_unreadable(paths.course, error)  # raises for a PermissionError: the record may be intact
        old = None  # a damaged or newer file has no old record to save
    if old is None or old.format == progress.FORMAT:
        yield
        return
    named_student = students.named_student_name() if use_named else ""
    student = named_student or _creator(paths)
    is_saved = False
    with suppress_full_disk():
        _adopt(paths.lab, old, student)
        is_saved = True
    yield
    if not is_saved:
        _adopt(paths.lab, old, student)


def _adopt(lab: str, old: CourseProgress, student: str) -> None:
    """Merge a lab's old record into the student's. It can be called again without harm.

    A copy of the old record is kept, in case it was another person's.
    """
    if not old.exercises:
        return
    students.change(student, lambda record: record.with_summaries(old.exercises, old.cases))
    copies_dir = students_root() / "migrated"
    copies_dir.mkdir(exist_ok=True)
    progress.FILE.write(copies_dir / f"{lab}.json", old.model_dump(mode="json"), file_format=old.format)
    current().note(
        Text("The progress in lab {lab} was added to the record of {student}.", lab=lab, student=student)
    )


def _creator(paths: LabPaths) -> str:
    """The user who last started the lab through sudo (labctl.bubble.settings), or else the caller."""
    with contextlib.suppress(OSError, ValueError, LookupError, TypeError):
        settings = json.loads((paths.conf / "bubble.json").read_text(encoding="utf-8"))
        # The callers are root (0) and, after sudo, the user who ran it. So that user has the highest id.
        uid = max(settings["callers"])
        if uid:  # not root
            return pwd.getpwuid(uid).pw_name
    return students.login()
