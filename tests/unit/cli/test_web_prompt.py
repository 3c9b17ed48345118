"""The page's terminal for labctl's commands must not reach the host's files, programs or other labs."""

from __future__ import annotations

import pytest
import typer

from labctl.cli import prompt
from labctl.cli.app import app
from tests.rig.errors import raises_code

ROOT = typer.main.get_command(app)


@pytest.fixture(autouse=True)
def commands_built_once(monkeypatch):
    monkeypatch.setattr(typer.main, "get_command", lambda _: ROOT)
    monkeypatch.setenv("LABCTL_LAB", "x")


def check(line):
    commands = prompt.commands_in(line)
    for arguments in commands:
        prompt.require_allowed(arguments, ["x", "x-vm"])
    return commands


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("status", [["status"]]),
        ("sudo ./lab check --lab x-vm && labctl hint", [["check", "--lab", "x-vm"], ["hint"]]),
        ("labctl exercise day1 --reset", [["exercise", "day1", "--reset"]]),
        ("exec node1 -- sh -c 'a | b && c'", [["exec", "node1", "--", "sh", "-c", "a | b && c"]]),
        ("ssh node1 -oProxyCommand=id", [["exec", "node1", "-oProxyCommand=id"]]),
        ("  ", []),
    ],
)
def test_what_is_run(line, expected):
    assert check(line) == expected


@pytest.mark.parametrize(
    "line",
    [
        "bash",
        "--install-completion",
        "--debug cp a node1:b",
        "cp node1:/a /etc/b",
        "podman -- run x",
        "virsh",
        "work",
        "web",
        "web --nodes 16 -f a",
        "agent test a",
        "up -f a",
        "up -oa",
        "up --libvirt-uri=qemu+ssh://a/system",
        "down --all",
        "status -lother",
        "status --lab x --lab other",
        "exec node1 --lab=other",
        "exercise --course . day1",
        "exercise lint /etc",
        "exercise day3 --other-lab other",
        "exercise --lab other day1",
        "why --cib /etc/shadow a",
        "check --junit a",
        "drill failover --resource a --probe id",
        "progress export a",
        "progress report /",
        "status && import a",
    ],
)
def test_what_is_refused(line):
    with raises_code("prompt.not_allowed"):
        check(line)


@pytest.mark.parametrize(
    ("line", "code"), [("status > a", "prompt.not_a_shell"), ("why '", "prompt.invalid_line")]
)
def test_it_is_no_shell(line, code):
    with raises_code(code):
        check(line)


@pytest.mark.parametrize("name", prompt.ALLOWED)
def test_every_listed_parameter_exists_and_is_no_path(name):
    command = ROOT
    for word in name.split():
        command = command.commands[word]
    annotations = command.callback.__annotations__
    for parameter in prompt.ALLOWED[name].split():
        assert "Path" not in str(annotations[parameter])
