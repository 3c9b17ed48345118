"""Chooses the next exercise from the learner's progress and the lab's capabilities."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from labctl.course.catalog import PATH, Catalog
from labctl.course.files.exercise import Exercise
from labctl.course.needs import unmet_needs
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
    """Choose among a day's unpassed exercises: the active one, or else the first that the lab can run.

    known: the learner's progress.
    """
    unpassed = [exercise for exercise in day if not known.of(exercise.id).passed]
    for candidate in unpassed:
        if candidate.id == known.active:
            return NextExercise(candidate)
    skipped: list[Exercise] = []
    for candidate in unpassed:
        if _fits(candidate, lab):
            return NextExercise(candidate, tuple(skipped))
        skipped.append(candidate)
    return NextExercise(None, tuple(skipped))


def path_ahead(course: Catalog, known: CourseProgress) -> tuple[Exercise, ...]:
    """Return the beginners' path, rotated to begin after the exercise that was passed last.

    That way, neither skipping ahead nor a new exercise at the path's beginning sends a learner back.
    """
    path = course.of_day(PATH)
    # A pass is a time in ISO 8601, so the greatest is the latest.
    passes = [
        (passed_at, index)
        for index, exercise in enumerate(path)
        if (passed_at := known.of(exercise.id).passed)
    ]
    if not passes:
        return path
    _, last_passed = max(passes)
    return (*path[last_passed + 1 :], *path[: last_passed + 1])


def next_day(course: Catalog, known: CourseProgress, lab: LabSpec, day: str) -> str:
    """Return the first day with an unpassed exercise that the lab can run, or "".

    The search begins at `day`, and wraps around.
    """
    days = course.days
    start = days.index(day)
    for candidate in (*days[start:], *days[:start]):
        if any(
            not known.of(exercise.id).passed and _fits(exercise, lab) for exercise in course.of_day(candidate)
        ):
            return candidate
    return ""


def instead_of(course: Catalog, known: CourseProgress, lab: LabSpec, declined: Exercise) -> Exercise | None:
    """The next exercise that the lab can run, for a learner who declines a second lab."""
    day = next_day(course, known, lab, declined.day)
    return of_day(course.of_day(day), known, lab).exercise


def suggestion_after(course: Catalog, known: CourseProgress, lab: LabSpec, chosen: Exercise) -> str:
    """Return the suggestion after the exercise `chosen`: a day, PATH (the beginners' path), or "" for none.

    A learner who chose an exercise of the path stays on the path, unless they are working through its day.
    known: the learner's progress.
    """
    same_day = course.of_day(chosen.day)
    is_day_passed = all(known.of(exercise.id).passed for exercise in same_day)
    has_needed_second_lab = not _fits(chosen, lab)
    if has_needed_second_lab and not is_day_passed:
        # The learner has a second lab now, so the day's exercises that `lab` cannot run are not skipped.
        return chosen.day
    unfinished_day = next_day(course, known, lab, chosen.day)
    path = course.of_day(PATH)
    is_path_done = all(known.of(exercise.id).passed or not _fits(exercise, lab) for exercise in path)
    if is_path_done:
        return unfinished_day
    if known.track:  # the learner has said whether they follow the path or a day
        return PATH if known.track == PATH else unfinished_day
    # Otherwise, infer that from the exercises that they have chosen.
    if chosen.path is None:  # the exercise is not on the path
        return unfinished_day
    started_off_path = {attempt.exercise for attempt in known.attempts} - {exercise.id for exercise in path}
    works_through_day = bool(started_off_path) and _follows_order(same_day, known, lab, chosen)
    return unfinished_day if works_through_day else PATH


def _follows_order(
    exercises: tuple[Exercise, ...], known: CourseProgress, lab: LabSpec, chosen: Exercise
) -> bool:
    """Whether `chosen` is among the exercises, and all before it that the lab can run have been passed."""
    ids = [exercise.id for exercise in exercises]
    if chosen.id not in ids:
        return False
    before = exercises[: ids.index(chosen.id)]
    return all(known.of(exercise.id).passed or not _fits(exercise, lab) for exercise in before)


def _fits(exercise: Exercise, lab: LabSpec) -> bool:
    return not unmet_needs(exercise, lab)
