"""Suggested commands name labctl as the user called it."""

import shlex

import pytest

from labctl.base.text import as_invoked


@pytest.mark.parametrize("program", ["./lab", "HA course/lab", r"kim's\1 $HOME/lab"])
def test_a_suggested_command_can_be_pasted(program, monkeypatch):
    monkeypatch.setenv("LABCTL_INVOKED_AS", program)
    assert shlex.split(as_invoked("labctl up")) == [program, "up"]
    assert as_invoked("/var/lib/labctl is full") == "/var/lib/labctl is full"


def test_prose_keeps_the_name(monkeypatch):
    monkeypatch.setenv("LABCTL_INVOKED_AS", "./lab")
    assert as_invoked("labctl has no lab. Try labctl ssh-config, or labctl --help") == (
        "labctl has no lab. Try ./lab ssh-config, or ./lab --help"
    )
