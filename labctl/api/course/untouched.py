"""Tells whether a student has only looked at the active exercise, so that there is no work to save.

A wrong "untouched" loses work, and a wrong "touched" only takes up a snapshot. Every doubt, such as a node
that does not answer, therefore counts as a change.
"""

from __future__ import annotations

import logging
from typing import Literal

from labctl.api.common.exercise_env import connected
from labctl.api.common.handle import LabHandle
from labctl.api.course import selection
from labctl.base.deadline import Deadline
from labctl.base.errors import LabError
from labctl.base.threads import ThreadPool
from labctl.course import attempt_notes, preparation
from labctl.course.causes import work
from labctl.course.grade import grade
from labctl.course.records.progress import CourseProgress
from labctl.guest.scripts.student_work import ONLY_TYPED
from labctl.lab.snapshots import saved_work, snapshot

log = logging.getLogger(__name__)

INSPECTION_SECONDS = 15.0  # a lab is often reset because it hangs


def work_done(lab: LabHandle, record: CourseProgress) -> Literal["none", "only_typed", "changes"]:
    """Return what has been done in the lab since the start of the active exercise. Never raises LabError.

    "only_typed" means commands without a change that labctl can find. A lab that is off cannot be inspected,
    and counts as changed.
    """
    if not lab.running:
        return "changes"
    with ThreadPool(1) as pool:  # in a thread, so that a lab that hangs can be given up after a timeout
        try:
            # A new handle uses the worker thread's context, which pool.cancel() can interrupt.
            inspection = pool.submit(lambda: _first_change(LabHandle(lab.name), record))
            change = inspection.result(Deadline(INSPECTION_SECONDS, lab.resolved()).remaining)
        except (TimeoutError, LabError, OSError) as error:
            pool.cancel()
            change = repr(error)  # in doubt, assume a change, so that no work is lost
    log.info("first change in %s: %s", record.active, change or "none")
    if not change:
        return "none"
    return "only_typed" if change == ONLY_TYPED else "changes"


def _first_change(lab: LabHandle, record: CourseProgress) -> str:
    """Describe one change since the exercise's start, or return "" if there is none.

    The cheapest tests come first.
    """
    if change := _change_on_host(lab):
        return change
    with connected(lab) as env:
        change = work.first_change(env)
        if change not in ("", ONLY_TYPED):
            return change
        # Some tasks leave no trace in a file, e.g. a repaired firewall rule. Their checks show the progress.
        exercise = selection.find_started(lab, directories=(), record=record)
        results = grade(env, exercise, proofs=False, wait=False)
    solved_since_start = preparation.solved_checks(exercise, results, before=())  # ignore earlier gradings
    return ", ".join(sorted(solved_since_start)) or change


def _change_on_host(lab: LabHandle) -> str:
    """Describe work that the nodes do not show, or return "" if there is none.

    That is a reopened attempt, a snapshot that the student has taken, or a write to a shared disk.
    """
    paths = lab.paths
    if attempt_notes.load(paths).began:  # only a reopened attempt has this field set
        return "the attempt was reopened from saved work"
    started = paths.prepared.stat().st_mtime  # the last step of a start writes this file
    ordinary_snapshots = set(snapshot.names(paths)) - set(saved_work.labels(paths))
    for name in ordinary_snapshots:
        if (snapshot.folder(paths, name) / snapshot.META).stat().st_mtime > started:
            return f"snapshot {name}"
    for disk in paths.disks.glob("*"):
        if disk.stat().st_mtime > started:
            return f"disk {disk.name}"
    return ""
