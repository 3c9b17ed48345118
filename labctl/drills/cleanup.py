"""What a drill has put into a lab, written down before it is there, and how all of it goes again.

The record is gone when nothing is left, so a drill that was killed is cleared by whoever finds it: the next
`drill`, `fault heal` or `up`.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Callable, Iterator
from dataclasses import asdict, dataclass, replace
from functools import partial

from labctl import faults, files
from labctl.drills import service
from labctl.drills.members import Members
from labctl.errors import ActionFailed, Busy, LabError
from labctl.lab import lock, resolved
from labctl.lab.engine import engine_of
from labctl.paths import LabPaths, lab_flag, lab_paths
from labctl.text import Joined, Text

FORMAT = 1


@dataclass(frozen=True)
class Undo:
    """A command that ends what a fault has changed; node: "" for any member of the cluster."""

    node: str
    argv: tuple[str, ...]


@dataclass(frozen=True)
class CleanupRecord:
    """drill: marks its records on the disk.  disk: "" for none.  undo: what to run, in order."""

    drill: str = ""
    disk: str = ""
    undo: tuple[Undo, ...] = ()

    def save(self, paths: LabPaths) -> None:
        files.write(paths.drill, json.dumps({"format": FORMAT, **asdict(self)}), mode=0o600)


def load(paths: LabPaths) -> CleanupRecord | None:
    """None where no drill has left anything."""
    try:
        raw = json.loads(paths.drill.read_text())
        undo = tuple(Undo(each["node"], tuple(each["argv"])) for each in raw["undo"])
        return CleanupRecord(raw["drill"], raw["disk"], undo)
    except FileNotFoundError:
        return None
    except (OSError, ValueError, KeyError, TypeError):  # another version's: what it made has the same names
        return CleanupRecord()


@contextlib.contextmanager
def undo_on_failure(paths: LabPaths, *undo: Undo) -> Iterator[None]:
    """The block changes something and undoes it; if it does not come to its end, these commands do."""
    record = load(paths) or CleanupRecord()
    replace(record, undo=(*undo, *record.undo)).save(paths)
    yield
    record.save(paths)


def end_fault(members: Members, paths: LabPaths) -> list[str]:
    """Undo what a fault that was interrupted has changed, first on the nodes; what went wrong."""
    record = load(paths)
    undos = record.undo if record else ()
    steps: list[Callable[[], object]] = [
        partial(members.on, each.node, *each.argv) for each in undos if each.node
    ]
    if steps:
        steps.append(members.await_cluster)
    steps += [partial(members.run, *each.argv) for each in undos if not each.node]
    errors: list[str] = []
    for step in steps:
        try:
            step()
        except LabError as error:
            errors.append(error.text)
    if record and not errors:
        replace(record, undo=()).save(paths)
    return errors


def clean_up_interrupted(lab: str) -> bool:
    """clear() after a drill that was killed; one that is under way holds the lab's lock, and is left alone.

    Raises ActionFailed.
    """
    paths = lab_paths(lab)
    if not paths.drill.exists():
        return False
    with contextlib.suppress(Busy), lock.held(lab, Text("labctl, clearing away after a drill")):
        known = resolved.known(paths)
        with contextlib.closing(engine_of(paths, known)) as engine:
            return clean_up_interrupted_locked(Members(engine, known.lab), paths)
    return False


def clean_up_interrupted_locked(members: Members, paths: LabPaths) -> bool:
    """The same; the caller must hold the lab's lock."""
    if not paths.drill.exists():
        return False
    faults.heal(paths, pace=members.engine.pace)
    return clear(members, paths)


def clear(members: Members, paths: LabPaths) -> bool:
    """Remove everything of a drill; False where there was nothing. The caller must hold the lab's lock.

    Raises ActionFailed, naming what is still there; calling it again continues.
    """
    record = load(paths)
    if record is None:
        return False
    steps: list[Callable[[], None]] = [
        lambda: service.remove(members),
        lambda: service.wipe(members, record.drill, record.disk),
        lambda: service.uninstall(members),
    ]
    errors = end_fault(members, paths)
    for step in steps:
        try:
            step()
        except LabError as error:
            errors.append(error.text)
    if errors:
        raise ActionFailed(
            Text("Not everything of a drill could be removed from lab {lab}.", lab=paths.lab),
            details=Joined("\n", errors),
            fix=f"labctl up{lab_flag(paths.lab)}",
        )
    paths.drill.unlink(missing_ok=True)
    return True
