"""The guide on a terminal says all that its pages say, in lines that fit."""

from __future__ import annotations

import re
import shlex
import sys

import pytest
from rich.cells import cell_len

from labctl.base.run import run
from labctl.base.text import without_colours
from labctl.cli import main
from labctl.cli.output.guide_page import lines, render
from labctl.course import guide

PAGES = [(day, lang) for day in (*guide.days(), guide.ERRATA) for lang in ("en", "ko")]
NO_WORDS = re.compile(r"!\[|\]\(diagrams/\S+\)|\[한국어\]\(#정오표\)|-{3}|[#*|→\\\s]")


@pytest.mark.parametrize(("day", "lang"), PAGES)
def test_no_word_is_lost(day: str, lang: str) -> None:
    page = guide.page(day, lang)
    told = "\n".join(line.text for line in lines(page))
    assert NO_WORDS.sub("", told) == NO_WORDS.sub("", page)
    assert not re.search(r"\*\*|\]\(", told)


def on_a_terminal(*options: str, pager: str) -> list[str]:
    command = shlex.join([sys.executable, "-m", "labctl", "guide", "errata", *options])
    shown = run(["script", "-qec", command, "/dev/null"], timeout=60, env={"COLUMNS": "70", "PAGER": pager})
    return without_colours(shown.stdout).replace("\r", "").splitlines()


def test_a_terminal_gets_wrapped_lines_in_a_pager() -> None:
    rows = on_a_terminal("--lang", "ko", pager="sed s/^/:/")
    assert all(row.startswith(":") and not row.startswith(":|") for row in rows)
    assert [row for row in rows if cell_len(row) > 70] == []


def test_a_pager_that_is_not_installed_loses_nothing() -> None:
    assert len(on_a_terminal(pager="no-such-pager")) > 100


def test_a_pipe_gets_markdown(capsys: pytest.CaptureFixture[str]) -> None:
    assert main.run(["guide", "errata"]) == 0
    assert "| --- |" in capsys.readouterr().out


@pytest.mark.parametrize(("day", "lang"), PAGES)
def test_every_line_fits_80_columns(day: str, lang: str) -> None:
    rows = [row for line in lines(guide.page(day, lang)) for row in render(line, 80).splitlines()]
    assert [row for row in rows if cell_len(without_colours(row)) > 80 and "http" not in row] == []
