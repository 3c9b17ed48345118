"""Worked examples: as a reader gets them, and their run in a live lab."""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping, Sequence
from typing import Final

from labctl.api.common.exercise_env import connected
from labctl.api.common.handle import LabHandle
from labctl.api.course import convert, results
from labctl.base import output_file
from labctl.base import run as programs
from labctl.base.deadline import scaled
from labctl.base.errors import ActionFailed
from labctl.base.paths import DEFAULT_LAB, state_root
from labctl.base.text import Text, without_colours
from labctl.course import attempt, worked_example
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import HOST, Exercise
from labctl.course.slow_nodes import provide_pcs_timeouts
from labctl.course.steps import run_step, run_steps
from labctl.course.worked_example import RECORDING_FILE, ExampleStep, RecordedStep, Recording
from labctl.labfile.family import load_family

MAX_LINES: Final = 60  # of one command's recorded output


def of_exercise(exercise: Exercise, variables: Mapping[str, str]) -> results.Example | None:
    """Return an exercise's worked example, or None if it has none. Raises BadFile.

    Its commands are filled with `variables`, while their output is the recorded one.
    """
    if not exercise.worked_example:
        return None
    file = worked_example.load(exercise.worked_example, exercise.directory)
    example = file.content
    recording = file.recording()
    if recording:
        outputs = [step.output for step in recording.steps]
        recorded_on = Text("The output was recorded on {family}.", family=recording.title)
    else:
        outputs = [{} for _ in example.all_steps]
        recorded_on = None
    example_exercise = example.for_runner(exercise)  # the exercise, but with the example's nodes

    def demonstrated(
        steps: Sequence[ExampleStep], outputs: Sequence[Mapping[str, str]]
    ) -> list[results.DemonstratedStep]:
        pairs = zip(steps, outputs, strict=True)
        return [
            _with_output(example_exercise, step, output, variables) for step, output in pairs if step.printed
        ]

    # `outputs` has those of the regular steps first, and then those of the typical failure.
    return results.Example(
        name=exercise.worked_example,
        title=example.title.text,
        intro=convert.fill_after_translation(example.intro.text, variables),
        recorded_on=recorded_on,
        steps=demonstrated(example.steps, outputs[: len(example.steps)]),
        failure=demonstrated(example.failure, outputs[len(example.steps) :]),
    )


def _with_output(
    exercise: Exercise, step: ExampleStep, output: Mapping[str, str], variables: Mapping[str, str]
) -> results.DemonstratedStep:
    """Return a step of an example as the reader sees it. output: as recorded, by node."""
    fields = dict(convert.solution_step(exercise, step, variables))
    # A step with `running` runs wherever that resource is active. Name the node on which it ran in the
    # recording, so that it agrees with the output of the earlier steps.
    if step.running and output:
        fields["nodes"] = list(output)
    what_to_notice = convert.fill_after_translation(step.look.text, variables) if step.look else None
    return results.DemonstratedStep(
        **fields, output=_joined_output(output), look=what_to_notice, fails=step.fails
    )


def _joined_output(output: Mapping[str, str]) -> str:
    """Join the nodes' outputs into one text. If they differ, each line is prefixed with its node."""
    if len(set(output.values())) <= 1:
        return next(iter(output.values()), "")
    return "\n".join(f"{node}: {line}" for node, text in output.items() for line in text.splitlines())


def run(lab: LabHandle, exercise: Exercise, name: str, *, record: bool) -> None:
    """Reset the lab, and run the worked example of this name. Raises LabError.

    record: afterwards, save the output of its steps as the example's recording.
    """
    file = worked_example.load(name, exercise.directory)
    example = file.content
    example_exercise = example.for_runner(exercise)  # the exercise, but with the example's nodes
    with connected(lab) as env:
        env.control.go_to(example.start)
        env.disconnect()  # the reset has made the connection stale; the next use opens a new one
        provide_pcs_timeouts(env)
        attempt.await_pcsd_everywhere(env)
        run_steps(env, example_exercise, example.prepare)
        steps = tuple(
            RecordedStep(run=step.run, output=_terminal_output(env, example_exercise, step))
            for step in example.all_steps
        )
    if record:
        family = load_family(env.lab.family)
        recording = Recording(family=family.name, title=family.title, steps=steps)
        output_file.write(file.recording_path, RECORDING_FILE.encode(recording.model_dump()).decode())


def _terminal_output(env: ExerciseEnv, exercise: Exercise, step: ExampleStep) -> dict[str, str]:
    """Run a step, and return what a terminal would show on each node.

    Raises LabError if the step's result is unexpected, or its output lacks the pattern `step.shows`.
    """
    if step.on == (HOST,):
        outputs = {HOST: _on_host(env, step)}
    else:
        script = f"{{\n{step.run}\n}} 2>&1"  # a terminal shows stderr, too
        if step.fails:  # the step is meant to fail, so invert its exit code
            script = f"! {script}"
        wrapped_step = step.model_copy(update={"run": script})
        outputs = {result.node: result.stdout for result in run_step(env, exercise, wrapped_step)}
    outputs = {node: _tidied(text) for node, text in outputs.items()}
    for node, text in outputs.items():
        if step.shows and not re.search(env.fill(step.shows, shell=False), text, re.MULTILINE):
            raise _unexpected(env, step, node, text)
    return outputs


def _on_host(env: ExerciseEnv, step: ExampleStep) -> str:
    """Run a step's `labctl` command on the host, and return its output. Raises ActionFailed.

    It runs as a subprocess, so that the output is exactly what a user would see. In that output, the
    temporary lab's name is replaced by the default one.
    """
    _, *arguments = shlex.split(env.fill(step.run))
    argv = programs.python_module("labctl", *arguments, "--lab", env.lab.name)
    timeout = scaled(step.timeout, env.engine)
    env.disconnect()  # the command may restart the lab; the next use opens a new connection
    environment_variables = {
        "LABCTL_LANG": "en",
        "LABCTL_INVOKED_AS": "labctl",
        "LABCTL_STATE": str(state_root()),
    }
    result = programs.run(argv, timeout=timeout, check=False, env=environment_variables)
    text = result.stdout if result.ok else result.stderr
    has_failed = not result.ok
    if has_failed != step.fails:
        raise _unexpected(env, step, HOST, text)
    return text.replace(f" --lab {env.lab.name}", "").replace(env.lab.name, DEFAULT_LAB)


def _tidied(output: str) -> str:
    lines = [line.rstrip() for line in without_colours(output).strip("\n").splitlines()]
    return "\n".join([*lines[:MAX_LINES], "…"] if len(lines) > MAX_LINES else lines)


def _unexpected(env: ExerciseEnv, step: ExampleStep, node: str, output: str) -> ActionFailed:
    return ActionFailed(
        Text("A step of the worked example has another result on {node} than its file says.", node=node),
        details=f"# {env.fill(step.run)}\n{output}",
        code="exercise.example_differs",
    )
