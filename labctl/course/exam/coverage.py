"""Whether the beginners' path teaches everything that an exam can ask."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Final

from labctl.base.text import Text
from labctl.base.yamlfile.mistake import Problem
from labctl.course.exam.model import Exam
from labctl.course.files.exercise import Exercise, ExerciseStep
from labctl.course.files.shell import programs

PCS_COMMAND: Final = re.compile(r"\bpcs [a-z-]+ [a-z-]+")
PCS_LINE: Final = re.compile(r"\bpcs (?:\\\n|.)*")
OPTION: Final = re.compile(r"(?<=\s)[a-z][\w-]*=")


def gaps(exam: Exam, exercises: Iterable[Exercise]) -> Iterator[Problem]:
    """Yield a problem for each task of the exam that the beginners' path does not prepare for.

    A task's `repeat` lists the exercises that teach it, which must be on the path. Together, their solutions
    must use every program, pcs command and pcs option that the task's solution uses.
    """
    on_path = {exercise.id: exercise for exercise in exercises if exercise.path is not None}
    for number, task in enumerate(exam.tasks):
        where = ("tasks", number, "repeat")
        if absent := [name for name in task.repeat if name not in on_path]:
            yield where, "coverage", Text("the beginners' path lacks {names}", names=", ".join(absent))
            continue
        taught = _techniques(step for name in task.repeat for step in on_path[name].solution)
        if untaught := sorted(_techniques(task.solution) - taught):
            yield where, "coverage", Text("none of these exercises uses {names}", names=", ".join(untaught))


def _techniques(steps: Iterable[ExerciseStep]) -> set[str]:
    """Return the programs, pcs commands and pcs options that these steps use."""
    script = "\n".join(step.run for step in steps)
    options = OPTION.findall("\n".join(PCS_LINE.findall(script)))
    return {*programs(script), *PCS_COMMAND.findall(script), *options}
