"""Ties the course to a lab: its machines, snapshots and starts."""

from __future__ import annotations

import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from labctl import run
from labctl.course.environment import ExerciseEnv
from labctl.course.variables import of_lab
from labctl.engine.base import Engine
from labctl.engine.pace import Pace
from labctl.errors import BadFile, LabError
from labctl.lab import resolved
from labctl.lab.engine import engine_of
from labctl.lab.snapshots import snapshot, swap
from labctl.paths import LabPaths, lab_paths, labs_root
from labctl.storage import saveconfig
from labctl.text import ProgressCallback

if TYPE_CHECKING:
    from labctl.description.model import Lab

LABCTL_SECONDS = 600.0


class LabHost:
    """labctl.course.environment.LabControl for a lab of this machine."""

    def __init__(self, lab: Lab, paths: LabPaths, say: ProgressCallback, lock_timeout: float) -> None:
        self._lab = lab
        self._paths = paths
        self._say = say
        self._lock_timeout = lock_timeout

    def engine(self) -> Engine:
        return engine_of(self._paths)

    def snapshots(self) -> Mapping[str, float]:
        return {name: self._age(name) for name in snapshot.names(self._paths)}

    def _age(self, name: str) -> float:
        try:
            return snapshot.load(self._paths, name).age
        except BadFile:
            return 0.0  # damaged: it is there, and nothing was ever restored from it

    def restored(self) -> tuple[str, float]:
        return swap.last(self._paths)

    def labctl(self, words: Sequence[str]) -> run.Result:
        argv = [sys.executable, "-m", "labctl", *words, "--lab", self._lab.name]
        return run.run(argv, timeout=LABCTL_SECONDS, check=False)

    # What only a start needs is loaded for one: `check` is as quick as its imports are few.

    def go_to(self, start: str, *, fencing: bool = True) -> None:
        from labctl.lab.progress import Progress
        from labctl.lab.snapshots import starts

        starts.go_to(
            self._paths, start, Progress(say=self._say), fencing=fencing, lock_timeout=self._lock_timeout
        )

    def keep(self, name: str, note: str) -> None:
        from labctl.lab.snapshots import capture

        capture.create(self._paths, name, note=note, say=self._say, lock_timeout=self._lock_timeout)

    def restore(self, name: str) -> None:
        from labctl.lab.progress import Progress
        from labctl.lab.snapshots.restore import restore

        restore(
            self._paths,
            name,
            Progress(say=self._say),
            discard_first=True,
            lock_timeout=self._lock_timeout,
        )


def place_of(
    lab: Lab,
    paths: LabPaths,
    *,
    say: ProgressCallback = lambda _: None,
    lock_timeout: float = 0.0,
) -> ExerciseEnv:
    """The course's view of a lab."""
    units = family_words(lab.family)["unit"]
    host = LabHost(lab, paths, say, lock_timeout)
    return ExerciseEnv(lab, host, variables(lab), units)


def existing_labs() -> dict[str, Lab | None]:
    """The labs of this host by name; None for one whose description cannot be read."""

    def described(directory: Path) -> Lab | None:
        try:  # with a directory, load() leaves a record in an older format as it is
            found = resolved.load(lab_paths(directory.name), directory)
        except (LabError, OSError):
            return None
        return found.lab if found else None

    return {directory.name: described(directory) for directory in labs_root().glob("*/")}


def variables(lab: Lab) -> dict[str, str]:
    """What the course's commands may name in this lab. Raises BadFile."""
    known = resolved.load(lab_paths(lab.name))
    return of_lab(lab, family_words(lab.family), _machine_words(lab, Pace(known.pace if known else 1.0)))


def _machine_words(lab: Lab, pace: Pace) -> dict[str, str]:
    operation, watchdog = pace.operation_seconds(60), pace.watchdog_seconds
    return {
        **{f"disk.{disk.name}": saveconfig.stable_path(lab, disk.name) for disk in lab.storage.disks},
        "pace.operation": str(operation),
        "pace.start": str(pace.operation_seconds(120)),
        "pace.watchdog": str(watchdog),
        "pace.msgwait": str(2 * watchdog),
        "pace.grace": str(min(90, pace.operation_seconds(10))),
    }


def family_words(family: str) -> dict[str, dict[str, str]]:
    """What differs between families: units, paths and values by their logical names."""
    from labctl.image.family import load_family

    found = load_family(family)
    return {"unit": found.units, "path": found.paths, "value": found.values}


def variable_names() -> frozenset[str]:
    """Every variable that an exercise may use in labctl's own lab, whatever its family and scenario."""
    from labctl.course.needs import OF_A_SCENARIO
    from labctl.description.load import load_lab
    from labctl.description.sections import MAX_NODES
    from labctl.image.family import families

    labs = [load_lab("default", nodes=MAX_NODES)]  # `up --nodes` makes as many
    labs += [load_lab("default", scenario=name) for name in OF_A_SCENARIO]
    words = _machine_words(labs[0], Pace())
    return frozenset(
        name for lab in labs for family in families() for name in of_lab(lab, family_words(family), words)
    )
