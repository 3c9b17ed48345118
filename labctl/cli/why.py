"""labctl why."""

from __future__ import annotations

from typing import Annotated

import typer

from labctl import console
from labctl.cli.fault import fault_lines
from labctl.cli.help import add
from labctl.cli.options import (
    JsonOption,
    LabOption,
    open_lab,
)
from labctl.cli.status_text import print_events
from labctl.errors import OK
from labctl.paths import DEFAULT_LAB
from labctl.text import Text


def register(app: typer.Typer) -> None:
    add(app, "why", why, result="labctl.api.why:Explanation", examples=["labctl why web", "labctl why node2"])


def why(
    name: Annotated[
        str, typer.Argument(metavar="RESOURCE|NODE", help="Name of a resource, group, clone or node.")
    ],
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
) -> int:
    """Explain where a resource runs or why it is stopped, or the state of a node."""
    result = open_lab(lab).why(name)
    if as_json:
        console.document(result.document())
        return OK
    for line in fault_lines(lab, result.faults):
        console.line(line)
    for reason in result.reasons:
        console.line(reason.message)
        if reason.hint:
            console.line(Text("  → {command}", command=reason.hint))
    if result.nodes:
        rows = [[each.node.partition(".")[0], each.score or "-", each.message] for each in result.nodes]
        console.table([Text("node"), Text("score"), Text("why")], rows)
    print_events(result.events)
    return OK
