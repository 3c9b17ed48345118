"""The rule for services that do not run even without a failure."""

from __future__ import annotations

from collections.abc import Iterator

from labctl.base.text import Text
from labctl.diagnose.audit import advice, remedies
from labctl.diagnose.audit.rules.rule import RuleBreach, RuleList, Severity, cite_pacemaker_explained
from labctl.diagnose.audit.run import AuditRun
from labctl.pacemaker.cib.changes import CibChange

RULES = RuleList()
STOPPED = "resource.stopped"


@RULES.rule(STOPPED, cite_pacemaker_explained("Resource Meta-Attributes"))
def stopped_breaches(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the enabled services that do not run, or have no promoted instance."""
    for service in run.stopped:
        values = {"subjects": service.name, "cause": advice.clauses(service.causes)}
        if service.kind == "uncertain":
            text = Text("Whether {subjects} can run is uncertain: {cause}.", **values)
        elif service.is_unpromoted:
            text = Text("Even without a failure, no instance of {subjects} is promoted: {cause}.", **values)
        else:
            text = Text("Even without a failure, {subjects} cannot run: {cause}.", **values)
        fix = advice.for_causes(service.causes)
        if service.kind in ("uncertain", "not-judged") and not run.baseline.has_status:
            fix = advice.SUPPLY_STATUS
        changes: list[CibChange] = []
        for cause in service.causes:
            changes += remedies.of_cause(run.baseline, cause)
        severity: Severity = "error" if service.kind == "broken" else "warning"
        yield RuleBreach(service.id, text, fix, tuple(changes), service.causes, severity)
