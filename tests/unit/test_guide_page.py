"""The guide on a terminal says all that its pages say, in lines that fit."""

from __future__ import annotations

import re
import sys

import pytest
from rich.cells import cell_len

from labctl.cli.guide_page import lines
from labctl.course import guide
from labctl.run import run

PAGES = [(day, lang) for day in (*guide.days(), guide.ERRATA) for lang in ("en", "ko")]
NO_WORDS = re.compile(r"\[한국어\]\(#정오표\)|-{3}|[#*|→\\\s]")


@pytest.mark.parametrize(("day", "lang"), PAGES)
def test_no_word_is_lost(day: str, lang: str) -> None:
    page = guide.page(day, lang)
    told = "\n".join(line.text for line in lines(page))
    assert NO_WORDS.sub("", told) == NO_WORDS.sub("", page)
    assert not re.search(r"\*\*|\]\(", told)


def test_a_paragraph_is_as_wide_as_the_terminal_and_a_pipe_gets_markdown() -> None:
    words = [sys.executable, "-m", "labctl", "guide", "errata", "--lang", "ko"]
    told = run(["script", "-qec", " ".join(words), "/dev/null"], timeout=60, env={"COLUMNS": "70"}).stdout
    rows = told.replace("\r", "").splitlines()
    # A long command stays whole.
    assert all(cell_len(line) <= 70 or line.lstrip().startswith("`") for line in rows)
    assert not any(line.startswith("|") for line in rows)
    assert "| --- |" in run(words, timeout=60).stdout
