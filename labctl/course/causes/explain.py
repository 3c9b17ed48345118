"""Adds the cluster's reports and one lead to each failed check, and links each consequence to its cause."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Final

from labctl.base.paths import lab_paths
from labctl.course.causes import (
    argument_order,
    in_effect,
    logs,
    near_matches,
    node_differences,
    power_losses,
    values,
)
from labctl.course.causes.consequences import root_causes
from labctl.course.causes.constraints import failures_due_to_other_tasks
from labctl.course.causes.evidence import CheckEvidence, FailedCheck, Lead
from labctl.course.causes.resources import CauseFinder
from labctl.course.causes.shown import ClusterReport, clauses_of, with_lead, with_reports
from labctl.course.causes.vocabulary import Vocabulary
from labctl.course.causes.work import StudentWork, read_work
from labctl.course.checks.fact_checks import ExerciseFacts, PointResult
from labctl.course.environment import ExerciseEnv
from labctl.course.files.exercise import Exercise
from labctl.diagnose.checks.cluster import views
from labctl.diagnose.checks.result import CheckStatus

# The most reliable source comes first, because a check shows only its first lead.
SOURCES: Final[Mapping[str, Callable[[CheckEvidence], Iterable[Lead]]]] = {
    "near match": near_matches.leads,
    "overridden": in_effect.overridden,
    "argument order": argument_order.leads,
    "value": values.leads,
    "power loss": power_losses.leads,
    "log": logs.leads,
    "node difference": node_differences.leads,
    "not restarted": in_effect.not_restarted,
}


def explain(
    env: ExerciseEnv,
    exercise: Exercise,
    observed: ExerciseFacts,
    results: Sequence[PointResult],
    *,
    since: float | None,
    fresh: bool,
) -> list[PointResult]:
    """Return the results with an explanation of each failure. No result changes its status.

    since: when the checks began, by the host's clock. None is for live grading, which reads no logs.
    fresh: see Diagnostician.
    """
    if not failed_checks(exercise, results):
        return list(results)
    if lab_paths(env.lab.name).exam.exists():
        return list(map(CauseFinder(env, observed, fresh=fresh).explain, results))
    vocabulary = Vocabulary(exercise, env.variables)
    if since is None and env.is_slow:  # reading the work after every command would keep emulated nodes busy
        work = StudentWork()
    else:
        work = read_work(env, observed, vocabulary, None if exercise.conceal else since)
    finder = CauseFinder(env, observed, fresh=fresh, work=work)
    # A proof's findings may already name a failed action. Its advice marks them as specific.
    failures = failed_checks(exercise, list(map(finder.with_advice, results)))
    clusters = views(observed.lab, observed.facts).values()
    evidence = CheckEvidence(
        vocabulary,
        failures,
        work,
        units=env.units,
        hostnames={node.name: node.hostname for node in observed.lab.nodes},
        attributes=frozenset(name for view in clusters for _, name, _ in view.attributes),
        power_losses=power_losses.of_attempt(env, observed, reads_logs=since is not None),
    )
    reports = {
        failure.id: finder.of_failure(failure, vocabulary, thorough=since is not None) for failure in failures
    }
    proven = failures_due_to_other_tasks(env, observed, evidence)
    return [finder.with_advice(result) for result in apply(evidence, reports, results, env.lab.name, proven)]


def apply(
    evidence: CheckEvidence,
    reports: Mapping[str, Sequence[ClusterReport]],
    results: Sequence[PointResult],
    lab: str,
    proven_causes: Mapping[str, str] | None = None,
) -> list[PointResult]:
    """Do the part of explain() that does not ask the lab.

    reports: the cluster's, by check.  proven_causes: by check, the check that it is known to follow from.
    """
    evidence = with_diagnoses(evidence, reports)
    leads = [lead for source in SOURCES.values() for lead in source(evidence)]
    roots = root_causes(evidence, leads, proven_causes or {})
    shown_reports = {
        failure.id: [*reports[failure.id], *logs.of_failed_services(evidence, failure)]
        for failure in evidence.failures
    }
    # A consequence is not shown, so the check with the mistake takes over its report of the damage.
    for check, root in roots.items():
        if any(lead.check == root and lead.is_mistake for lead in leads):
            shown_reports[root] = shown_reports[root] or shown_reports[check]

    shown_leads = {failure.id: lead_to_show(failure, leads) for failure in evidence.failures}
    explained = [
        with_lead(with_reports(result, shown_reports[result.id], lab), shown_leads[result.id], lab)
        if result.failed and result.id in shown_reports
        else result
        for result in results
    ]
    first_failure = {result.id: result for result in reversed(explained) if result.failed}
    return [
        replace(result, cause=first_failure[roots[result.id]])
        if result.failed and result.id in roots
        else result
        for result in explained
    ]


def with_diagnoses(evidence: CheckEvidence, reports: Mapping[str, Sequence[ClusterReport]]) -> CheckEvidence:
    """Return the evidence with the cluster's reports in its failed checks, for the sources."""
    failures = [replace(failure, diagnosis=clauses_of(reports[failure.id])) for failure in evidence.failures]
    return replace(evidence, failures=failures)


def lead_to_show(failure: FailedCheck, leads: Iterable[Lead]) -> Lead | None:
    """Choose the lead for a check, or none if its finding already shows what the best lead is about.

    The next lead is no substitute then: the cause is known, so another one could only mislead.
    """
    best = next((lead for lead in leads if lead.check == failure.id), None)
    return None if best is None or best.quoted in failure.found_words else best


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
