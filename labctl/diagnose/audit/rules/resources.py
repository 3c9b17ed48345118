"""Rules for the state and the placement of resources and nodes."""

from __future__ import annotations

from collections.abc import Iterator

from labctl.base.text import Joined, Text
from labctl.diagnose.audit import advice, remedies
from labctl.diagnose.audit.rules.rule import RuleBreach, RuleList, cite_pacemaker_explained
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.why.resource import UNMANAGED_CODES
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.constraints import MOVE_AND_BAN_PREFIXES

RULES = RuleList()


@RULES.rule("resource.failback", 'Clusters from Scratch, "Prevent Resources from Moving after Recovery"')
def _failback(run: AuditRun) -> Iterator[RuleBreach]:
    """Note the services that move back to a preferred node, because their stickiness is too low."""
    baseline = run.baseline
    cluster = baseline.cluster
    scores = _permanent_scores(baseline)
    for service in baseline.services:
        allowed_scores = [score for score in scores.get(service.id, {}).values() if score >= 0]
        if service.is_cloned or len(allowed_scores) < 2:
            continue
        best, second_best = sorted(allowed_scores, reverse=True)[:2]
        linked = baseline.linked([service.id])
        # The linked resources move together, so their stickiness adds up.
        stickiness = sum(cluster.numeric_meta(name, "resource-stickiness", default=0) for name in linked)
        if best - second_best > stickiness:
            text = Text(
                "When the preferred node returns, {subjects} will move back, which is a second outage.",
                subjects=service.id,
            )
            fix = Text("Unless that is intended, set resource-stickiness above the preference.")
            yield RuleBreach(service.id, text, fix, severity="info")


def _permanent_scores(baseline: Baseline) -> dict[str, dict[str, int]]:
    """Add up the scores of the permanent location constraints, by top-level resource and node."""
    cluster = baseline.cluster
    totals: dict[str, dict[str, int]] = {}
    for location in baseline.suspects.locations:
        if not location.scores or not baseline.is_permanent(location):
            continue
        for name in location.resources:
            by_node = totals.setdefault(cluster.outermost(name), dict.fromkeys(cluster.nodes, 0))
            for node, score in location.scores.items():
                by_node[node] += score
    return totals


@RULES.rule(
    "resource.unmanaged", cite_pacemaker_explained("Monitoring Resources When Administration is Disabled")
)
def _unmanaged(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the resources, the nodes or the whole cluster that Pacemaker is configured not to manage."""
    for suspect in run.baseline.suspects.all:
        if suspect.code in UNMANAGED_CODES:
            names = (*suspect.resources, *suspect.nodes)
            yield _breach_of_suspect(run.baseline, suspect, subject=names[0] if names else "")


@RULES.rule("resource.failed", cite_pacemaker_explained("Failure Counts"))
def _failed(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the failures that have not been cleaned up."""
    for suspect in run.baseline.suspects.all:
        if suspect.code == "failed":
            yield _breach_of_suspect(run.baseline, suspect, subject=suspect.resources[0])


@RULES.rule("constraint.leftover", cite_pacemaker_explained("Moving Resources Manually"))
def _leftover(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the constraints that `ban` and `move` have left."""
    for suspect in run.baseline.suspects.all:
        if suspect.code in ("ban", "preference") and suspect.id.startswith(MOVE_AND_BAN_PREFIXES):
            yield _breach_of_suspect(run.baseline, suspect, subject=suspect.id)


@RULES.rule("node.unavailable", cite_pacemaker_explained("Special node attributes"))
def _unavailable(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the nodes that are offline or in standby, except guest nodes."""
    fix = Text("Bring the node back when its maintenance is over, or remove it.")
    for suspect in run.baseline.suspects.general:
        if suspect.code not in ("offline", "standby"):
            continue
        for node in suspect.nodes:
            if node not in run.baseline.cluster.guest_providers:
                yield _breach_of_suspect(run.baseline, suspect, subject=node)._replace(advice=fix)


def _breach_of_suspect(baseline: Baseline, suspect: Suspect, *, subject: str) -> RuleBreach:
    """Report one of the possible causes that `why` knows, with its text, its advice and its remedy."""
    message = Joined("", [suspect.text], end=".")
    changes = tuple(remedies.of_cause(baseline, suspect))
    return RuleBreach(subject, message, advice.for_causes([suspect]), changes, causes=(suspect,))
