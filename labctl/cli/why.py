"""`labctl why`: where something runs and why, and what has happened to it."""

from __future__ import annotations

import time
from collections.abc import Sequence
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Annotated, Any

import typer

from labctl import console
from labctl.cli import fault
from labctl.cli.frame import JsonOption, LabOption, require_root, require_running
from labctl.cli.helping import add
from labctl.errors import OK, unknown
from labctl.paths import DEFAULT_LAB, for_lab, lab_flag
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.checks.explain import Answer
    from labctl.probe.facts import Event

HOURS = 6.0  # back into the journals: an afternoon's work
MOST_EVENTS = 20  # that a person is shown


def register(app: typer.Typer) -> None:
    """Add this command to the app."""
    add(app, "why", why)


def why(
    name: Annotated[
        str, typer.Argument(metavar="RESOURCE|NODE", help="A resource, a group, a clone or a node.")
    ],
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
) -> int:
    """Why something runs where it runs, or not at all, and what has happened to it."""
    require_root("why")
    paths, _ = require_running(lab)
    from labctl.checks import explain
    from labctl.lab import resolved
    from labctl.lab.engine import engine_of
    from labctl.lab.examine import examine

    known = resolved.known(paths)
    seen = examine(engine_of(paths, known), known, try_it=False, since=HOURS * 3600)
    found = (explain.of_resource(each, seen.facts, name, seen.events) for each in known.lab.clusters)
    answer = next((one for one in found if one), None)
    if answer is None:
        node = next((one for one in known.lab.nodes if name in (one.name, one.hostname, *one.aliases)), None)
        if node is None:
            raise unknown(
                Text("resource or node"),
                name,
                [each for cluster in known.lab.clusters for each in explain.names(cluster, seen.facts)],
                fix=f"labctl status{lab_flag(lab)}",
            )
        cluster = known.lab.cluster_of(node) if node.is_member else known.lab
        answer = explain.of_node(cluster, seen.facts, node, seen.results, seen.events)
    if as_json:
        console.document({**_document(lab, answer), "faults": fault.documents(paths)})
        return OK
    fault.tell(paths)
    for text, command in answer.lines:
        console.line(text)
        if command:
            console.line(Text("  → {command}", command=for_lab(lab, command)))
    if answer.places:
        console.table([Text("node"), Text("score"), Text("why")], _rows(answer))
    show_events(answer.events)
    return OK


def _rows(answer: Answer) -> list[list[str]]:
    from labctl.checks.explain import points
    from labctl.checks.resource_state import short

    return [[short(place.node), points(place.score), place.text] for place in answer.places]


def show_events(events: Sequence[Event]) -> None:
    """A line for each of the last ones, in this host's time, which need not be the nodes'."""
    from labctl.checks.timeline import sentence

    if not events:
        return
    zone = time.strftime("%Z", time.localtime(events[-1].at))
    console.heading(Text("What has happened (times in {zone}):", zone=zone))
    for event in events[-MOST_EVENTS:]:
        console.line(Text("  {time}  {event}", time=clock(event.at), event=sentence(event)))


def clock(at: float) -> str:
    """The time of day, and the day when that is not today."""
    there = time.localtime(at)
    today = time.localtime()[:3] == there[:3]
    return time.strftime("%H:%M:%S" if today else "%Y-%m-%d %H:%M:%S", there)


def event_documents(events: Sequence[Event]) -> list[dict[str, Any]]:
    """The events for programs, in UTC."""
    from labctl.checks.timeline import sentence

    return [
        {
            "time": datetime.fromtimestamp(event.at, UTC).isoformat(timespec="milliseconds"),
            "kind": event.kind,
            "about": event.about,
            "node": event.node or None,
            "message": sentence(event),
        }
        for event in events
    ]


def _document(lab: str, answer: Answer) -> dict[str, Any]:
    from labctl.checks.explain import points

    return {
        "lab": lab,
        "name": answer.name,
        "kind": answer.kind,
        "runs": list(answer.runs_on),
        "reasons": [{"message": text, "hint": for_lab(lab, command)} for text, command in answer.lines],
        "nodes": [
            {
                "node": place.node,
                "runs": place.runs,
                "score": None if place.score is None else points(place.score),
                "codes": [reason.code for reason in place.reasons],
                "message": place.text,
            }
            for place in answer.places
        ],
        "events": event_documents(answer.events),
    }
