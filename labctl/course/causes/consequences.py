"""Decides which failed checks only follow from another one."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.course.causes.evidence import CheckEvidence, FailedCheck, Lead
from labctl.course.causes.words import words
from labctl.course.files.exercise import Exercise


def root_causes(evidence: CheckEvidence, leads: Sequence[Lead]) -> dict[str, str]:
    """For each check that is a consequence, the id of the check that it follows from.

    A check with a mistake of its own is never a consequence.
    """
    mistakes = [lead for lead in leads if lead.is_mistake]
    at_fault = {lead.check for lead in mistakes}
    others = [failure for failure in evidence.failures if failure.id not in at_fault]
    causes: dict[str, str] = {}

    def root(check: str) -> str:
        while check in causes:
            check = causes[check]
        return check

    def follows(failure: FailedCheck, cause: str) -> None:
        if failure.id not in causes and root(cause) != failure.id:
            causes[failure.id] = cause

    node_names = {*evidence.hostnames, *evidence.hostnames.values()}
    for failure in others:
        for mistake in mistakes:
            if mistake.lacking not in node_names and evidence.mentions(failure, mistake.lacking):
                follows(failure, mistake.check)
        if failure.diagnosis:
            follows(failure, _owner(evidence, mistakes, failure.diagnosis))
    tasks = {failure.id: failure.check.task for failure in evidence.failures}
    for failure in others:
        needed = _prerequisites(evidence.vocabulary.exercise, failure.check.task)
        for earlier in evidence.failures:
            if earlier.check.task in needed and tasks[root(earlier.id)] != failure.check.task:
                follows(failure, earlier.id)
    return {check: root(check) for check in causes}


def _owner(evidence: CheckEvidence, mistakes: Sequence[Lead], clauses: Sequence[str]) -> str:
    """Of the checks that one diagnosis explains, the one whose task has most likely caused it."""
    subject = words(*clauses)
    ids = {setting.value for setting in evidence.work.cib if setting.name == "id"}
    named_ids = (subject & ids) - set(evidence.hostnames.values())
    sharing = [failure for failure in evidence.failures if clauses[0] in failure.diagnosis]
    for mistake in mistakes:
        if mistake.check in {failure.id for failure in sharing} or not named_ids.isdisjoint(mistake.subject):
            return mistake.check
    for edit in evidence.work.edits:
        if edit.kind == "setting" and edit.place in named_ids:
            subject |= evidence.work.context(edit)
    relevance = evidence.vocabulary.relevance(subject)
    return max(sharing, key=lambda failure: relevance.get(failure.check.task or 0, -1.0)).id


def _prerequisites(exercise: Exercise, task: int | None) -> set[int]:
    """The tasks that a task builds on, also indirectly."""
    needed = {task} if task else set()
    for number in range(task or 0, 0, -1):
        if number in needed:
            needed.update(exercise.tasks[number - 1].builds_on)
    return needed - {task}
