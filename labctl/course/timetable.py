"""Divides the exercises into the core and the optional ones of each day."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Final

from pydantic import RootModel

from labctl.base.yamlfile.validate import load
from labctl.course.catalog import Catalog
from labctl.course.files.exercise import Exercise

MINUTES_PER_DAY: Final = 210  # half of a seven-hour day


@dataclass(frozen=True)
class ScheduledDay:
    id: str
    core: tuple[Exercise, ...]
    optional: tuple[Exercise, ...]


def days(course: Catalog) -> list[ScheduledDay]:
    """Return each day with its core exercises, which timetable.yaml lists, and its optional ones.

    An exercise that is in no day's core is optional on the day that its id names.
    """
    core_ids_by_day = load(Path(__file__).with_suffix(".yaml"), RootModel[dict[str, list[str]]]).root
    all_core_ids = {name for names in core_ids_by_day.values() for name in names}
    timetable = [
        ScheduledDay(
            day,
            core=tuple(map(course.find, core_ids_by_day.get(day, ()))),
            optional=tuple(exercise for exercise in course.of_day(day) if exercise.id not in all_core_ids),
        )
        for day in course.days
    ]
    return [day for day in timetable if day.core or day.optional]
