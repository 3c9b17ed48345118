"""Testing an OCF resource agent in a lab."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path

from labctl.agents.standalone import Agent
from labctl.agents.tester import AgentTest
from labctl.api.check_report import CheckReport
from labctl.api.handle import LabHandle, operation
from labctl.checks.report import write_junit
from labctl.errors import UsageError
from labctl.lab import lock
from labctl.paths import require_output_path
from labctl.text import Text


class AgentResult(CheckReport):
    """One check for each step of a resource agent's test."""


@operation
def check_agent(
    lab: LabHandle,
    file: Path | str,
    parameters: Mapping[str, str] | None = None,
    *,
    junit: Path | str | None = None,
    lock_timeout: float = 0,
) -> AgentResult:
    """Test an agent, which includes powering off a node. A faulty agent gives failed checks.

    Raises UsageError, Busy or ActionFailed if the test cannot start.
    """
    agent = Agent(Path(file), dict(parameters or {}))
    if junit:
        require_output_path(Path(junit))
    lab.require_running()
    if not agent.path.is_file():
        raise UsageError(Text("There is no file {path}.", path=file), code="agent.file_not_found")
    for name in agent.options:
        if not re.fullmatch(r"\w+", name):  # it becomes part of an environment variable's name
            raise UsageError(
                Text("{name!r} is not a valid parameter name.", name=name),
                details=Text("Use only letters, digits and underscores."),
                code="agent.invalid_parameter",
            )
    command = f"labctl agent test{lab.flag}"
    with (
        lock.held(lab.name, command, lock_timeout=lock_timeout, on_wait=lab.context.note),
        lab.engine() as engine,
    ):
        test = AgentTest(engine, lab.description().clusters[0], lab.paths, agent, lab.context.say)
        results = test.run()
    if junit:
        suite = f"labctl agent test {agent.path.name}"
        write_junit(results, Path(junit), suite, class_name=f"agent.{agent.name}", seconds=test.seconds)
    return AgentResult.of(results)
