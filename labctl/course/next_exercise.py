"""Chooses the next exercise from the learner's progress and the lab's capabilities."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from labctl.course.catalog import PATH, Catalog
from labctl.course.files.exercise import Exercise
from labctl.course.needs import unmet
from labctl.course.records.progress import CourseProgress
from labctl.labfile.model import LabSpec


@dataclass(frozen=True)
class NextExercise:
    """The exercise that a learner should do next.

    exercise: None if the lab can run nothing more of the day.
    skipped: earlier exercises that this lab cannot run.
    """

    exercise: Exercise | None
    skipped: tuple[Exercise, ...] = ()


def of_day(day: Iterable[Exercise], known: CourseProgress, lab: LabSpec) -> NextExercise:
    """The day's active exercise, or else its first unpassed one that the lab can run."""
    left = [exercise for exercise in day if not known.of(exercise.id).passed]
    for candidate in left:
        if candidate.id == known.active:
            return NextExercise(candidate)
    elsewhere: list[Exercise] = []
    for candidate in left:
        if _fits(candidate, lab):
            return NextExercise(candidate, tuple(elsewhere))
        elsewhere.append(candidate)
    return NextExercise(None, tuple(elsewhere))


def path_ahead(course: Catalog, known: CourseProgress) -> tuple[Exercise, ...]:
    """Return the beginners' path, rotated to begin after the exercise that was passed last.

    That way, neither skipping ahead nor a new exercise at the path's beginning sends a learner back.
    """
    path = course.of_day(PATH)
    passes = [(known.of(exercise.id).passed, number) for number, exercise in enumerate(path, start=1)]
    _, position = max((entry for entry in passes if entry[0]), default=("", 0))
    return (*path[position:], *path[:position])


def next_day(course: Catalog, known: CourseProgress, lab: LabSpec, day: str) -> str:
    """Return the first day with an unpassed exercise that the lab can run, or "".

    The search begins at `day`, and wraps around.
    """
    days = course.days
    here = days.index(day)
    for candidate in (*days[here:], *days[:here]):
        if any(
            not known.of(exercise.id).passed and _fits(exercise, lab) for exercise in course.of_day(candidate)
        ):
            return candidate
    return ""


def instead_of(course: Catalog, known: CourseProgress, lab: LabSpec, declined: Exercise) -> Exercise | None:
    """The next exercise that the lab can run, for a learner who declines a second lab."""
    day = next_day(course, known, lab, declined.day)
    return of_day(course.of_day(day), known, lab).exercise


def following(course: Catalog, known: CourseProgress, lab: LabSpec, chosen: Exercise) -> str:
    """Return what to suggest after the exercise `chosen`: a day, the beginners' path, or "" at the end.

    A learner who named an exercise of the path stays on it, unless they are working through its day.
    """
    same_day = course.of_day(chosen.day)
    is_day_passed = all(known.of(exercise.id).passed for exercise in same_day)
    if not _fits(chosen, lab) and not is_day_passed:
        return chosen.day  # they have a second lab, so the rest of the day is within reach
    day = next_day(course, known, lab, chosen.day)
    path = course.of_day(PATH)
    is_path_done = all(known.of(exercise.id).passed or not _fits(exercise, lab) for exercise in path)
    if is_path_done:
        return day
    # The student has chosen to follow the path or a day. Without that choice, it is guessed below.
    if known.track:
        return PATH if known.track == PATH else day
    if chosen.path is None:
        return day
    started_beyond_path = set(known.exercises).difference(exercise.id for exercise in path)
    works_through_day = started_beyond_path and _follows_order(same_day, known, lab, chosen)
    return day if works_through_day else PATH


def _follows_order(
    exercises: tuple[Exercise, ...], known: CourseProgress, lab: LabSpec, chosen: Exercise
) -> bool:
    """Whether the exercise is in this list, and all earlier ones that the lab can run are passed."""
    ids = [exercise.id for exercise in exercises]
    if chosen.id not in ids:
        return False
    before = exercises[: ids.index(chosen.id)]
    return all(known.of(exercise.id).passed or not _fits(exercise, lab) for exercise in before)


def _fits(exercise: Exercise, lab: LabSpec) -> bool:
    return not unmet(exercise, lab)
