"""Finds scheduler checks that fail only because of a constraint that belongs to another task.

Such a check simulates the whole configuration, so a reversed order constraint also fails the test of a
correct colocation. Repeating the simulation without that constraint shows whose mistake it is.
"""

from __future__ import annotations

import contextlib
import copy
from collections.abc import Collection
from dataclasses import replace
from itertools import permutations

from labctl.base.errors import LabError
from labctl.base.threads import SharedResults
from labctl.course.causes.evidence import CheckEvidence, FailedCheck
from labctl.course.checks.evaluate import evaluate
from labctl.course.checks.evaluator import cluster_nodes
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import Check
from labctl.pacemaker.scheduler.what_if import remove_constraints


def failures_due_to_other_tasks(
    env: ExerciseEnv, observed: ExerciseFacts, evidence: CheckEvidence
) -> dict[str, str]:
    """Find the checks that fail only because of a constraint that another task's failed check tests.

    The result maps the id of each to the id of that other check.
    """
    causes: dict[str, str] = {}
    for failure, other in permutations(evidence.failures, 2):
        constraints = _constraints_of_other_task(evidence, failure, other)
        if constraints and failure.id not in causes:
            with contextlib.suppress(LabError):  # without an answer, the check keeps its own verdict
                if _passes_without(env, observed, failure.check, constraints):
                    causes[failure.id] = other.id
    return causes


def _constraints_of_other_task(evidence: CheckEvidence, failure: FailedCheck, other: FailedCheck) -> set[str]:
    """Return the ids of the student's constraints that `other` tests, and that may also cause `failure`.

    The two checks must belong to different tasks, and test different kinds of constraint. Only constraints
    on a resource that both checks mention count.
    """
    # A kind of constraint is given as its XML tag, such as rsc_order; "" if the check tests none.
    tag = failure.check.tested_constraint(evidence.hostnames)
    other_tag = other.check.tested_constraint(evidence.hostnames)
    if not tag or not other_tag or tag == other_tag or failure.check.task == other.check.task:
        return set()
    words_by_check = evidence.vocabulary.check_words
    shared_resources = words_by_check[failure.id] & words_by_check[other.id] & evidence.work.resource_ids
    return {
        setting.owner  # the id of the constraint that has this attribute
        for setting in evidence.work.new_settings
        if setting.tag == other_tag and setting.value in shared_resources
    }


def _passes_without(
    env: ExerciseEnv, observed: ExerciseFacts, check: Check, constraints: Collection[str]
) -> bool:
    """Whether the check would pass if the CIB lacked the constraints with these ids. Raises LabError."""
    members = cluster_nodes(observed, check)
    if not members:
        return False
    cib = copy.deepcopy(observed.cib(env.node(members[0])))
    remove_constraints(cib, constraints)
    # Put the changed CIB into an empty cache, so that the check reads it instead of asking the node.
    with_changed_cib = replace(observed, cibs=SharedResults())
    with_changed_cib.cibs.get(members[0], compute=lambda: cib)  # get() stores a missing value
    return not any(result.failed for result in evaluate(env, with_changed_cib, check))
