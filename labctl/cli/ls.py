"""labctl ls."""

from __future__ import annotations

import typer

from labctl.base.text import Text
from labctl.cli import console
from labctl.cli.help import add
from labctl.cli.options import JsonOption, cli_context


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
                " ".join(f"127.0.0.1:{port.host_port}" for port in entry.forwards if port.is_pcsd),
                entry.version,
            ]
            for entry in result.labs
        ]
        console.table(
            [Text("lab"), Text("state"), Text("nodes"), Text("family"), "pcsd", Text("version")], rows
        )
