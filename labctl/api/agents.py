"""Testing an OCF resource agent in a lab."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from labctl.api.common.handle import LabHandle, operation
from labctl.api.common.result import CheckReport
from labctl.api.passwords import lab_mask
from labctl.base import output_file
from labctl.base.errors import UsageError
from labctl.base.password_forms import passwords_among
from labctl.base.text import Text
from labctl.diagnose.checks.report import write_junit
from labctl.lab import lock
from labctl.trials.agents.agent import type_name
from labctl.trials.agents.resource import AgentTestRequest, Mode
from labctl.trials.agents.source import installed_name
from labctl.trials.agents.tester import AgentTest


class AgentResult(CheckReport):
    """One check for each step of a resource agent's test.

    modes: those in which the cluster ran the resource.
    """

    modes: list[Mode]


@operation
def check_agent(
    lab: LabHandle,
    file: Path | str,
    parameters: Mapping[str, str] | None = None,
    *,
    mode: str | None = None,
    meta: Mapping[str, str] | None = None,
    junit: Path | str | None = None,
    lock_timeout: float = 0,
) -> AgentResult:
    """Test an OCF resource agent, which includes powering off a node. `.ok` is the verdict.

    file: a file on the host, or the name of an agent on the nodes, e.g. ocf:heartbeat:Dummy.
    parameters, meta: the parameters and the meta attributes of the test resource.
    junit: also write the results to this JUnit file.
    lock_timeout: the seconds to wait if another command is changing the lab.
    Raises UsageError, Busy or ActionFailed if the test cannot start.
    """
    path = Path(file)
    request = AgentTestRequest.checked(parameters or {}, meta or {}, mode)
    output_file.require_paths(junit, inputs=[path])
    lab.require_cluster()
    lab.require_running()
    if not path.is_file() and not installed_name(path):
        raise UsageError(Text("There is no file {path}.", path=file), code="agent.file_not_found")
    command = f"labctl agent test{lab.flag}"
    with (
        lock.held(lab.name, command, lock_timeout=lock_timeout, on_wait=lab.context.note),
        lab.engine() as engine,
    ):
        test = AgentTest(engine, lab.description().clusters[0], lab.paths, lab.context.say)
        results = test.run(path, request)
    if junit:
        suite = f"labctl agent test {path.name}"
        mask = lab_mask(lab, known=passwords_among(request.parameters.items()))
        class_name = f"agent.{type_name(path)}"
        write_junit(results, Path(junit), suite, class_name=class_name, seconds=test.seconds, mask=mask)
    return AgentResult.of(results, modes=test.modes)
