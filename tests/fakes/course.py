"""The host's part of a course: labctl.course.environment.LabControl as a list of calls."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from labctl.course import catalog
from labctl.nodes.engine.base import Engine
from tests.fakes.engine import FakeEngine


class FakeLabControl:
    """labctl.course.environment.LabControl around a fake engine."""

    def __init__(self, engine: FakeEngine) -> None:
        self._engine = engine
        self.ages: dict[str, float] = {}
        self.back: tuple[str, float] = ("", 0.0)  # what restored() tells
        self.calls: list[tuple[str, ...]] = []
        self.fails: Exception | None = None  # what restore() raises

    def engine(self) -> Engine:
        return self._engine

    def snapshots(self) -> Mapping[str, float]:
        return self.ages

    def restored(self) -> tuple[str, float]:
        return self.back

    def delete_snapshot(self, name: str) -> None:
        self.calls.append(("snapshot", "delete", name))

    def go_to(self, start: str, *, fencing: bool = True) -> None:
        self.calls.append(("go_to", start) if fencing else ("go_to", start, "fencing later"))

    def create_snapshot(self, name: str, note: str = "") -> None:
        self.calls.append(("keep", name))
        self.ages[name] = 0.0

    def restore_snapshot(self, name: str, *, discard_first: bool = False) -> None:
        self.calls.append(("restore", name))
        if self.fails:
            raise self.fails
        self.back = (name, 0.0)


def read_exercise(path: Path, *, variables=None):
    """The exercise in a single file, and the file's errors."""
    exercise, _, mistakes = catalog.read_file(path, path.parent, variables, day_dirs=True)
    return exercise, mistakes
