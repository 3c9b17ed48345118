"""Chooses the next exercise from the learner's progress and the lab's capabilities."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from labctl.course.catalog import PATH, Catalog
from labctl.course.exercise import Exercise
from labctl.course.needs import NO_LABS, Labs, require, unmet
from labctl.course.progress import CourseProgress
from labctl.description.model import Lab


@dataclass(frozen=True)
class NextExercise:
    """exercise: None if the lab can run nothing more of the day.

    skipped: earlier exercises that this lab cannot run.
    """

    exercise: Exercise | None
    skipped: tuple[Exercise, ...] = ()


def of_day(
    day: Iterable[Exercise], known: CourseProgress, lab: Lab, existing: Labs = NO_LABS
) -> NextExercise:
    """The day's active exercise, or else its first unpassed one that the lab can run.

    Raises UsageError if some are left and the lab can run none of the day.
    """
    exercises = list(day)
    left = [each for each in exercises if not known.of(each.id).passed]
    for each in left:
        if each.id == known.active:
            return NextExercise(each)
    if left and not any(_fits(each, lab) for each in exercises):
        require(left[0], lab, existing)
    elsewhere: list[Exercise] = []
    for each in left:
        if _fits(each, lab):
            return NextExercise(each, tuple(elsewhere))
        elsewhere.append(each)
    return NextExercise(None, tuple(elsewhere))


def next_day(course: Catalog, known: CourseProgress, lab: Lab, day: str) -> str:
    """The first day, from this one on and wrapping around, with an exercise left that the lab can run."""
    days = course.days
    here = days.index(day)
    for each in (*days[here:], *days[:here]):
        if any(not known.of(one.id).passed and _fits(one, lab) for one in course.of_day(each)):
            return each
    return ""


def following(course: Catalog, known: CourseProgress, lab: Lab, chosen: Exercise) -> tuple[str, ...]:
    """The arguments of `labctl exercise` to suggest next: a day, the beginners' path, or both.

    Which of the two the learner follows is inferred from the exercises that they have left out.
    """
    day = next_day(course, known, lab, chosen.day)
    path = course.of_day(PATH)
    left = any(not known.of(each.id).passed and _fits(each, lab) for each in path)
    if not left or not _in_order(path, known, lab, chosen):
        return (day,) if day else ()
    elsewhere = set(known.exercises).difference(each.id for each in path)
    if not _in_order(course.of_day(chosen.day), known, lab, chosen):
        return (PATH,)
    return (day,) if elsewhere else tuple(filter(None, (PATH, day)))


def _in_order(exercises: tuple[Exercise, ...], known: CourseProgress, lab: Lab, chosen: Exercise) -> bool:
    """Whether the exercise is in this list, and all earlier ones that the lab can run are passed."""
    ids = [each.id for each in exercises]
    if chosen.id not in ids:
        return False
    before = exercises[: ids.index(chosen.id)]
    return all(known.of(each.id).passed or not _fits(each, lab) for each in before)


def _fits(exercise: Exercise, lab: Lab) -> bool:
    return not unmet(exercise, lab)
