"""Puts the causes of failed checks before their findings, and links each consequence to its cause."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from labctl.base.paths import lab_paths
from labctl.base.text import MappedText, printable
from labctl.course.causes import argument_order, in_effect, logs, near_matches, node_differences, values
from labctl.course.causes.consequences import root_causes
from labctl.course.causes.evidence import CheckEvidence, FailedCheck, Lead
from labctl.course.causes.resources import CauseFinder, ShownCause, clauses_of, with_causes
from labctl.course.causes.vocabulary import Vocabulary
from labctl.course.causes.work import StudentWork, read_work
from labctl.course.checks.fact_checks import ExerciseFacts, PointResult
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise
from labctl.diagnose.checks.cluster import views
from labctl.diagnose.checks.result import CheckStatus

MAX_LEADS = 2  # for each check


def explain(
    env: ExerciseEnv,
    exercise: Exercise,
    observed: ExerciseFacts,
    results: Sequence[PointResult],
    *,
    since: float | None,
    fresh: bool,
) -> list[PointResult]:
    """since: when the checks began, by the host's clock. None is for live grading, which reads no logs."""
    failures = failed_checks(exercise, results)
    if not failures:
        return list(results)
    if lab_paths(env.lab.name).exam.exists():
        return list(map(CauseFinder(env, observed, fresh=fresh).explain, results))
    vocabulary = Vocabulary(exercise, env.variables)
    if since is None and env.is_slow:  # it would keep emulated nodes busy
        work = StudentWork()
    else:
        work = read_work(env, observed, vocabulary, None if exercise.conceal else since)
    clusters = views(observed.lab, observed.facts).values()
    evidence = CheckEvidence(
        vocabulary,
        failures,
        work,
        {node.name: node.hostname for node in observed.lab.nodes},
        frozenset(name for view in clusters for _, name, _ in view.attributes),
    )
    finder = CauseFinder(env, observed, fresh=fresh, work=work)
    diagnoses = {
        failure.id: finder.of_failure(failure, vocabulary, thorough=since is not None) for failure in failures
    }
    return apply(evidence, diagnoses, results, env.lab.name)


def apply(
    evidence: CheckEvidence, diagnoses: dict[str, list[ShownCause]], results: Sequence[PointResult], lab: str
) -> list[PointResult]:
    """The part of explain() that does not ask the lab. diagnoses: by check."""
    diagnosed = [
        replace(failure, diagnosis=clauses_of(diagnoses[failure.id])) for failure in evidence.failures
    ]
    evidence = replace(evidence, failures=diagnosed)
    leads = find_leads(evidence)
    roots = root_causes(evidence, leads)
    causes = {check: list(found) for check, found in diagnoses.items()}
    for check, root in roots.items():
        if any(lead.check == root and lead.is_mistake for lead in leads):
            causes[root] = causes[root] or causes[check]  # it shows what the mistake has done
    for failure in evidence.failures:
        for lead in [lead for lead in leads if lead.check == failure.id][:MAX_LEADS]:
            causes[failure.id].append(ShownCause([MappedText(lead.text, printable)], lead.command))
    explained = [
        with_causes(result, causes[result.id], lab) if result.failed and result.id in causes else result
        for result in results
    ]
    first = {result.id: result for result in reversed(explained) if result.failed}
    return [
        replace(result, cause=first[roots[result.id]]) if result.failed and result.id in roots else result
        for result in explained
    ]


def find_leads(evidence: CheckEvidence) -> list[Lead]:
    """The student's mistakes first, and then the observations for checks that have none."""
    leads = [*near_matches.leads(evidence), *in_effect.overridden(evidence)]
    leads += argument_order.leads(evidence)
    mistyped = {lead.check for lead in leads}
    leads += [lead for lead in values.leads(evidence) if lead.check not in mistyped]
    for failure in evidence.failures:
        observations = list(logs.leads(evidence, failure)) if evidence.work.edits else []
        if not failure.check.finding_is_cause:
            observations += node_differences.leads(evidence, failure)
            if not observations and all(lead.check != failure.id for lead in leads):
                observations += in_effect.not_restarted(evidence, failure)
                observations += in_effect.written_elsewhere(evidence, failure)
        leads += observations
    return leads


def failed_checks(exercise: Exercise, results: Sequence[PointResult]) -> list[FailedCheck]:
    """Group the failed results by check, in the order of the tasks, with the closing check last."""
    failures = []
    for check in sorted(exercise.checks, key=lambda check: check.task or len(exercise.tasks) + 1):
        outcomes = [result for result in results if result.id == check.id and not result.not_judged]
        passed_on = [
            result.node for result in outcomes if result.node and result.status is CheckStatus.PASSED
        ]
        if failed := [result for result in outcomes if result.failed]:
            failures.append(FailedCheck(check, failed, passed_on))
    return failures
