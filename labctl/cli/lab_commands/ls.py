"""labctl ls."""

from __future__ import annotations

from typing import TYPE_CHECKING

import typer

from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import JsonOption, cli_context

if TYPE_CHECKING:
    from labctl.api.ls import LabInfo


def register(app: typer.Typer) -> None:
    add(app, "ls", ls, result="labctl.api.ls:LabList")


def ls(as_json: JsonOption = False) -> None:
    """List the labs on this host."""
    from labctl.api import ls as api

    result = api.ls(cli_context())
    if as_json:
        console.document(result.document())
    elif not result.labs:
        console.line(Text("There are no labs. To create one: {command}", command="labctl up"))
    else:
        rows = [
            [
                entry.lab,
                Text("up") if entry.state == "up" else Text("off"),
                str(entry.nodes),
                entry.family,
                _pcsd_addresses(entry),
                entry.version,
            ]
            for entry in result.labs
        ]
        console.table(
            [Text("lab"), Text("state"), Text("nodes"), Text("family"), "pcsd", Text("version")], rows
        )


def _pcsd_addresses(lab: LabInfo) -> str:
    """A lab without a cluster may forward the port, but does not start pcsd."""
    if not lab.has_cluster:
        return ""
    return " ".join(f"127.0.0.1:{port.host_port}" for port in lab.forwards if port.is_pcsd)
