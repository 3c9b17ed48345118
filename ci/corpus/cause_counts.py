"""Counts the true and false leads of each source in recorded trials, and prints their answers."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ci.benchmarks import bench_table
from ci.corpus.cause_trials import HANDWRITTEN, SOLUTION, CauseTrial, RecordedResult
from labctl.course.causes import explain
from labctl.course.checks import findings
from labctl.course.checks.fact_checks import PointResult
from labctl.course.files.check_types import CommandCheck
from labctl.course.files.variables import fill
from labctl.diagnose.checks.result import CheckStatus

# The columns of the table. A lead of the last three is false, unless a reader finds that it is the cause.
NAMES_CAUSE = "names the mistake"
NAMES_OTHER = "names something else"
OF_SOLUTION = "for a solution alone"
OF_SOLUTION_WITH_FAILURE = "for a solution with an unrelated failure"
VERDICTS = (NAMES_CAUSE, NAMES_OTHER, OF_SOLUTION, OF_SOLUTION_WITH_FAILURE)


class JudgedLead(NamedTuple):
    source: str
    verdict: str
    trial: str
    text: str


def judged_leads(trials: Sequence[CauseTrial]) -> list[JudgedLead]:
    """Run each source by itself on each trial. A lead counts once per trial, whichever checks have it."""
    mistakes = [trial for trial in trials if trial.kind != SOLUTION and trial.has_failed]
    judged = [
        JudgedLead(source, NAMES_CAUSE if trial.names_cause(text) else NAMES_OTHER, trial.id, text)
        for trial in mistakes
        for source, text in _shown_leads(trial)
    ]
    for solution in passing_solutions(trials):
        variants = {
            OF_SOLUTION: _with_pretended_failures(solution),
            OF_SOLUTION_WITH_FAILURE: _with_failures_of(mistakes, solution),
        }
        for verdict, failing in variants.items():
            leads = [lead for variant in failing for lead in _shown_leads(variant)]
            judged += [JudgedLead(source, verdict, solution.id, text) for source, text in leads]
    return list(dict.fromkeys(judged))


def passing_solutions(trials: Sequence[CauseTrial]) -> list[CauseTrial]:
    return [trial for trial in trials if trial.kind == SOLUTION and not trial.has_failed]


def _shown_leads(trial: CauseTrial) -> Iterator[tuple[str, str]]:
    """Yield each source's name with the leads that `check` would show if it had no other source."""
    evidence = trial.evidence()
    for name, source in explain.SOURCES.items():
        leads = list(source(evidence))
        for failure in evidence.failures:
            if lead := explain.lead_to_show(failure, leads):
                yield name, str(lead.text)


def _with_pretended_failures(solution: CauseTrial) -> Iterator[CauseTrial]:
    """Yield the solution as if one check had failed without a reason: on all of its nodes, and on each."""
    for check in solution.definition.checks:
        nodes = [result.node for result in solution.results if result.check == check.id]
        failure = {"status": CheckStatus.FAILED, "is_symptom": isinstance(check, CommandCheck)}
        for failing in dict.fromkeys([tuple(nodes), *((node,) for node in nodes)]):
            results: list[RecordedResult] = []
            for result in solution.results:
                is_failing = result.check == check.id and result.node in failing
                results.append(result.model_copy(update=failure) if is_failing else result)
            yield solution.model_copy(update={"results": tuple(results)})


def _with_failures_of(mistakes: Sequence[CauseTrial], solution: CauseTrial) -> Iterator[CauseTrial]:
    """Yield the solution's work with the real findings of each mistake in its exercise."""
    for mistake in mistakes:
        if mistake.exercise == solution.exercise:
            yield solution.model_copy(update={"results": mistake.results, "reports": mistake.reports})


def answer_lines(trial: CauseTrial) -> list[str]:
    """Return what `check` says about the trial: each finding and lead after its task, and the notes."""
    shown: dict[str, list[PointResult]] = {}
    for result in trial.explained():
        if result.failed and not result.cause:
            shown.setdefault(result.id, []).append(result)
    lines = []
    for failed in shown.values():
        task = failed[0].task or "-"
        lines += [f"{task} Found: {text}" for text in [*findings.merged(failed), *findings.reports(failed)]]
        lines += [f"{task} Possible cause: {result.lead}" for result in failed if result.lead]
    lines += [f"- Note: {note}" for note in trial.notes]
    return [fill(line, trial.variables, shell=False) for line in dict.fromkeys(lines)]


def summary(trials: Sequence[CauseTrial]) -> str:
    """Return the table of the sources, and how many causes the answers name."""
    judged = judged_leads(trials)
    rows = [
        [source, *(str(sum(lead[:2] == (source, verdict) for lead in judged)) for verdict in VERDICTS)]
        for source in explain.SOURCES
    ]
    lines = [bench_table.table(["source", *VERDICTS], rows), ""]
    lines.append(f"{len(passing_solutions(trials))} passing solutions")
    failed = [trial for trial in trials if trial.kind != SOLUTION and trial.has_failed]
    mutations = [trial for trial in failed if trial.kind != HANDWRITTEN]
    handwritten = [trial for trial in failed if trial.kind == HANDWRITTEN]
    for title, group in (("mutations", mutations), ("handwritten mistakes", handwritten)):
        named = sum(trial.names_cause("\n".join(answer_lines(trial))) for trial in group)
        lines.append(f"{len(group)} {title}: {named} answers have a word of the cause")
    return "\n".join(lines)
