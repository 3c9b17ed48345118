"""A build's output becomes a few lines on the console, and a complete log."""

from __future__ import annotations

import pytest
from rich.console import Console

from labctl.base.errors import ActionFailed
from labctl.base.text import Measured, Text
from labctl.cli.output import console, streams
from labctl.image import stages
from labctl.image.stages import staged
from labctl.image.store import ImageStore

COUNT = range(1, 501)
APT = [
    "Get:1 http://mirror.example/debian bookworm InRelease [151 kB]",
    "1 upgraded, 499 newly installed, 0 to remove and 0 not upgraded.",
    *(f"Get:{n} http://mirror.example/debian bookworm/main amd64 p{n} amd64 1 [9 kB]" for n in COUNT),
    *(line for n in COUNT for line in (f"Unpacking p{n} (1) ...", f"Setting up p{n} (1) ...")),
]
DNF = [
    *(f"({n}/500): p{n}-1.el9.x86_64.rpm   2.1 MB/s | 90 kB     00:00" for n in COUNT),
    *(f"  Installing       : p{n}-1.el9.x86_64      {n}/500 " for n in COUNT),
]


def feed(directory, say, lines, error=None):
    with staged(ImageStore(directory), say) as on_line:
        for line in lines:
            on_line(line)
        if error:
            raise error


@pytest.mark.parametrize(("lines", "phases"), [(APT, 3), (DNF, 2)], ids=["apt", "dnf"])
def test_each_phase_is_one_line_and_the_log_has_all(tmp_path, capsys, monkeypatch, lines, phases):
    monkeypatch.setattr(console, "REPEAT_SECONDS", float("inf"))
    said = []
    feed(tmp_path, said.append, lines)
    [log] = tmp_path.glob("logs/*.log")
    assert log.read_text().splitlines() == lines
    final = {step: (step.done, step.total) for step in said if isinstance(step, Measured)}
    assert list(final.values()) == [(500, 500)] * phases
    with console.ProgressDisplay("build") as steps:
        for text in said:
            steps.say(text)
    first, *others = capsys.readouterr().err.splitlines()
    assert str(log) in first
    assert len(others) == phases


def test_a_terminal_that_cannot_redraw_a_line_gets_a_line_for_each_step(capsys, monkeypatch):
    monkeypatch.setenv("TERM", "dumb")
    monkeypatch.setattr(streams, "ERR", Console(stderr=True, force_terminal=True))
    with console.ProgressDisplay("build") as steps:
        steps.say("unpacking")
        assert "unpacking" in capsys.readouterr().err


def test_an_error_names_its_log_and_old_logs_are_removed(tmp_path):
    for number in range(stages.KEPT_LOGS + 2):
        with pytest.raises(ActionFailed) as failed:
            feed(tmp_path, print, [f"E: {number}"], ActionFailed("failed", details="why"))
    logs = sorted(tmp_path.glob("logs/*.log"))
    assert len(logs) == stages.KEPT_LOGS
    assert logs[-1].read_text() == f"E: {number}\n"
    assert failed.value.details.startswith("why\n")
    assert str(logs[-1]) in failed.value.details


def test_labctls_own_messages_are_shown_and_need_no_log(tmp_path):
    said = []
    feed(tmp_path, said.append, [Text("waiting")])
    assert said == ["waiting"]
    assert not list(tmp_path.iterdir())


def test_a_log_that_cannot_be_written_does_not_stop_the_build(tmp_path):
    (tmp_path / "logs").touch()
    said = []
    feed(tmp_path, said.append, ["STEP 2/9: RUN true"])
    assert [(step.done, step.total) for step in said] == [(2, 9)]
