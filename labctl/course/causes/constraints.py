"""Finds scheduler checks that fail only because of a constraint that belongs to another task.

Such a check simulates the whole configuration, so a reversed order constraint also fails the test of a
correct colocation. Repeating the simulation without that constraint shows whose mistake it is.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection

from labctl.base.errors import LabError
from labctl.course.causes.evidence import CheckEvidence, FailedCheck
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.checks.scheduler_checks import passes_without
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import SchedulerCheck


def failures_due_to_other_tasks(
    env: ExerciseEnv, observed: ExerciseFacts, evidence: CheckEvidence
) -> dict[str, str]:
    """Return, by the id of each such check, the id of the failed check whose constraint is at fault."""
    causes: dict[str, str] = {}
    for failure in evidence.failures:
        for other in evidence.failures:
            constraints = _constraints_of_other_task(evidence, failure, other)
            if failure.id in causes or not constraints or not isinstance(failure.check, SchedulerCheck):
                continue
            with contextlib.suppress(LabError):  # without an answer, the check keeps its own verdict
                if passes_without(env, observed, failure.check, constraints):
                    causes[failure.id] = other.id
    return causes


def _constraints_of_other_task(evidence: CheckEvidence, failure: FailedCheck, other: FailedCheck) -> set[str]:
    """Return the ids of the student's constraints that the other check tests and this one depends on."""
    check, other_check = failure.check, other.check
    if not (isinstance(check, SchedulerCheck) and isinstance(other_check, SchedulerCheck)):
        return set()
    tag = _tested_constraint(other_check, evidence.hostnames)
    if check.task == other_check.task or tag == _tested_constraint(check, evidence.hostnames):
        return set()
    words = evidence.vocabulary.check_words
    shared_names = words[failure.id] & words[other.id] & evidence.work.resource_ids
    return {
        setting.owner
        for setting in evidence.work.new_settings
        if setting.tag == tag and setting.value in shared_names
    }


def _tested_constraint(check: SchedulerCheck, nodes: Collection[str]) -> str:
    """Return the tag of the kind of constraint that the check's expectations are about; "" if none."""
    if check.steps:
        return "rsc_order"
    places = set(check.where.values()) - {"somewhere", "nowhere"}
    if check.moved or check.stopped or not places.issubset(nodes):
        return "rsc_colocation"
    return "rsc_location" if places or check.prefers or check.scores or check.may or check.never else ""
