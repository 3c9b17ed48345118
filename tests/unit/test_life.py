"""`labctl up --clear-on-error` clears what it has made itself, and nothing else."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from labctl.cli import life
from labctl.cli.main import run
from labctl.errors import FAILED, ActionFailed
from labctl.lab import down, lock, up
from labctl.paths import lab_paths


@pytest.mark.parametrize("another", [True, False])
def test_only_an_own_lab_is_cleared(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, another: bool) -> None:
    """another: while this call waited for the lock, its holder made the lab."""
    monkeypatch.setenv("LABCTL_STATE", str(tmp_path))
    cleared: list[str] = []

    @contextmanager
    def held(lab: str, *_: object, **__: object) -> Iterator[None]:
        if another:
            lab_paths(lab).root.mkdir(parents=True)
        yield

    def fail(*_: object) -> None:
        raise ActionFailed("It fails.")

    monkeypatch.setattr(life, "require_root", lambda _: None)
    monkeypatch.setattr(life, "_require_programs", lambda: None)
    monkeypatch.setattr(lock, "held", held)
    monkeypatch.setattr(up, "bring_up_locked", fail)
    monkeypatch.setattr(down, "take_down", lambda lab, **_: cleared.append(lab))
    assert run(["up", "--lab", "x", "--clear-on-error", "--wait", "9"]) == FAILED
    assert cleared == ([] if another else ["x"])
