"""Keeps a boot of the whole lab from solving the active exercise (docs/adr/0084-power-off.md).

A step of the preparation that is declared `volatile` is repeated if a boot has undone it. Any other step may
not be safe to repeat. If it looks volatile, and a task is suddenly solved after the boot, there is no pass.
The same holds for every step if the nodes were replaced, e.g. by a snapshot from before the exercise.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from typing import Final, Literal

from labctl.base import files
from labctl.base.not_judged import NotJudged
from labctl.base.paths import LabPaths, lab_flag
from labctl.base.stored_file import StoredFile
from labctl.base.text import Text
from labctl.course import attempt_notes
from labctl.course.checks.fact_checks import PointResult
from labctl.course.files.exercise import HOST, Exercise, PrepareStep
from labctl.diagnose.checks.result import CheckStatus
from labctl.labfile.sections import Frozen

# Commands and paths whose effect usually ends with a reboot.
LOOKS_VOLATILE: Final = re.compile(
    r"""
      (?<![\w.-]) (nft | ip6?tables | ebtables | tc | sysctl | u?mount | losetup | modprobe | systemd-run
                   | p?kill | killall | nohup | setsid | attrd_updater | firewall-cmd) \s
    | \b ip \s .* \b (add | del | delete | flush | set | replace | change) \b
    | \b systemctl \s .* (\b (start | stop | kill | freeze) \b | --runtime)
    | \b pcs \s+ cluster \s+ (stop | kill) \b
    | \b iscsiadm \s .* (--logout | \s -u \b)
    | \b crm_resource \s .* --fail \b
    | --lifetime [\s=]+ reboot
    | (?<![\w/]) (/var)? /run/ | (?<![\w/]) /(tmp | dev/shm | proc/sys)/
    """,
    re.VERBOSE,
)


class PreparationState(Frozen):
    """What is known about the preparation of the current attempt.

    It is part of the lab's snapshots, because it describes the nodes' content.
    attempt: the start time of the attempt that it belongs to.
    solved: the checks of `at_start` that passed at their last grading.
    lost: a boot may have solved a task.
    """

    format: Literal[1] = 1
    attempt: str
    solved: tuple[str, ...] = ()
    lost: bool = False


FILE: Final = StoredFile(PreparationState.model_validate)


def declared_steps(exercise: Exercise) -> list[PrepareStep]:
    return [step for step in exercise.prepare if step.volatile]


def suspected_steps(exercise: Exercise) -> list[PrepareStep]:
    """Return the preparation's steps that a reboot seems to undo, and that lack the key `volatile`.

    By undoing such a step, e.g. a stopped service, a reboot could solve a task for the student. A lesson (an
    exercise with an experiment) has no such task, so its result is empty.
    """
    if exercise.experiment:
        return []
    undeclared = [step for step in exercise.prepare if step.volatile is None and step.on != (HOST,)]
    return [step for step in undeclared if LOOKS_VOLATILE.search(step.run)]


def is_volatile(exercise: Exercise) -> bool:
    return bool(declared_steps(exercise) or suspected_steps(exercise))


def record_start(paths: LabPaths) -> None:
    """Store the new attempt's start time twice: in a file that snapshots include, and in the lab's logs.

    Restoring a snapshot replaces only the first file, so is_replaced() can compare the two.
    """
    start_time = attempt_notes.preparation_time(paths)  # it identifies the attempt
    save(paths, PreparationState(attempt=start_time))
    files.write(paths.prepared, start_time)


def is_replaced(paths: LabPaths, exercise: Exercise) -> bool:
    """Whether the prepared nodes were replaced since the attempt began, e.g. by an older snapshot.

    The result is False if a replacement does not matter: without a preparation, in a lesson, and in an
    exercise about snapshots.
    """
    # The only steps that run on the host are snapshot commands.
    about_snapshots = any(step.on == (HOST,) for step in (*exercise.prepare, *exercise.solution))
    if not exercise.prepare or about_snapshots or exercise.experiment:
        return False
    start_time = attempt_notes.preparation_time(paths)
    # record_start() writes this time to the logs and to the state file. A restore replaces only the latter.
    was_start_recorded = files.read(paths.prepared) == start_time
    if not was_start_recorded:
        return False
    has_state_of_attempt = _stored(paths, start_time) is not None
    return not has_state_of_attempt


def load(paths: LabPaths) -> PreparationState:
    """The state of the current attempt. Raises BadFile for a newer format."""
    attempt = attempt_notes.preparation_time(paths)
    return _stored(paths, attempt) or PreparationState(attempt=attempt)


def save(paths: LabPaths, state: PreparationState) -> None:
    FILE.write(paths.preparation, state.model_dump())


def _stored(paths: LabPaths, attempt: str) -> PreparationState | None:
    state = FILE.read_unless_damaged(paths.preparation)
    return state if state and state.attempt == attempt else None


def solved_checks(exercise: Exercise, results: Sequence[PointResult], before: Collection[str]) -> set[str]:
    """Return the ids of the checks that failed at the exercise's start (`at_start`), and pass now.

    before: the ids that an earlier grading found solved. Such a check stays solved unless it has failed now.
    """
    solved = set()
    for check_id in exercise.at_start:
        statuses = {result.status for result in results if result.id == check_id}
        passes_now = statuses == {CheckStatus.PASSED}
        stays_solved = check_id in before and CheckStatus.FAILED not in statuses
        if passes_now or stays_solved:
            solved.add(check_id)
    return solved


def record_grade(paths: LabPaths, exercise: Exercise, results: Sequence[PointResult]) -> None:
    """Store which checks the student has solved.

    A later boot can undo the preparation, and so make other checks pass. Those are not the student's work.
    """
    if not is_volatile(exercise):
        return
    has_unexamined_boot = paths.boot.exists()
    if has_unexamined_boot:  # that boot may be why a check passes now
        return
    state = load(paths)
    solved = tuple(sorted(solved_checks(exercise, results, state.solved)))
    if solved != state.solved:
        save(paths, state.model_copy(update={"solved": solved}))


def steps_to_repeat(exercise: Exercise, nodes: Collection[str], solved: Collection[str]) -> list[PrepareStep]:
    """Return the preparation's steps that a reboot of these nodes has undone, each limited to those nodes.

    Only the steps that are declared `volatile` count.
    solved: the checks that the student has solved. A step that breaks one of them is not repeated.
    """
    steps = []
    for step in declared_steps(exercise):
        targets = tuple(name for name in exercise.targets(step.on) if name in nodes)
        if targets and step.breaks not in solved:
            steps.append(step.model_copy(update={"on": targets}))
    return steps


def why_lost(paths: LabPaths, exercise: Exercise) -> NotJudged | None:
    """Why the attempt cannot be graded any more; None if it can."""
    if not load(paths).lost:
        return None
    return NotJudged(
        code="exercise.preparation_lost",
        message=Text(
            "The nodes have lost a part of the exercise's preparation, e.g. in a reboot, so this attempt"
            " cannot pass. Starting again resets the nodes, and saves your work as a snapshot."
        ),
        fix=f"labctl exercise {exercise.word} --reset{lab_flag(paths.lab)}",
    )
