"""Saves the memory of VMs with a snapshot, so that a restore resumes them.

Booting takes minutes under emulation; resuming takes a second. This applies only to labs without containers,
whose memory cannot be saved (docs/adr/0012-snapshots.md).
"""

from __future__ import annotations

import contextlib
import json
import shutil
from collections.abc import Iterator
from pathlib import Path

from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.text import ProgressCallback, Text
from labctl.base.threads import in_parallel
from labctl.lab.engine import engine_of
from labctl.lab.snapshots import copying
from labctl.labfile.model import LabSpec
from labctl.nodes.engine.base import Engine, State
from labctl.nodes.engine.libvirt import LibvirtEngine
from labctl.nodes.engine.wall_clock import set_wall_clock

MEMORY = "memory"  # directory in a snapshot, with one file per running VM


@contextlib.contextmanager
def saved(
    engine: Engine, lab: LabSpec, paths: LabPaths, folder: Path, say: ProgressCallback
) -> Iterator[None]:
    """Keep the VMs paused during the block, and save their memory to the directory.

    Their clocks are paused too, so the cluster notices nothing. If the memory cannot be saved, the directory
    is removed and the snapshot has only the disks.
    """
    is_supported = all(node.runtime.memory_snapshots for node in lab.nodes)  # not if any is a container
    if not is_supported or not isinstance(engine, LibvirtEngine):
        yield
        return
    states = {**engine.observe(), **engine.appliances()}  # the nodes and the iSCSI target
    running_vms = [name for name, machine in states.items() if machine.state is State.ON]
    running_or_paused_vms = [name for name, machine in states.items() if machine.state is not State.OFF]
    # With this list, the next command resumes the VMs if labctl is killed meanwhile.
    _paused_vms_file(paths).write_text(json.dumps(running_vms))
    try:
        in_parallel(engine.freeze, running_vms)
        _save_memory(engine, running_or_paused_vms, paths, folder, say)
        yield
    finally:
        _resume(engine, paths)


def _save_memory(
    engine: LibvirtEngine, names: list[str], paths: LabPaths, folder: Path, say: ProgressCallback
) -> None:
    """Create the directory, and save the memory of each of these paused VMs to a file in it.

    If that fails, e.g. for lack of space, the directory is removed and the failure is only reported.
    """
    folder.mkdir(mode=0o700)
    try:
        needed_bytes = sum(engine.held_in_memory(name) for name in names)
        activity = Text("saving the RAM contents of the VMs in lab {lab}", lab=paths.lab)
        copying.require_space(folder, needed_bytes, activity, fix="")
        say(Text("saving the VMs' RAM contents (up to {amount})", amount=copying.format_size(needed_bytes)))
        in_parallel(lambda name: engine.save_memory(name, folder / name), names)
    except LabError as error:
        shutil.rmtree(folder)
        say(
            Text(
                "could not save the VMs' RAM contents, so a restore will boot the VMs: {refused}",
                refused=error.text,
            )
        )


def resume_if_paused(paths: LabPaths) -> bool:
    """Resume VMs that a killed labctl left paused, and return whether there were any.

    The caller must hold the lab's lock, and libvirt must be running.
    """
    if not _paused_vms_file(paths).exists():
        return False
    with contextlib.closing(engine_of(paths)) as engine:
        _resume(engine, paths)
    return True


def wake(engine: Engine, folder: Path, say: ProgressCallback) -> None:
    """Resume the VMs from their saved memory and set their clocks. VMs without a file stay off.

    All VMs are loaded before any is resumed. If one fails to load, all are powered off to be booted instead.
    """
    if not isinstance(engine, LibvirtEngine):
        return
    names = sorted(path.name for path in folder.iterdir())
    say(Text("resuming the VMs from their saved RAM contents"))
    try:
        in_parallel(lambda name: engine.wake(name, folder / name), names)
    except LabError as error:
        say(Text("could not resume the VMs; booting them instead: {refused}", refused=error.text))
        in_parallel(engine.power_off, names)
        return
    in_parallel(engine.thaw, names)  # engine.wake() has left them paused
    in_parallel(lambda name: set_wall_clock(engine, name, say), names)


def size(folder: Path) -> int:
    """Return the total size of the directory's files; 0 if it does not exist."""
    return sum(path.stat().st_size for path in folder.iterdir()) if folder.is_dir() else 0


def _resume(engine: Engine, paths: LabPaths) -> None:
    """Resume the paused VMs that the marker file lists, and remove that file."""
    states = {**engine.observe(), **engine.appliances()}
    names = [name for name in json.loads(_paused_vms_file(paths).read_text() or "[]") if name in states]
    in_parallel(engine.thaw, [name for name in names if states[name].state is State.FROZEN])
    _paused_vms_file(paths).unlink()


def _paused_vms_file(paths: LabPaths) -> Path:
    return paths.root / "held.json"
