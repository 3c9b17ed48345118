"""`labctl exec` in a virtual machine, by ssh or by its guest agent; the target's logs and console."""

from __future__ import annotations

import io
import shlex
import sys
from collections.abc import Sequence
from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest

from labctl.base import run as real
from labctl.base.errors import FAILED, OK, USAGE
from labctl.base.run import RunResult
from labctl.cli.main import run
from labctl.lab import resolved, transport
from labctl.nodes.engine import container_command
from tests.fakes.engine import FakeEngine
from tests.rig.errors import refuses


class Programs:
    """Plays run(). ssh: whether the machine lets anybody in; shared: a connection is there already."""

    def __init__(self, *, ssh: bool, shared: bool = False) -> None:
        self.asked: list[tuple[str, ...]] = []
        self.attached: list[tuple[str, ...]] = []
        self.endings: list[Sequence[str]] = []
        self._ssh, self._shared = ssh, shared
        self.says, self.ends = "", 7

    def run(self, argv: Sequence[str], **_: object) -> RunResult:
        self.asked.append(tuple(argv))
        good = self._shared if "check" in argv else self._ssh
        return RunResult(tuple(argv), 0 if good else 255, self.says, "")

    def cleanup_on_exit(self, *endings: Sequence[str]) -> nullcontext[real.CleanupHandle]:
        self.endings += endings
        return nullcontext(real.CleanupHandle())

    def attach(self, argv: Sequence[str], **_: object) -> int:
        self.attached.append(tuple(argv))
        return self.ends


class Input(io.StringIO):
    """stdin or stdout. terminal: whether it is one."""

    def __init__(self, text: str = "", *, terminal: bool = False) -> None:
        super().__init__(text)
        self._terminal = terminal

    def isatty(self) -> bool:
        return self._terminal


@pytest.fixture
def engine(running_lab):
    running_lab.remove("node2")
    running_lab.script(["sh", "-c"], lambda argv, given: RunResult(argv, 3, f"out {given}", "err"))
    return running_lab


@pytest.fixture(params=["vm"])
def lab(request, engine, paths):
    known = resolved.known(paths)
    resolved.save(paths, known.model_copy(update={"lab": known.lab.with_mode(request.param)}))


def programs(monkeypatch, **settings):
    played = Programs(**settings)
    for name in ("run", "attach", "cleanup_on_exit"):
        monkeypatch.setattr(real, name, getattr(played, name))
    return played


def terminal(monkeypatch: pytest.MonkeyPatch, *, stdin: Any) -> None:
    monkeypatch.setattr(sys, "stdin", stdin)
    monkeypatch.setattr(sys.stdout, "isatty", stdin.isatty)


@pytest.mark.usefixtures("lab")
@pytest.mark.parametrize("shared", [True, False])
def test_a_machine_is_entered_by_ssh(
    monkeypatch: pytest.MonkeyPatch, engine: FakeEngine, shared: bool
) -> None:
    played = programs(monkeypatch, ssh=True, shared=shared)
    assert run(["exec", "node1", "--", "cat", "a b"]) == 7
    assert len(played.asked) == (1 if shared else 2)
    [words] = played.attached
    assert shlex.split(words[-1])[-2:] == ["cat", "a b"]
    assert engine.called("run") == []


@pytest.mark.usefixtures("lab")
def test_without_ssh_the_guest_agent_does_it(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    programs(monkeypatch, ssh=False)
    terminal(monkeypatch, stdin=Input("given"))
    assert run(["exec", "node1", "--", "cat"]) == 3
    told = capsys.readouterr()
    assert told.out == "out given"
    assert told.err.endswith("err")
    assert "guest agent" in told.err


@pytest.mark.usefixtures("lab")
def test_without_ssh_a_terminal_gets_one_command_but_no_shell(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    programs(monkeypatch, ssh=False)
    terminal(monkeypatch, stdin=Input(terminal=True))
    assert run(["exec", "node1", "--", "cat"]) == 3
    assert capsys.readouterr().out == "out None"
    refuses(capsys, ["exec", "node1"], FAILED, "exec.no_terminal", fix="labctl console node1")


@pytest.mark.usefixtures("lab")
def test_where_ssh_does_not_get_in_exec_is_named(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    played = programs(monkeypatch, ssh=True)
    monkeypatch.setattr("labctl.nodes.cluster.secrets.ssh_key_file", lambda _: tmp_path / "key")
    assert run(["ssh", "node1"]) == 7
    assert "exec" not in capsys.readouterr().err
    played.ends = 255
    assert run(["ssh", "node1"]) == 255
    assert "labctl exec node1" in capsys.readouterr().err


@pytest.mark.usefixtures("lab")
@pytest.mark.parametrize("lab", ["container"], indirect=True)
@pytest.mark.parametrize(("does", "told"), [("power_off", "off"), ("freeze", "frozen"), ("is_on", "")])
def test_a_container_that_is_off_is_told_how_to_be_switched_on(
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    engine: FakeEngine,
    does: str,
    told: str,
) -> None:
    programs(monkeypatch, ssh=True)
    getattr(engine, does)("node1")
    assert run(["exec", "node1", "--", "true"]) == 125
    said = capsys.readouterr().err
    assert told in said
    assert ("labctl up" in said) is bool(told)
    # node2 is missing in this lab.
    monkeypatch.setattr(real, "stream", lambda argv, **_: RunResult(argv, 125, "", ""))
    run(["exec", "--all", "--", "true"])
    said = capsys.readouterr().err
    assert told in said
    assert said.count("labctl up") == 1 + bool(told)


@pytest.mark.usefixtures("lab")
def test_the_target_has_a_console_and_logs(
    monkeypatch: pytest.MonkeyPatch, engine: FakeEngine, capsys: pytest.CaptureFixture[str]
) -> None:
    played = programs(monkeypatch, ssh=False)
    assert run(["console", "target"]) == 7
    assert played.attached[0][-1] == "target"
    engine.script(["journalctl"], RunResult((), 0, "its journal", ""), node="target")
    assert run(["logs", "target"]) == OK
    assert "its journal" in capsys.readouterr().out
    refuses(capsys, ["logs", "target", "--follow"], USAGE, "logs.not_for_target")


@pytest.mark.usefixtures("lab")
@pytest.mark.parametrize("lab", ["container"], indirect=True)
def test_a_targets_container_has_no_console(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    programs(monkeypatch, ssh=False)
    refuses(capsys, ["console", "target"], USAGE, "console.not_a_vm", fix="labctl logs target")
    assert run(["logs", "target"]) == OK
    assert run(["console", "targett"]) == USAGE


@pytest.mark.usefixtures("lab")
def test_exec_needs_no_stdin(monkeypatch: pytest.MonkeyPatch) -> None:
    """Python has None for a stream that the caller has closed (<&-)."""
    programs(monkeypatch, ssh=True)
    monkeypatch.setattr(sys, "stdin", None)
    assert run(["exec", "node1", "--", "true"]) == 7


@pytest.mark.usefixtures("lab")
def test_the_callers_own_ssh_configuration_does_not_count(monkeypatch: pytest.MonkeyPatch) -> None:
    """With ControlPath in it, one lab's node would answer for another's: they have the same addresses."""
    played = programs(monkeypatch, ssh=True)
    run(["ssh", "node1"])
    [words] = played.attached
    assert words[words.index("-F") + 1] == "none"


@pytest.mark.usefixtures("lab")
@pytest.mark.parametrize("lab", ["container"], indirect=True)
def test_all_nodes_answer_side_by_side(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    """A node's own option of the same name stays its command's."""
    monkeypatch.setattr(transport.Transport, "command", lambda _, node, argv, **__: [*argv, node.name])
    show = "echo $0; echo e >&2; [ $0 = node1 ] || exit 4"
    assert run(["exec", "--all", "--", "sh", "-c", show]) == 4
    told = capsys.readouterr()
    assert sorted(told.out.splitlines()) == ["node1: node1", "node2: node2"]
    assert sorted(told.err.splitlines()) == ["node1: e", "node2: e"]
    refuses(capsys, ["exec", "--all"], USAGE, "exec.no_command")
    started = []
    monkeypatch.setattr(container_command, "on_own_streams", lambda _, __, argv: started.append(argv) or 7)
    assert run(["exec", "node1", "ls", "--all"]) == 7
    assert started[0][-2:] == ["ls", "--all"]
