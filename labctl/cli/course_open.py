"""What the course's commands begin with: the record, the language, the exercises."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import console
from labctl.errors import UsageError
from labctl.language import CODES
from labctl.paths import LabPaths, lab_flag
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.course.catalog import Catalog
    from labctl.course.exercise import Exercise
    from labctl.course.progress import CourseProgress

LangOption = Annotated[
    str | None,
    typer.Option("--lang", help="en or ko; else the last one, else the locale's."),
]
CourseOption = Annotated[
    list[Path] | None,
    typer.Option("--course", metavar="DIR", envvar="LABCTL_COURSE", help="A folder with more exercises."),
]


def open_record(paths: LabPaths | None, chosen: str | None) -> CourseProgress:
    """The lab's progress. A language that was chosen by the option is remembered in it.

    A damaged record is kept aside, with a warning. Raises UsageError for an unknown language.
    """
    from labctl.course import progress

    if chosen not in (None, *CODES):
        raise UsageError(
            Text("There is no language {lang!r}.", lang=chosen), fix=Text("--lang en, or --lang ko")
        )
    aside: list[Path] = []
    known = progress.load(paths, damaged=aside.append) if paths else progress.CourseProgress(lab="")
    for path in aside:
        console.warning(
            Text(
                "The record of your progress was damaged. It is kept as {path}; a new one begins.", path=path
            )
        )
    if paths and chosen and chosen != known.lang:
        known = progress.change(paths, lambda now: now.model_copy(update={"lang": chosen}))
    return known


def course_of(folders: Sequence[Path] | None) -> Catalog:
    """All exercises; what is wrong in a teacher's folder is reported and left out."""
    from labctl.cli.course_host import variable_names
    from labctl.course import catalog

    names = variable_names() if folders else None  # labctl's own name none that is not there: tests hold that
    found = catalog.load(tuple(folders or ()), variables=names)
    for mistake in found.broken:
        console.warning(str(mistake))
    return found


def course_with(folders: Sequence[Path] | None, ids: Iterable[str]) -> Catalog:
    """The course; of it only the exercises that are named, where their files are enough. ids: "" is none."""
    from labctl.course import catalog

    found = [] if folders else [catalog.own(each) for each in dict.fromkeys(filter(None, ids))]
    named = tuple(each for each in found if each is not None)
    return catalog.Catalog(named) if named and len(named) == len(found) else course_of(folders)


def folders_of(given: Sequence[Path] | None, known: CourseProgress) -> list[Path]:
    """A teacher's folders: those given, else those with which the exercise under way was begun."""
    return list(given or map(Path, known.folders))


def course_flag(known: CourseProgress) -> str:
    """The options that name the folders of the exercise under way; "" for none."""
    return "".join(f" --course {shlex.quote(folder)}" for folder in known.folders)


def active_of(course: Catalog, known: CourseProgress, lab: str) -> Exercise:
    """The exercise that is under way. Raises UsageError."""
    return course.find(_active(known, lab))


def under_way(folders: Sequence[Path] | None, known: CourseProgress, lab: str) -> Exercise:
    """The same in the case that was begun; reads only its own file where that will do. Raises UsageError."""
    from labctl.course import cases

    name = _active(known, lab)
    return cases.begun(course_with(folders_of(folders, known), [name]).find(name), known)


def _active(known: CourseProgress, lab: str) -> str:
    if not known.active:
        raise UsageError(
            Text("No exercise is under way in lab {lab}.", lab=lab),
            fix=Text("labctl exercise day1{lab_flag}   (or exercise list)", lab_flag=lab_flag(lab)),
        )
    return known.active
