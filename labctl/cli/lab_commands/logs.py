"""labctl logs."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from labctl import api
from labctl.base.errors import FAILED, OK, UsageError
from labctl.base.paths import DEFAULT_LAB
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import CollectOption, JsonOption, LabOption, open_lab

if TYPE_CHECKING:
    from labctl.api.logs import Log


def register(app: typer.Typer) -> None:
    examples = [
        "labctl logs node1 --unit pacemaker",
        "labctl logs node1 --follow",
        "labctl logs --save evidence",
    ]
    add(
        app,
        "logs",
        logs,
        result=("labctl.api.logs:Logs", "labctl.api.evidence:SavedEvidence"),
        examples=examples,
    )


def logs(
    node: Annotated[
        str | None,
        typer.Argument(
            metavar="[NODE]", help="Node name, or `target` for the iSCSI target. Default: all nodes."
        ),
    ] = None,
    lab: LabOption = DEFAULT_LAB,
    follow: Annotated[
        bool, typer.Option("--follow", "-F", help="Keep printing until Ctrl-C. One node only.")
    ] = False,
    lines: Annotated[int, typer.Option("--lines", min=1, max=100_000, help="Number of lines to show.")] = 100,
    unit: Annotated[
        str | None, typer.Option("--unit", "-u", metavar="UNIT", help="Show only this systemd unit.")
    ] = None,
    save: Annotated[
        Path | None,
        typer.Option(
            "--save",
            metavar="DIR",
            help="Save the logs and the cluster's files of all nodes in a new subdirectory.",
        ),
    ] = None,
    collect: CollectOption = None,
    as_json: JsonOption = False,
) -> int:
    """Show the journal of a node, or of all nodes together with labctl's own logs.

    For a virtual machine that is off, or a container that cannot boot, the console output is shown instead.
    """
    if save and (node or follow or unit):
        message = Text("--save cannot be combined with a node name, --follow or --unit.")
        raise UsageError(message, code="logs.conflicting_options")
    if collect and not save:
        message = Text("{option} requires {other}.", option="--collect", other="--save")
        raise UsageError(message, code="logs.conflicting_options")
    if save:
        return _save(lab, save, collect or [], as_json=as_json)
    if follow and as_json:
        raise UsageError(Text("--follow cannot be combined with --json."), code="logs.follow_with_json")
    if follow:
        return api.logs.follow(open_lab(lab), node, unit=unit, lines=lines)
    result = api.logs.logs(open_lab(lab), node, unit=unit, lines=lines)
    if as_json:
        console.document(result.document())
    for log in () if as_json else result.logs:
        if not node:
            console.heading(f"== {log.name}")
        if log.source == "unavailable":
            console.line(Text("(the lab is not running)"))
            continue
        if log.error:
            console.warning(_substitute_notice(log))
        console.line(log.text)
    return FAILED if node and result.logs[0].error else OK


def _save(lab: str, parent: Path, collect: list[str], *, as_json: bool) -> int:
    saved = api.evidence.save_evidence(open_lab(lab), parent, collect=collect)
    if as_json:
        console.document(saved.document())
        return OK
    for note in saved.incomplete:
        console.warning(note)
    console.line(Text("The evidence is in {directory}.", directory=saved.directory))
    return OK


def _substitute_notice(log: Log) -> Text:
    """Say what is shown in place of the journal of a running node."""
    if log.source == "journal":
        notice = Text("{node} does not answer ({reason}). Showing its stored journal.")
    else:
        notice = Text("{node} does not answer ({reason}). Showing its console output.")
    return notice.with_values(node=log.name, reason=log.error)
