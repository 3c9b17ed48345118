"""Reports the results that a grading already has while it waits for the lab."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from labctl.api.course import marks
from labctl.api.course.results import Marks
from labctl.base.context import Context
from labctl.base.events import Event
from labctl.base.text import Text
from labctl.course.checks.fact_checks import PointResult
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise


@dataclass(frozen=True)
class ResultsSoFar(Event):
    """The grading waits for a lab that is still changing, so these marks may change, too.

    pending: what it waits for.
    """

    pending: str
    marks: Marks


def report(
    context: Context, env: ExerciseEnv, exercise: Exercise, pending: str, checks: Sequence[PointResult]
) -> None:
    """Send the event ResultsSoFar."""
    so_far = marks.of_checks(env, exercise, checks)
    message = Text(
        "So far, {done} of {count} tasks are done. This may change, because {pending}.",
        done=so_far.done,
        count=len(so_far.tasks),
        pending=pending,
    )
    context.emit(ResultsSoFar(message, pending, so_far))
