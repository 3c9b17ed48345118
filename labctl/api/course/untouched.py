"""Tells whether a student has only looked at the active exercise, so that there is no work to save.

A wrong "untouched" loses work, and a wrong "touched" only takes up a snapshot. Every doubt, such as a node
that does not answer, therefore counts as a change.
"""

from __future__ import annotations

import logging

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
from labctl.lab.snapshots import saved_work, snapshot

log = logging.getLogger(__name__)

INSPECTION_SECONDS = 15.0  # a lab is often reset because it hangs


def is_untouched(lab: LabHandle, record: CourseProgress) -> bool:
    """Whether the lab is still as the start of the active exercise has left it. Never raises LabError."""
    if not lab.running:
        return False
    # A new handle has the thread's own context, which the pool can cancel.
    with ThreadPool(1) as pool:
        try:
            inspection = pool.submit(lambda: _first_change(LabHandle(lab.name), record))
            change = inspection.result(Deadline(INSPECTION_SECONDS, lab.resolved()).remaining)
        except (TimeoutError, LabError, OSError) as error:
            pool.cancel()
            change = repr(error)
    log.info("first change in %s: %s", record.active, change or "none")
    return not change


def _first_change(lab: LabHandle, record: CourseProgress) -> str:
    """Describe one change for the log, or return "" if there is none. The cheapest tests come first."""
    if change := _change_on_host(lab):
        return change
    with connected(lab) as env:
        if change := work.first_change(env):
            return change
        # Some tasks leave no trace in a file, e.g. a repaired firewall rule. Their checks show the progress.
        exercise = selection.find_started(lab, (), record)
        results = grade(env, exercise, proofs=False, wait=False)
    return ", ".join(sorted(preparation.solved_checks(exercise, results, before=())))


def _change_on_host(lab: LabHandle) -> str:
    """Look for work that the nodes do not show: snapshots and the content of the shared disks."""
    paths = lab.paths
    if attempt_notes.load(paths).began:
        return "the attempt was reopened from saved work"
    started = paths.prepared.stat().st_mtime  # the last step of a start writes this file
    for name in set(snapshot.names(paths)) - set(saved_work.labels(paths)):
        if (snapshot.folder(paths, name) / snapshot.META).stat().st_mtime > started:
            return f"snapshot {name}"
    for disk in paths.disks.glob("*"):
        if disk.stat().st_mtime > started:
            return f"disk {disk.name}"
    return ""
