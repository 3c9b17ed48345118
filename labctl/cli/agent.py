"""Resource agents under test: agent test."""

from __future__ import annotations

import re
from contextlib import closing
from pathlib import Path
from typing import Annotated

import typer

from labctl import console
from labctl.cli.frame import JsonOption, LabOption, WaitOption, known_lab, require_root, require_running
from labctl.cli.helping import Group, add
from labctl.errors import FAILED, OK, UsageError
from labctl.paths import DEFAULT_LAB, lab_flag, require_output_path
from labctl.text import Text


def register(app: typer.Typer) -> None:
    """Add these commands to the app."""
    group = typer.Typer(cls=Group, help="For authors of OCF resource agents.", no_args_is_help=True)
    add(group, "test", try_agent)
    app.add_typer(group, name="agent")


def try_agent(
    file: Annotated[Path, typer.Argument(metavar="FILE", help="The agent, a file on the host.")],
    options: Annotated[
        list[str] | None, typer.Option("--option", "-o", metavar="NAME=VALUE", help="A parameter for it.")
    ] = None,
    lab: LabOption = DEFAULT_LAB,
    junit: Annotated[
        Path | None, typer.Option("--junit", metavar="FILE", help="Also write the results as JUnit XML.")
    ] = None,
    as_json: JsonOption = False,
    wait: WaitOption = 0,
) -> int:
    """Test a resource agent: with ocf-tester, then in the lab's cluster.

    The cluster starts, monitors, stops and moves it, notices that it failed, and recovers it when its node
    loses its power. Nothing of the test stays.
    """
    require_root("agent test")
    if junit:
        require_output_path(junit)
    paths, _ = require_running(lab)
    known = known_lab(paths)
    if not file.is_file():
        raise UsageError(Text("There is no file {path}.", path=file))
    given = dict(_split(each) for each in options or ())
    from labctl.agents.standalone import Agent
    from labctl.agents.tester import AgentTest
    from labctl.checks.report import as_json as to_json
    from labctl.checks.report import write_junit
    from labctl.lab import lock
    from labctl.lab.engine import engine_of

    command = f"labctl agent test{lab_flag(lab)}"
    with (
        lock.held(lab, command, lock_timeout=wait, on_wait=console.note),
        console.Steps(command, quiet=as_json) as steps,
        closing(engine_of(paths)) as engine,
    ):
        test = AgentTest(engine, known.clusters[0], paths, Agent(file, given), steps.say)
        results = test.run()
    document = to_json(results)
    if junit:
        suite = f"labctl agent test {file.name}"
        write_junit(results, junit, suite, class_name=f"agent.{test.agent.name}", seconds=test.seconds)
    if as_json:
        console.document(document)
    else:
        console.checks(results)
    return FAILED if document["failed"] else OK


def _split(option: str) -> tuple[str, str]:
    name, equals, value = option.partition("=")
    if not (equals and re.fullmatch(r"\w+", name)):
        raise UsageError(
            Text("{word!r} is not NAME=VALUE.", word=option), fix="labctl agent test FILE -o port=8080"
        )
    return name, value
