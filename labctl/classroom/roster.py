"""Finds the students in a roster: a table with a column of names and, optionally, one of student numbers."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from pathlib import Path

from labctl.base.errors import BadFile
from labctl.base.text import Text
from labctl.classroom.spreadsheet import MAX_ROWS, Table, possible_tables

MAX_STUDENTS = 999
MAX_NAME = 100
MAX_TITLE_ROWS = 30
# Headings in order of preference, as _normalized_heading() returns them.
NAME = (
    "name",
    "fullname",
    "studentname",
    "이름",
    "성명",
    "성함",
    "학생명",
    "학생이름",
    "수강생명",
    "교육생명",
)
PERSON = ("student", "participant", "학생", "수강생", "교육생")
FIRST, LAST = ("firstname", "givenname"), ("lastname", "surname", "familyname")
# Not "no." or "번호": a row number changes when a student is inserted.
NUMBER = ("studentid", "studentnumber", "studentno", "idnumber", "학번", "사번", "수강번호", "id", "아이디",
          "email", "emailaddress", "이메일", "메일")  # fmt: skip
# Not three zeros: 2.000 is two thousand in many countries.
ZERO_FRACTION = re.compile(r"([0-9]+)[.,]0{1,2}")
ROUNDED = re.compile(r"[0-9]([.,][0-9]+)?E\+[0-9]+")  # how Excel saves a number of 12 or more digits as CSV
DECORATION = re.compile(r"[-=_~`*. ]+")  # a rule, a placeholder, or the fence of a pasted code block


@dataclass(frozen=True)
class RosterEntry:
    """A student of a roster. number: their student number or e-mail address; may be empty."""

    name: str
    number: str = ""


@dataclass(frozen=True)
class _Columns:
    names: tuple[int, ...]
    separator: str  # joins the parts of a name
    number: int | None


def read(path: Path) -> list[RosterEntry]:
    """Read a roster, and return its students in the order of their rows. Raises BadFile."""
    # A file can be read as several tables, one per sheet or delimiter. The first with headings is used.
    found = next(filter(None, map(_find_headings, possible_tables(path))), None)
    if found is None:
        raise BadFile(
            Text("The roster {path} has no column of names.", path=path),
            fix=Text("write `name` or `이름` above the students' names"),
            code="roster.no_name_column",
        )
    table, heading_index, columns = found
    if len(table) > MAX_ROWS:
        raise BadFile(
            Text("The roster {path} has more than {most} rows.", path=path, most=MAX_ROWS),
            fix=Text("keep only the students of this class"),
            code="roster.size",
        )
    entries: list[RosterEntry] = []
    rows_by_number: dict[str, int] = {}
    first_index = heading_index + 1
    for row_number, row in enumerate(table[first_index:], start=first_index + 1):  # users count rows from 1
        entry = _read_entry(row, columns)
        is_heading = row == table[heading_index]  # headings repeat on each printed page
        is_empty = not entry.name and not entry.number
        is_decoration = not entry.number and DECORATION.fullmatch(entry.name)  # such as a line of dashes
        if is_heading or is_empty or is_decoration:
            continue
        if not entry.name:
            raise _bad_row(path, row_number, Text("the name is missing"))
        if len(entry.name) > MAX_NAME:
            raise _bad_row(path, row_number, Text("the name has more than {most} characters", most=MAX_NAME))
        if not entry.name.strip("? "):  # the file was saved in an encoding that lacks the name's letters
            reason = Text("the name consists of question marks; save the original as CSV UTF-8 or .xlsx")
            raise _bad_row(path, row_number, reason)
        if ROUNDED.fullmatch(entry.number):
            reason = Text(
                "a spreadsheet has rounded the number to {number}; use the .xlsx file", number=entry.number
            )
            raise _bad_row(path, row_number, reason)
        first_row = rows_by_number.setdefault(entry.number.casefold(), row_number)
        if entry.number and first_row != row_number:
            reason = Text("{number} is also the student of row {row}", number=entry.number, row=first_row)
            raise _bad_row(path, row_number, reason)
        entries.append(entry)
    if not 0 < len(entries) <= MAX_STUDENTS:
        raise BadFile(
            Text(
                "The roster {path} has {count} students, but a class has 1 to {most}.",
                path=path,
                count=len(entries),
                most=MAX_STUDENTS,
            ),
            code="roster.size",
        )
    return entries


def plain_number(number: str) -> str:
    """A student number without the zero fraction that a spreadsheet or pandas adds: 2701.0 is 2701."""
    match = ZERO_FRACTION.fullmatch(number)
    return match[1] if match else number


def _find_headings(table: Table) -> tuple[Table, int, _Columns] | None:
    """Return the table, the index of its row of headings, and its columns; None if it has no such row.

    The headings in NAME, such as "name", are tried before those in PERSON, such as "student", because the
    latter may also be a title above the real headings.
    """
    for name_headings in (NAME, PERSON):
        for index, row in enumerate(table[:MAX_TITLE_ROWS]):
            if columns := _find_columns([_normalized_heading(cell) for cell in row], name_headings):
                if len(row) == 1:  # in a plain list of names, a comma is part of the name
                    table = _rejoin_cells(table, index)
                return table, index, columns
    return None


def _rejoin_cells(table: Table, heading_index: int) -> Table:
    """Join the cells of each row below the headings: in a list of names, "Doe, Jane" is one name."""
    joined_rows = [[", ".join(filter(None, row))] for row in table[heading_index + 1 :]]
    return [*table[: heading_index + 1], *joined_rows]


def _find_columns(headings: Sequence[str], name_headings: Collection[str]) -> _Columns | None:
    """Find the columns with a student's name and number, or return None if there is none for the name.

    name_headings: the headings that count as the column of names.
    The result has the columns that make up the name, the separator that joins them, and the number's column.
    """

    def find(candidates: Collection[str]) -> int | None:
        return next((headings.index(word) for word in candidates if word in headings), None)

    name_column = find(name_headings)
    first_name_column = find(FIRST)
    last_name_column = find(LAST)
    number_column = find(NUMBER)
    if name_column is None:
        return (
            None
            if first_name_column is None or last_name_column is None
            else _Columns((first_name_column, last_name_column), " ", number_column)
        )
    # Beside "성" (family name), "이름" (name) is the given name. Korean joins the two without a space.
    if headings[name_column] == "이름" and "성" in headings:
        return _Columns((headings.index("성"), name_column), "", number_column)
    # Beside a column of last names or of first names, "name" is the other part of the name.
    if headings[name_column] == "name" and last_name_column is not None:
        return _Columns((name_column, last_name_column), " ", number_column)
    if headings[name_column] == "name" and first_name_column is not None:
        return _Columns((first_name_column, name_column), " ", number_column)
    return _Columns((name_column,), "", number_column)


def _normalized_heading(cell: str) -> str:
    """Remove case, spaces, punctuation and remarks in parentheses: "성 명 (Name)" becomes 성명."""
    return re.sub(r"\(.*\)|[ _.*:-]", "", cell).casefold()


def _read_entry(row: Sequence[str], columns: _Columns) -> RosterEntry:
    """Read a student's name and number from a row. A missing cell counts as empty."""

    def cell(index: int | None) -> str:
        return row[index] if index is not None and index < len(row) else ""

    name_parts = [cell(index) for index in columns.names]
    name = columns.separator.join(part for part in name_parts if part)
    return RosterEntry(name, plain_number(cell(columns.number)))


def _bad_row(path: Path, row: int, reason: str) -> BadFile:
    return BadFile(
        Text("{path}, row {row}: {reason}.", path=path, row=row, reason=reason),
        fix=Text("correct or delete that row"),
        code="roster.bad_row",
    )
