"""Adds reports, leads and advice to the result of a failed check, each in its own place."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import NamedTuple

from labctl.base.paths import for_lab
from labctl.base.text import Joined, MappedText, Text, printable
from labctl.course.causes.evidence import Lead
from labctl.course.checks.fact_checks import PointResult, expected_and_found


class ClusterReport(NamedTuple):
    """A fact that the cluster or a service has reported, such as a failed start and the line that it logged.

    command: shows the fact on a node; may be empty.
    """

    clauses: Sequence[str]
    command: str = ""


def clauses_of(reports: Sequence[ClusterReport]) -> list[str]:
    return list(dict.fromkeys(clause for report in reports for clause in report.clauses))


def with_reports(outcome: PointResult, reports: Sequence[ClusterReport], lab: str) -> PointResult:
    """Append reports to a result's findings, and suggest the first command that shows one."""
    findings = "\n".join(outcome.found)
    clauses = [clause for clause in clauses_of(reports) if clause not in findings]
    if not clauses:
        return outcome
    command = next((report.command for report in reports if report.command), "")
    extended = replace(
        outcome,
        found=(*outcome.found, *clauses),
        reports=(*outcome.reports, *clauses),
        hint=for_lab(lab, command) if command else outcome.hint,
    )
    return with_message(extended)


def with_lead(outcome: PointResult, lead: Lead | None, lab: str) -> PointResult:
    """Add a lead (a possible cause) to the result of a failed check, unless the result already has one."""
    if lead is None or outcome.lead:
        return outcome
    hint = for_lab(lab, lead.command) if lead.command else outcome.hint
    # A lead quotes the student's files, which may contain control characters.
    return with_message(replace(outcome, lead=MappedText(lead.text, printable), hint=hint))


def with_message(outcome: PointResult) -> PointResult:
    """Return the result with a message that has all of its parts."""
    sentences = [expected_and_found(outcome.expected, outcome.found)]
    if outcome.lead:
        sentences.append(Text("Possible cause: {lead}", lead=Joined("", [outcome.lead], end=".")))
    if outcome.advice:
        sentences.append(Text("Advice: {advice}", advice=Joined("", [outcome.advice], end=".")))
    return replace(outcome, message=Joined(" ", sentences))
