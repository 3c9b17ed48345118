"""The overview of `labctl why` as lines, which the terminal and the HTML page share."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import TYPE_CHECKING

from labctl.base.text import Joined, MappedText, Text, printable
from labctl.cli import console

if TYPE_CHECKING:
    from labctl.api.why_overview import Incident, Overview

MOST_IN_FULL = 20  # the newest incidents; the others get one line each
MOST_LINES = {"consequences": 12, "evidence": 6, "downtime": 10}


def shown(text: str) -> str:
    """Names, values and log lines can contain control characters."""
    return MappedText(text, printable) if isinstance(text, Text) else printable(text)


def moment(overview: Overview, time: str) -> datetime:
    """A lab's times in the host's zone, and a report's as they were logged."""
    parsed = datetime.fromisoformat(time)
    return parsed.astimezone() if overview.lab else parsed


def date_and_time(overview: Overview, time: str) -> str:
    return moment(overview, time).strftime("%Y-%m-%d %H:%M:%S %z").rstrip()


def remarks(overview: Overview) -> list[str]:
    notes = overview.cib.notes if overview.cib else []
    return [*(gap.message for gap in overview.missing), *overview.notes, *notes]


def closing(overview: Overview) -> Iterator[str]:
    if overview.logs and not overview.incidents:
        start, end = min(log.start for log in overview.logs), max(log.end for log in overview.logs)
        yield Text(
            "No incident is logged between {start} and {end}.",
            start=date_and_time(overview, start),
            end=date_and_time(overview, end),
        )
    elif overview.lab and not overview.incidents:
        yield Text("No incident is logged.")
    if overview.stopped:
        yield Text("These run nowhere; name one to see why: {names}.", names=", ".join(overview.stopped))


def sections(overview: Overview, incident: Incident, *, in_full: bool) -> Iterator[tuple[str, Sequence[str]]]:
    """Each label with its lines."""

    def some(kind: str, lines: list[str]) -> list[str]:
        most = len(lines) if in_full else MOST_LINES[kind]
        more = Text("and {count} more; see --html or --json", count=len(lines) - most)
        return lines if len(lines) <= most + 1 else [*lines[:most], more]

    consequences: list[str] = [
        Joined(" ", [f"{moment(overview, own.time):%H:%M:%S}", own.message]) for own in incident.consequences
    ]
    evidence = [
        own.text if overview.lab else f"{own.file}:{own.line}: {own.text}" for own in incident.evidence
    ]
    unconfirmed = [] if incident.confirmed else [Text("The cause is read from the logs only.")]
    parts: list[tuple[str, Sequence[str]]] = [
        (Text("Then"), some("consequences", consequences)),
        (Text("Downtime"), some("downtime", [own.message for own in incident.downtime])),
        (Text("Scheduler"), [*unconfirmed, *incident.findings]),
        (Text("Not known"), incident.unknown),
        (Text("Prevention"), incident.prevention),
        (Text("To remove the cause"), incident.hints),
        (Text("Evidence"), some("evidence", [line.expandtabs(1) for line in evidence])),
        (Text("Twin of the state before"), [incident.twin] if incident.twin else []),
    ]
    return ((label, lines) for label, lines in parts if lines)


def print_overview(overview: Overview) -> None:
    for note in remarks(overview):
        console.line(shown(note))
    for reason in overview.reasons:
        console.line(shown(reason.message))
        if reason.hint:
            console.line(shown(Text("  → {command}", command=reason.hint)))
    for remaining, incident in enumerate(overview.incidents, -len(overview.incidents)):
        headline = shown(Joined(" ", [date_and_time(overview, incident.time), incident.summary]))
        if remaining < -MOST_IN_FULL:
            console.line(headline)
            continue
        console.line("")
        console.heading(headline)
        for label, lines in sections(overview, incident, in_full=False):
            console.line(Joined("", ["  ", label, ":"]))
            for line in lines:
                text = console.command(line) if line is incident.twin else line
                console.line(
                    Joined("", ["    ", shown(text)]) if isinstance(line, Text) else f"    {shown(text)}"
                )
    for line in closing(overview):
        console.line(shown(line))
