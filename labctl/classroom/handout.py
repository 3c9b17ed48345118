"""Renders tasks and answers as HTML: the parts of an exercise, and one file of them to print."""

from __future__ import annotations

import html
from collections.abc import Iterable, Iterator

from labctl.api.course.results import DemonstratedStep, SolutionStep
from labctl.api.course.teaching import Answers, Handout, Sheet
from labctl.base import html_page
from labctl.base.context import Context
from labctl.base.text import Text


def render(handout: Handout, context: Context) -> str:
    """Return an HTML document with one exercise per printed page. It has no scripts and loads nothing."""
    parts = SheetHtml(context, heading_tag="h2")
    body = "\n".join(line for sheet in handout.sheets for line in _article(parts, sheet, handout.family))
    return html_page.document(Text("Exercises"), body, context)


def _article(parts: SheetHtml, sheet: Sheet, family: str) -> Iterator[str]:
    """Yield the HTML of one exercise: its tasks, and then its answers if the sheet has them."""
    yield f"<article>{parts.facts(sheet, family)}<h1>{parts.text(sheet.title)}</h1>"
    yield parts.aim(sheet)
    yield parts.section(parts.title_of_tasks(sheet)) + parts.tasks(sheet)
    if sheet.answers:
        yield parts.titled_list(Text("Hints"), "ol", map(parts.text, sheet.answers.hints))
        if sheet.answers.solution:
            yield parts.section(Text("Reference solution"))
        yield from parts.solution(sheet, sheet.answers)
    elif sheet.question:
        yield parts.section(Text("Question"), sheet.question)
    yield "</article>"


class SheetHtml:
    """Renders the parts of an exercise as HTML, in the context's language.

    heading_tag: the tag for the titles of sections, such as h2.
    """

    def __init__(self, context: Context, *, heading_tag: str) -> None:
        self._context, self._heading_tag = context, heading_tag

    def text(self, words: str) -> str:
        return html_page.inline(words, self._context)

    def facts(self, sheet: Sheet, family: str = "") -> str:
        """Render the line with the exercise's id, duration, nodes, family and requirements."""
        minutes = Text("{count:.0f} min", count=sheet.minutes) if sheet.minutes else ""
        needs = Text("Needs: {what}", what=sheet.needs) if sheet.needs else ""
        facts = filter(None, (sheet.id, minutes, ", ".join(sheet.nodes), family, needs))
        return f'<p class="facts">{" · ".join(map(self.text, facts))}</p>'

    def aim(self, sheet: Sheet) -> str:
        return self._paragraphs(sheet.aim)

    def title_of_tasks(self, sheet: Sheet) -> str:
        return Text("Your prediction") if sheet.choices else Text("Tasks")

    def tasks(self, sheet: Sheet) -> str:
        """Render the tasks, or a lesson's question with its choices, followed by the notes."""
        notes = self.titled_list(Text("Notes"), "ul", map(self.text, sheet.notes))
        if sheet.choices:  # only a lesson has choices, and its task is the question
            return self._paragraphs(*sheet.tasks) + _list("ol", map(self.text, sheet.choices)) + notes
        return _list("ol", map(self.text, sheet.tasks)) + notes

    def example(self, sheet: Sheet) -> str:
        """Render the exercise's worked example, or return "" if it has none."""
        if not (example := sheet.example):
            return ""
        remarks = [Text("The names and values differ from those of your tasks."), example.output_source]
        return (
            self._paragraphs(example.intro)
            + f'<p class="facts">{" ".join(map(self.text, remarks))}</p>'
            + _list("ol", map(self._demonstrated, example.steps))
            + self.titled_list(Text("A typical failure"), "ol", map(self._demonstrated, example.failure))
        )

    def solution(self, sheet: Sheet, answers: Answers) -> Iterator[str]:
        """Yield the HTML of the answers: a lesson's outcome, the solution's steps, and the review."""
        if answers.choice:  # in a lesson, the number of the prediction that comes true
            yield self.section(Text("What happened"), sheet.choices[answers.choice - 1])
        yield _list("ol", map(self._step, answers.solution))
        for name, steps in answers.cases.items():
            yield self.titled_list(Text("Case {name}", name=name), "ol", map(self._step, steps))
        if review := answers.lesson:
            yield self.section(Text("Key point"), review.remember)
            yield self.section(Text("Question"), review.question, review.answer)

    def section(self, heading: str, *paragraphs: str) -> str:
        title = f"<{self._heading_tag}>{self.text(heading)}</{self._heading_tag}>"
        return title + self._paragraphs(*paragraphs)

    def titled_list(self, heading: str, tag: str, items: Iterable[str]) -> str:
        """Render a list below a heading, or nothing if it has no items. tag: ol or ul. items: HTML."""
        listed = _list(tag, items)
        return self.section(heading) + listed if listed else ""

    def _paragraphs(self, *paragraphs: str) -> str:
        return "".join(f"<p>{self.text(paragraph)}</p>" for paragraph in paragraphs)

    def _demonstrated(self, step: DemonstratedStep) -> str:
        """Render a step of a worked example, with its output and the remark on what to look at."""
        output = f'<pre class="output"><samp>{html.escape(step.output)}</samp></pre>' if step.output else ""
        look = f'<p class="look">{self.text(step.look)}</p>' if step.look else ""
        return self._step(step) + output + look

    def _step(self, step: SolutionStep) -> str:
        where = self.text(step.place)
        command = html.escape(step.command)
        return f'{self.text(step.why)}<p class="facts">{where}</p><pre><code>{command}</code></pre>'


def _list(tag: str, items: Iterable[str]) -> str:
    joined = "".join(f"<li>{item}</li>" for item in items)
    return f"<{tag}>{joined}</{tag}>" if joined else ""
