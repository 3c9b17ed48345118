"""The weaknesses of a cluster, one for each subject, from its scenarios and from the rules."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import cached_property

from labctl.diagnose.audit.designs import LOCATION_CAUSES, ServiceDesign, ServiceDesigns
from labctl.diagnose.audit.rules import (
    agents,
    clones,
    dependencies,
    exclusive,
    fence_targets,
    fencing,
    locations,
    monitors,
    network,
    options,
    quorum,
    replicas,
    resources,
    sbd,
    stopped,
)
from labctl.diagnose.audit.rules.rule import RuleBreach, Severity
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.verdicts import SURVIVED, ScenarioVerdict, ServiceVerdict

# The ids of the scenarios' findings.
UNCERTAIN = "service.uncertain"
EVEN_SPLIT = "service.even_split"
DOWN = "service.down"
AT_RISK = "service.at_risk"
BY_HARM = (UNCERTAIN, EVEN_SPLIT, DOWN, AT_RISK)  # from bad to worse
SEVERITIES = ("error", "warning", "info")
# The causes that only hit a service because it has no other node: its constraints, endless starts on its
# node, and a fence race that its node may lose.
DESIGN_CAUSES = ("apart", "with", *LOCATION_CAUSES, "retries", "race")
RULES = [
    *fencing.RULES,
    *fence_targets.RULES,
    *sbd.RULES,
    *quorum.RULES,
    *exclusive.RULES,
    *clones.RULES,
    *dependencies.RULES,
    *replicas.RULES,
    *stopped.RULES,
    *monitors.RULES,
    *agents.RULES,
    *resources.RULES,
    *locations.RULES,
    *network.RULES,
    *options.RULES,
]


@dataclass(frozen=True)
class Weakness:
    """It has either a rule's breach and source, or a scenario and the verdict on one service.

    design: set if the service is auxiliary or confined, and is meant to be missing in the scenario.
    """

    id: str
    severity: Severity
    subject: str
    breach: RuleBreach | None = None
    source: str = ""
    scenario: ScenarioVerdict | None = None
    verdict: ServiceVerdict | None = None
    design: ServiceDesign | None = None

    @property
    def key(self) -> tuple[str, str]:
        """Identifies it across audits: its failures from any placement or else its rule, and its subject."""
        return self.scenario.key_without_failover if self.scenario else self.id, self.subject

    @cached_property
    def failure(self) -> str:
        """The key of its scenario; empty for a rule."""
        return self.scenario.key if self.scenario else ""

    @property
    def harm(self) -> int:
        """A positive number for comparing weaknesses with the same key; the higher one is worse."""
        if self.scenario:
            return BY_HARM.index(self.id) + 1
        return {"info": 1, "warning": 2, "error": 3}[self.severity]


def weaknesses(run: AuditRun) -> Iterator[Weakness]:
    """Yield the weaknesses that the examined scenarios show, then those that the rules find."""
    yield from scenario_weaknesses(run.verdicts.values(), run.designs)
    for rule in RULES:
        for breach in rule.check(run):
            yield Weakness(rule.id, breach.severity, breach.subject, breach, rule.source)


def scenario_weaknesses(scenarios: Iterable[ScenarioVerdict], designs: ServiceDesigns) -> Iterator[Weakness]:
    """Yield a weakness for each service that does not survive one of these scenarios."""
    for scenario in scenarios:
        for verdict in scenario.services:
            if verdict.outcome not in SURVIVED:
                yield _from_scenario(scenario, verdict, _explaining_design(scenario, verdict, designs))


def _explaining_design(
    scenario: ScenarioVerdict, verdict: ServiceVerdict, designs: ServiceDesigns
) -> ServiceDesign | None:
    """If a service's outage in a scenario is by design, return that design; otherwise None.

    designs: the services that are meant to stay down after some failures. Each is "auxiliary" to another
    service, or "confined" to one node.
    """
    # DESIGN_CAUSES, such as a constraint, only hit a service because it has no other node to go to.
    design_causes = {(cause.code, cause.id) for cause in verdict.causes if cause.code in DESIGN_CAUSES}
    if not design_causes:
        return None
    design = designs.get(verdict.service)
    if design == "confined":
        for other in scenario.services:
            has_same_cause = any((cause.code, cause.id) in design_causes for cause in other.causes)
            if has_same_cause and other.outcome == "down" and other.service not in designs:
                return None  # the same cause takes down an ordinary service, which cannot be intended
    return design


def _from_scenario(
    scenario: ScenarioVerdict, verdict: ServiceVerdict, design: ServiceDesign | None
) -> Weakness:
    """Create the weakness of a service that does not survive a scenario.

    design: "auxiliary" or "confined" if the outage is intended, which lowers the severity.
    """
    if verdict.outcome == "at-risk":
        finding_id = AT_RISK
    elif verdict.outcome == "uncertain":
        finding_id = UNCERTAIN
    else:
        finding_id = EVEN_SPLIT if scenario.is_even_split else DOWN
    severity: Severity = "warning"
    if design == "auxiliary":
        severity = "info"
    elif finding_id in (DOWN, AT_RISK) and not scenario.is_pair and design is None:
        severity = "error"
    return Weakness(finding_id, severity, verdict.service, scenario=scenario, verdict=verdict, design=design)
