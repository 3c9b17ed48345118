"""labctl down."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Annotated

import typer

from labctl.base.errors import FAILED, OK
from labctl.base.paths import DEFAULT_LAB, lab_flag
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.output.work_questions import YesOption, may_remove, work_in
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import (
    JsonOption,
    LabOption,
    WaitOption,
    cli_context,
    open_lab,
    showing_progress,
)


def register(app: typer.Typer) -> None:
    add(
        app, "down", down, result="labctl.api.down:DownResult", examples=["labctl down", "labctl down --keep"]
    )


def down(
    lab: LabOption = DEFAULT_LAB,
    every: Annotated[bool, typer.Option("--all", help="Apply to every lab on this host.")] = False,
    keep: Annotated[
        bool,
        typer.Option("--keep", help="Only power off. `labctl up` continues with the same work and exercise."),
    ] = False,
    yes: YesOption = False,
    wait: WaitOption = 0,
    as_json: JsonOption = False,
) -> int:
    """Remove the lab with its nodes, networks, disks and snapshots. The node image is kept.

    On a terminal, it asks first if you have created a snapshot, or if an exercise or exam is unfinished.
    Without an answer, the lab stays.
    """
    from labctl.api.down import down_all

    if not (keep or yes or as_json) and console.can_ask():
        work = work_in(_all_labs() if every else [lab])
        if not may_remove(work, f"labctl down --keep{' --all' if every else lab_flag(lab)}"):
            return FAILED
    with showing_progress("labctl down", quiet=as_json) as context:
        if every:
            result = down_all(context, keep=keep, lock_timeout=wait)
        else:
            result = open_lab(lab, context).down(keep=keep, lock_timeout=wait)
    values = {"labs": ", ".join(result.removed or result.switched_off or ()), "seconds": result.seconds}
    if as_json:
        console.document(result.document())
    elif keep:
        done = (
            Text("Powered off lab {labs} ({seconds:.1f} s).", **values)
            if result.switched_off
            else Text("Lab {lab} is not running.", lab=lab)
        )
        console.line(
            Text(
                "{done} To start it again: {command}",
                done=done,
                command=f"labctl up{'' if every else lab_flag(lab)}",
            )
        )
    elif result.removed:
        console.line(Text("Removed lab {labs} ({seconds:.1f} s).", **values))
    elif every:
        console.line(Text("There was no lab to remove."))
    else:
        console.line(Text("There is no lab {lab}; nothing to do.", lab=lab))
    return OK


def _all_labs() -> Iterator[str]:
    from labctl.api.ls import states

    yield from states(cli_context())
