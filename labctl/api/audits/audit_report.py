"""An audit's result in words and rows, which the terminal, the page and the JUnit file share."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence
from typing import TypeVar

from labctl.api.audits.audit_result import (
    OUTCOMES,
    Audit,
    AuditFinding,
    OutageRange,
    ServicePrediction,
    ServiceSummary,
)
from labctl.base.text import Joined, Text, listed

TWIN_SETUP = ("labctl import", "labctl up")
Row = TypeVar("Row", ServicePrediction, ServiceSummary)


def headline(result: Audit) -> str:
    """Return the sentence that says whether the audit has passed."""
    errors = [finding for finding in result.findings if finding.fails]
    if errors and result.against:
        return Text("The change adds an error.")
    if errors and (errors[0].failure or errors[0].id.startswith("fencing.")):
        return Text("A single failure can harm a service.")
    if errors:
        return Text("A service cannot run.")
    if not result.ok:
        return Text("The audit has no verdict.")
    return Text("The change adds no error.") if result.against else Text("The audit found no error.")


def caveat(result: Audit) -> str:
    """Return the note on how the predictions were made."""
    return Text(
        "Predicted with the scheduler of Pacemaker {version}. Add the services' start time to an outage.",
        version=result.scheduler,
    )


def outage(span: OutageRange | None) -> str:
    """Describe the expected and the longest outage; empty if there is none."""
    if span is None:
        return ""
    return Text(
        "about {expected}, at worst {most}", expected=_duration(span.expected), most=_duration(span.max)
    )


def _duration(seconds: float) -> str:
    """Write a duration in seconds, or from three minutes on in whole minutes."""
    if seconds < 180:
        return Text("{count} s", count=int(seconds))
    return Text("{count} min", count=math.ceil(seconds / 60))


def verdict_rows(result: Audit, most: int) -> list[tuple[list[str], ServiceSummary]]:
    """Group the services that have the same verdict and failover into rows.

    If more than `most` rows would have a failover, the failovers are left out.
    """
    services = result.verdicts
    rows_with_failover = {(service.message, service.failover) for service in services if service.failover}
    if len(rows_with_failover) > most:
        services = [service.model_copy(update={"failover": ""}) for service in services]
    alike: dict[tuple[str, str], list[ServiceSummary]] = {}
    for service in services:
        alike.setdefault((service.message, service.failover), []).append(service)
    return [_row(group) for group in alike.values()]


def scenario_rows(result: Audit) -> dict[str, list[tuple[list[str], ServicePrediction]]]:
    """Return rows of the affected services, by the description of each scenario that affects any."""
    rows: dict[str, list[tuple[list[str], ServicePrediction]]] = {}
    for scenario in result.scenarios:
        alike: dict[str, list[ServicePrediction]] = {}
        for service in sorted(scenario.services, key=lambda service: OUTCOMES.index(service.outcome)):
            if service.outcome != "unaffected":
                alike.setdefault(service.message, []).append(service)
        if alike:
            rows.setdefault(scenario.description, [_row(group) for group in alike.values()])
    return rows


def _row(services: Sequence[Row]) -> tuple[list[str], Row]:
    """Return the ids of services that share a row, and the one with the longest outage to stand for all."""
    slowest = max(services, key=lambda service: service.outage.max if service.outage else 0)
    return [service.id for service in services], slowest


def harmless(result: Audit, most: int | None = None) -> str:
    """Return a sentence that lists the failures that affect no service; empty if there are none."""
    # A scenario after a failover is listed only if it does harm.
    failures = [scenario.failures[0] for scenario in result.scenarios]
    harmful_later = [
        failure.model_copy(update={"failover_node": None}) for failure in failures if failure.failover_node
    ]
    # They are excluded by description, because with two nodes, two scenarios describe the same split.
    excluded = {
        scenario.description for scenario in result.scenarios if scenario.failures[0] in harmful_later
    }
    descriptions = []
    for scenario in result.scenarios:
        outcomes = {service.outcome for service in scenario.services}
        if outcomes == {"unaffected"} and scenario.description not in excluded:
            descriptions.append(scenario.description)
    if not descriptions:
        return ""
    return Text("No service is affected if {failures}.", failures=_first_clauses(descriptions, most))


def leading(result: Audit) -> list[AuditFinding]:
    """Return one finding for each cause: those that are not part of another."""
    return [finding for finding in result.findings if finding.part_of is None]


def decisive(findings: Sequence[AuditFinding]) -> list[AuditFinding]:
    """Select the findings that are the answer: the errors, or else the warnings that lower a verdict."""
    if errors := [finding for finding in findings if finding.fails]:
        return errors
    warnings = [finding for finding in findings if finding.is_open and finding.severity == "warning"]
    return [finding for finding in warnings if finding.lowers_verdict]


def _parts(result: Audit, finding: AuditFinding) -> list[AuditFinding]:
    """Return the findings that are shown as part of this one."""
    return [
        other
        for other in result.findings
        if other.part_of is not None and result.findings[other.part_of] is finding
    ]


def ids(result: Audit, finding: AuditFinding) -> str:
    """List the id of a finding, and those of the findings that are part of it."""
    return ", ".join(dict.fromkeys(part.id for part in (finding, *_parts(result, finding))))


def other_failures(result: Audit, finding: AuditFinding, most: int) -> str:
    """Describe the failures that have the cause of a finding, but that its message does not mention."""
    sentences = [_further_failures(finding, most)]
    for part in _parts(result, finding):
        if part.failure:
            sentences += [part.message, _further_failures(part, most)]
    return Joined(" ", filter(None, sentences))


def _further_failures(finding: AuditFinding, most: int) -> str:
    """Return a sentence with a finding's failures after the first; empty if it has none, or is a rule's."""
    if not finding.failure:
        return ""
    first = finding.failures[0]
    clauses = []
    for failure in finding.failures:
        if failure.description == first.description:
            continue
        if failure.subjects == first.subjects:
            clauses.append(failure.description)
        else:
            clauses.append(Joined("", [failure.description, " (", listed(failure.subjects, 3), ")"]))
    return Text("Also if {failures}.", failures=_first_clauses(clauses, most)) if clauses else ""


def _first_clauses(clauses: Sequence[str], most: int | None) -> str:
    """Join at most so many distinct clauses, and say how many are left out."""
    distinct = list(dict.fromkeys(clauses))
    shown = distinct[:most]
    if len(shown) < len(distinct):
        shown.append(Text("and {count} more", count=len(distinct) - len(shown)))
    return Joined("; ", shown)


def advice(finding: AuditFinding) -> str:
    """Return a finding's advice, with the words that introduce its commands if it has any."""
    return Joined(" ", [finding.advice, Text("Verified on a copy:")]) if finding.commands else finding.advice


def twin_setup(result: Audit) -> list[str]:
    """Return the commands that create the twin, with which every finding's reproduction begins."""
    lines = []
    for finding in result.findings:
        lines += [line for line in finding.reproduce if line.startswith(TWIN_SETUP)]
    return list(dict.fromkeys(lines))


def label(finding: AuditFinding) -> str:
    """Return the words that precede a finding's message, e.g. "error" or "worse, waived"."""
    severities = {"error": Text("error"), "warning": Text("warning"), "info": Text("note")}
    changes = {"worse": Text("worse"), "better": Text("no longer")}
    words = [changes[finding.change]] if finding.change else []
    words.append(severities[finding.severity] if finding.waived is None else Text("waived"))
    return Joined(", ", words)


def summary(result: Audit) -> str:
    """Return the closing line, which counts the scenarios and the findings."""
    if result.examined < result.planned:
        return Text(
            "Incomplete: only {done} of {count} simulations were run.",
            done=result.examined,
            count=result.planned,
        )
    if result.against:
        changes = Counter(finding.change for finding in leading(result))
        values = {"path": result.against, "worse": changes["worse"], "better": changes["better"]}
        return Text("Findings compared with {path}: {worse} worse, {better} better", **values)
    counts = Counter(finding.severity if finding.waived is None else "waived" for finding in leading(result))
    return Text(
        "Simulations: {count}, services: {services}, errors: {errors}, warnings: {warnings},"
        " waived: {waived}",
        count=result.examined,
        services=len(result.verdicts),
        errors=counts["error"],
        warnings=counts["warning"],
        waived=counts["waived"],
    )
