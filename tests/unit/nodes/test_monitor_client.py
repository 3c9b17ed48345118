"""The host's side of the probe and the monitor, with this host as the node."""

import os
import signal
import sys

import pytest

from labctl.base.context import Context
from labctl.base.errors import CommandFailed
from labctl.base.run import RunResult, run
from labctl.nodes import probe_client as host
from labctl.nodes.facts import NodeFacts


class HostNode:
    """This host as a node, with a directory of the test as its /run."""

    name, timeout_factor = "node1", 10.0

    def __init__(self, directory):
        self.directory, self.commands = directory, 0

    def run_directory(self):
        return self.directory

    def run(self, argv, **options):
        self.commands += 1
        argv = [word.replace('"/run/labctl-', f'"{self.directory}/labctl-') for word in argv]
        # It must stay out of the cgroup of this host's init.
        argv = [word.replace("/sys/fs/cgroup/init.scope", "/nonexistent") for word in argv]
        argv[argv.index("python3")] = os.environ.get("LABCTL_TEST_GUEST_PYTHON") or sys.executable
        return run(argv, **options)


def ask(node, *, fresh=False):
    facts = host.probe_node(node, {"only": ["addresses"], "question": "echo $PPID"}, timeout=30, fresh=fresh)
    assert isinstance(facts, NodeFacts), facts
    return int(facts.answers[0])


@pytest.fixture
def node(tmp_path):
    machine = HostNode(tmp_path)
    yield machine
    if any(tmp_path.glob("*.sock")):
        os.kill(ask(machine), signal.SIGKILL)


def test_the_first_question_starts_a_monitor_that_answers_the_others(node):
    ask(node)
    assert ask(node) == ask(node)
    assert node.commands == 1


def test_a_fresh_look_neither_starts_nor_uses_a_monitor(node):
    ask(node, fresh=True)
    assert not any(node.directory.glob("*.sock"))
    ask(node)
    assert ask(node, fresh=True) != ask(node)


def test_the_monitor_runs_a_command_with_its_input_and_exit_code(node):
    ask(node)
    monitor, runner = ask(node), host.MonitorRunner(node)
    done = runner.run(["sh", "-c", "cat; echo $PPID >&2; exit 3"], timeout=30, check=False, stdin="한글")
    assert (done.rc, done.stdout, int(done.stderr), node.commands) == (3, "한글", monitor, 1)
    with pytest.raises(CommandFailed):
        runner.run(["false"], timeout=30)


def test_a_command_that_the_monitor_cannot_run_goes_to_the_node(node):
    ask(node)
    node.run = lambda argv, **_: RunResult(tuple(argv), 0, "direct", "")
    assert host.MonitorRunner(node).run(["no-such-program"], timeout=30).stdout == "direct"


def test_a_stopped_monitor_is_bypassed_and_not_doubled(node, monkeypatch):
    ask(node)
    pid = ask(node)
    os.kill(pid, signal.SIGSTOP)
    with monkeypatch.context() as patch:
        patch.setattr(host, "GREETING_SECONDS", 0.01)
        assert ask(node) != pid
    os.kill(pid, signal.SIGCONT)
    assert ask(node) == pid


def test_the_host_follows_no_link_in_place_of_the_socket(node):
    ask(node)
    pid, [path] = ask(node), node.directory.glob("*.sock")
    path.symlink_to(path.rename(path.with_suffix(".moved")))
    try:
        assert ask(node) != pid
    finally:
        os.kill(pid, signal.SIGKILL)
        path.unlink()


def test_a_running_monitor_reports_its_crash_and_is_replaced(node):
    ask(node)
    pid, warnings = ask(node), []
    with Context(on_event=warnings.append).active():
        failure = host.probe_node(
            node, {"names": [7]}, timeout=30, fresh=False
        )  # fails in a thread of a thread
    assert "AttributeError" in failure.reason
    assert ["AttributeError" in warning.message for warning in warnings] == [True]
    assert ask(node) != pid
