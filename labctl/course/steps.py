"""Running the steps of an exercise: preparation, solution, near miss, cleanup."""

from __future__ import annotations

import contextlib
import shlex
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from labctl.cluster.pcs import asks_pcsd
from labctl.course.exercise import HOST, Exercise, Silent
from labctl.course.place import Place
from labctl.course.prove import BOOT_SECONDS, booted
from labctl.course.settle import settle
from labctl.errors import ActionFailed, LabError
from labctl.paths import lab_flag
from labctl.run import Result
from labctl.text import Text

UNLESS_SECONDS = 30.0


@dataclass(frozen=True)
class StepDone:
    """One step on one node (or on "host"); result None: `unless` said that there was nothing to do."""

    step: Silent
    where: str
    command: str
    result: Result | None


def run_steps(
    place: Place,
    exercise: Exercise,
    steps: Iterable[Silent],
    *,
    tell: Callable[[StepDone], None] = lambda _: None,
    before: Callable[[Silent, str], None] = lambda *_: None,
    keep_going: bool = False,
) -> None:
    """Run steps in order, each on its nodes together; the first that asks pcsd waits until that has started.

    tell: called for every step and node when it is done; before: with the command, as it begins.
    Raises ActionFailed at the first step that fails, unless keep_going.
    """
    awaited = False
    for step in steps:
        before(step, command_of(place, step))
        if not awaited and asks_pcsd(step.run):
            with contextlib.suppress(LabError):  # a learner's node may be off; the step itself reports it
                await_boot(place)
            awaited = True
        try:
            for done in _run(place, exercise, step):
                tell(done)
        except LabError:
            if not keep_going:
                raise


def await_boot(place: Place) -> None:
    """Wait until systemd has started everything on every node of the lab, pcsd included. Raises LabError."""

    def started(node: str) -> None:
        booted(place, node)
        if place.lab.has_machines:  # emulated, a boot ends without pcsd: a timer starts it minutes later
            late = 'systemctl --quiet is-enabled "$0" && systemctl start "$0"'
            place.node(node).run(["sh", "-c", late, place.units["pcsd"]], timeout=BOOT_SECONDS, check=False)

    nodes = [node.name for node in place.lab.nodes]
    with ThreadPoolExecutor(len(nodes)) as pool:
        list(pool.map(started, nodes))


def command_of(place: Place, step: Silent) -> str:
    """The command of a step as a learner would type it."""
    return place.fill(step.run)


def _run(place: Place, exercise: Exercise, step: Silent) -> list[StepDone]:
    command = command_of(place, step)
    if step.on == (HOST,):
        words = shlex.split(command)[1:]
        if words[:2] == ["snapshot", "delete"] and words[2] not in place.host.snapshots():
            return [StepDone(step, HOST, command, None)]
        result = place.host.labctl(words)
        place.moved()
        if not result.ok:
            raise ActionFailed(
                Text("A step on the host failed."),
                details=f"# {command}\n{result.describe()}",
                fix=_anew(place, exercise),
            )
        return [StepDone(step, HOST, command, result)]
    nodes = exercise.targets(step.on)
    with ThreadPoolExecutor(len(nodes)) as pool:
        return list(pool.map(lambda node: _on_node(place, exercise, step, node, command), nodes))


def _on_node(place: Place, exercise: Exercise, step: Silent, node: str, command: str) -> StepDone:
    handle = place.node(node)
    if step.unless:
        asked = handle.run(["bash", "-c", place.fill(step.unless)], timeout=UNLESS_SECONDS, check=False)
        if asked.ok:
            return StepDone(step, node, command, None)
    result = handle.run(["bash", "-e", "-o", "pipefail", "-c", command], timeout=step.timeout, check=False)
    if result.ok and step.settle:
        result = settle(handle, pace=place.engine.pace, timeout=step.timeout)
    if not result.ok:
        said = (result.stderr.strip() or result.stdout.strip())[-2000:]
        raise ActionFailed(
            Text("A step failed on {node} (exit code {rc}).", node=node, rc=result.rc),
            details=f"[root@{node}]# {command}\n{said}",
            fix=_anew(place, exercise),
        )
    return StepDone(step, node, command, result)


def _anew(place: Place, exercise: Exercise) -> str:
    """The command that begins the exercise from its start; by its id, since it may not be under way yet."""
    return f"labctl exercise {exercise.id} --reset{lab_flag(place.lab.name)}"
