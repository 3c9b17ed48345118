"""Running the steps of an exercise: preparation, solution, near miss, cleanup."""

from __future__ import annotations

import contextlib
import shlex
from collections.abc import Callable, Iterable
from dataclasses import dataclass

from labctl.cluster.pcs import await_pcsd
from labctl.course.cluster_idle import wait_until_idle
from labctl.course.environment import ExerciseEnv
from labctl.course.exercise import HOST, Exercise, Step
from labctl.course.proofs import booted
from labctl.errors import ActionFailed, LabError
from labctl.paths import lab_flag
from labctl.run import Result
from labctl.text import Text
from labctl.threads import ThreadPool

UNLESS_SECONDS = 30.0


@dataclass(frozen=True)
class StepResult:
    """One step on one node (or on "host"); result None: `unless` said that there was nothing to do."""

    step: Step
    where: str
    command: str
    result: Result | None


def run_steps(
    env: ExerciseEnv,
    exercise: Exercise,
    steps: Iterable[Step],
    *,
    tell: Callable[[StepResult], None] = lambda _: None,
    before: Callable[[Step, str], None] = lambda *_: None,
    keep_going: bool = False,
) -> None:
    """Run steps in order, each on its nodes together.

    tell: called for every step and node when it is done; before: with the command, as it begins.
    Raises ActionFailed at the first step that fails, unless keep_going.
    """
    for step in steps:
        before(step, command_of(env, step))
        try:
            for done in _run(env, exercise, step):
                tell(done)
        except LabError:
            if not keep_going:
                raise


def await_boot(env: ExerciseEnv) -> None:
    """Wait until systemd has started everything on every node of the lab. Raises LabError."""
    nodes = [node.name for node in env.lab.nodes]
    with ThreadPool(len(nodes)) as pool:
        list(pool.map(lambda node: booted(env, node), nodes))


def await_pcsd_everywhere(env: ExerciseEnv) -> None:
    """Wait for pcsd on every node where it is still starting."""

    def wait(node: str) -> None:
        with contextlib.suppress(LabError):  # a node that is off, or a broken pcsd, may be the exercise
            await_pcsd(env.node(node))

    nodes = [node.name for node in env.lab.nodes]
    with ThreadPool(len(nodes)) as pool:
        list(pool.map(wait, nodes))


def command_of(env: ExerciseEnv, step: Step) -> str:
    """The command of a step as a learner would type it."""
    return env.fill(step.run)


def _run(env: ExerciseEnv, exercise: Exercise, step: Step) -> list[StepResult]:
    command = command_of(env, step)
    if step.on == (HOST,):
        words = shlex.split(command)[1:]
        if words[:2] == ["snapshot", "delete"] and words[2] not in env.host.snapshots():
            return [StepResult(step, HOST, command, None)]
        result = env.host.labctl(words)
        env.disconnect()
        if not result.ok:
            raise ActionFailed(
                Text("A step on the host failed."),
                details=f"# {command}\n{result.describe()}",
                fix=_anew(env, exercise),
            )
        return [StepResult(step, HOST, command, result)]
    nodes = exercise.targets(step.on)
    with ThreadPool(len(nodes)) as pool:
        return list(pool.map(lambda node: _on_node(env, exercise, step, node, command), nodes))


def _on_node(env: ExerciseEnv, exercise: Exercise, step: Step, node: str, command: str) -> StepResult:
    handle = env.node(node)
    if step.unless:
        asked = handle.run(["bash", "-c", env.fill(step.unless)], timeout=UNLESS_SECONDS, check=False)
        if asked.ok:
            return StepResult(step, node, command, None)
    result = handle.run(["bash", "-e", "-o", "pipefail", "-c", command], timeout=step.timeout, check=False)
    if result.ok and step.settle:
        result = wait_until_idle(handle, pace=env.engine.pace, timeout=step.timeout)
    if not result.ok:
        said = (result.stderr.strip() or result.stdout.strip())[-2000:]
        raise ActionFailed(
            Text("A step failed on {node} (exit code {rc}).", node=node, rc=result.rc),
            details=f"[root@{node}]# {command}\n{said}",
            fix=_anew(env, exercise),
        )
    return StepResult(step, node, command, result)


def _anew(env: ExerciseEnv, exercise: Exercise) -> str:
    """The command that begins the exercise from its start; by its id, since it may not be under way yet."""
    return f"labctl exercise {exercise.id} --reset{lab_flag(env.lab.name)}"
