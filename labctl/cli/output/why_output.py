"""The overview of `labctl why` in the terminal."""

from __future__ import annotations

from typing import TYPE_CHECKING

from labctl.api.explanations.why_text import (
    NEARBY,
    OTHER_WARNINGS,
    OverviewText,
    TextSection,
    change_lists,
    has_ended,
    incidents_with_faults,
    next_step,
    shown,
    stopped_line,
)
from labctl.base.text import Joined, Text
from labctl.cli.output import console

if TYPE_CHECKING:
    from labctl.api.explanations.why_result import Overview

MAX_WORST, MAX_NEWEST = 10, 10  # the incidents that the terminal shows in full
MAX_LINES, MAX_CLOSING_LINES = 12, 30  # of a section in the terminal
MAX_UNRELATED = 5  # of the other warnings, if the answer does not rest on them


def print_overview(overview: Overview) -> None:
    text = OverviewText.of(overview)
    for reason in overview.reasons:
        console.line(shown(reason.message))
        if reason.hint:
            console.line(shown(Text("  → {command}", command=reason.hint)))
    for line in text.answer(overview):
        console.line(shown(line))
    _print_headlines(text, overview)
    _print_details(text, overview)
    if stopped := stopped_line(overview):
        console.line(shown(stopped))
    has_answer = bool(overview.incidents) or overview.cluster_at_work
    for section in text.closing_sections(overview):
        is_unrelated = section.label is OTHER_WARNINGS and has_answer
        _print_section(section, "", MAX_UNRELATED if is_unrelated else MAX_CLOSING_LINES)


def _headline(text: OverviewText, overview: Overview, number: int) -> str:
    incident = overview.incidents[number - 1]
    line = text.dated(incident.time, incident.summary)
    return shown(Joined(" ", [f"[{number}]", line]) if len(overview.incidents) > 1 else line)


def _print_headlines(text: OverviewText, overview: Overview) -> None:
    """Print the worst incident with its advice, and then a line for each other incident and change."""
    faults = incidents_with_faults(overview)
    if len(faults) > 1:
        console.heading(Text("{count} incidents, the worst first", count=len(faults)))
    if faults:
        number, worst = faults[0]
        console.heading(_headline(text, overview, number))
        if advice := next_step(worst):
            console.line(shown(Text("  → {advice}", advice=advice)))
    for number, _ in faults[1:]:
        console.line(_headline(text, overview, number))
    for heading, changes in change_lists(overview).items():
        console.heading(Joined("", [heading, ":"]))
        for number, _ in changes:
            console.line(_headline(text, overview, number))


def _print_details(text: OverviewText, overview: Overview) -> None:
    """Print the incidents' sections. Those of a single incident continue its headline."""
    is_single = len(overview.incidents) == 1
    for number, incident in enumerate(overview.incidents, 1):
        if not _needs_details(overview, number):
            continue
        if not is_single:
            console.line("")
            console.heading(_headline(text, overview, number))
        printed = [next_step(incident)] if is_single and incidents_with_faults(overview) else []
        for section in text.sections(incident):
            if list(section.lines) != printed:
                _print_section(section, "  ", MAX_LINES)
    if overview.incidents:
        console.line("")


def _needs_details(overview: Overview, number: int) -> bool:
    """Whether an incident is shown in full. A change that has ended well needs only its line."""
    incident, count = overview.incidents[number - 1], len(overview.incidents)
    if incident.intended and has_ended(incident):
        return count == 1 or (bool(overview.lab) and number == count)
    return incident.rank <= MAX_WORST or number > count - MAX_NEWEST


def _print_section(section: TextSection, indent: str, most: int) -> None:
    lines = section.lines
    if len(lines) > most + 1:
        kept = lines[-most:] if section.label in (NEARBY, OTHER_WARNINGS) else lines[:most]
        lines = [*kept, Text("and {count} more; see --html or --json", count=len(lines) - most)]
    console.line(Joined("", [indent, section.label, ":"]))
    for line in lines:
        console.line(
            Joined("", [indent, "  ", shown(line)]) if isinstance(line, Text) else f"{indent}  {shown(line)}"
        )
