"""Grades a student's exercise before the teacher replaces it, in case they have not pressed Check."""

from __future__ import annotations

import logging
from collections.abc import Sequence
from pathlib import Path

from labctl.api.common.exam_rules import in_exam
from labctl.api.course.following import attempt_state
from labctl.api.course.session import Course
from labctl.api.lab import Lab
from labctl.api.up import up
from labctl.base.errors import BadFile, Cancelled, LabError
from labctl.classroom.results import LastGrading

log = logging.getLogger(__name__)


def grade_open_exercise(lab: Lab, courses: Sequence[Path], *, lock_timeout: float) -> LastGrading | None:
    """Grade the active exercise. Returns None if there is none, if it is passed, or during an exam.

    A lab that is off is started only if the exercise's quick checks passed when they last ran.
    A lab that cannot be graded raises no error, because it must still be possible to reset or remove it.
    """
    try:
        attempt = attempt_state(lab)
    except (BadFile, OSError) as error:
        log.warning("cannot read the exercise of lab %s: %s", lab.name, error)
        return None
    if not attempt.active or not attempt.lab or attempt.passed or in_exam(lab):
        return None
    try:
        exercise_lab = Lab(attempt.lab, lab.context)  # the exercise may run in a second lab
        quick_checks_passed = attempt.ready
        if not exercise_lab.running and quick_checks_passed:
            up(exercise_lab, lock_timeout=lock_timeout)
        if not exercise_lab.running or not _passes(lab.course(courses)):
            return LastGrading(exercise=attempt.active, result="unfinished")
        # The pass counts only if it was recorded, which fails on a full disk.
        if attempt_state(lab).passed:
            return LastGrading(exercise=attempt.active, result="passed")
    except Cancelled:
        raise
    except (LabError, OSError) as error:
        log.warning("cannot grade %s in lab %s: %s", attempt.active, attempt.lab, error)
    return LastGrading(exercise=attempt.active, result="not_judged")


def _passes(course: Course) -> bool:
    """Grade the active exercise, and return whether it is passed.

    Proofs are checks that disturb the lab, such as a reboot, and take minutes. So they run only if no quick
    check fails.
    """
    grade = course.check(proofs=False).required()
    are_only_proofs_left = not grade.done and not grade.failed
    if are_only_proofs_left:
        grade = course.check().required()
    return grade.done
