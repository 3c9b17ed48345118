"""A proof's script reports its steps while it runs. A shell on the host is the node."""

from __future__ import annotations

import pytest

from labctl.base.language import load
from labctl.base.run import run
from labctl.base.text import translate
from labctl.course.checks.problem import failure_message
from labctl.course.files.shell import programs
from labctl.course.proofs import proof_progress
from labctl.course.proofs.proof_progress import run_script


class HostShell:
    name, timeout_factor = "node1", 1.0

    def run(self, argv, *, timeout, check=True):
        return run(argv, timeout=timeout, check=check)


@pytest.fixture(autouse=True)
def directory(tmp_path, monkeypatch):
    path = tmp_path / "run"
    path.mkdir()
    monkeypatch.setattr(proof_progress, "DIRECTORY", str(path))
    monkeypatch.setattr(proof_progress, "POLL_SECONDS", 0.02)
    return path


def test_a_step_is_reported_once_and_while_the_script_runs(tmp_path, directory):
    seen, said = tmp_path / "seen", []

    def say(message):
        said.append(message)
        seen.touch()

    script = f"progress '5 %s' 하나; until [ -e {seen} ]; do sleep 0.02; done; x=$(progress two); echo $x"
    answer = run_script(HostShell(), script, say, timeout=60)

    assert (answer.rc, answer.stdout, answer.stderr) == (0, "\n", "")
    assert [message.split(": ")[1] for message in said] == ["5 %s", "two"]
    assert [translate(message, load("ko")).split(": ")[1] for message in said] == ["하나", "two"]
    assert not list(directory.iterdir())


@pytest.mark.parametrize(
    ("end", "found"), [("problem lost", "lost"), ("echo no >&2; false", "no"), ("false", "")]
)
def test_a_step_is_not_the_reason_of_a_failure(end, found):
    answer = run_script(HostShell(), f"progress fencing 펜싱; {end}", lambda _: None, timeout=60)
    assert (answer.rc, failure_message(answer.stderr)) == (1, found)


def test_a_step_that_cannot_be_written_does_not_end_the_script(directory):
    directory.rmdir()
    answer = run_script(HostShell(), "set -eu; progress fencing", lambda _: None, timeout=60)
    assert (answer.rc, answer.stderr) == (0, "")


def test_the_image_needs_no_program_of_that_name():
    assert programs("progress fencing 펜싱\npcs status") == {"pcs"}
