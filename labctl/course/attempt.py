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
from labctl.course.records import lab_clock, progress
from labctl.course.records.attempts import HelpUsed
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
    backup_name = reset_for(env, paths, exercise, previous=previous, reset=reset, is_new=is_new, say=say)

    def activate(known: CourseProgress) -> CourseProgress:
        with_attempt = known.with_new_attempt(exercise.id)
        absolute_folders = tuple(str(folder.resolve()) for folder in folders)
        fields = {"folders": absolute_folders, **(lab_state or {})}
        return with_attempt.model_copy(update=fields).with_case(exercise.id, exercise.case)

    progress.change(paths, activate, student)
    preparation.record_start(paths)
    return backup_name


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

    Returns the name of the backup snapshot if one was created, which happens before a lab's first exercise;
    otherwise returns "".

    previous: the active exercise, if it is to be cleaned up first.
    reset: restore the start state even if the lab seems to be in it.
    is_new: the lab was just created in the exercise's start state, so it needs no backup and no restore.
    """
    require(exercise, env.lab)
    state = progress.of_lab(paths)
    backup_name = "" if is_new else _back_up_before_first_exercise(env, state, say)
    _deactivate(paths)
    say(Text("resetting the lab for {id}", id=exercise.id))
    if previous is not None:
        run_steps(env, previous, previous.cleanup, keep_going=True)

    # An exercise with `keep` saves its prepared lab, so that the next start only has to restore it.
    is_prepared = exercise.keep and _try_restore(env, prepared_snapshot(exercise))
    if not is_prepared and not is_new and (reset or not _is_in_start_state(env, state, exercise)):
        _restore_start_state(env, exercise)
    if progress.of_lab(paths).active:  # a full disk made _deactivate() fail, but the reset has freed space
        _deactivate(paths)
    _clean_up_host_after_earlier_attempt(env, paths, exercise)

    attempt_notes.discard(paths)
    intent.save(paths, Intent())
    _set_marker(paths.loses_writes, exercise.loses_writes)
    # This precedes the preparation, during which the lab's web page would reveal the exercise's fault.
    _set_marker(paths.concealed, exercise.conceal)
    if not is_prepared:
        try:
            _prepare(env, exercise, say)
        except BaseException:
            _set_marker(paths.concealed, False)
            raise
        if exercise.keep:
            _save_prepared_lab(env, exercise)
    _record_baseline(env, paths, exercise)
    return backup_name


def _restore_start_state(env: ExerciseEnv, exercise: Exercise) -> None:
    """Discard the lab's content, and put the lab into the state from which the exercise is prepared."""
    # A step with `settle` waits for an idle cluster, so the restore need not wait for the fence devices.
    preparation_waits = any(step.settle for step in exercise.prepare)
    env.control.go_to(exercise.start, fencing=not preparation_waits)
    env.disconnect()


def _clean_up_host_after_earlier_attempt(env: ExerciseEnv, paths: LabPaths, exercise: Exercise) -> None:
    """Run the exercise's cleanup steps for the host, if the student has started the exercise before.

    That attempt may have left snapshots on the host, which no reset removes.
    """
    if progress.load(paths).of(exercise.id).started:
        host_steps = [step for step in exercise.cleanup if step.on == (HOST,)]
        run_steps(env, exercise, host_steps, keep_going=True)


def _back_up_before_first_exercise(env: ExerciseEnv, state: CourseProgress, say: ProgressCallback) -> str:
    """Save the lab as the snapshot BACKUP, unless it exists or an exercise has already run in the lab.

    Returns the snapshot's name, or "" if none was created.
    """
    has_run_exercise = bool(state.owner or state.exercises)
    if has_run_exercise or BACKUP in env.control.snapshots():
        return ""
    say(Text("saving the lab as snapshot {name} before the first exercise", name=BACKUP))
    env.control.create_snapshot(BACKUP, Text("the lab before the course"))
    return BACKUP


def _is_in_start_state(env: ExerciseEnv, state: CourseProgress, exercise: Exercise) -> bool:
    """Whether finish() has left the lab in this exercise's start state, and nothing has changed since."""
    was_left_at_start = state.at == exercise.start and not state.active
    return was_left_at_start and is_unchanged(env, state.rest)


def _save_prepared_lab(env: ExerciseEnv, exercise: Exercise) -> None:
    """Save the prepared lab as a snapshot, which replaces those of the exercise's earlier preparations."""
    snapshot = prepared_snapshot(exercise)
    _delete_outdated(env, snapshot)
    env.control.create_snapshot(snapshot, Text("the start of {exercise}", exercise=exercise.id))


def _record_baseline(env: ExerciseEnv, paths: LabPaths, exercise: Exercise) -> None:
    """Record the state of the prepared lab, so that grading counts only later changes and events."""
    # The diagnosis must not report the standby or maintenance that the exercise intends.
    intent.save(paths, Intent(frozenset(exercise.standby), frozenset(exercise.maintenance)))
    intact.record_start(env, exercise)  # what works now, and must not be broken by the student
    shell_history.start_recording(env)
    journal.mark_start(env, exercise)
    # Record the nodes' files after labctl's last change, which must not count as the student's work.
    work.record_start(env, exercise)
    flush_system_disks(env.engine, env.node_names)  # the first task may be to fence a node
    # This file marks a boot that may have undone a preparation. The lab has been prepared again since.
    paths.boot.unlink(missing_ok=True)


@contextlib.contextmanager
def await_resumable(env: ExerciseEnv, exercise: Exercise, say: ProgressCallback) -> Iterator[None]:
    """Wait until a lab that has just booted is ready to continue the exercise. Raises LabError.

    In the block, the caller can restore what the boot has undone. The checks ignore the journal's events from
    the boot up to the end of the block.
    """
    say(Text("waiting for the cluster to start its resources"))
    # This comes first, because await_stable() polls the nodes, which would slow down an emulated boot.
    await_pcsd_everywhere(env)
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
    """Run the exercise's preparation, and wait until the nodes are ready for the student."""
    is_lesson = exercise.experiment is not None
    shop_installation = shop.installation() if is_lesson else ()  # the web shop that lessons experiment on
    steps = (*shop_installation, *exercise.prepare)
    is_saved_afterwards = exercise.keep  # as a snapshot, which later starts restore instead of preparing
    if steps:
        say(
            Text("preparing {id}; the first time, this can take minutes", id=exercise.id)
            if is_saved_afterwards
            else Text("preparing {id}", id=exercise.id)
        )
    provide_pcs_timeouts(env)  # pcs needs longer timeouts in a slow lab
    run_preparation(env, exercise, steps)
    if is_saved_afterwards:  # the snapshot must not catch a node in its boot
        in_parallel(lambda node: await_boot(env, node), env.node_names)
    if exercise.prepare and not is_lesson:
        await_pcsd_everywhere(env)


def await_pcsd_everywhere(env: ExerciseEnv) -> None:
    """Wait for pcsd on every node where it is still starting."""

    def wait(node: str) -> None:
        with contextlib.suppress(LabError):  # the exercise may have stopped the node or broken its pcsd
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
    """Delete the existing snapshots of an exercise's preparation, to make room for a new one.

    snapshot: the name of the new one. The others differ from it only in the hash after the last hyphen.
    """
    name_without_hash = snapshot.rpartition("-")[0]
    for name in list(env.control.snapshots()):
        if name.rpartition("-")[0] == name_without_hash:
            with contextlib.suppress(LabError):  # a snapshot that remains only takes up space
                env.control.delete_snapshot(name)


def is_unchanged(env: ExerciseEnv, recorded: str) -> bool:
    """Whether the lab still has the digest that finish() recorded."""
    return bool(recorded) and recorded == _lab_digest(env)


def _lab_digest(env: ExerciseEnv) -> str:
    return digest(gather_facts(env, env.node_names))


def record_help(paths: LabPaths, used: HelpUsed) -> None:
    """Note in the student's record that the open attempt has had at least this much help."""
    progress.change(paths, lambda known: known.with_current(lambda attempt: attempt.with_help(used)))


def finish(env: ExerciseEnv, paths: LabPaths, exercise: Exercise, *, clean_up: bool = True) -> None:
    """End the exercise: run its cleanup, restore its start state, and record that no exercise is active.

    Raises LabError, after which it can be called again.
    """
    if clean_up:
        run_steps(env, exercise, exercise.cleanup, keep_going=True)
    env.control.go_to(exercise.start)
    env.disconnect()
    lab_digest = _lab_digest(env)

    def deactivate(known: CourseProgress) -> CourseProgress:
        ended = known.with_current(
            lambda attempt: attempt.changed(ended=lab_clock.now(), finished=True, running=None)
        )
        fields = {
            "active": "",
            # The start state and the digest let the next start skip its reset if the lab has not changed.
            "at": exercise.start,
            "rest": lab_digest,
            "home": "",  # no other lab passes its course commands on to this one any more
        }
        return ended.model_copy(update=fields)

    progress.change(paths, deactivate)
    intent.save(paths, Intent())
    _set_marker(paths.concealed, False)
