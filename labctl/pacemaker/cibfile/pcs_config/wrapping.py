"""Joins the lines that pcs has wrapped to a terminal's width (pcs/cli/common/output.py, smart_wrap_text)."""

from __future__ import annotations

import itertools
import re
from collections.abc import Sequence

from labctl.pacemaker.cibfile.line_report import InputLine
from labctl.pacemaker.cibfile.transcript import indentation

CONTINUATION_INDENT = 4  # a nested entry has only 1 or 2 more
MIN_WIDTH = 40
ENDS_IN_HYPHEN = re.compile(r"[^\s-]-{1,2}$")
POSSIBLE_BREAK = re.compile(r" |(?<=[A-Za-z]{2}-)(?=[A-Za-z]{2})")


def unwrapped(rows: Sequence[InputLine]) -> list[InputLine]:
    """Join each row of a section with its continuation rows, which pcs indents by a fixed amount."""
    width = max([MIN_WIDTH, *(len(row.text) for row in rows)])
    groups: list[list[InputLine]] = []
    for row in rows:
        if groups and indentation(row.text) == indentation(groups[-1][0].text) + CONTINUATION_INDENT:
            groups[-1].append(row)
        else:
            groups.append([row])
    return [_joined(group, width) for group in groups]


def _joined(rows: Sequence[InputLine], width: int) -> InputLine:
    """Join the rows of one line, and restore the spaces at which it was broken."""
    parts = [rows[0].text]
    for previous, row in itertools.pairwise(rows):
        if not _is_broken_inside_word(previous.text, row.text, width):
            parts.append(" ")
        parts.append(row.text.lstrip())
    return InputLine(rows[0].number, "".join(parts))


def _is_broken_inside_word(row: str, next_row: str, width: int) -> bool:
    """Python's textwrap breaks a word after a hyphen, or at the full width if it fits on no row."""
    if ENDS_IN_HYPHEN.search(row):
        return True
    word_start = POSSIBLE_BREAK.split(row)[-1]
    word_end = POSSIBLE_BREAK.split(next_row.lstrip())[0]
    return len(row) == width and len(word_start + word_end) > width - indentation(next_row)
