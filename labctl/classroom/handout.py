"""Renders tasks and answers as one HTML file to print, with an exercise per page."""

from __future__ import annotations

import html
from collections.abc import Iterable, Iterator

from labctl.api.course.results import SolutionStep
from labctl.api.course.teaching import Answers, Handout, Sheet
from labctl.base import html_page
from labctl.base.context import Context
from labctl.base.text import Text


def render(handout: Handout, context: Context) -> str:
    """A complete document in the context's language. It has no scripts and loads nothing."""
    page = _Page(context)
    body = "\n".join(line for sheet in handout.sheets for line in page.sheet(sheet, handout.family))
    return html_page.document(Text("Exercises"), body, context)


class _Page:
    def __init__(self, context: Context) -> None:
        self._context = context

    def text(self, words: str) -> str:
        return html_page.inline(words, self._context)

    def sheet(self, sheet: Sheet, family: str) -> Iterator[str]:
        minutes = Text("{count:.0f} min", count=sheet.minutes) if sheet.minutes else ""
        facts = filter(None, (sheet.id, minutes, ", ".join(sheet.nodes), family))
        yield f'<article><p class="facts">{" · ".join(map(self.text, facts))}</p>'
        yield f"<h1>{self.text(sheet.title)}</h1><p>{self.text(sheet.aim)}</p>"
        yield self._list(Text("Tasks"), "ol", map(self.text, sheet.tasks))
        yield self._list(Text("Your prediction"), "ol", map(self.text, sheet.choices))
        if sheet.answers and sheet.answers.choice:
            yield self._section(Text("What happened"), sheet.choices[sheet.answers.choice - 1])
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
        return f"<h2>{self.text(heading)}</h2>" + "".join(
            f"<p>{self.text(paragraph)}</p>" for paragraph in paragraphs
        )

    def _list(self, heading: str, tag: str, items: Iterable[str]) -> str:
        joined = "".join(f"<li>{item}</li>" for item in items)
        return f"{self._section(heading)}<{tag}>{joined}</{tag}>" if joined else ""
