"""Renders tasks and answers as HTML: the parts of an exercise, and one file of them to print."""

from __future__ import annotations

import html
from collections.abc import Iterable, Iterator

from labctl.api.course.results import SolutionStep
from labctl.api.course.teaching import Answers, Handout, Sheet
from labctl.base import html_page
from labctl.base.context import Context
from labctl.base.text import Text


def render(handout: Handout, context: Context) -> str:
    """A complete document with an exercise per page. It has no scripts and loads nothing."""
    parts = SheetHtml(context, heading_tag="h2")
    body = "\n".join(line for sheet in handout.sheets for line in _article(parts, sheet, handout.family))
    return html_page.document(Text("Exercises"), body, context)


def _article(parts: SheetHtml, sheet: Sheet, family: str) -> Iterator[str]:
    yield f"<article>{parts.facts(sheet, family)}<h1>{parts.text(sheet.title)}</h1>"
    yield from parts.assignment(sheet)
    if sheet.answers:
        yield parts.titled_list(Text("Hints"), "ol", map(parts.text, sheet.answers.hints))
        if sheet.answers.solution:
            yield parts.section(Text("Reference solution"))
        yield from parts.solution(sheet, sheet.answers)
    elif sheet.question:
        yield parts.section(Text("Question"), sheet.question)
    yield "</article>"


class SheetHtml:
    """The parts of an exercise in the context's language. heading_tag: for the titles of its sections."""

    def __init__(self, context: Context, *, heading_tag: str) -> None:
        self._context, self._heading_tag = context, heading_tag

    def text(self, words: str) -> str:
        return html_page.inline(words, self._context)

    def facts(self, sheet: Sheet, family: str = "") -> str:
        minutes = Text("{count:.0f} min", count=sheet.minutes) if sheet.minutes else ""
        needs = Text("Needs: {what}", what=sheet.needs) if sheet.needs else ""
        facts = filter(None, (sheet.id, minutes, ", ".join(sheet.nodes), family, needs))
        return f'<p class="facts">{" · ".join(map(self.text, facts))}</p>'

    def assignment(self, sheet: Sheet) -> Iterator[str]:
        yield f"<p>{self.text(sheet.aim)}</p>"
        if sheet.choices:
            yield self.section(Text("Your prediction"), *sheet.tasks)
            yield _list("ol", map(self.text, sheet.choices))
        else:
            yield self.titled_list(Text("Tasks"), "ol", map(self.text, sheet.tasks))
        yield self.titled_list(Text("Notes"), "ul", map(self.text, sheet.notes))

    def solution(self, sheet: Sheet, answers: Answers) -> Iterator[str]:
        if answers.choice:
            yield self.section(Text("What happened"), sheet.choices[answers.choice - 1])
        yield _list("ol", map(self._step, answers.solution))
        for name, steps in answers.cases.items():
            yield self.titled_list(Text("Case {name}", name=name), "ol", map(self._step, steps))
        if lesson := answers.lesson:
            yield self.section(Text("Key point"), lesson.remember)
            yield self.section(Text("Question"), lesson.question, lesson.answer)

    def section(self, heading: str, *paragraphs: str) -> str:
        title = f"<{self._heading_tag}>{self.text(heading)}</{self._heading_tag}>"
        return title + "".join(f"<p>{self.text(paragraph)}</p>" for paragraph in paragraphs)

    def titled_list(self, heading: str, tag: str, items: Iterable[str]) -> str:
        """Empty if there are no items. items: HTML."""
        listed = _list(tag, items)
        return self.section(heading) + listed if listed else ""

    def _step(self, step: SolutionStep) -> str:
        where = self.text(step.place)
        command = html.escape(step.command)
        return f'{self.text(step.why)}<p class="facts">{where}</p><pre><code>{command}</code></pre>'


def _list(tag: str, items: Iterable[str]) -> str:
    joined = "".join(f"<li>{item}</li>" for item in items)
    return f"<{tag}>{joined}</{tag}>" if joined else ""
