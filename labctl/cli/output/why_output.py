"""The overview of `labctl why` in the terminal."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from labctl.api.explanations.why_text import (
    NEARBY,
    NOT_UNDERSTOOD,
    OTHER_WARNINGS,
    OverviewText,
    TextSection,
    change_lists,
    has_ended,
    incidents_with_faults,
    is_change,
    next_step,
    shown,
    stopped_line,
    with_repeats,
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
    for reason in overview.reasons if overview.cib else ():  # a lab's are part of its diagnosis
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
        is_unrelated |= section.label is NOT_UNDERSTOOD and bool(incidents_with_faults(overview))
        _print_section(section, "", MAX_UNRELATED if is_unrelated else MAX_CLOSING_LINES)


def _numbered(overview: Overview, number: int, line: str) -> str:
    """Put an incident's number before its line, if there are several."""
    return shown(Joined(" ", [f"[{number}]", line]) if len(overview.incidents) > 1 else line)


def _print_headlines(text: OverviewText, overview: Overview) -> None:
    """Print the worst incident with its advice, and then a line for each other incident and change."""
    faults = incidents_with_faults(overview)
    if len(faults) > 1:
        console.heading(Text("{count} incidents, the worst first", count=len(faults)))
    for position, (number, repeats) in enumerate(with_repeats(faults).items()):
        if position > 0:
            console.line(_numbered(overview, number, text.headline(repeats)))
            continue
        console.heading(_numbered(overview, number, text.headline(repeats)))
        if advice := next_step(repeats[0]):
            console.line(shown(Text("  → {advice}", advice=advice)))
    for heading, changes in change_lists(overview).items():
        console.heading(Joined("", [heading, ":"]))
        for number, repeats in with_repeats(changes).items():
            console.line(_numbered(overview, number, text.headline(repeats)))


def _print_details(text: OverviewText, overview: Overview) -> None:
    """Print the incidents' sections. Those of a single incident continue its headline."""
    is_single = len(overview.incidents) == 1
    told = with_repeats(incidents_with_faults(overview))
    for number, incident in enumerate(overview.incidents, 1):
        is_repeat = number not in told and not is_change(incident)
        if is_repeat or not _needs_details(overview, number, list(told)[:MAX_WORST]):
            continue
        if not is_single:
            console.line("")
            console.heading(_numbered(overview, number, text.headline([incident])))
        printed = [next_step(incident)] if is_single and incidents_with_faults(overview) else []
        for section in text.sections(incident):
            if list(section.lines) != printed:
                _print_section(section, "  ", MAX_LINES)
    if overview.incidents:
        console.line("")


def _needs_details(overview: Overview, number: int, worst: Sequence[int]) -> bool:
    """Whether an incident is shown in full. A change that has ended well needs only its line.

    worst: the numbers of the worst incidents, without their repeats.
    """
    incident, count = overview.incidents[number - 1], len(overview.incidents)
    if is_change(incident) and has_ended(incident):
        return count == 1 or (bool(overview.lab) and number == count)
    return number in worst or incident.rank <= MAX_WORST or number > count - MAX_NEWEST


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
