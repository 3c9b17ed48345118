"""How the book divides a guide, and marks code. tests/lint/test_manual.py checks the built pages."""

from __future__ import annotations

import pytest

from labctl.classroom.book import BookPage
from labctl.classroom.theory import DividedGuide, with_links

GUIDE = DividedGuide.of("""\
# Day 9

## General
Run `labctl exercise day9/web`, or:

    labctl exercise day9/web

## Web
Exercises: day9/web; practice: day9/web-second.

## Practice
day9/web-second에서 연습합니다.

## Steps
1. Names (day9/names): a
   second line.
2. Time (day9/time).
""")


def first_lines(parts):
    return [part.splitlines()[0] for part in parts]


@pytest.mark.parametrize(
    ("exercise", "headings"),
    [("day9/web", ["## Web"]), ("day9/web-second", ["## Web", "## Practice"]), ("day9/we", [])],
)
def test_an_exercise_gets_the_sections_that_name_it_outside_code(exercise, headings):
    assert first_lines(GUIDE.about(exercise)) == headings


def test_a_list_of_exercises_stays_in_the_overview_and_each_gets_its_item():
    assert GUIDE.about("day9/names") == ["Names (day9/names): a\n   second line."]
    rest = GUIDE.without(["day9/web", "day9/web-second", "day9/names", "day9/time"])
    assert first_lines(rest) == ["## General", "## Steps"]


def test_only_the_ids_of_exercises_become_links():
    text = "day9/web, `day9/web`, active/passive, https://example.com/day9/web"
    assert with_links(text, ["day9/web"], str.upper) == text.replace("day9/web", "[day9/web](DAY9/WEB)", 1)


def test_inline_code_is_copied_as_it_reads():
    page = BookPage("a.md", "A")
    placeholder = page.placeholder('<code>echo &lt;a&gt;\n"b"</code>')
    rendered = page.filled(f"<p>{placeholder}</p>")
    assert 'data-clipboard-text="echo &lt;a&gt; &#34;b&#34;"' in rendered
    others = '<pre><span></span><code>block</code></pre><a href="b"><code>link</code></a>'
    assert page.filled(others) == others
