"""Reading the course without a lab and without root: single exercises, and the whole course as a book."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from labctl.api.common.handle import LabHandle
from labctl.api.course.selection import load_catalog
from labctl.api.course.teaching import Handout, Sheet, handout_of
from labctl.base.context import Context
from labctl.base.errors import LabError
from labctl.course import catalog, guide
from labctl.course.files.exercise import Exercise
from labctl.course.needs import absent_from
from labctl.labfile.family import auto_families, fallback_family, load_family


@dataclass(frozen=True)
class Chapter:
    """The lessons, or one day.

    exercises: by id, each with its sheets by the title of a family.
    """

    id: str
    title: str
    has_guide: bool
    exercises: dict[str, dict[str, Sheet]]


@dataclass(frozen=True)
class BookContents:
    """stages: the ids on the beginners' path, by the title of its parts."""

    chapters: list[Chapter]
    stages: dict[str, list[str]]


def read(
    lab: LabHandle,
    name: str | None = None,
    *,
    family: str | None = None,
    answers: bool = False,
    examples: bool = False,
    courses: Iterable[Path | str] = (),
) -> Handout:
    """The text of an exercise, a day or "path"; by default of all exercises. Nothing is changed or recorded.

    family: by default that of the lab, if it exists and the user may read it. Raises UsageError, BadFile.
    """
    course = load_catalog(lab.context, [*map(Path, courses)], only=[name or ""])
    if not name:
        exercises = course.exercises
    elif course.is_day(name):
        exercises = course.of_day(name)
    else:
        exercises = (course.find(name),)
    return handout_of(exercises, family or _family_of(lab), answers=answers, with_examples=examples)


def _family_of(lab: LabHandle) -> str:
    with contextlib.suppress(LabError, OSError):
        return lab.description().family
    return fallback_family()


def contents(context: Context) -> BookContents:
    """The built-in course with its answers, for each family that `up` may choose."""
    course = load_catalog(context, [])
    sheets = _sheets_by_family(course.exercises)
    chapters = [
        Chapter(
            id=day,
            title=title.text,
            has_guide=day in guide.days(),
            exercises={exercise.id: sheets[exercise.id] for exercise in course.of_day(day)},
        )
        for day, title in catalog.TITLES.items()
    ]
    path = course.of_day(catalog.PATH)
    stages: dict[str, list[str]] = {
        title.text: [exercise.id for exercise in path if exercise.stage == stage]
        for stage, title in catalog.STAGES.items()
    }
    return BookContents(chapters, stages)


def _sheets_by_family(exercises: Sequence[Exercise]) -> dict[str, dict[str, Sheet]]:
    """By exercise, then by the title of each family that can run it."""
    sheets: dict[str, dict[str, Sheet]] = {exercise.id: {} for exercise in exercises}
    for family in dict.fromkeys([fallback_family(), *auto_families()]):
        possible = [exercise for exercise in exercises if not absent_from(family, exercise)]
        for sheet in handout_of(possible, family, answers=True, with_examples=True).sheets:
            sheets[sheet.id][load_family(family).title] = sheet
    return sheets
