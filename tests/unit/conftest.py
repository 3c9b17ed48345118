"""What several unit tests begin with."""

from __future__ import annotations

from datetime import datetime
from pathlib import Path
from types import SimpleNamespace

import pytest

from labctl.api.common import handle
from labctl.api.course import saving
from labctl.base.paths import LabPaths
from labctl.base.text import ENGLISH
from labctl.bubble import start
from labctl.cli.output import console
from labctl.course.records import student
from labctl.host import libvirt_build, packages, processes
from labctl.lab import engine, resolved
from labctl.lab.power_cycle import PowerOffRecord
from labctl.lab.up.options import LabOptions
from labctl.labfile import family
from labctl.labfile.load import load_lab
from tests.fakes.engine import FakeEngine

NOTHING_VOLATILE = PowerOffRecord(saved=(), unsaved=())


@pytest.fixture
def tmp_path(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """pytest's own has the test's name in it, which leaves too little room for the path of a lab's socket."""
    return tmp_path_factory.mktemp("t")


@pytest.fixture(autouse=True)
def anybody(monkeypatch: pytest.MonkeyPatch) -> None:
    """labctl's commands want to be root's; unit tests make no lab, so whoever runs them will do."""
    monkeypatch.setattr(handle, "os", SimpleNamespace(geteuid=lambda: 0))


@pytest.fixture(autouse=True)
def plain_root(monkeypatch: pytest.MonkeyPatch) -> None:
    """The student is root, whoever runs the tests."""
    for name in ("LABCTL_STUDENT", "SUDO_USER"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(student, "caller_account", lambda: None)


@pytest.fixture(autouse=True)
def no_installation(monkeypatch: pytest.MonkeyPatch) -> None:
    """Commands that run in the tests' process must not install packages on this host."""
    monkeypatch.setattr(packages, "install_missing", lambda groups: None)
    monkeypatch.setattr(libvirt_build, "provide_binding", lambda: None)


@pytest.fixture(autouse=True)
def english_console() -> None:
    """A command that ran in the tests' process has left its language set."""
    console.set_language(ENGLISH)


@pytest.fixture(autouse=True)
def set_today(monkeypatch):
    """The day by which families have ended. By default, none has."""

    def set_day(day):
        noon = datetime.fromisoformat(f"{day}T12:00Z")
        monkeypatch.setattr(family, "time", SimpleNamespace(time=noon.timestamp))

    set_day("2027-01-01")
    return set_day


@pytest.fixture
def paths(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> LabPaths:
    """The empty folder of a lab x, in a state folder of the test's own."""
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    found = LabPaths("x", tmp_path / "labs" / "x")
    found.root.mkdir(parents=True)
    return found


@pytest.fixture
def no_processes(monkeypatch):
    """For a lab that never runs: each of its operations would search the host's /proc several times."""
    monkeypatch.setattr(processes, "owned", lambda: iter(()))


@pytest.fixture
def running_lab(paths, monkeypatch):
    """Lab x with two nodes, as the API sees a running lab. Returns its fake engine."""
    lab = load_lab("x", nodes=2, environment={})
    resolved.save(paths, resolved.ResolvedLab(options=LabOptions(), described=lab, lab=lab))
    fake = FakeEngine(on=["node1", "node2", "target"])
    bubble = SimpleNamespace(
        init=1, root=paths.root / "bubble", enter=lambda *namespaces: ["nsenter", *namespaces]
    )
    monkeypatch.setattr(start, "find", lambda asked: bubble if asked == paths else None)
    monkeypatch.setattr(engine, "engine_of", lambda *_: fake)
    monkeypatch.setattr(saving.power_off, "save_volatile_state", lambda *_, **__: NOTHING_VOLATILE)
    monkeypatch.setenv("LABCTL_LAB", "x")
    return fake
