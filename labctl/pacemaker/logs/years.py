"""Supplies the year that syslog's traditional time format lacks."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date
from functools import lru_cache

from labctl.pacemaker.logs.lines import DAY, EPOCH, NO_YEAR

LEAP_YEAR, AVERAGE_YEAR = 366 * DAY, 365.25 * DAY
NEXT_YEAR = 90 * DAY  # a smaller step back is a corrected clock, or the start of another log in the file
NO_YEAR_START = date(NO_YEAR, 1, 1).toordinal()


@dataclass(slots=True)
class YearCount:
    """Counts the turns of the year in a log without years, each of which is assumed to have 366 days.

    last: the clock of the previous line.  shift: the seconds that have been added to it.
    """

    last: float | None = None
    shift: int = 0

    def following(self, clock: float) -> YearCount:
        """Return the count for the next line, which has this clock."""
        step = 0 if self.last is None else clock - self.last
        if step < -NEXT_YEAR:
            return YearCount(clock, self.shift + LEAP_YEAR)
        if step > LEAP_YEAR - 7 * DAY:  # a late line from before New Year
            return YearCount(clock, self.shift - LEAP_YEAR)
        return YearCount(clock, self.shift)


def first_year(last: float, latest: float) -> int:
    """Find the real year of a log's first line, so that its last line is not after the time `latest`.

    last: the time of that line, as shifted by YearCount.
    """
    turns, last_day = _turns_and_day(last)
    last_year = _day_of(latest).year
    if _midnight(last_year, last_day) > latest:
        last_year -= 1
    return last_year - turns


def in_real_year(at: float, year_of_first_line: int) -> float:
    """Convert a time that was shifted by YearCount to the real calendar."""
    return _real_midnight(at - at % DAY, year_of_first_line) + at % DAY


@lru_cache(maxsize=1024)
def _real_midnight(midnight: float, year_of_first_line: int) -> int:
    """Convert the start of a day that was shifted by YearCount to the real calendar."""
    turns, day = _turns_and_day(midnight)
    return _midnight(year_of_first_line + turns, day)


def years_until(at: float, moment: float) -> int:
    """Count the whole years that bring a time nearest to a moment."""
    return round((moment - at) / AVERAGE_YEAR)


def add_years(at: float, years: int) -> float:
    """Move a time to the same day and time of day in another year."""
    day = _day_of(at)
    return _midnight(day.year + years, day) + at % DAY


def _day_of(at: float) -> date:
    return date.fromordinal(EPOCH + int(at // DAY))


def _turns_and_day(at: float) -> tuple[int, date]:
    """Split a time that was shifted by YearCount into the turns of the year, and its day in NO_YEAR."""
    turns, days = divmod(EPOCH + int(at // DAY) - NO_YEAR_START, 366)
    return turns, date.fromordinal(NO_YEAR_START + days)


def _midnight(year: int, day: date) -> int:
    """Return the start of this month and day in another year. 29 February may become 1 March."""
    first_of_month = date(min(max(year, 1900), 9000), day.month, 1)
    return (first_of_month.toordinal() + day.day - 1 - EPOCH) * DAY
