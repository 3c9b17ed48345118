"""An audit's predictions for the services: in each scenario, and as one verdict."""

from __future__ import annotations

import math
from collections.abc import Sequence

from labctl.api.audit_result import (
    VERDICTS,
    AuditCause,
    AuditFailure,
    AuditScenario,
    OutageRange,
    OverallVerdict,
    ServicePrediction,
    ServiceSummary,
)
from labctl.base.text import Joined, Text, listed
from labctl.diagnose.audit import advice
from labctl.diagnose.audit.baseline import AuditedService, Baseline
from labctl.diagnose.audit.failures import InjectedFailure
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.timing import Span
from labctl.diagnose.audit.verdicts import ScenarioVerdict, ServiceVerdict
from labctl.diagnose.audit.weaknesses import AT_RISK, DOWN, EVEN_SPLIT, UNCERTAIN, Weakness


def scenario_result(baseline: Baseline, scenario: ScenarioVerdict) -> AuditScenario:
    """Convert the verdict of a scenario into its part of the result."""
    return AuditScenario(
        key=scenario.key,
        description=advice.description(baseline, scenario.failures),
        failures=[
            AuditFailure(kind=failure.kind, target=failure.target, nodes=list(failure.nodes))
            for failure in scenario.failures
        ],
        services=[_prediction(baseline, verdict) for verdict in scenario.services],
    )


def _prediction(baseline: Baseline, verdict: ServiceVerdict) -> ServicePrediction:
    """Convert the verdict on a service in one scenario into its part of the result."""
    return ServicePrediction(
        id=verdict.service,
        outcome=verdict.outcome,
        nodes=list(verdict.nodes),
        outage=_outage(verdict.outage),
        causes=[AuditCause(code=cause.code, id=cause.id, message=cause.text) for cause in verdict.causes],
        alternatives=list(verdict.alternatives),
        conditions=list(verdict.conditions),
        message=_outcome_in_words(baseline, verdict),
    )


def service_summaries(
    run: AuditRun, weaknesses: Sequence[Weakness], *, is_whole: bool
) -> list[ServiceSummary]:
    """Give each service one verdict, and sort the worst first. is_whole: every single failure was tried."""
    by_service: dict[str, list[Weakness]] = {}
    for weakness in weaknesses:
        if weakness.scenario and not weakness.scenario.is_pair:
            by_service.setdefault(weakness.subject, []).append(weakness)
    summaries = {
        service.id: _summary(run, service, by_service.get(service.id, []), is_whole=is_whole)
        for service in run.baseline.services
    }
    for stopped in run.stopped:
        if stopped.kind == "not-judged":
            summaries[stopped.id] = _not_judged(stopped.id)
        elif stopped.kind == "broken" or stopped.id not in summaries:
            summaries[stopped.id] = ServiceSummary(
                id=stopped.id, verdict="stopped", message=Text("does not run")
            )
    return sorted(summaries.values(), key=lambda summary: VERDICTS.index(summary.verdict))


def _not_judged(service: str) -> ServiceSummary:
    return ServiceSummary(id=service, verdict="not-judged", message=Text("not judged"))


def _summary(
    run: AuditRun, service: AuditedService, weaknesses: Sequence[Weakness], *, is_whole: bool
) -> ServiceSummary:
    """Summarize the single failures for a running service, with its failover if it has one node."""
    if not run.verdicts or any(map(_scheduler_has_failed, weaknesses)):
        return _not_judged(service.id)
    verdict, message = _worst_outcome(weaknesses, is_whole=is_whole)
    loss = _loss_of_its_node(run, service)
    outcome = loss.of(service.id) if loss else None
    if loss is None or outcome is None:
        return ServiceSummary(id=service.id, verdict=verdict, message=message)
    failover = Text(
        "If {failure}: {outcome}.",
        failure=advice.description(run.baseline, loss.failures),
        outcome=_outcome_in_words(run.baseline, outcome),
    )
    return ServiceSummary(
        id=service.id, verdict=verdict, message=message, failover=failover, outage=_outage(outcome.outage)
    )


def _scheduler_has_failed(weakness: Weakness) -> bool:
    """Tell whether a weakness only says that its scenario could not be examined."""
    causes = weakness.verdict.causes if weakness.verdict else ()
    return any(cause.code == "not-examined" for cause in causes)


def _worst_outcome(weaknesses: Sequence[Weakness], *, is_whole: bool) -> tuple[OverallVerdict, str]:
    """Return the verdict on a service that has these weaknesses, and its words."""
    ids = {weakness.id for weakness in weaknesses if not weakness.is_by_design}
    if AT_RISK in ids:
        return "at-risk", Text("can be active on both sides of a split")
    if DOWN in ids:
        return "down", Text("can stay down after a single failure")
    if UNCERTAIN in ids:
        return "uncertain", Text("has an uncertain outcome for some failures")
    if any(weakness.is_by_design for weakness in weaknesses):
        return "auxiliary", Text("can stay down, but only supports another service")
    survives = Text("survives every single failure") if is_whole else Text("survives the examined failures")
    if EVEN_SPLIT in ids:
        return "survives", Text("{verdict}, except an even split", verdict=survives)
    return "survives", survives


def _loss_of_its_node(run: AuditRun, service: AuditedService) -> ScenarioVerdict | None:
    """Return the scenario in which the one node of a service, or of its primary, loses power."""
    home = run.baseline.home(service)
    if len(home) != 1:
        return None
    power_loss = InjectedFailure("node", home[0], home)
    return run.verdicts.get((power_loss,))


def _outcome_in_words(baseline: Baseline, verdict: ServiceVerdict) -> str:
    """Describe what a scenario does to a service; for a recovery, also where and under which conditions."""
    if verdict.outcome != "recovers":
        words = {
            "unaffected": Text("unaffected"),
            "at-risk": Text("can run twice"),
            "down": Text("stays down"),
            "uncertain": Text("uncertain"),
        }
        return words[verdict.outcome]
    nodes = listed([baseline.cluster.short(node) for node in verdict.nodes])
    if verdict.alternatives:
        alternatives = listed([baseline.cluster.short(node) for node in verdict.alternatives])
        nodes = Text("{first} or {second}", first=nodes, second=alternatives)
    if not verdict.conditions:
        return Text("recovers on {nodes}", nodes=nodes)
    return Text("recovers on {nodes}, if {condition}", nodes=nodes, condition=_all_of(verdict.conditions))


def _all_of(conditions: Sequence[str]) -> str:
    """Join clauses as in "A, B and C"."""
    *earlier, last = conditions
    if not earlier:
        return last
    return Text("{conditions} and {last}", conditions=Joined(", ", earlier), last=last)


def _outage(span: Span | None) -> OutageRange | None:
    """Round the times of a recovery to whole seconds."""
    if span is None:
        return None
    return OutageRange(
        min=math.floor(span.least), max=math.ceil(span.most), expected=math.ceil(span.expected)
    )
