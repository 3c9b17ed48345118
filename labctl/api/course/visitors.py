"""Tells the student who is doing an exercise from a visitor, such as their teacher."""

from __future__ import annotations

from labctl.api.common.handle import LabHandle
from labctl.course.records import progress
from labctl.course.records import student as students
from labctl.lab.up import defaults


def is_in_class(student: str) -> bool:
    """Whether the student belongs to a teacher's class.

    Such a student has the same name as their lab, and only the labs of a class have stored defaults for `up`.
    """
    return defaults.exist(lab=student)


def is_visitor(lab: LabHandle) -> bool:
    """Whether the caller is not the student who has started the lab's exercise.

    A student of a class is always named, by their page. Whoever uses their lab from the host is a teacher.
    """
    state = progress.of_lab(lab.paths)
    if state.owner and is_in_class(state.owner) and not students.named_student_name():
        return True
    return not state.belongs_to(progress.student_of(state))
