"""Decides which failed checks only follow from another one."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from labctl.course.causes.evidence import CheckEvidence, FailedCheck, Lead
from labctl.course.causes.words import words
from labctl.course.files.exercise import Exercise


def root_causes(evidence: CheckEvidence, leads: Sequence[Lead], proven: Mapping[str, str]) -> dict[str, str]:
    """Return, for each check that is a consequence, the id of the check that it follows from.

    proven: such pairs that a simulation has shown. The others are inferred from names, diagnoses and
    `builds_on`, and only for checks without a mistake of their own.
    """
    mistakes = [lead for lead in leads if lead.is_mistake]
    at_fault = {lead.check for lead in mistakes}
    others = [failure for failure in evidence.failures if failure.id not in at_fault]
    causes: dict[str, str] = {}

    def root(check: str) -> str:
        while check in causes:
            check = causes[check]
        return check

    def link(check: str, cause: str) -> None:
        if check not in causes and root(cause) != check:  # the first cause counts, and none may form a cycle
            causes[check] = cause

    for check, cause in proven.items():
        link(check, cause)
    for failure in others:
        for cause in _suspected_causes(evidence, failure, mistakes):
            link(failure.id, cause)
    # A check also follows from a failed task that its task builds on, unless its task has broken that one.
    task_of = {failure.id: failure.check.task for failure in evidence.failures}
    for failure in others:
        needed = _prerequisites(evidence.vocabulary.exercise, failure.check.task)
        for earlier in evidence.failures:
            if earlier.check.task in needed and task_of[root(earlier.id)] != failure.check.task:
                link(failure.id, earlier.id)
    return {check: root(check) for check in causes}


def _suspected_causes(
    evidence: CheckEvidence, failure: FailedCheck, mistakes: Sequence[Lead]
) -> Iterator[str]:
    """Yield the checks whose mistake has removed a name or stopped a resource that this one needs."""
    for mistake in mistakes:
        # Nearly every check mentions a node, so a node's name links nothing.
        if mistake.lacking not in evidence.node_names and evidence.mentions(failure, mistake.lacking):
            yield mistake.check
    if failure.diagnosis:
        yield _check_to_blame(evidence, mistakes, failure.diagnosis)


def _check_to_blame(evidence: CheckEvidence, mistakes: Sequence[Lead], clauses: Sequence[str]) -> str:
    """Return the id of the check whose task has most likely caused a diagnosis that several checks share.

    clauses: the diagnosis, such as why a resource is stopped.
    """
    subject = words(*clauses)
    cib_ids = {setting.value for setting in evidence.work.cib if setting.name == "id"}
    named_ids = (subject & cib_ids) - set(evidence.hostnames.values())
    sharing = [failure for failure in evidence.failures if clauses[0] in failure.diagnosis]
    # A known mistake decides, if it is in one of these checks or concerns a resource of the diagnosis.
    for mistake in mistakes:
        if mistake.check in {failure.id for failure in sharing} or not named_ids.isdisjoint(mistake.subject):
            return mistake.check
    # Otherwise, choose the task that best fits the diagnosis and the student's settings for those resources.
    for edit in evidence.work.edits:
        if edit.kind == "setting" and edit.place in named_ids:
            subject |= evidence.work.context(edit)
    relevance = evidence.vocabulary.relevance(subject)
    return max(sharing, key=lambda failure: relevance.get(failure.check.task or 0, -1.0)).id


def _prerequisites(exercise: Exercise, task: int | None) -> set[int]:
    """Return the tasks that a task builds on, also indirectly."""
    needed = {task} if task else set()
    for number in range(task or 0, 0, -1):  # a task builds only on earlier ones, so one pass is enough
        if number in needed:
            needed.update(exercise.tasks[number - 1].builds_on)
    return needed - {task}
