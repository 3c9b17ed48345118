"""labctl why."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from labctl.base.errors import UsageError
from labctl.base.paths import DEFAULT_LAB
from labctl.base.text import Text, printable
from labctl.cli import console
from labctl.cli.fault import fault_lines
from labctl.cli.help import add
from labctl.cli.options import FamilyOption, JsonOption, LabOption, open_lab, showing_progress
from labctl.cli.status_text import print_events


def register(app: typer.Typer) -> None:
    examples = ["labctl why web", "labctl why node2", "labctl why --cib pe-input-42.bz2 web"]
    add(app, "why", why, result="labctl.api.why_result:Explanation", examples=examples)


def why(
    name: Annotated[
        str, typer.Argument(metavar="RESOURCE|NODE", help="Name of a resource, group, clone or node.")
    ],
    cib: Annotated[
        Path | None,
        typer.Option(
            "--cib",
            metavar="FILE",
            help="Explain a saved CIB or scheduler input instead of the lab's cluster.",
        ),
    ] = None,
    family: FamilyOption = None,
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
) -> None:
    """Explain where a resource runs or why it is stopped, or the state of a node.

    With --cib no lab is needed: the scheduler of the node image of --family reads the file.
    """
    if cib is not None:
        from labctl.api.why_saved import why_saved

        with showing_progress("labctl why") as context:
            result = why_saved(context, cib, name, family=family or "auto")
    elif family:
        raise UsageError(Text("--family requires --cib."), fix="labctl why --help")
    else:
        result = open_lab(lab).why(name)
    if as_json:
        console.document(result.document())
        return
    for line in fault_lines(lab, result.faults):
        console.line(line)
    for note in result.cib.notes if result.cib else ():
        console.line(_shown(note))
    for reason in result.reasons:
        console.line(_shown(reason.message))
        if reason.hint:
            console.line(_shown(Text("  → {command}", command=reason.hint)))
    if result.nodes:
        rows = [[_shown(each.label), each.score or "-", _shown(each.message)] for each in result.nodes]
        console.table([Text("node"), Text("score"), Text("why")], rows)
    if result.cib is None:
        print_events(result.events)


def _shown(text: str) -> str:
    """Names, values and exit reasons in a CIB can contain control characters."""
    return printable(console.translate(text))
