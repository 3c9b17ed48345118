"""Tests an OCF resource agent on one node, without Pacemaker: file, metadata, actions and ocf-tester.

Required actions, exit codes and metadata:
https://github.com/ClusterLabs/OCF-spec/blob/master/ra/1.1/resource-agent-api.md
ocf-tester prints "* rc=CODE: PROBLEM" for each failure and then exits with 1:
https://github.com/ClusterLabs/resource-agents/blob/main/tools/ocf-tester.in
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final
from xml.etree import ElementTree as ET

from labctl.engine.base import TIMEOUT_CODES, File, Node
from labctl.errors import ActionFailed
from labctl.guest import scripts
from labctl.run import Result
from labctl.text import Joined, Text

ID: Final = "labctl-agent-test"  # of the test resource
ROOT: Final = "/usr/lib/ocf"
DIRECTORY: Final = f"{ROOT}/resource.d/labctl"  # a separate OCF provider
RUNNER: Final = "/run/labctl-agent-test"
SUCCESS, UNIMPLEMENTED, NOT_RUNNING, PROMOTED = 0, 3, 7, 8
REQUIRED_ACTIONS: Final = ("start", "stop", "monitor")
DEFAULT_TIMEOUT: Final = 20.0  # seconds; Pacemaker's default for an action
GRACE: Final = 15.0  # seconds added for the overhead of a call
TESTER_SECONDS: Final = 600.0  # it calls each action several times
# Interpreter arguments that check a script's syntax without running it.
PARSERS: Final[Mapping[str, tuple[str, ...]]] = {
    **dict.fromkeys(("sh", "bash", "dash", "ksh"), ("-n",)),
    "python": ("-c", "import sys; compile(open(sys.argv[1], 'rb').read(), sys.argv[1], 'exec')"),
}


@dataclass(frozen=True)
class MetaData:
    """An agent's metadata. actions: the timeout in seconds of each declared action."""

    actions: Mapping[str, float] = field(default_factory=dict)
    parameters: frozenset[str] = frozenset()
    required: frozenset[str] = frozenset()

    @property
    def is_promotable(self) -> bool:
        return {"promote", "demote"} <= self.actions.keys()


@dataclass
class Agent:
    """The agent under test.

    path: its file on the host.
    options: the resource's parameters.
    metadata: set by read_meta_data().
    """

    path: Path
    options: Mapping[str, str]
    metadata: MetaData = MetaData()

    @property
    def name(self) -> str:
        """The resource type: the file name, restricted to characters that Pacemaker accepts."""
        return re.sub(r"[^\w.-]", "-", self.path.name)

    @property
    def file(self) -> str:
        """The agent's path on the nodes."""
        return f"{DIRECTORY}/{self.name}"

    def files(self) -> list[File]:
        """Return the files to install on each node."""
        runner = scripts.source("run_agent.sh").encode()
        return [File(self.file, self.path.read_bytes(), 0o755), File(RUNNER, runner, 0o755)]

    def command(self, *argv: str) -> list[str]:
        """Wrap a command in the environment that Pacemaker gives to agents."""
        limits = " ".join(f"{action}={seconds:.0f}" for action, seconds in self.metadata.actions.items())
        given = {"OCF_ROOT": ROOT, "OCF_RESOURCE_INSTANCE": ID, "OCF_RESOURCE_TYPE": self.name}
        given |= {"OCF_RESOURCE_PROVIDER": "labctl", "OCF_RA_VERSION_MAJOR": "1", "OCF_RA_VERSION_MINOR": "0"}
        given |= {f"OCF_RESKEY_{name}": value for name, value in self.options.items()}
        given |= {"AGENT_FILE": self.file, "AGENT_LIMITS": limits}
        return ["env", *(f"{name}={value}" for name, value in given.items()), *argv]

    def call(self, node: Node, action: str) -> Result:
        """Run an action of the agent. Raises ActionFailed if it times out."""
        limit = self.metadata.actions.get(action, DEFAULT_TIMEOUT)
        result = node.run(self.command(RUNNER, action), timeout=limit + GRACE, check=False)
        if result.rc in TIMEOUT_CODES:
            values = {"action": action, "node": node.name, "seconds": limit}
            raise ActionFailed(
                Text("{action} on {node} timed out after {seconds:.0f} s", **values),
                details=_output(result),
            )
        return result


# Each step returns its success message, or raises ActionFailed.


def check_file(agent: Agent, node: Node) -> str:
    """Check that the file is executable and has no syntax errors."""
    content, name = agent.path.read_bytes(), shlex.quote(str(agent.path))
    first = content.partition(b"\n")[0]
    if not agent.path.stat().st_mode & 0o111:
        raise ActionFailed(Text("the file is not executable"), fix=f"chmod +x {name}")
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
        raise ActionFailed(Text("{program} reports a syntax error", program=program), details=_output(read))
    return Text("{program} reports no syntax errors", program=program)


def read_meta_data(agent: Agent, node: Node) -> str:
    """Check the metadata against the given parameters, and store it in agent.metadata."""
    result = agent.call(node, "meta-data")
    if not result.ok:
        raise ActionFailed(_wrong_exit_code("meta-data", result, SUCCESS), details=_output(result))
    try:
        agent.metadata = parse_meta_data(result.stdout)
    except ET.ParseError as error:
        if not result.stdout.strip():
            raise ActionFailed(Text("the meta-data action prints nothing")) from error
        raise ActionFailed(
            Text("the meta-data action prints invalid XML: {reason}", reason=str(error))
        ) from error
    if missing := [action for action in REQUIRED_ACTIONS if action not in agent.metadata.actions]:
        raise ActionFailed(
            Text("required actions are missing from the metadata: {names}", names=", ".join(missing))
        )
    if missing := sorted(agent.metadata.required - agent.options.keys()):
        raise ActionFailed(
            Text("required parameters are not set: {names}", names=", ".join(missing)),
            fix=shlex.join(["labctl", "agent", "test", str(agent.path), "-o", f"{missing[0]}=VALUE"]),
        )
    if unknown := sorted(agent.options.keys() - agent.metadata.parameters):
        raise ActionFailed(
            Text("parameters are not declared in the metadata: {names}", names=", ".join(unknown)),
            details=Text("Declared parameters: {names}", names=", ".join(sorted(agent.metadata.parameters))),
        )
    return Text("the metadata declares {count} actions", count=len(agent.metadata.actions))


def parse_meta_data(xml: str) -> MetaData:
    """Parse the output of the meta-data action. Raises ParseError for invalid XML."""
    root = ET.fromstring(xml.strip())  # noqa: S314 - the user's own agent
    named = [(item.get("name", ""), item) for item in root.findall("parameters/parameter")]
    return MetaData(
        actions={
            name: seconds(item.get("timeout", ""))
            for item in root.findall("actions/action")
            if re.fullmatch(r"[\w-]+", name := item.get("name", ""))
        },
        parameters=frozenset(name for name, _ in named),
        required=frozenset(name for name, item in named if item.get("required") in ("1", "true")),
    )


def seconds(text: str) -> float:
    """Parse a timeout, e.g. 20, 20s, 20000ms or 2m. An invalid one gives DEFAULT_TIMEOUT."""
    found = re.fullmatch(r"(\d+)\s*(ms|msec|s|sec|m|min|h|hr)?", text.strip())
    units = {"ms": 0.001, "msec": 0.001, "m": 60, "min": 60, "h": 3600, "hr": 3600}
    return max(1.0, int(found[1]) * units.get(found[2] or "", 1)) if found else DEFAULT_TIMEOUT


def try_actions(agent: Agent, node: Node) -> str:
    """Start, monitor and stop the resource once, and check the exit codes."""
    valid = agent.call(node, "validate-all")
    if valid.rc not in (SUCCESS, UNIMPLEMENTED):
        raise ActionFailed(_wrong_exit_code("validate-all", valid, SUCCESS), details=_output(valid))
    before = agent.call(node, "monitor")
    if before.rc in (SUCCESS, PROMOTED):  # the service may already be running
        agent.call(node, "stop")
        before = agent.call(node, "monitor")
    if before.rc != NOT_RUNNING:
        text = Text("before start, monitor exited with {code}; expected 7 (not running)", code=before.rc)
        raise ActionFailed(text, details=_output(before))
    _require(agent.call(node, "start"), "start")
    if (running := agent.call(node, "monitor")).rc != SUCCESS:
        text = Text(
            "after start, monitor exited with {code}; expected 0. start must wait until the service "
            "is running",
            code=running.rc,
        )
        raise ActionFailed(text, details=_output(running))
    _require(agent.call(node, "stop"), "stop")
    if (after := agent.call(node, "monitor")).rc != NOT_RUNNING:
        text = Text(
            "after stop, monitor exited with {code}; expected 7. stop must wait until the service has"
            " stopped",
            code=after.rc,
        )
        raise ActionFailed(text, details=_output(after))
    return Text("monitor exits with 7 before start, 0 after start, and 7 after stop")


def ocf_tester(agent: Agent, node: Node) -> str:
    """Check the remaining requirements of the OCF standard."""
    # Parameters go through the environment, because ocf-tester's -o splits values at spaces.
    tested = node.run(agent.command("ocf-tester", "-n", ID, RUNNER), timeout=TESTER_SECONDS, check=False)
    problems: list[str] = list(dict.fromkeys(re.findall(r"^\* (rc=\d+: .*)$", tested.stdout, re.MULTILINE)))
    if not tested.ok:
        agent.call(node, "stop")  # ocf-tester may have left it running
        problems = problems or [tested.describe()]
    if (unknown := agent.call(node, "no-such-action")).rc != UNIMPLEMENTED:
        problems.append(
            Text("an unknown action exited with {code}; expected 3 (unimplemented)", code=unknown.rc)
        )
    if problems:
        raise ActionFailed(Joined("\n", problems))
    return Text("the agent passed all ocf-tester tests")


def _require(result: Result, action: str) -> None:
    if not result.ok:
        raise ActionFailed(_wrong_exit_code(action, result, SUCCESS), details=_output(result))


def _wrong_exit_code(action: str, result: Result, wanted: int) -> Text:
    return Text(
        "{action} exited with {code}; expected {wanted}", action=action, code=result.rc, wanted=wanted
    )


def _output(result: Result) -> str:
    """Return the last lines of the agent's output."""
    lines: Sequence[str] = (result.stderr + result.stdout).strip().splitlines()
    return "\n".join(lines[-10:])
