"""The life of an exercise in a lab: begin, solve, finish."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterable
from pathlib import Path

from labctl.course import progress, shell_history
from labctl.course.environment import ExerciseEnv
from labctl.course.exercise import Exercise
from labctl.course.fingerprint import digest
from labctl.course.needs import require
from labctl.course.observe import gathered
from labctl.course.progress import CourseProgress
from labctl.course.steps import StepResult, await_boot, await_pcsd_everywhere, run_steps
from labctl.errors import BadFile, Busy, UsageError, is_full
from labctl.paths import LabPaths
from labctl.text import ProgressCallback, Text

BEFORE = "before-course"


def kept_name(exercise: Exercise) -> str:
    """The snapshot of a prepared start; another name when the preparation changes."""
    steps = repr((exercise.start, [step.model_dump() for step in exercise.prepare])).encode()
    return f"start-{exercise.day}-{exercise.name}-{hashlib.sha256(steps).hexdigest()[:8]}"


def begin(
    env: ExerciseEnv,
    paths: LabPaths,
    exercise: Exercise,
    *,
    left: Exercise | None = None,
    anew: bool = False,
    folders: Iterable[Path] = (),
    say: ProgressCallback = lambda _: None,
) -> str:
    """Bring the lab to the exercise's start, whatever state it is in, and remember that.

    left: the exercise that was under way; it is cleaned up first.
    anew: whatever the record says of the lab, go back to the start's snapshot.
    folders: a teacher's, which the exercise may be from.
    Returns the snapshot that holds the lab as it was before the course, "" if none was
    made now. Raises LabError.
    """
    require(exercise, env.lab)
    known = progress.load(paths)
    before = ""
    if not known.exercises and BEFORE not in env.host.snapshots():
        say(Text("keeping the lab as it is in snapshot {name}, before the course changes it", name=BEFORE))
        env.host.keep(BEFORE, Text("the lab before the course"))
        before = BEFORE
    _on_the_way(paths)
    say(Text("bringing the lab to the start of {id}", id=exercise.id))
    if left is not None:
        run_steps(env, left, left.cleanup, keep_going=True)
    kept = kept_name(exercise) if exercise.keep else ""
    try:
        restored = bool(kept) and _restored(env, kept)
        if not restored:
            if kept:
                say(Text("making this start for the first time; later it is only restored"))
            untouched = known.at == exercise.start and not known.active and not anew
            if not untouched or not at_rest(env, known.rest):
                # What changes the cluster and then lets it settle need not wait for the fence devices before.
                settles = any(step.settle for step in exercise.prepare)
                env.host.go_to(exercise.start, fencing=not settles)
                env.disconnect()
    except Busy:  # another labctl holds the lab: it is as it was, and so is what was under way
        as_before = {"active": known.active, "at": known.at, "rest": known.rest}
        progress.change(paths, lambda now: now.model_copy(update=as_before))
        raise
    if not restored:
        _prepare(env, exercise, say)
        if kept:
            _forget(env, kept.rpartition("-")[0])
            env.host.keep(kept, Text("the start of {exercise}", exercise=exercise.id))

    shell_history.start_recording(env)

    def begun(now: CourseProgress) -> CourseProgress:
        started = now.with_record(exercise.id, **progress.begun(now.of(exercise.id)))
        resolved = tuple(str(folder.resolve()) for folder in folders)
        active = started.model_copy(update={"active": exercise.id, "folders": resolved})
        return active.with_case(exercise.id, exercise.case)

    progress.change(paths, begun)
    return before


def _prepare(env: ExerciseEnv, exercise: Exercise, say: ProgressCallback) -> None:
    """Run the preparation, and wait for the nodes that it has rebooted."""
    if exercise.prepare:
        say(
            Text(
                "setting up what {id} begins with; this may take minutes, but only the first time",
                id=exercise.id,
            )
            if exercise.keep
            else Text("setting up what {id} begins with", id=exercise.id)
        )
    run_steps(env, exercise, exercise.prepare)
    if exercise.keep:
        await_boot(env)
    if exercise.prepare:
        await_pcsd_everywhere(env)


def _on_the_way(paths: LabPaths) -> None:
    """Until its start the lab is no exercise's. A full disk is no obstacle: the start makes room."""
    try:
        progress.change(paths, lambda now: now.model_copy(update={"active": "", "at": "", "rest": ""}))
    except OSError as error:
        if not is_full(error):
            raise


def _restored(env: ExerciseEnv, kept: str) -> bool:
    """Go back to a kept start; False when there is none that can be restored."""
    if kept not in env.host.snapshots():
        return False
    try:
        env.host.restore(kept)
    except (BadFile, UsageError):  # damaged, or of a lab that was described differently
        return False
    env.disconnect()
    return True


def _forget(env: ExerciseEnv, beginning: str) -> None:
    """Remove the kept starts of an exercise's former preparations."""
    for name in list(env.host.snapshots()):
        if name.rpartition("-")[0] == beginning:
            env.host.labctl(["snapshot", "delete", name])


def at_rest(env: ExerciseEnv, rest: str) -> bool:
    """Whether the lab is as `finish` left it: the digest of its facts is the same."""
    return bool(rest) and rest == _digest(env)


def _digest(env: ExerciseEnv) -> str:
    return digest(gathered(env, [node.name for node in env.lab.nodes]))


def solve(
    env: ExerciseEnv,
    paths: LabPaths,
    exercise: Exercise,
    *,
    tell: Callable[[StepResult], None],
    before: Callable[..., None],
) -> None:
    """Run the reference solution, from wherever the lab is. Raises LabError."""
    solution_seen(paths, exercise)
    await_pcsd_everywhere(env)  # the learner may have just rebooted a node
    run_steps(env, exercise, exercise.solution, tell=tell, before=before)


def solution_seen(paths: LabPaths, exercise: Exercise) -> None:
    """Remember that the learner has seen the solution. Raises UsageError when the lab is gone."""
    progress.change(
        paths, lambda now: now.with_record(exercise.id, **progress.helped(now.of(exercise.id), solved=True))
    )


def finish(env: ExerciseEnv, paths: LabPaths, exercise: Exercise) -> None:
    """Clean the exercise up: its own cleanup for what is outside of the nodes, then its start state.

    Raises LabError; called again it finishes what is left.
    """
    run_steps(env, exercise, exercise.cleanup, keep_going=True)
    env.host.go_to(exercise.start)
    env.disconnect()
    rest = _digest(env)

    def over(now: CourseProgress) -> CourseProgress:
        ended = now.with_record(exercise.id, finished=progress.now())
        return ended.model_copy(update={"active": "", "at": exercise.start, "rest": rest})

    progress.change(paths, over)
