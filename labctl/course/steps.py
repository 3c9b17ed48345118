"""Runs the steps of an exercise: preparation, solution, near misses and cleanup."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Sequence

from labctl.base.errors import ActionFailed, LabError, add_details
from labctl.base.paths import lab_flag
from labctl.base.text import Joined, Text
from labctl.base.threads import in_parallel
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import HOST, Exercise, ExerciseStep
from labctl.course.needs import fallback_lab
from labctl.course.step_output import StepOutput
from labctl.labfile.family import load_family
from labctl.nodes.engine.flush import flush_system_disks
from labctl.pacemaker.idle import wait_until_idle

UNLESS_SECONDS = 30.0
UNTIL = 'until eval "$1"; do sleep 1; done >/dev/null 2>&1'
REPORT = "labctl doctor --report report.json"
# Only a login shell has the host's proxy in its environment, where dnf looks for it.
AS_LOGGED_IN = ("bash", "--login", "-c", 'exec "$@"', "bash")
MAX_OUTPUT = 2000  # characters in an error's details


class StepFailed(ActionFailed):
    """The details hold the step's command, and what it printed. The caller knows the fix."""

    code = "exercise.step_failed"


def run_steps(
    env: ExerciseEnv, exercise: Exercise, steps: Iterable[ExerciseStep], *, keep_going: bool = False
) -> None:
    """Run steps in order. Raises LabError at the first one that fails, unless keep_going is set."""
    for step in steps:
        try:
            run_step(env, exercise, step)
        except LabError:
            if not keep_going:
                raise


def run_preparation(env: ExerciseEnv, exercise: Exercise, steps: Iterable[ExerciseStep]) -> None:
    """Run an exercise's preparation on nodes that were just reset. Raises LabError.

    If a step fails, the error says that the student is not to blame, and how to report the failure.
    """
    try:
        for number, step in enumerate(steps):
            if number > 0:  # this step may fence a node, which would lose the earlier steps' unsaved files
                flush_system_disks(env.engine, env.node_names)
            run_step(env, exercise, step)
    except StepFailed as error:
        # If this lab's family is untested, a second lab with a tested family can be suggested.
        if tested_lab := fallback_lab(exercise, env.lab):
            error.fix = tested_lab.command(exercise)
            advice = Text(
                "The course has not been tested with {family}. The command below runs the exercise in a"
                " second lab with {proven}; your progress counts in both.",
                family=load_family(env.lab.family).title,
                proven=tested_lab.family_title,
            )
        else:
            error.fix = REPORT
            advice = Text("If the host was busy, start the exercise again.")
        cause = Text("This is not your mistake: the nodes had just been reset. No attempt is recorded.")
        report = Text("`{command}` writes a report for the exercise's author.", command=REPORT)
        add_details(error, cause, advice, report)
        raise


def run_solution_step(env: ExerciseEnv, exercise: Exercise, step: ExerciseStep) -> list[StepOutput]:
    """Run a step of the reference solution on all its nodes, and return their output. Raises LabError.

    If the step fails, either the student's changes or the nodes' family may be to blame, so the error has
    advice for both.
    """
    try:
        return run_step(env, exercise, step)
    except StepFailed as error:
        # If this lab's family is untested, a second lab with a tested family can be suggested.
        if tested_lab := fallback_lab(exercise, env.lab):
            advice = Text(
                "If the solution also fails right after a reset, that is not your mistake: the course has not"
                " been tested with {family}. Do the exercise in a second lab then: {command}",
                family=load_family(env.lab.family).title,
                command=tested_lab.command(exercise),
            )
        else:
            advice = Text(
                "If the solution also fails right after a reset, that is not your mistake. `{command}` then"
                " writes a report for the exercise's author.",
                command=REPORT,
            )
        warning = Text("Starting again resets the nodes, and saves your work as a snapshot.")
        add_details(error, warning, advice)
        error.fix = f"labctl exercise {exercise.id} --reset{lab_flag(env.lab.name)}"
        raise


def run_step(env: ExerciseEnv, exercise: Exercise, step: ExerciseStep) -> list[StepOutput]:
    """Run a step on all its nodes in parallel. Raises LabError."""
    if step.on == (HOST,):
        return [_on_host(env, env.fill(step.run))]
    return in_parallel(lambda node: _on_node(env, exercise, step, node), _nodes_of(env, exercise, step))


def _nodes_of(env: ExerciseEnv, exercise: Exercise, step: ExerciseStep) -> Sequence[str]:
    """Return the nodes on which a step runs.

    If the step's key `running` names a resource, only the nodes on which that resource is active count.
    Raises StepFailed if there is no such node.
    """
    candidates = exercise.targets(step.on)
    if not step.running:
        return candidates
    argv = ["crm_resource", "--resource", step.running, "--locate", "--quiet"]
    located = env.node(candidates[0]).run(argv, timeout=UNLESS_SECONDS, check=False)
    nodes_with_resource = {hostname.partition(".")[0] for hostname in located.stdout.split()}
    if nodes := [name for name in candidates if name in nodes_with_resource]:
        return nodes
    message = Text(
        "An exercise step needs {resource}, which runs on none of {nodes}.",
        resource=step.running,
        nodes=", ".join(candidates),
    )
    raise StepFailed(message, details=f"[root@{candidates[0]}]# {shlex.join(argv)}\n{located.stderr}")


def _on_host(env: ExerciseEnv, command: str) -> StepOutput:
    """Perform a step's command `labctl snapshot ACTION NAME`, the only kind that may run on the host."""
    *_, action, name = shlex.split(command)
    control = env.control
    if action == "delete" and name not in control.snapshots():
        return StepOutput(node=HOST, skipped=True, stdout="", stderr="")
    try:
        if action == "create":
            control.create_snapshot(name)
        elif action == "restore":
            control.restore_snapshot(name)
        else:
            control.delete_snapshot(name)
    except LabError as error:
        details = Joined("\n", filter(None, [f"# {command}", error.message, error.details]))
        raise StepFailed(Text("An exercise step failed on the host."), details=details) from error
    finally:
        env.disconnect()  # a restore outdates the connection to the engine; the next use opens a new one
    return StepOutput(node=HOST, skipped=False, stdout="", stderr="")


def _on_node(env: ExerciseEnv, exercise: Exercise, step: ExerciseStep, name: str) -> StepOutput:
    """Run a step on the node `name`, and wait for its effect. Raises StepFailed.

    The step is skipped if its command `unless` succeeds. Afterwards, its command `until` is repeated until it
    succeeds, and with `settle` the cluster must become idle.
    """
    node = env.node(name)
    command = env.fill(step.run)
    if step.unless:
        already_done = node.run(["bash", "-c", env.fill(step.unless)], timeout=UNLESS_SECONDS, check=False)
        if already_done.ok:
            return StepOutput(node=name, skipped=True, stdout="", stderr="")
    login = AS_LOGGED_IN if exercise.needs_mirror else ()  # only a login shell has the proxy settings
    argv = [*login, "bash", "-e", "-o", "pipefail", "-c", command]
    result = node.run(argv, timeout=step.timeout, check=False)
    if result.ok and step.until:
        condition = env.fill(step.until)
        wait_argv = ["bash", "-c", UNTIL, "bash", condition]  # the script UNTIL repeats its $1, the condition
        awaited = node.run(wait_argv, timeout=step.timeout, check=False)
        if not awaited.ok:
            message = Text("An exercise step on {node} did not have its effect in time.", node=name)
            raise StepFailed(message, details=f"[root@{name}]# {command}\n# until: {condition}")
    if result.ok and step.settle:
        idle = wait_until_idle(node, timeout_factor=env.engine.timeout_factor, timeout=step.timeout)
        if not idle.ok:
            result = idle  # it is reported below as the step's failure
    if not result.ok:
        output = (result.stderr.strip() or result.stdout.strip())[-MAX_OUTPUT:]
        message = Text("An exercise step failed on {node} (exit code {rc}).", node=name, rc=result.rc)
        raise StepFailed(message, details=f"[root@{name}]# {command}\n{output}")
    return StepOutput(node=name, skipped=False, stdout=result.stdout, stderr=result.stderr)
