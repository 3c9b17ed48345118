"""Tests an OCF resource agent on one node, by direct calls: file, metadata, actions and ocf-tester.

Each step returns its success message, or raises ActionFailed. The requirements are those of
https://github.com/ClusterLabs/OCF-spec/blob/master/ra/1.1/resource-agent-api.md
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Final
from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed
from labctl.base.run import RunResult
from labctl.base.text import Joined, Text
from labctl.trials.agents.agent import GRACE, RUNNER, TOOLS, AgentUnderTest, output, require, wrong_exit_code
from labctl.trials.agents.cluster import AgentTestCluster
from labctl.trials.agents.environment import PROBE, AgentTestNode
from labctl.trials.agents.metadata import (
    NOT_RUNNING,
    REFUSALS,
    REQUIRED_ACTIONS,
    RUNS,
    RUNS_UNPROMOTED,
    SUCCESS,
    UNIMPLEMENTED,
    parse_meta_data,
)
from labctl.trials.agents.resource import ID, PROVIDER, Mode
from labctl.trials.agents.source import installed_name

PCS_SECONDS: Final = 60.0
TESTER_REPEATS: Final = 10  # ocf-tester calls no action more often
# Interpreter arguments that check a script's syntax without running it.
PARSERS: Final[Mapping[str, tuple[str, ...]]] = {
    **dict.fromkeys(("sh", "bash", "dash", "ksh"), ("-n",)),
    "python": ("-c", "import sys; compile(open(sys.argv[1], 'rb').read(), sys.argv[1], 'exec')"),
}


class ConfigurationRefused(ActionFailed):
    """The agent does not accept the resource's configuration."""


def mode_name(mode: Mode) -> Text:
    return {
        "primitive": Text("a primitive resource"),
        "clone": Text("a clone"),
        "promotable": Text("a promotable clone"),
    }[mode]


def check_file(agent: AgentUnderTest, host: AgentTestNode) -> str:
    """Check that the file is executable and has no syntax errors."""
    node = agent.engine.node(host.name)
    if installed_name(agent.path):
        if not node.run(["test", "-x", agent.file], timeout=GRACE, check=False).ok:
            raise ActionFailed(Text("the file is not executable"))
        return Text("the agent is installed on the nodes")
    content, name = agent.path.read_bytes(), shlex.quote(str(agent.path))
    first = content.partition(b"\n")[0]
    if not agent.path.stat().st_mode & 0o111:
        raise ActionFailed(Text("the file is not executable"), fix=f"chmod +x {shlex.quote(name)}")
    if first.startswith(b"\xef\xbb\xbf"):
        raise ActionFailed(
            Text("the file begins with a byte-order mark, so the kernel cannot run it"),
            fix=rf"sed -i '1s/^\xef\xbb\xbf//' {name}",
        )
    if first.startswith(b"\x7fELF"):
        return Text("the file is an ELF executable")
    interpreter = first[2:].decode(errors="replace").split() if first.startswith(b"#!") else []
    program = next((word for word in interpreter if Path(word).name != "env" and word[0] != "-"), "")
    if not program:
        raise ActionFailed(Text("the first line must name an interpreter, e.g. {line}", line="#!/bin/sh"))
    if b"\r\n" in content:
        raise ActionFailed(
            Text("the file has Windows line endings (CR LF); Linux requires LF"),
            fix=rf"sed -i 's/\r$//' {name}",
        )
    there = ["sh", "-c", 'command -v -- "$1"', "sh", program]
    if not node.run(there, timeout=GRACE, check=False).ok:
        raise ActionFailed(Text("the interpreter {program} is not installed on the nodes", program=program))
    parser = PARSERS.get(re.sub(r"[\d.]+$", "", Path(program).name))
    if parser is None:
        return Text("the interpreter {program} is installed", program=program)
    read = node.run([program, *parser, agent.file], timeout=GRACE, check=False)
    if not read.ok:
        raise ActionFailed(Text("{program} reports a syntax error", program=program), details=output(read))
    return Text("{program} reports no syntax errors", program=program)


def read_meta_data(agent: AgentUnderTest, host: AgentTestNode) -> str:
    """Check the metadata against its schema and the given parameters, and store it in agent.metadata."""
    result = agent.call(host, "meta-data")
    require(result, "meta-data")
    try:
        metadata = agent.metadata = parse_meta_data(result.stdout)
    except ET.ParseError as error:
        if not result.stdout.strip():
            raise ActionFailed(Text("the meta-data action prints nothing")) from error
        raise ActionFailed(
            Text("the meta-data action prints invalid XML: {reason}", reason=str(error))
        ) from error
    roles = {"promote", "demote"}
    required = [*REQUIRED_ACTIONS, *(sorted(roles) if roles & metadata.actions.keys() else ())]
    if missing := [action for action in required if action not in metadata.actions]:
        raise ActionFailed(
            Text("required actions are missing from the metadata: {names}", names=", ".join(missing))
        )
    # pcs has a schema for each OCF version, and refuses agents that violate it (lib/resource_agent/xml.py).
    describe = ["pcs", "resource", "describe", f"ocf:{PROVIDER}:{agent.name}"]
    described = agent.engine.node(host.name).run(describe, timeout=PCS_SECONDS, check=False)
    if not described.ok:
        raise ActionFailed(Text("pcs rejects the metadata"), details=output(described))
    if missing := metadata.missing(agent.request.parameters):
        raise ActionFailed(
            Text("required parameters are not set: {names}", names=", ".join(missing)),
            fix=shlex.join(["labctl", "agent", "test", str(agent.path), "-o", f"{missing[0]}=VALUE"]),
        )
    if unknown := sorted(agent.request.parameters.keys() - metadata.parameters):
        raise ActionFailed(
            Text("parameters are not declared in the metadata: {names}", names=", ".join(unknown)),
            details=Text("Declared parameters: {names}", names=", ".join(sorted(metadata.parameters))),
        )
    return Text("the metadata declares {count} actions", count=len(metadata.actions))


def try_actions(agent: AgentUnderTest, host: AgentTestNode) -> str:
    """Start, monitor and stop the resource in the first mode that the agent accepts, and keep that mode."""
    refusals: dict[Mode, ConfigurationRefused] = {}
    for configuration in agent.request.candidates(agent.metadata, len(agent.site.hosts)):
        agent.configuration = configuration
        AgentTestCluster(agent).declare()
        try:
            _start(agent, host)
        except ConfigurationRefused as refusal:
            refusals[configuration.mode] = refusal
            continue
        _monitor_and_stop(agent, host)
        passed = Text(
            "as {mode}, monitor exits with 7 before start, 0 after start, and 7 after stop",
            mode=mode_name(configuration.mode),
        )
        return Joined("\n", [passed, *(describe_refusal(*pair) for pair in refusals.items())])
    if len({str(refusal) for refusal in refusals.values()}) == 1:
        raise next(iter(refusals.values()))
    raise ActionFailed(Joined("\n", [describe_refusal(*pair) for pair in refusals.items()]))


def describe_refusal(mode: Mode, refusal: ConfigurationRefused) -> Text:
    return Text("the agent refuses to run as {mode}: {reason}", mode=mode_name(mode), reason=refusal.text)


def refuse(result: RunResult, action: str) -> ConfigurationRefused:
    error = wrong_exit_code(result, action)
    return ConfigurationRefused(error.message, details=error.details)


def validate(agent: AgentUnderTest, host: AgentTestNode) -> None:
    """Raises ConfigurationRefused if the optional action validate-all fails."""
    if (valid := agent.call(host, "validate-all")).rc not in (SUCCESS, UNIMPLEMENTED):
        raise refuse(valid, "validate-all")


def _start(agent: AgentUnderTest, host: AgentTestNode) -> None:
    validate(agent, host)
    before = agent.call(host, PROBE)
    if before.rc in RUNS:  # the user may have started the service
        agent.stop(host)
        before = agent.call(host, PROBE)
    if before.rc != NOT_RUNNING:
        text = Text("before start, monitor exited with {code}; expected 7 (not running)", code=before.rc)
        raise (ConfigurationRefused if before.rc in REFUSALS else ActionFailed)(text, details=output(before))
    started = agent.call(host, "start")
    if started.rc in REFUSALS:
        agent.call(host, "stop")  # as after every failed start
        raise refuse(started, "start")
    require(started, "start")


def _monitor_and_stop(agent: AgentUnderTest, host: AgentTestNode) -> None:
    if (running := agent.call(host, "monitor")).rc not in RUNS_UNPROMOTED:
        if running.rc in RUNS:
            text = Text("after start, monitor exited with {code}; start must not promote", code=running.rc)
        else:
            text = Text(
                "after start, monitor exited with {code}; expected 0. start must wait until the service "
                "is running",
                code=running.rc,
            )
        raise ActionFailed(text, details=output(running))
    if "reload-agent" in agent.metadata.actions:
        require(agent.call(host, "reload-agent"), "reload-agent")
    require(agent.call(host, "stop"), "stop")
    if (after := agent.call(host, PROBE)).rc != NOT_RUNNING:
        text = Text(
            "after stop, monitor exited with {code}; expected 7. stop must wait until the service has"
            " stopped",
            code=after.rc,
        )
        raise ActionFailed(text, details=output(after))
    if left := agent.kill_all(host, spare_helpers=True):
        raise ActionFailed(Text("stop left processes running: {names}", names=", ".join(left)))


def ocf_tester(agent: AgentUnderTest, host: AgentTestNode) -> str:
    """Check the remaining requirements of the standard, mainly that actions can be repeated."""
    node = agent.engine.node(host.name)
    installed = node.run(["sh", "-c", "command -v ocf-tester"], timeout=GRACE, check=False).ok
    problems = _run_ocf_tester(agent, host) if installed else _repeat_actions(agent, host)
    if problems:
        agent.call(host, "stop")  # the resource may still be running
    if (unknown := agent.call(host, "no-such-action")).rc != UNIMPLEMENTED:
        problems.append(
            Text("an unknown action exited with {code}; expected 3 (unimplemented)", code=unknown.rc)
        )
    if problems:
        raise ActionFailed(Joined("\n", problems))
    if installed:
        return Text("the agent passed all ocf-tester tests")
    return Text("start and stop can be repeated; ocf-tester is not installed in this lab")


def _run_ocf_tester(agent: AgentUnderTest, host: AgentTestNode) -> list[str]:
    """ocf-tester prints "* rc=CODE: PROBLEM" for each failure (resource-agents, tools/ocf-tester.in).

    It would also call promote, demote, notify and migrate_to in states in which Pacemaker never does. These
    are left out of the plan, and tested in the cluster.
    """
    plan = agent.plan(host, ("meta-data", "start", "stop", "monitor", PROBE))
    plan["actions"]["validate-all"] = []  # optional, but ocf-tester requires it
    plan["hide_degraded"] = True  # it does not know these exit codes of OCF 1.1
    script = 'PATH=$1:$PATH exec ocf-tester -n "$2" "$3"'
    tested = agent.run_plan(host, plan, "sh", "-c", script, "sh", TOOLS, ID, RUNNER, repeats=TESTER_REPEATS)
    problems: list[str] = list(dict.fromkeys(re.findall(r"^\* (rc=\d+: .*)$", tested.stdout, re.MULTILINE)))
    return problems or (
        [] if tested.ok else [output(tested) or wrong_exit_code(tested, "ocf-tester").message]
    )


def _repeat_actions(agent: AgentUnderTest, host: AgentTestNode) -> list[str]:
    expected: list[tuple[str, Collection[int]]] = [("start", RUNS_UNPROMOTED), ("stop", (NOT_RUNNING,))]
    for action, codes in expected:
        require(agent.call(host, action), action)
        if not (again := agent.call(host, action)).ok:
            return [repeat_failed(action, again)]
        if (probe := agent.call(host, PROBE)).rc not in codes:
            return [
                Text("after a repeated {action}, monitor exited with {code}", action=action, code=probe.rc)
            ]
    return []


def repeat_failed(action: str, result: RunResult) -> Text:
    return Text(
        "{action} exited with {code} although the resource was already in that state; expected 0",
        action=action,
        code=result.rc,
    )
