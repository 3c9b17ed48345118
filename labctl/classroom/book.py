"""The course as a book in one language, for the manual's site (ci/generate/manual.py).

A chapter is a day's guide, followed by its exercises. Their text is the handout's HTML, which must not pass
through a Markdown parser, so the Markdown has a placeholder for each.
"""

from __future__ import annotations

import html
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Final

from labctl.api.course.offline import guide
from labctl.api.course.reading import Chapter, chapters
from labctl.api.course.teaching import Sheet
from labctl.base.context import Context
from labctl.base.text import Text
from labctl.classroom.handout import SheetHtml

INDEX: Final = "README.md"
PLACEHOLDER: Final = re.compile(r"<p>SHEET(\d+)</p>")
STYLE: Final = """\
html[lang="ko"] body { word-break: keep-all; overflow-wrap: break-word }
.md-typeset details[data-search-exclude] { font-size: 0.75rem }
.md-typeset .facts + pre > code { white-space: pre-wrap; overflow-wrap: anywhere; padding-right: 3em }
.md-typeset .facts { color: var(--md-default-fg-color--light); font-size: 0.7rem; margin: 0.3em 0 }
.md-typeset .facts + pre { margin-top: 0 }
"""


@dataclass
class BookPage:
    """sheets: the HTML for the placeholders in `markdown`.  diagrams: SVG documents by relative path."""

    name: str
    title: str
    markdown: str = ""
    sheets: list[str] = field(default_factory=list)
    diagrams: dict[str, str] = field(default_factory=dict)

    def placeholder(self, sheet: str) -> str:
        """Keep this HTML, and return the Markdown paragraph that stands for it."""
        self.sheets.append(sheet)
        return f"SHEET{len(self.sheets) - 1}"

    def filled(self, rendered: str) -> str:
        """The HTML of `markdown`, with the sheets in their places."""
        return PLACEHOLDER.sub(lambda found: self.sheets[int(found[1])], rendered)


def pages(context: Context) -> list[BookPage]:
    """The index, then the chapters."""
    contents = chapters(context)
    return [_index(contents, context), *(_chapter(chapter, context) for chapter in contents)]


def _title(chapter: Chapter) -> str:
    if number := re.fullmatch(r"day(\d+)", chapter.id):
        return Text("Day {number}: {title}", number=number[1], title=chapter.title)
    return Text("First lessons: {title}", title=chapter.title)


def _index(contents: list[Chapter], context: Context) -> BookPage:
    title = context.translate(Text("The course as a book"))
    paragraphs = [
        Text(
            "Each day has its background reading, followed by its exercises. Hints and solutions are folded,"
            " so that you can try first."
        ),
        Text(
            "Reading needs no lab. To do an exercise and have it graded, run `./lab up` once, and then the"
            " command below its title. The addresses are those of that lab. Where the nodes' distribution"
            " matters, choose the tab of the one that `./lab status` names."
        ),
    ]
    links = [f"- [{context.translate(_title(chapter))}]({chapter.id}.md)" for chapter in contents]
    markdown = "\n\n".join([f"# {title}", *map(context.translate, paragraphs), "\n".join(links)])
    return BookPage(INDEX, title, markdown)


def _chapter(chapter: Chapter, context: Context) -> BookPage:
    page = BookPage(f"{chapter.id}.md", context.translate(_title(chapter)))
    blocks, level = [f"# {page.title}"], "##"
    if chapter.has_guide:
        background = guide(chapter.id, context.language)
        page.diagrams = background.diagrams
        heading = context.translate(Text("Exercises"))
        blocks, level = [background.markdown, f"## {heading}"], "###"
    parts = SheetHtml(context, heading_tag="h4")
    for sheets in chapter.exercises:
        first = next(iter(sheets.values()))
        blocks.append(f"{level} {html.escape(context.translate(first.title), quote=False)}")
        blocks.append(page.placeholder(parts.facts(first) + _start_command(first, parts)))
        for position, (family, sheet) in enumerate(sheets.items()):
            body = "\n".join(_exercise(sheet, parts))
            if position:  # the search would find every exercise twice
                body = f"<section data-search-exclude>{body}</section>"
            # The syntax of pymdownx.tabbed.
            tab = f'=== "{family}"\n\n    ' if len(sheets) > 1 else ""
            blocks.append(tab + page.placeholder(body))
    page.markdown = "\n\n".join(blocks)
    return page


def _start_command(sheet: Sheet, parts: SheetHtml) -> str:
    start = Text("To start it: `{command}`", command=f"./lab exercise {sheet.id}")
    return f'<p class="facts">{parts.text(start)}</p>'


def _exercise(sheet: Sheet, parts: SheetHtml) -> Iterator[str]:
    yield from parts.assignment(sheet)
    yield parts.titled_list(Text("Manuals"), "ul", map(_link, sheet.links))
    if sheet.answers is None:
        return
    for number, hint in enumerate(sheet.answers.hints, start=1):
        title = Text("Hint {number}", number=number)
        yield _folded("tip", parts.text(title), f"<p>{parts.text(hint)}</p>")
    title = Text("Answer") if sheet.choices else Text("Reference solution")
    yield _folded("success", parts.text(title), "".join(parts.solution(sheet, sheet.answers)))


def _link(target: str) -> str:
    """target: an address, or a command that prints help."""
    escaped = html.escape(target)
    return (
        f'<a href="{escaped}">{escaped}</a>' if target.startswith("https://") else f"<code>{escaped}</code>"
    )


def _folded(style: str, summary: str, content: str) -> str:
    """A search result would give the content away. style: a type of the theme's admonitions."""
    return f'<details class="{style}" data-search-exclude><summary>{summary}</summary>{content}</details>'
