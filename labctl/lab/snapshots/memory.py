"""What virtual machines hold in memory, kept next to a snapshot's disks: they continue where they were.

A machine that boots again takes minutes under emulation; one that gets its memory back takes a second.
Only for labs of virtual machines alone: a container's memory is the host kernel's, and stays with it
(docs/adr/0012-snapshots.md).
"""

from __future__ import annotations

import contextlib
import json
import shutil
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import TypeVar

from labctl.engine.base import Engine, State
from labctl.engine.libvirt import LibvirtEngine
from labctl.errors import LabError
from labctl.lab.engine import engine_of
from labctl.lab.snapshots import copying
from labctl.paths import LabPaths
from labctl.text import ProgressCallback, Text
from labctl.threads import ThreadPool

MEMORY = "memory"  # the folder in a snapshot: one file for each machine that was on
CLOCK_SECONDS = 20.0

T = TypeVar("T")


@contextlib.contextmanager
def saved(engine: Engine, paths: LabPaths, folder: Path, say: ProgressCallback) -> Iterator[None]:
    """Hold the machines still, and write what is in their memory to the folder; they continue afterwards.

    Their clocks stand still, too, so that no cluster notices. Where the memory cannot be written the
    folder is missing afterwards, and nothing else is.
    """
    if not isinstance(engine, LibvirtEngine):
        yield
        return
    states = {**engine.observe(), **engine.appliances()}
    on = [name for name, machine in states.items() if machine.state is State.ON]
    there = [name for name, machine in states.items() if machine.state is not State.OFF]
    _marker(paths).write_text(json.dumps(on))
    try:
        together(engine.freeze, on)
        folder.mkdir(mode=0o700)
        try:
            needed = sum(engine.held_in_memory(name) for name in there)
            copying.require_space(
                folder, needed, Text("what the machines of {lab} hold in memory", lab=paths.lab), ""
            )
            say(
                Text(
                    "keeping what the machines hold in memory, {amount} at most",
                    amount=copying.format_size(needed),
                )
            )
            together(lambda name: engine.keep_memory(name, folder / name), there)
        except LabError as error:
            shutil.rmtree(folder)
            say(Text("their memory is not kept, so a restore boots them: {refused}", refused=error.text))
        yield
    finally:
        _resume(engine, paths)


def resume_if_paused(paths: LabPaths) -> bool:
    """Let machines continue that a killed labctl left standing still. True when there were some.

    The caller must hold the lab's lock, and its libvirt must be running.
    """
    if not _marker(paths).exists():
        return False
    with contextlib.closing(engine_of(paths)) as engine:
        _resume(engine, paths)
    return True


def wake(engine: Engine, folder: Path, say: ProgressCallback) -> None:
    """Have the machines continue where they were when the folder was written; those of no file stay off.

    All of them wake before the first continues, and get today's time. When one does not wake, all are
    switched off again, to be booted.
    """
    if not isinstance(engine, LibvirtEngine):
        return
    names = sorted(path.name for path in folder.iterdir())
    say(Text("the machines continue where they were"))
    try:
        together(lambda name: engine.wake(name, folder / name), names)
    except LabError as error:
        say(Text("they cannot, so they boot: {refused}", refused=error.text))
        together(engine.power_off, names)
        return
    together(engine.thaw, names)

    def set_clock(name: str) -> None:
        try:
            engine.node(name).run(["date", "--set", f"@{time.time():.3f}"], timeout=CLOCK_SECONDS)
        except LabError as error:
            say(Text("{node}: its clock is late: {refused}", node=name, refused=error.message))

    together(set_clock, names)


def size(folder: Path) -> int:
    """Bytes in the folder's files; 0 without one."""
    return sum(path.stat().st_size for path in folder.iterdir()) if folder.is_dir() else 0


def together(act: Callable[[str], T], names: Sequence[str]) -> list[T]:
    """What this gives for each name, all at the same time; raises the first error when all have ended.

    Not apply's: that gives up every wait at Ctrl-C, and here machines must still be let go.
    """
    with ThreadPool(max_workers=max(1, min(len(names), 16))) as pool:
        return list(pool.map(act, names))


def _resume(engine: Engine, paths: LabPaths) -> None:
    states = {**engine.observe(), **engine.appliances()}
    names = [name for name in json.loads(_marker(paths).read_text() or "[]") if name in states]
    together(engine.thaw, [name for name in names if states[name].state is State.FROZEN])
    _marker(paths).unlink()


def _marker(paths: LabPaths) -> Path:
    return paths.root / "held.json"
