"""labctl ssh-config and labctl inventory."""

from __future__ import annotations

from typing import Annotated

import typer

from labctl import api
from labctl.base.paths import DEFAULT_LAB
from labctl.cli.output import console
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import JsonOption, LabOption, open_lab


def register(app: typer.Typer) -> None:
    examples = ["labctl ssh-config >lab.ssh && ssh -F lab.ssh node1"]
    add(app, "ssh-config", ssh_config, result="labctl.api.ssh_access:SshConfig", examples=examples)
    models = ["labctl.api.ssh_access:Inventory", "labctl.api.ssh_access:HostVariables"]
    add(app, "inventory", inventory, result=models)


def ssh_config(lab: LabOption = DEFAULT_LAB, as_json: JsonOption = False) -> None:
    """Print an OpenSSH client configuration for the nodes."""
    result = open_lab(lab).ssh_config()
    if as_json:
        console.document(result.document())
    elif result.hosts:
        console.line(result.text.rstrip("\n"))


def inventory(
    lab: LabOption = DEFAULT_LAB,
    host: Annotated[
        str | None, typer.Option("--host", metavar="NODE", help="Print only this node's variables.")
    ] = None,
    _all: Annotated[
        bool, typer.Option("--list", help="Print all nodes (the default). Ansible passes this option.")
    ] = False,
    _json: Annotated[bool, typer.Option("--json", help="Has no effect: the output is always JSON.")] = False,
) -> None:
    """Print an Ansible dynamic inventory of the nodes."""
    if host:
        variables = api.ssh_access.host_variables(open_lab(lab), host)
        console.document(variables.document() if variables else {})
    else:
        console.document(open_lab(lab).inventory().document())
