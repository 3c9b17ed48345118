"""The READMEs, the help and the end of `up` give a newcomer the same first steps."""

import re
from pathlib import Path

import pytest

from labctl.api.up import Summary, UpResult
from labctl.base.errors import OK
from labctl.cli.main import run

ROOT = Path(__file__).parents[3]


@pytest.fixture(autouse=True)
def through_the_launcher(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path / "state"))
    monkeypatch.setenv("LABCTL_INVOKED_AS", "./lab")
    monkeypatch.setenv("LABCTL_LANG", "en")
    monkeypatch.delenv("LABCTL_LAB", raising=False)


def output_of(capsys, *words):
    assert run(list(words)) == OK
    return capsys.readouterr().out


def first_exercise(text):
    return re.search(r"\./lab exercise (\S+)", text)[1]


def first_steps(help_text):
    """The commands above the usage line."""
    opening, _, _ = help_text.partition("[OPTIONS]")
    return re.findall(r"^ +(\S*lab(?:ctl)? .*?)  +\S", opening, re.MULTILINE)


@pytest.mark.parametrize(("language", "readme"), [("en", "README.md"), ("ko", "README.ko.md")])
def test_the_help_opens_with_commands_of_the_readme(language, readme, monkeypatch, capsys):
    monkeypatch.setenv("LABCTL_LANG", language)
    steps = first_steps(output_of(capsys, "--help"))
    assert steps[0] == "./lab up"
    assert "./lab test" in steps
    text = (ROOT / readme).read_text(encoding="utf-8")
    assert [step for step in steps if f"    {step}  " not in text] == []


def test_an_installed_labctl_does_not_offer_the_launchers_test(monkeypatch, capsys):
    monkeypatch.delenv("LABCTL_INVOKED_AS")
    steps = first_steps(output_of(capsys, "--help"))
    assert steps[0] == "labctl up"
    assert "labctl test" not in steps


def test_only_the_top_level_help_has_first_steps(capsys):
    assert first_steps(output_of(capsys, "snapshot", "--help")) == []


@pytest.mark.parametrize("readme", ["README.md", "README.ko.md"])
def test_a_learner_is_sent_to_the_beginners_path(readme, monkeypatch, capsys):
    summary = Summary(
        created=True,
        family="debian",
        nodes=["node1", "node2"],
        clusters=["lab"],
        until="all",
        fencing=True,
        hacluster_password="",
        pcsd_web_ui=False,
        forwards=[],
        exercise="",
        exam=False,
        no_disks=None,
    )
    nothing = {"stages": [], "actions": [], "held": [], "unrepaired": [], "notes": []}
    result = UpResult(lab="default", seconds=1, changed=True, summary=summary, **nothing)
    monkeypatch.setattr("labctl.api.up.up", lambda *_, **__: result)

    assert first_exercise((ROOT / readme).read_text(encoding="utf-8")) == "path"
    assert first_exercise(output_of(capsys, "--help")) == "path"
    assert first_exercise(output_of(capsys, "up")) == "path"
