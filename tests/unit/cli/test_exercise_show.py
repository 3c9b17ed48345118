"""Reading exercises without a lab and without root."""

import json
from types import SimpleNamespace

import pytest

from labctl.api.common import handle
from labctl.base import errors
from labctl.cli.main import run


@pytest.fixture(autouse=True)
def state(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    return tmp_path


@pytest.fixture
def show(monkeypatch, capsys):
    monkeypatch.setattr(handle, "os", SimpleNamespace(geteuid=lambda: 1000))

    def printed(*words):
        assert run(["exercise", "show", *words]) == errors.OK
        return capsys.readouterr().out

    return printed


def test_answers_are_shown_only_on_request_and_nothing_is_stored(show, state):
    [sheet] = json.loads(show("day1/names", "--json", "--hints"))["sheets"]
    answers = sheet["answers"]
    parts = [sheet["tasks"][0], answers["hints"][0], answers["solution"][0]["why"]]

    def shown(*options):
        output = show("day1/names", *options)
        return [part in output for part in parts]

    assert shown() == [True, False, False]
    assert shown("--hints") == [True, True, False]
    assert shown("--solution") == [True, False, True]
    assert "answers" not in json.loads(show("day1/names", "--json"))["sheets"][0]
    assert list(state.iterdir()) == []


def test_the_family_decides_the_commands(show):
    assert "/etc/httpd" in show("day3/apache", "--solution", "--family", "centos")
    assert "/etc/httpd" not in show("day3/apache", "--solution", "--family", "debian")


def test_without_a_lab_the_error_names_the_command_for_reading(capsys):
    assert run(["exercise", "day3/mariadb"]) == errors.USAGE
    assert "exercise show day3/mariadb" in capsys.readouterr().err
