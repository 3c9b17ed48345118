"""The hints and the solution for a teacher who has joined a student's page.

The gateway reads them from the course itself. The student's lab takes no part, so nothing is shown on their
screen or counts against them, also in an instance with an older labctl.
"""

from __future__ import annotations

import json

from pydantic import Field

from labctl.api.common.handle import operation
from labctl.api.common.result import Message, Result
from labctl.api.course import students
from labctl.api.course.results import SolutionStep
from labctl.base.context import Context
from labctl.base.errors import NotPermitted, UsageError
from labctl.base.text import Text
from labctl.classroom import exercises
from labctl.classroom.record import Store

RECORDED_AS_HELP = ("course.hint", "course.solve")  # actions of a student's page


class TeacherHelp(Result):
    exercise: str
    hints: list[Message]
    solution: list[SolutionStep] = Field(description="For the case that the student has.")


@operation
def for_student(context: Context, name: str, student_id: str) -> TeacherHelp:
    """Return the help for the exercise that a student is at. name: of the class. Raises UsageError."""
    record = Store(name).load()
    [student] = record.select([student_id])
    lab = record.lab_of(student)
    attempt = students.standing(context, lab).attempt
    if attempt is None:
        message = Text("{name} has no exercise open.", name=student.name)
        raise UsageError(message, code="class.exercise_not_found")
    answers = exercises.answers(record, attempt.exercise, students.last_case(context, lab, attempt.exercise))
    return TeacherHelp(exercise=attempt.exercise, hints=answers.hints, solution=answers.solution)


def refuse_recorded_help(body: bytes) -> None:
    """Raise NotPermitted if a teacher's request to a student's page would count as the student's help."""
    try:
        request = json.loads(body)
    except (ValueError, RecursionError):
        return  # the student's page refuses it
    if isinstance(request, dict) and request.get("action") in RECORDED_AS_HELP:
        raise NotPermitted(
            Text("This would count against the student, so a teacher cannot do it in their page."),
            fix="labctl exercise show NAME --hints --solution",
            code="class.private_help",
        )
