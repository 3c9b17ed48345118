"""Starts and finishes an exercise in a lab, and records the help that the learner gets."""

from __future__ import annotations

import contextlib
import hashlib
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from labctl.base.errors import BadFile, LabError, UsageError, suppress_full_disk
from labctl.base.paths import LabPaths
from labctl.base.text import ProgressCallback, Text
from labctl.base.threads import in_parallel
from labctl.course import attempt_notes, preparation, shell_history, shop
from labctl.course.causes import work
from labctl.course.checks import intact, journal
from labctl.course.checks.fingerprint import digest
from labctl.course.checks.observe import gather_facts
from labctl.course.checks.quiescence import await_stable
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import HOST, Exercise
from labctl.course.needs import require
from labctl.course.proofs.runner import await_boot
from labctl.course.records import progress, record
from labctl.course.records.progress import CourseProgress
from labctl.course.slow_nodes import provide_pcs_timeouts
from labctl.course.steps import run_preparation, run_steps
from labctl.diagnose import intent
from labctl.diagnose.checks.intended import Intent
from labctl.nodes.cluster.pcs import await_pcsd
from labctl.nodes.engine.flush import flush_system_disks

BACKUP = "before-course"


def prepared_snapshot(exercise: Exercise) -> str:
    """The name of the snapshot of a prepared lab. It changes when the preparation does."""
    steps = repr((exercise.start, [step.model_dump() for step in exercise.prepare])).encode()
    return f"start-{exercise.day}-{exercise.name}-{hashlib.sha256(steps).hexdigest()[:8]}"


def start(
    env: ExerciseEnv,
    paths: LabPaths,
    exercise: Exercise,
    *,
    previous: Exercise | None = None,
    reset: bool = False,
    folders: Iterable[Path] = (),
    is_new: bool = False,
    student: str = "",
    lab_state: Mapping[str, object] | None = None,
    say: ProgressCallback = lambda _: None,
) -> str:
    """Bring the lab from any state to the start of the exercise, and record it as active.

    The caller must hold the lab's lock. Before a lab's first exercise, the lab is saved as a snapshot.
    Returns that snapshot's name, or "" if none was created. Raises LabError.

    previous: the active exercise, if it is to be cleaned up first.
    reset: restore the start state even if the lab seems to be in it.
    folders: the teacher's course directories.
    is_new: the lab was just created in the exercise's start state, so it needs no snapshot.
    student: who does the exercise; by default the caller.
    lab_state: more fields of CourseProgress to set.
    """
    student = student or progress.student_of(progress.of_lab(paths))
    saved = reset_for(env, paths, exercise, previous=previous, reset=reset, is_new=is_new, say=say)

    def activate(now: CourseProgress) -> CourseProgress:
        started = now.with_record(exercise.id, **record.changes_at_start(now.of(exercise.id)))
        resolved = tuple(str(folder.resolve()) for folder in folders)
        fields = {"active": exercise.id, "folders": resolved, "owner": student, **(lab_state or {})}
        active = started.model_copy(update=fields)
        return active.with_case(exercise.id, exercise.case)

    progress.change(paths, activate, student)
    preparation.record_start(paths)
    return saved


def reset_for(
    env: ExerciseEnv,
    paths: LabPaths,
    exercise: Exercise,
    *,
    previous: Exercise | None,
    reset: bool,
    is_new: bool = False,
    say: ProgressCallback,
) -> str:
    """Reset the lab to an exercise's start state, and run its preparation, but leave no exercise active.

    This is the part of start() that changes the nodes, and has the same arguments and result.
    """
    require(exercise, env.lab)
    state = progress.of_lab(paths)
    saved = ""
    if not is_new and not state.owner and not state.exercises and BACKUP not in env.control.snapshots():
        say(Text("saving the lab as snapshot {name} before the first exercise", name=BACKUP))
        env.control.create_snapshot(BACKUP, Text("the lab before the course"))
        saved = BACKUP
    _deactivate(paths)
    say(Text("resetting the lab for {id}", id=exercise.id))
    if previous is not None:
        run_steps(env, previous, previous.cleanup, keep_going=True)
    # An exercise with `keep` saves its prepared lab, so that the next start only has to restore it.
    snapshot = prepared_snapshot(exercise) if exercise.keep else ""
    is_restored = bool(snapshot) and _try_restore(env, snapshot)
    was_left_at_start = state.at == exercise.start and not state.active and not reset
    if not is_restored and not is_new and not (was_left_at_start and is_unchanged(env, state.rest)):
        # A preparation that waits for an idle cluster also waits for the fence devices.
        env.control.go_to(exercise.start, fencing=not any(step.settle for step in exercise.prepare))
        env.disconnect()
    if progress.of_lab(paths).active:  # the disk was full until now
        _deactivate(paths)
    if progress.load(paths).of(exercise.id).started:  # an attempt that was saved has not been cleaned up
        run_steps(env, exercise, [step for step in exercise.cleanup if step.on == (HOST,)], keep_going=True)
    attempt_notes.discard(paths)
    intent.save(paths, Intent())
    _set_marker(paths.loses_writes, exercise.loses_writes)
    _set_marker(paths.concealed, exercise.conceal)  # the preparation would show the answer, too
    if not is_restored:
        try:
            _prepare(env, exercise, say)
        except BaseException:
            _set_marker(paths.concealed, False)
            raise
        if snapshot:
            _delete_outdated(env, snapshot)
            env.control.create_snapshot(snapshot, Text("the start of {exercise}", exercise=exercise.id))
    intent.save(paths, Intent(frozenset(exercise.standby), frozenset(exercise.maintenance)))
    # Grading compares with the state at the start, and counts only the commands and events after it.
    intact.record_start(env, exercise)
    shell_history.start_recording(env)
    journal.mark_start(env, exercise)
    work.record_start(env, exercise)  # after the last change by labctl, which must not count as work
    flush_system_disks(env.engine, env.node_names)  # the first task may be to fence a node
    paths.boot.unlink(missing_ok=True)  # the preparation came after that boot
    return saved


@contextlib.contextmanager
def resuming(env: ExerciseEnv, exercise: Exercise, say: ProgressCallback) -> Iterator[None]:
    """Wait until a lab that has just booted is ready to continue the exercise. Raises LabError.

    The checks ignore the journal's events from that boot up to the end of the block.
    """
    say(Text("waiting for the cluster to start its resources"))
    await_pcsd_everywhere(env)  # first, because polling would slow down the boot of emulated nodes
    await_stable(env, exercise)
    yield
    journal.exclude_boot(env, exercise)


def _set_marker(marker: Path, is_set: bool) -> None:
    """Create or delete a file that tells the lab's web page or daemon a property of the exercise."""
    if is_set:
        marker.parent.mkdir(exist_ok=True)
        marker.touch()
    else:
        marker.unlink(missing_ok=True)


def _prepare(env: ExerciseEnv, exercise: Exercise, say: ProgressCallback) -> None:
    """Run the preparation, and wait for the nodes that it has rebooted."""
    steps = (*(shop.installation() if exercise.experiment else ()), *exercise.prepare)
    if steps:
        say(
            Text("preparing {id}; the first time, this can take minutes", id=exercise.id)
            if exercise.keep
            else Text("preparing {id}", id=exercise.id)
        )
    provide_pcs_timeouts(env)
    run_preparation(env, exercise, steps)
    if exercise.keep:
        in_parallel(lambda node: await_boot(env, node), env.node_names)
    if exercise.prepare and not exercise.experiment:
        await_pcsd_everywhere(env)


def await_pcsd_everywhere(env: ExerciseEnv) -> None:
    """Wait for pcsd on every node where it is still starting."""

    def wait(node: str) -> None:
        with contextlib.suppress(LabError):  # a node that is off, or a broken pcsd, may be the exercise
            await_pcsd(env.node(node))

    in_parallel(wait, env.node_names)


def _deactivate(paths: LabPaths) -> None:
    """Record that no exercise is active. A full disk is tolerated, because the reset frees space."""
    with suppress_full_disk():
        progress.update(paths, active="", at="", rest="")


def _try_restore(env: ExerciseEnv, snapshot: str) -> bool:
    """Restore a snapshot if it exists and is usable, and return whether that was done."""
    if snapshot not in env.control.snapshots():
        return False
    try:
        env.control.restore_snapshot(snapshot, discard_first=True)
    except (BadFile, UsageError):  # damaged, or taken with another lab description
        return False
    env.disconnect()
    return True


def _delete_outdated(env: ExerciseEnv, snapshot: str) -> None:
    """Delete all snapshots of this exercise's preparation."""
    for name in list(env.control.snapshots()):
        if name.rpartition("-")[0] == snapshot.rpartition("-")[0]:
            with contextlib.suppress(LabError):  # an outdated one only takes up space
                env.control.delete_snapshot(name)


def is_unchanged(env: ExerciseEnv, recorded: str) -> bool:
    """Whether the lab still has the digest that finish() recorded."""
    return bool(recorded) and recorded == _digest(env)


def _digest(env: ExerciseEnv) -> str:
    return digest(gather_facts(env, env.node_names))


def record_solution_seen(paths: LabPaths, exercise: Exercise) -> None:
    progress.change(
        paths,
        lambda now: now.with_record(
            exercise.id, **record.changes_after_help(now.of(exercise.id), solved=True)
        ),
    )


def finish(env: ExerciseEnv, paths: LabPaths, exercise: Exercise, *, clean_up: bool = True) -> None:
    """Run the exercise's cleanup and restore its start state. Raises LabError; it can be called again."""
    if clean_up:
        run_steps(env, exercise, exercise.cleanup, keep_going=True)
    env.control.go_to(exercise.start)
    env.disconnect()
    state = _digest(env)

    def deactivate(now: CourseProgress) -> CourseProgress:
        ended = now.with_record(exercise.id, finished=record.now())
        return ended.model_copy(update={"active": "", "at": exercise.start, "rest": state, "home": ""})

    progress.change(paths, deactivate)
    intent.save(paths, Intent())
    _set_marker(paths.concealed, False)
