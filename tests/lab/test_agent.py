"""`labctl agent test` on agents with one fault each: it names the step, and what is wrong."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.rig.driver import Driver, labctl

SLEEPER = Path(__file__).parent / "agents/sleeper"
Edit = Callable[[str], str]


def having(old: str, new: str) -> Edit:
    """The agent with one thing changed."""

    def edit(agent: str) -> str:
        assert agent.count(old) == 1, old
        return agent.replace(old, new)

    return edit


# What is wrong → (the edit that makes it so, the step that must fail, what it must say).
FAULTS: dict[str, tuple[Edit, str, str]] = {
    "CRLF": (lambda agent: agent.replace("\n", "\r\n"), "agent.file", "CR LF"),
    "syntax error": (having("*) exit 3 ;;\nesac", "*) exit 3 ;;"), "agent.file", "nexpected"),
    "no interpreter": (having("#!/bin/sh", "#!/usr/bin/tclsh9"), "agent.file", "/usr/bin/tclsh9"),
    "no meta-data": (having("meta-data) meta_data ;;", ""), "agent.meta-data", "exited with 3"),
    "broken meta-data": (having("</actions>", ""), "agent.meta-data", "invalid XML"),
    "no stop in the meta-data": (
        having('<action name="stop" timeout="20s"/>', ""),
        "agent.meta-data",
        "metadata: stop",
    ),
    "start that hangs": (
        lambda agent: having('"start" timeout="20s"', '"start" timeout="4s"')(
            having("        runs && exit 0", "        sleep 100")(agent)
        ),
        "agent.actions",
        "start on node1 timed out after 4 s",
    ),
    "start that is early": (
        having("        setsid sleep", "        exec sleep 2 & exit 0\n        setsid sleep"),
        "agent.actions",
        "after start, monitor exited with 7",
    ),
    "stop that does nothing": (
        having('if runs; then kill "$(cat "$pidfile")"; fi\n        rm -f "$pidfile"', ":"),
        "agent.actions",
        "after stop, monitor exited with 0",
    ),
    "stop that fails": (having('rm -f "$pidfile"', "exit 1"), "agent.actions", "stop exited with 1"),
    "monitor that is always content": (
        having("monitor) runs || exit 7 ;;", "monitor) ;;"),
        "agent.actions",
        "before start, monitor exited with 0",
    ),
    "monitor with another code": (having("|| exit 7", "|| exit 1"), "agent.actions", "monitor exited with 1"),
    "no code for unknown actions": (having("*) exit 3 ;;", "*) ;;"), "agent.ocf-tester", "expected 3"),
}  # fmt: skip


def steps_of(lab: Driver, agent: Path, *words: str) -> dict[str, tuple[str, str]]:
    """Each step's status and message."""
    said = labctl("agent", "test", str(agent), "--lab", lab.name, "--json", *words, check=False, timeout=900)
    document = json.loads(said.stdout)
    assert said.rc == int(bool(document["failed"]))
    return {check["id"]: (check["status"], check["message"]) for check in document["checks"]}


@pytest.fixture
def agent(tmp_path: Path) -> Path:
    made = tmp_path / "sleeper"
    made.write_bytes(SLEEPER.read_bytes())
    made.chmod(0o755)
    return made


@pytest.mark.parametrize("fault", FAULTS)
def test_a_fault_is_named(main: Driver, agent: Path, fault: str) -> None:
    edit, step, words = FAULTS[fault]
    agent.write_bytes(edit(agent.read_text()).encode())
    steps = steps_of(main, agent)
    assert [name for name, (status, _) in steps.items() if status == "failed"] == [step]
    assert words in steps[step][1]


def test_a_second_stop_that_fails_costs_a_node(main: Driver, agent: Path) -> None:
    """After a failure Pacemaker stops what does not run any more, and fences the node if that fails."""
    agent.write_text(having("    stop)\n", "    stop)\n        runs || exit 1\n")(agent.read_text()))
    failed = {
        name: message for name, (status, message) in steps_of(main, agent).items() if status == "failed"
    }
    assert list(failed) == ["agent.ocf-tester", "agent.failure"]
    assert "Stopping a stopped resource" in failed["agent.ocf-tester"]
    assert "stop on" in failed["agent.failure"]


def test_a_good_agent_passes(main: Driver, agent: Path) -> None:
    steps = steps_of(main, agent, "-o", "seconds=7200", "-o", "note=two words")
    assert {name: status for name, (status, _) in steps.items() if status != "passed"} == {
        "agent.promote": "skipped"
    }
    agent.chmod(0o644)
    assert steps_of(main, agent)["agent.file"] == ("failed", "the file is not executable")


def test_a_promotable_agent_of_pacemaker(main: Driver, tmp_path: Path) -> None:
    agent = tmp_path / "Stateful"
    main("cp", f"node1:/usr/lib/ocf/resource.d/pacemaker/{agent.name}", str(agent))
    steps = steps_of(main, agent)
    # Pacemaker's agents have roles in their meta-data that ocf-tester's DTD does not know.
    assert [name for name, (status, _) in steps.items() if status != "passed"] == ["agent.ocf-tester"]
    assert "ra-api-1.dtd" in steps["agent.ocf-tester"][1]
