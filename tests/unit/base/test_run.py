"""Programs that do not end as they should, and those that belong to the caller's terminal."""

from __future__ import annotations

import contextlib
import os
import signal
import sys
import threading
import time
import uuid
from pathlib import Path

import pytest

from labctl.api.logs import UNTIL_END_OF_INPUT
from labctl.base.errors import CommandFailed, TimedOut
from labctl.base.run import attach, python_module, run, spawn, stream
from labctl.base.wait import wait_until
from labctl.guest import scripts
from labctl.lab.transport import MARKED

pytestmark = pytest.mark.minutes(0.3)

ROOT = Path(__file__).parents[3]


def test_a_failure_names_the_program_behind_env() -> None:
    with pytest.raises(CommandFailed, match=r"^false "):
        run(["env", "A=1", "false"], timeout=10)


def test_a_command_whose_output_somebody_holds_times_out_all_the_same() -> None:
    """As sync(1) does, which no signal ends while it waits for a slow disk."""
    with pytest.raises(TimedOut, match="did not finish within"):
        run(["sh", "-c", "setsid sleep 6 & sleep 6"], timeout=0.2)


def test_a_python_module_imports_nothing_from_the_current_directory(tmp_path: Path) -> None:
    (tmp_path / "typer.py").write_text("raise SystemExit(42)")
    assert run(python_module("labctl", "--version"), cwd=tmp_path, timeout=60, check=False).rc == 0


def test_a_command_ended_by_a_signal_has_a_shells_exit_code() -> None:
    assert attach(["sh", "-c", "kill -INT $$"]) == 130


def test_a_command_on_the_terminal_ends_with_labctl(tmp_path: Path) -> None:
    """SIGTERM comes to labctl alone; Ctrl-C reaches both."""
    mark = tmp_path / "ended"

    def interrupt(*_: object) -> None:
        raise KeyboardInterrupt

    previous = signal.signal(signal.SIGTERM, interrupt)
    timer = threading.Timer(0.5, os.kill, (os.getpid(), signal.SIGTERM))
    timer.start()
    try:
        with pytest.raises(KeyboardInterrupt):
            attach(["sh", "-c", f"trap 'echo >{mark}; exit' TERM; while :; do sleep 0.05; done"])
    finally:
        timer.join()
        signal.signal(signal.SIGTERM, previous)
    run(["sh", "-c", f"until [ -e {mark} ]; do sleep 0.05; done"], timeout=10)


def test_what_follows_a_journal_ends_with_its_reader() -> None:
    result = run(["sh", "-c", UNTIL_END_OF_INPUT, "sh", "sleep", "60"], stdin="", timeout=10, check=False)
    assert (result.rc, result.stderr) == (-signal.SIGTERM, "")


def test_what_follows_a_journal_may_end_by_itself() -> None:
    assert attach(["sh", "-c", UNTIL_END_OF_INPUT, "sh", "sh", "-c", "exit 3"], silent=True) == 3


LEASHED = """
import os, sys, time
from labctl.base import run
with run.cleanup_on_exit(["sh", "-c", 'echo "$1" >"$2"', "sh", "it's over", sys.argv[1]]) as cleanup:
    cleanup.requested = "requested" in sys.argv
    if "raises" in sys.argv: raise SystemExit(3)
    if "killed" in sys.argv: os.kill(os.getpid(), 9)
"""


@pytest.mark.parametrize(
    ("how", "runs"), [("", False), ("requested", True), ("raises", True), ("killed", True)]
)
def test_an_ending_runs_unless_the_block_ends_well(tmp_path: Path, how: str, runs: bool) -> None:
    said = tmp_path / "a file"
    words = [sys.executable, "-c", LEASHED, said, how]
    run(words, timeout=60, check=False, env={"PYTHONPATH": str(ROOT)})
    if runs:
        run(["sh", "-c", 'until [ -s "$1" ]; do sleep 0.05; done', "sh", said], timeout=20)
    assert said.exists() is runs


def marked_line(records: Path, mark: str, script: str) -> list[str]:
    return ["sh", "-c", MARKED, "sh", str(records), mark, "sh", "-c", script]


@pytest.mark.parametrize(
    ("script", "ended", "spared"),
    [
        ("sleep 60 & (setsid sleep 61 &); trap '' HUP; sleep 62; sleep 63", {"60", "62"}, {"61"}),
        ("nohup sleep 60 >/dev/null & sleep 61; true", {"61"}, {"60"}),
        ("exec env -i sleep 60", {"60"}, set()),
        # The child takes a hangup for a request to reload, and so outlives its parent.
        ("""sh -c 'trap : HUP; for _ in 1 2; do sleep 60; done' & wait""", {"60"}, set()),
    ],
)
def test_a_command_ends_with_its_children_unless_they_have_left_it(tmp_path, script, ended, spared):
    mark, records = uuid.uuid4().hex, tmp_path / "records"
    ours, other = (
        spawn(marked_line(records, name, f"cd {tmp_path}; {line}"), log_file=Path(os.devnull))
        for name, line in ((mark, script), (f"{mark}x", "sleep 64"))
    )

    def left() -> dict[str, int]:
        """What sleeps of both, by its seconds."""
        found = {}
        for folder in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                words = (folder / "cmdline").read_text().split("\0")
                if (folder / "cwd").readlink() == tmp_path and words[0] == "sleep":
                    found[words[1]] = int(folder.name)
        return found

    try:
        wait_until("all to begin", lambda: left().keys() >= {*ended, *spared, "64"}, timeout=20)
        run([sys.executable, "-c", scripts.source("end_command.py"), records, mark], timeout=30)
        assert ours.wait(10) < 0
        assert left().keys() == {*spared, "64"}
    finally:
        for pid in left().values():
            os.kill(pid, signal.SIGKILL)
        other.wait(10)


def test_a_record_of_an_ended_command_hits_no_process_with_its_id(tmp_path):
    run(marked_line(tmp_path, "1", "true"), timeout=20)
    [record] = tmp_path.iterdir()
    wait_until("a later clock tick", lambda: time.time() > record.stat().st_mtime + 0.05, timeout=20)
    other = spawn(["sleep", "60"], log_file=Path(os.devnull))
    record.write_text(f"{other.pid} {record.read_text().partition(' ')[2]}")
    run([sys.executable, "-c", scripts.source("end_command.py"), tmp_path, "1"], timeout=30)
    other.kill()
    assert other.wait(10) == -signal.SIGKILL


def test_the_records_of_ended_commands_are_removed(tmp_path):
    for mark in "120":
        run(marked_line(tmp_path, mark, "true"), timeout=20)
    assert [record.stem for record in tmp_path.iterdir()] == ["0"]


def test_lines_of_both_streams_come_apart() -> None:
    out: list[str] = []
    err: list[str] = []
    ended = stream(
        ["sh", "-c", "echo a; echo b >&2; exit 3"], timeout=None, on_line=out.append, on_error=err.append
    )
    assert (ended.rc, out, err) == (3, ["a"], ["b"])


CLIENT = """
import sys
from labctl.base import run
with run.cleanup_on_exit(["touch", sys.argv[1]]) as cleanup:
    sys.exit(run.attach(["sh", "-c", sys.argv[2]], cleanup=cleanup))
"""


@pytest.mark.parametrize(
    ("client", "ended"),
    [("trap 'exit 1' INT; touch {began}; while :; do sleep 0.05; done", 1), ("touch {began}; sleep 60", 130)],
)
def test_ctrl_c_ends_what_the_client_leaves(tmp_path: Path, client: str, ended: int) -> None:
    """Whether or not the client makes an exit code of its own of it."""
    cleared, began = tmp_path / "cleared", tmp_path / "began"
    words = [sys.executable, "-c", CLIENT, cleared, client.format(began=began)]
    process = spawn(words, log_file=tmp_path / "log", env={"PYTHONPATH": str(ROOT)})
    wait_until("the client", began.exists, timeout=20)
    os.killpg(process.pid, signal.SIGINT)  # as a terminal does
    assert process.wait(20) == ended, (tmp_path / "log").read_text()
    assert cleared.exists()
