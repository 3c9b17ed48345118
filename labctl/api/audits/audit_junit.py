"""An audit's result as JUnit XML."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from labctl.api.audits.audit_report import label, summary
from labctl.api.audits.audit_result import Audit, AuditFinding
from labctl.diagnose.checks.result import CheckResult, failed, not_judged, passed, skipped


def write_junit(result: Audit, path: Path) -> None:
    """Write a test case for each scenario and each finding of a rule. Raises LabError."""
    from labctl.diagnose.checks import report

    findings_by_case: dict[str, list[AuditFinding]] = {scenario.key: [] for scenario in result.scenarios}
    for finding in result.findings:
        for name in _case_names(finding):
            case_findings = findings_by_case.setdefault(name, [])
            is_resolved = finding.change == "better"  # it still gets a test case, but does not count in it
            if not is_resolved:
                case_findings.append(finding)
    cases = [_case(name, findings) for name, findings in findings_by_case.items()]
    cases.append(_completeness_case(result))
    report.write_junit(cases, path, f"labctl audit {result.lab or result.file}", class_name="audit")


def _case_names(finding: AuditFinding) -> list[str]:
    """Return the names of the test cases that a finding belongs to.

    Each of its scenarios is a test case. The finding of a rule also has one for each subject.
    """
    scenario_keys = [failure.key for failure in finding.failures]
    is_from_scenario = bool(finding.failure)  # the key of its first scenario; empty for a rule's finding
    if is_from_scenario:
        return scenario_keys
    rule_cases = [f"{finding.id}:{subject}" for subject in finding.subjects] or [finding.id]
    return rule_cases + scenario_keys


def _case(name: str, findings: Sequence[AuditFinding]) -> CheckResult:
    """Create a test case. It fails if a finding is an error, is skipped for other findings, or passes."""
    if not findings:
        return passed(name, None, "")
    if errors := [finding for finding in findings if finding.fails]:
        hints = []
        for error in errors:
            hints += [error.fix, *error.reproduce]
        message = " ".join(error.message for error in errors)
        return failed(name, None, message, "\n".join(dict.fromkeys(hints)))
    sentences = []
    for finding in findings:
        sentences.append(f"{label(finding)}: {finding.message}")
        if finding.waived:  # the reason that the waiver gives
            sentences.append(finding.waived)
    return skipped(name, None, " ".join(sentences))


def _completeness_case(result: Audit) -> CheckResult:
    """Create the test case that says whether the audit has finished and judged every service."""
    if result.not_judged:
        return not_judged("complete", None, result.not_judged)
    if result.interrupted:
        return failed("complete", None, summary(result), "")
    return passed("complete", None, summary(result))
