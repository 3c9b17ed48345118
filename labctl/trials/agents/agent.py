"""The agent under test: its files on the nodes, and direct calls of its actions."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final, Literal

from labctl.base.deadline import scaled
from labctl.base.errors import ActionFailed, UsageError
from labctl.base.run import RunResult
from labctl.base.text import Text
from labctl.guest import scripts
from labctl.nodes.engine.base import Engine, File
from labctl.nodes.engine.flush import flush_system_disks
from labctl.trials.agents.environment import (
    PROBE,
    ROOT,
    AgentTestEnvironment,
    AgentTestNode,
    ResourceInstance,
    calls,
    parameter_variables,
)
from labctl.trials.agents.metadata import RUNS_PROMOTED, SUCCESS, MetaData
from labctl.trials.agents.resource import PROVIDER, WRAPPER_PROVIDER, AgentTestRequest, ResourceSetup
from labctl.trials.agents.source import LINK_INSTALLED, installed_name, libraries

DIRECTORY: Final = f"{ROOT}/resource.d/{PROVIDER}"
WRAPPER_DIRECTORY: Final = f"{ROOT}/resource.d/{WRAPPER_PROVIDER}"
TOOLS: Final = f"{ROOT}/lib/labctl"
DIRECTORIES: Final = (DIRECTORY, WRAPPER_DIRECTORY, TOOLS)
RUNNER: Final = f"{TOOLS}/run-agent"
NOTIFICATIONS: Final = f"{TOOLS}/notifications"
STOP_PLAN: Final = f"{TOOLS}/stop.json"  # for the next test, if labctl is killed
TIMED_OUT: Final = 198  # the runner's exit code
GRACE: Final = 15.0  # seconds added for the overhead of a call
HELPER_SECONDS: Final = 8.0  # a process that lives longer belongs to the service


@dataclass
class AgentUnderTest:
    """path: its file on the host, or the name of an installed agent.

    metadata, configuration: set by the steps that read the one and choose the other.
    started: the nodes on which the test may have started the resource.
    unfinished: the nodes on which a direct call may still be running.
    """

    path: Path
    request: AgentTestRequest
    engine: Engine
    site: AgentTestEnvironment
    metadata: MetaData = field(default_factory=MetaData)
    configuration: ResourceSetup = field(default_factory=ResourceSetup)
    started: set[AgentTestNode] = field(default_factory=set)
    unfinished: set[AgentTestNode] = field(default_factory=set)

    @property
    def name(self) -> str:
        return type_name(self.path)

    @property
    def file(self) -> str:
        """The agent's path on the nodes."""
        return f"{DIRECTORY}/{self.name}"

    def install(self) -> None:
        installed = installed_name(self.path)
        copies = {} if installed else libraries(self.path) | {self.name: self.path.read_bytes()}
        programs = {
            **{f"{DIRECTORY}/{name}": content for name, content in copies.items()},
            f"{WRAPPER_DIRECTORY}/{self.name}": scripts.source("wrap_agent.sh").encode(),
            RUNNER: scripts.source("run_agent.py").encode(),
            # For ocf-tester, whose DTD rejects OCF 1.1. The step agent.meta-data validates the metadata.
            f"{TOOLS}/xmllint": b"#!/bin/sh\ncat >/dev/null\n",
        }
        link = ["sh", "-c", LINK_INSTALLED, "sh", DIRECTORY, self.name, installed[0] if installed else ""]
        for host in self.site.hosts:
            node = self.engine.node(host.name)
            node.put([File(path, text, 0o755) for path, text in programs.items()])
            node.run(link, timeout=GRACE)
        flush_system_disks(self.engine, [host.name for host in self.site.hosts])  # any failed stop fences

    def require_installed(self) -> None:
        """Raises UsageError if the user has named an installed agent that a node lacks."""
        if not (installed := installed_name(self.path)):
            return
        test = ["test", "-f", "/".join([ROOT, "resource.d", *installed])]
        for host in self.site.hosts:
            if not self.engine.node(host.name).run(test, timeout=GRACE, check=False).ok:
                raise UsageError(
                    Text("The agent {name} is not installed on {node}.", name=self.path, node=host.name),
                    fix=Text("Install it on all nodes, or name its file on the host."),
                    code="agent.not_installed",
                )

    def plan(
        self, host: AgentTestNode, actions: Iterable[str], *, instance: str = "", notify: bool = True
    ) -> dict[str, Any]:
        """The input of guest/scripts/run_agent.py for these actions."""
        name = instance or self.configuration.instance_ids[0]
        simulated = ResourceInstance(self.name, self.metadata, self.configuration, self.site, host, name)
        planned = {
            action: [
                {
                    "action": "monitor" if call.action == PROBE else call.action,
                    "environment": simulated.environment(call),
                    "timeout": simulated.timeout(call),
                }
                for call in calls(action, self.configuration)
                if notify or not call.notification
            ]
            for action in actions
        }
        parameters = parameter_variables(self.request.parameters)
        return {"file": self.file, "parameters": parameters, "actions": planned}

    def run_plan(self, host: AgentTestNode, plan: dict[str, Any], *argv: str, repeats: int = 1) -> RunResult:
        """Run a command that uses the runner, and calls each action at most `repeats` times."""
        seconds = sum(call["timeout"] for calls in plan["actions"].values() for call in calls)
        command = ["env", f"AGENT_PLAN={json.dumps(plan)}", *argv]
        self.unfinished.add(host)
        result = self.engine.node(host.name).run(command, timeout=repeats * seconds + GRACE, check=False)
        self.unfinished.discard(host)
        return result

    def call(self, host: AgentTestNode, action: str, *, instance: str = "", notify: bool = True) -> RunResult:
        """Run an action. Raises ActionFailed if it times out."""
        if action == "start":
            self.started.add(host)
            undo = json.dumps(self.plan(host, ["stop"], instance=instance, notify=False))
            self.engine.node(host.name).put([File(STOP_PLAN, undo.encode(), 0o600)])
        result = self.run_plan(
            host, self.plan(host, [action], instance=instance, notify=notify), RUNNER, action
        )
        if result.rc == TIMED_OUT:
            name = "monitor" if action == PROBE else action
            values = {"action": name, "node": host.name, "seconds": self.metadata.timeout(name)}
            raise ActionFailed(
                Text("{action} on {node} timed out after {seconds:.0f} s", **values), details=output(result)
            )
        return result

    def stop(self, host: AgentTestNode, *, instance: str = "", notify: bool = True) -> RunResult:
        """Stop an instance as Pacemaker does, which first demotes a promoted one."""
        if (
            self.configuration.mode == "promotable"
            and self.call(host, PROBE, instance=instance).rc in RUNS_PROMOTED
        ):
            self.call(host, "demote", instance=instance, notify=notify)
        return self.call(host, "stop", instance=instance, notify=notify)

    def kill_main(self, host: AgentTestNode) -> list[str]:
        """Kill the service's main process alone, as a crash would. Return its name, if there is one."""
        return self._kill(host, "main", scaled(HELPER_SECONDS, self.engine))

    def kill_all(self, host: AgentTestNode, *, spare_helpers: bool = False) -> list[str]:
        """Kill the service's processes and return their names.

        spare_helpers: first give short-lived processes the time to exit.
        """
        return self._kill(host, "all", scaled(HELPER_SECONDS, self.engine) if spare_helpers else 0)

    def abort_calls(self, host: AgentTestNode) -> None:
        """End direct calls that have outlived their caller. They could start the resource again."""
        self._kill(host, "calls", 0)

    def _kill(
        self, host: AgentTestNode, selection: Literal["main", "all", "calls"], seconds: float
    ) -> list[str]:
        argv = ["python3", "-IS", "-c", scripts.source("kill_service.py"), selection, str(seconds)]
        killed = self.engine.node(host.name).run(argv, timeout=HELPER_SECONDS + GRACE)
        return sorted(set(killed.stdout.splitlines()))


def type_name(path: Path) -> str:
    """The resource type: the file name, restricted to characters that Pacemaker accepts."""
    if installed := installed_name(path):
        return installed[1]
    return re.sub(r"[^\w.-]", "-", path.name, flags=re.ASCII)


def require(result: RunResult, action: str, accepted: Collection[int] = (SUCCESS,)) -> None:
    """Raises ActionFailed for another exit code."""
    if result.rc not in accepted:
        raise wrong_exit_code(result, action)


def wrong_exit_code(result: RunResult, action: str) -> ActionFailed:
    text = Text(
        "{action} exited with {code}; expected {wanted}", action=action, code=result.rc, wanted=SUCCESS
    )
    return ActionFailed(text, details=output(result))


def output(result: RunResult) -> str:
    """The last lines of a program's output."""
    return "\n".join(f"{result.stderr.strip()}\n{result.stdout.strip()}".strip().splitlines()[-10:])
