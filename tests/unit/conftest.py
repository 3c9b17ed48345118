"""What several unit tests begin with."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

import pytest

from labctl.cli import frame
from labctl.paths import LabPaths


@pytest.fixture(autouse=True)
def anybody(monkeypatch: pytest.MonkeyPatch) -> None:
    """labctl's commands want to be root's; unit tests make no lab, so whoever runs them will do."""
    monkeypatch.setattr(frame, "os", SimpleNamespace(geteuid=lambda: 0))


@pytest.fixture
def paths(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> LabPaths:
    """The empty folder of a lab x, in a state folder of the test's own."""
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    found = LabPaths("x", tmp_path / "labs" / "x")
    found.root.mkdir(parents=True)
    return found
