"""An audit's result in words and rows, which the terminal and the page share, and as JUnit XML."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import TypeVar

from labctl.api.audit_result import (
    OUTCOMES,
    Audit,
    AuditFinding,
    OutageRange,
    ServicePrediction,
    ServiceSummary,
)
from labctl.base.text import Joined, Text, listed
from labctl.diagnose.checks.result import CheckResult, failed, not_judged, passed, skipped

TWIN_SETUP = ("labctl import", "labctl up")
Row = TypeVar("Row", ServicePrediction, ServiceSummary)


def headline(result: Audit) -> str:
    errors = [finding for finding in result.findings if finding.fails]
    if errors and result.against:
        return Text("The change adds an error.")
    if errors:
        return (
            Text("A single failure can harm a service.")
            if errors[0].failure
            else Text("A service cannot run.")
        )
    if not result.ok:
        return Text("The audit has no verdict.")
    return Text("The change adds no error.") if result.against else Text("The audit found no error.")


def caveat(result: Audit) -> str:
    return Text(
        "Predicted with the scheduler of Pacemaker {version}. Add the services' start time to an outage.",
        version=result.scheduler,
    )


def outage(span: OutageRange | None) -> str:
    if span is None:
        return ""
    return Text(
        "about {expected}, at worst {most}", expected=_duration(span.expected), most=_duration(span.max)
    )


def _duration(seconds: float) -> str:
    return (
        Text("{count} s", count=int(seconds))
        if seconds < 180
        else Text("{count} min", count=-int(-seconds // 60))
    )


def verdict_rows(result: Audit, most: int) -> list[tuple[list[str], ServiceSummary]]:
    """Services with the same words share a row. With too many rows, those with the same verdict do."""
    services = result.verdicts
    if len({(service.message, service.failover) for service in services if service.failover}) > most:
        services = [service.model_copy(update={"failover": ""}) for service in services]
    alike: dict[tuple[str, str], list[ServiceSummary]] = {}
    for service in services:
        alike.setdefault((service.message, service.failover), []).append(service)
    return list(map(_row, alike.values()))


def scenario_rows(result: Audit) -> dict[str, list[tuple[list[str], ServicePrediction]]]:
    """The affected services, by the description of each scenario that has some."""
    rows: dict[str, list[tuple[list[str], ServicePrediction]]] = {}
    for scenario in result.scenarios:
        alike: dict[str, list[ServicePrediction]] = {}
        for service in sorted(scenario.services, key=lambda service: OUTCOMES.index(service.outcome)):
            if service.outcome != "unaffected":
                alike.setdefault(service.message, []).append(service)
        if alike:
            rows.setdefault(scenario.description, list(map(_row, alike.values())))
    return rows


def _row(services: Sequence[Row]) -> tuple[list[str], Row]:
    """The one with the longest outage stands for all."""
    slowest = max(services, key=lambda service: service.outage.max if service.outage else 0)
    return [service.id for service in services], slowest


def harmless(result: Audit, most: int | None = None) -> str:
    descriptions = [
        scenario.description
        for scenario in result.scenarios
        if {service.outcome for service in scenario.services} == {"unaffected"}
    ]
    return (
        Text("No service is affected if {failures}.", failures=_some(descriptions, most))
        if descriptions
        else ""
    )


def leading(result: Audit) -> list[AuditFinding]:
    """One finding for each cause."""
    return [finding for finding in result.findings if finding.part_of is None]


def _parts(result: Audit, finding: AuditFinding) -> list[AuditFinding]:
    return [
        other
        for other in result.findings
        if other.part_of is not None and result.findings[other.part_of] is finding
    ]


def ids(result: Audit, finding: AuditFinding) -> str:
    """Its id, and those of the findings that are part of it."""
    return ", ".join(dict.fromkeys(part.id for part in (finding, *_parts(result, finding))))


def other_failures(result: Audit, finding: AuditFinding, most: int) -> str:
    """Those with the same cause that its message does not describe."""
    sentences = [_also(finding, most)]
    for part in _parts(result, finding):
        sentences += [part.message, _also(part, most)] if part.failure else []
    return Joined(" ", filter(None, sentences))


def _also(finding: AuditFinding, most: int) -> str:
    if not finding.failure:
        return ""
    first = finding.failures[0]
    others = [
        failure.description
        if failure.subjects == first.subjects
        else Joined("", [failure.description, " (", listed(failure.subjects, 3), ")"])
        for failure in finding.failures
        if failure.description != first.description
    ]
    return Text("Also if {failures}.", failures=_some(others, most)) if others else ""


def _some(clauses: Sequence[str], most: int | None) -> str:
    distinct = list(dict.fromkeys(clauses))
    more = len(distinct) - len(distinct[:most])
    return Joined("; ", [*distinct[:most], *([Text("and {count} more", count=more)] if more else [])])


def advice(finding: AuditFinding) -> str:
    return Joined(" ", [finding.advice, Text("Proven on a copy:")]) if finding.commands else finding.advice


def twin_setup(result: Audit) -> list[str]:
    lines = (line for finding in result.findings for line in finding.reproduce)
    return list(dict.fromkeys(line for line in lines if line.startswith(TWIN_SETUP)))


def label(finding: AuditFinding) -> str:
    """What precedes a finding's message."""
    severity = {"error": Text("error"), "warning": Text("warning"), "info": Text("note")}[finding.severity]
    change = {"worse": Text("worse"), "better": Text("no longer"), None: ""}[finding.change]
    return Joined(", ", filter(None, (change, severity if finding.waived is None else Text("waived"))))


def summary(result: Audit) -> str:
    if result.examined < result.planned:
        return Text(
            "Incomplete: only {done} of {count} scenarios were examined.",
            done=result.examined,
            count=result.planned,
        )
    if result.against:
        changes = Counter(finding.change for finding in leading(result))
        values = {"path": result.against, "worse": changes["worse"], "better": changes["better"]}
        return Text("Findings compared with {path}: {worse} worse, {better} better", **values)
    counts = Counter(finding.severity if finding.waived is None else "waived" for finding in leading(result))
    return Text(
        "Scenarios: {count}, services: {services}, errors: {errors}, warnings: {warnings}, waived: {waived}",
        count=result.examined,
        services=len(result.verdicts),
        errors=counts["error"],
        warnings=counts["warning"],
        waived=counts["waived"],
    )


def write_junit(result: Audit, path: Path) -> None:
    """A case for each scenario and each rule's finding. Only errors fail. Raises OSError."""
    from labctl.diagnose.checks import report

    cases: dict[str, list[AuditFinding]] = {scenario.key: [] for scenario in result.scenarios}
    for finding in result.findings:
        by_rule = [f"{finding.id}:{subject}" for subject in finding.subjects] or [finding.id]
        for name in (*(() if finding.failure else by_rule), *(failure.key for failure in finding.failures)):
            cases.setdefault(name, []).extend([finding] if finding.change != "better" else [])
    text = summary(result)
    whole = failed("complete", None, text, "") if result.interrupted else passed("complete", None, text)
    if result.not_judged:
        whole = not_judged("complete", None, result.not_judged)
    results = [*(_case(name, findings) for name, findings in cases.items()), whole]
    report.write_junit(results, path, f"labctl audit {result.lab or result.file}", class_name="audit")


def _case(name: str, findings: list[AuditFinding]) -> CheckResult:
    if errors := [finding for finding in findings if finding.fails]:
        hints = dict.fromkeys(line for error in errors for line in (error.fix, *error.reproduce))
        return failed(name, None, " ".join(error.message for error in errors), "\n".join(hints))
    lines = (
        " ".join(filter(None, (f"{label(finding)}: {finding.message}", finding.waived)))
        for finding in findings
    )
    return skipped(name, None, " ".join(lines)) if findings else passed(name, None, "")
