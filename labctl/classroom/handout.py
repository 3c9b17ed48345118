"""Renders tasks and answers as one HTML file to print, with an exercise per page."""

from __future__ import annotations

import html
import re
from collections.abc import Iterable, Iterator

from labctl.api.course.results import SolutionStep
from labctl.api.course.teaching import Answers, Handout, Sheet
from labctl.base.context import Context
from labctl.base.text import Text

STYLE = """
@page { margin: 18mm }
body { font: 11pt/1.5 system-ui, "Noto Sans CJK KR", "Malgun Gothic", sans-serif; max-width: 46em;
       margin: auto; word-break: keep-all; overflow-wrap: break-word }
article + article { break-before: page }
@media screen { article { margin: 3em 1em } }
h1 { font-size: 17pt; line-height: 1.25; margin: 0 0 .5em }
h2 { font-size: 12pt; margin: 1.3em 0 .3em; border-bottom: 1px solid #999; break-after: avoid }
li { margin: .4em 0; break-inside: avoid }
code, pre { font: 9.5pt/1.4 ui-monospace, "DejaVu Sans Mono", Consolas, monospace }
pre { white-space: pre-wrap; margin: .2em 0; padding: .4em .6em; border: 1px solid #bbb }
.facts { color: #444; font-size: 9.5pt; margin: 0 }
"""


def render(handout: Handout, context: Context) -> str:
    """A complete document in the context's language. It has no scripts and loads nothing."""
    page = _Page(context)
    body = "\n".join(line for sheet in handout.sheets for line in page.sheet(sheet, handout.family))
    title = page.text(Text("Exercises"))
    return (
        f'<!doctype html>\n<html lang="{context.language}">\n<meta charset="utf-8">\n'
        f"<title>{title}</title>\n<style>{STYLE}</style>\n{body}\n</html>\n"
    )


class _Page:
    def __init__(self, context: Context) -> None:
        self._context = context

    def text(self, words: str) -> str:
        """Translated and escaped; `backticks` become code."""
        return re.sub(r"`([^`]+)`", r"<code>\1</code>", html.escape(self._context.translate(words)))

    def sheet(self, sheet: Sheet, family: str) -> Iterator[str]:
        minutes = Text("{count:.0f} min", count=sheet.minutes) if sheet.minutes else ""
        facts = filter(None, (sheet.id, minutes, ", ".join(sheet.nodes), family))
        yield f'<article><p class="facts">{" · ".join(map(self.text, facts))}</p>'
        yield f"<h1>{self.text(sheet.title)}</h1><p>{self.text(sheet.aim)}</p>"
        yield self._list(Text("Tasks"), "ol", map(self.text, sheet.tasks))
        yield self._list(Text("Notes"), "ul", map(self.text, sheet.notes))
        if sheet.answers:
            yield from self._answers(sheet.answers)
        elif sheet.question:
            yield self._section(Text("Question"), sheet.question)
        yield "</article>"

    def _answers(self, answers: Answers) -> Iterator[str]:
        yield self._list(Text("Hints"), "ol", map(self.text, answers.hints))
        yield self._list(Text("Reference solution"), "ol", map(self._step, answers.solution))
        for name, steps in answers.cases.items():
            yield self._list(Text("Case {name}", name=name), "ol", map(self._step, steps))
        if lesson := answers.lesson:
            yield self._section(Text("Key point"), lesson.remember)
            yield self._section(Text("Question"), lesson.question, lesson.answer)

    def _step(self, step: SolutionStep) -> str:
        where = self.text(", ".join(step.nodes))
        return f'{self.text(step.why)}<p class="facts">{where}</p><pre>{html.escape(step.command)}</pre>'

    def _section(self, heading: str, *paragraphs: str) -> str:
        return f"<h2>{self.text(heading)}</h2>" + "".join(f"<p>{self.text(each)}</p>" for each in paragraphs)

    def _list(self, heading: str, tag: str, items: Iterable[str]) -> str:
        joined = "".join(f"<li>{item}</li>" for item in items)
        return f"{self._section(heading)}<{tag}>{joined}</{tag}>" if joined else ""
