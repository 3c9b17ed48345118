"""Records what a power-off has saved, and tells the course when a lab has booted.

power-off.json lists the nodes whose volatile state is saved. If it is missing, the lab has lost its power, or
is a copy of a running lab. log/boot.json exists from a boot until the open exercise or exam is continued.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

from labctl.base.paths import LabPaths
from labctl.base.stored_file import StoredFile
from labctl.guest.scripts import volatile_state
from labctl.labfile.model import LabSpec
from labctl.labfile.sections import Frozen
from labctl.nodes.engine.base import Engine, File, State


class PowerOffRecord(Frozen):
    """The nodes whose volatile state was saved, or not. A node that is in neither list was already off."""

    format: Literal[1] = 1
    saved: tuple[str, ...]
    unsaved: tuple[str, ...]


class BootRecord(Frozen):
    """A boot during an exercise or exam. unsaved: the nodes that have lost their volatile state."""

    format: Literal[1] = 1
    unsaved: tuple[str, ...]


# If one of these files is damaged, its readers assume that nothing was saved.
POWER_OFF_FILE = StoredFile(PowerOffRecord.model_validate)
BOOT_FILE = StoredFile(BootRecord.model_validate)


def record_boot(paths: LabPaths, lab: LabSpec) -> None:
    """Record a boot for the open exercise or exam, with the nodes that have lost their volatile state.

    Call this before the lab starts, so that an interruption cannot hide the boot from the course.
    """
    power_off = POWER_OFF_FILE.read_unless_damaged(paths.power_off)
    _add_boot(paths, lab, power_off.unsaved if power_off else [node.name for node in lab.nodes])


def record_new_nodes(paths: LabPaths, lab: LabSpec, names: Sequence[str]) -> None:
    """Record that these nodes will lack what an exercise has prepared. Call this before creating them."""
    if names:
        _add_boot(paths, lab, names)
        paths.preparation.unlink(missing_ok=True)


def _add_boot(paths: LabPaths, lab: LabSpec, unsaved: Sequence[str]) -> None:
    """If an exercise or exam is open, add these nodes to the record of the pending boot."""
    if paths.course.exists() or paths.exam.exists():
        earlier = pending_boot(paths, lab)
        names = sorted({*unsaved, *(earlier.unsaved if earlier else ())})
        BOOT_FILE.write(paths.boot, BootRecord(unsaved=tuple(names)).model_dump())


def confirm_saved_state(paths: LabPaths, engine: Engine) -> None:
    """Mark the saved volatile state as valid in the nodes that are about to boot. Raises LabError.

    The volatile state is what a node would lose in a power-off. `paths.power_off` lists the nodes that saved
    it, and a node restores it at boot only with this mark. A node that is not off gets no mark: labctl was
    killed between saving and powering off, and the saved state would undo later work.
    """
    if power_off := POWER_OFF_FILE.read_unless_damaged(paths.power_off):  # none after a loss of power
        for name, machine in engine.observe().items():
            if name in power_off.saved and machine.state is State.OFF:
                engine.node(name).put([File(str(volatile_state.CONFIRMED), b"")])
    paths.power_off.unlink(missing_ok=True)


def pending_boot(paths: LabPaths, lab: LabSpec) -> BootRecord | None:
    """Return the record of a boot that the course has not handled yet; None if there is none."""
    if not paths.boot.exists():
        return None
    recorded = BOOT_FILE.read_unless_damaged(paths.boot)
    return recorded or BootRecord(unsaved=tuple(node.name for node in lab.nodes))
