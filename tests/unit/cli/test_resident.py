"""What the command server accepts and preloads. tests/lab/api/test_command_server.py runs it."""

from __future__ import annotations

import json
import sys
from pathlib import Path

import pytest

from labctl.base import paths as lab_paths
from labctl.base.run import run
from labctl.cli import resident
from labctl.cli.resident import client


@pytest.mark.parametrize(
    ("line", "name"),
    [
        ("status", "default"),
        ("--debug status --json --events -l a", "a"),
        ("why web --lab=a-1", "a-1"),
        ("check --lang ko --quick --lab a --lab b", "b"),
        ("wait resource web --on node1 -t 5", "default"),
        *((line, None) for line in (
            "", "up", "--version", "status --watch", "status -w", "status -h", "status -la", "status --lab",
            "status --lab ../x", "status --json=1", "why --cib f web", "check", "check --lab --quick",
            "check --quick --junit /dev/fd/3", "check --quick --watch", "exec node1 status",
        )),
    ],
)  # fmt: skip
def test_only_short_commands_go_to_the_server(line, name, monkeypatch):
    monkeypatch.delenv("LABCTL_LAB", raising=False)
    assert resident.lab_of(line.split()) == name


def test_the_client_looks_where_the_labs_are(monkeypatch):
    monkeypatch.delenv("LABCTL_STATE", raising=False)
    paths = lab_paths.lab_paths(lab_paths.DEFAULT_LAB)
    assert paths.socket == Path(client.DEFAULT_STATE, "labs", resident.DEFAULT_LAB, client.PODMAN)


AUDIT = """
import json, os, sys, threading
names, read = set(), os._Environ.__getitem__
os._Environ.__getitem__ = lambda self, name: names.add(name) or read(self, name)
from labctl.cli.resident import preload
files = []
sys.addaudithook(lambda event, values: event == "open" and files.append(str(values[0])))
preload.load()
print(json.dumps([sorted(names), list(sys.modules), files, threading.active_count()]))
"""


def test_preloading_reads_nothing_that_a_worker_would_miss():
    names, modules, files, threads = json.loads(run([sys.executable, "-c", AUDIT], timeout=120).stdout)
    others = {name for name in names if not name.lstrip("_").startswith(client.READ_ONCE)}
    assert others <= {"HOME"}  # sysconfig computes the user's site directory
    assert "labctl.cli.output.streams" not in modules
    assert [name for name in files if name.startswith(f"{client.PACKAGE}/") and ".py" not in name] == []
    assert threads == 1
