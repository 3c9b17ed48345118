"""labctl agent test."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated, Literal

import typer

from labctl.base.errors import FAILED, OK, UsageError
from labctl.base.paths import DEFAULT_LAB, lab_flag
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add, add_group
from labctl.cli.parsing.options import (
    JsonOption,
    JunitOption,
    LabOption,
    WaitOption,
    open_lab,
    showing_progress,
)

FILE = typer.Argument(
    metavar="FILE",
    help="Path of the resource agent on the host, or an installed one, e.g. ocf:heartbeat:Dummy.",
)
OPTION = typer.Option("--option", "-o", metavar="NAME=VALUE", help="Set a resource parameter. Repeatable.")
AS = typer.Option(
    "--as", metavar="MODE", help="Test only this mode. Default: the modes that the agent supports."
)
META = typer.Option(
    "--meta", metavar="NAME=VALUE", help="Set a meta attribute or clone option, e.g. clone-max=2. Repeatable."
)
EXAMPLE = "labctl agent test ./my-agent -o port=8080"
CLONE_EXAMPLE = "labctl agent test ./my-agent --as promotable --meta clone-max=2"


def register(app: typer.Typer) -> None:
    group = add_group(app, "agent", "Test your own OCF resource agents.")
    add(group, "test", check_agent, result="labctl.api.agents:AgentResult", examples=[EXAMPLE, CLONE_EXAMPLE])


def check_agent(
    file: Annotated[Path, FILE],
    options: Annotated[list[str] | None, OPTION] = None,
    mode: Annotated[Literal["primitive", "clone", "promotable"] | None, AS] = None,
    meta: Annotated[list[str] | None, META] = None,
    lab: LabOption = DEFAULT_LAB,
    junit: JunitOption = None,
    as_json: JsonOption = False,
    wait: WaitOption = 0,
) -> int:
    """Test a resource agent with ocf-tester, then in the lab's cluster.

    The cluster must start, monitor, stop and move the resource, detect its failure, and recover it after its
    node is powered off. A promotable clone must also be promoted and demoted. The resource and the agent are
    removed afterwards.
    """
    parameters = dict(_pair(word, EXAMPLE, "agent.invalid_parameter") for word in options or ())
    attributes = dict(_pair(word, CLONE_EXAMPLE, "agent.invalid_meta") for word in meta or ())
    with showing_progress(f"labctl agent test{lab_flag(lab)}", quiet=as_json) as context:
        result = open_lab(lab, context).check_agent(
            file, parameters, mode=mode, meta=attributes, junit=junit, lock_timeout=wait
        )
    if as_json:
        console.document(result.document())
    else:
        console.report(result)
    return OK if result.ok else FAILED


def _pair(option: str, example: str, code: str) -> tuple[str, str]:
    name, equals, value = option.partition("=")
    if not equals:
        raise UsageError(Text("Expected NAME=VALUE, not {option!r}.", option=option), fix=example, code=code)
    return name, value
