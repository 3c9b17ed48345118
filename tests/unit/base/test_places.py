"""Where labctl keeps things."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from labctl.base.errors import OK, UsageError
from labctl.base.paths import LabPaths, lab_paths, state_root
from labctl.cli.main import run
from tests.rig.errors import raises_code


def test_labs_of_one_name_in_two_states_have_nothing_in_common(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    groups = set()
    for state in ("one", "two"):
        monkeypatch.setenv("LABCTL_STATE", str(tmp_path / state))
        groups.add(lab_paths("default").cgroup)
    assert len(groups) == 2
    assert {group.name for group in groups} == {"default"}


def test_a_state_that_is_no_folder_is_the_callers_mistake(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "file").touch()
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path / "file"))
    with raises_code("state.invalid", UsageError):
        state_root()


def test_ls_shows_where_pcsd_is(
    paths: LabPaths, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Other ports of the lab's file are no pcsd; the JSON has them all."""
    forwards = [[2224, 2224, "192.168.90.110", 2224], [8080, 8080, "192.168.90.110", 80]]
    paths.ready.write_text(json.dumps({"forwards": forwards}))
    monkeypatch.setattr("labctl.bubble.start.find", lambda _: object())
    assert run(["ls"]) == OK
    said = capsys.readouterr().out
    assert ":2224" in said
    assert ":8080" not in said
    assert run(["ls", "--json"]) == OK
    assert json.loads(capsys.readouterr().out)["labs"][0]["ports"] == [2224, 8080]
