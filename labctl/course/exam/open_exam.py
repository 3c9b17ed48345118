"""The exam that is open in a lab: one JSON file among its logs, which exists until the exam is graded.

It has the whole paper, so neither a changed exam file nor an upgrade changes the tasks or their checks.
"""

from __future__ import annotations

from typing import Final, Literal

from labctl.base.paths import LabPaths
from labctl.course import student as students
from labctl.course.exam.model import Exam
from labctl.course.exam_record import CheckLoss, ExamReview, Sitting
from labctl.labfile.sections import Frozen

FORMAT: Final = 1


class OpenExam(Frozen):
    """lost_at_boot: from an interrupted grading, whose `recover` steps may have repaired these faults."""

    format: Literal[1] = FORMAT
    student: str
    sitting: Sitting
    paper: Exam
    lost_at_boot: tuple[CheckLoss, ...] = ()


def load(paths: LabPaths) -> OpenExam | None:
    """None if no exam is open. Raises BadFile for a newer format."""
    if not paths.exam.exists():
        return None
    with students.locked(paths.exam):
        exam = students.read_or_set_aside(paths.exam, OpenExam, FORMAT)
        recorded = students.load(exam.student).exams if exam else ()
        if exam and any(each.started == exam.sitting.started and each.submitted for each in recorded):
            paths.exam.unlink()  # close() was interrupted, or the lab is an older copy
            return None
    return exam


def save(paths: LabPaths, exam: OpenExam) -> None:
    """Store it in the student's record, and then in the lab."""
    students.change(exam.student, lambda record: record.with_exams([exam.sitting]))
    with students.locked(paths.exam):
        students.write(paths.exam, exam)


def close(paths: LabPaths, student: str, result: Sitting, review: ExamReview) -> None:
    students.change(student, lambda record: record.with_exams([result], review))
    discard(paths)


def discard(paths: LabPaths) -> None:
    with students.locked(paths.exam):
        paths.exam.unlink(missing_ok=True)
