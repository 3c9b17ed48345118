"""labctl schema."""

from __future__ import annotations

from typing import Annotated, Any

import typer

from labctl.base.errors import unknown
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add, result_models


def register(app: typer.Typer) -> None:
    add(app, "schema", schema, examples=["labctl schema", "labctl schema snapshot list"])


def schema(
    context: typer.Context,
    command: Annotated[
        list[str] | None,
        typer.Argument(metavar="[COMMAND]…", help="Command whose --json output to describe."),
    ] = None,
) -> None:
    """Print the JSON Schema of the lab file, or of a command's --json output."""
    from labctl.api.schema import lab_file_schema, result_schema

    if not command:
        console.document(lab_file_schema())
        return
    root: Any = context.find_root().command
    name = " ".join(command)
    first_word = name.partition(" ")[0]
    # Looking at every command would import all their modules.
    models = result_models(root.commands[first_word], first_word) if first_word in root.commands else {}
    if name not in models:
        raise unknown(Text("command with JSON output"), name, result_models(root), code="schema.not_found")
    console.document(result_schema(*models[name]))
