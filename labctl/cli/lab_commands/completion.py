"""labctl completion."""

from __future__ import annotations

from typing import Annotated

import typer

from labctl.base.errors import unknown
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add

SHELLS = ("bash", "zsh", "fish", "powershell")


def register(app: typer.Typer) -> None:
    add(app, "completion", completion, examples=["source <(labctl completion bash)"])


def completion(
    shell: Annotated[str, typer.Argument(metavar="SHELL", help="bash, zsh, fish or powershell.")] = "bash",
) -> None:
    """Print the tab completion script for a shell."""
    if shell not in SHELLS:
        raise unknown(
            Text("supported shell"),
            shell,
            SHELLS,
            fix="labctl completion bash",
            code="completion.unknown_shell",
        )
    from typer._completion_shared import get_completion_script

    console.line(get_completion_script(prog_name="labctl", complete_var="_LABCTL_COMPLETE", shell=shell))
