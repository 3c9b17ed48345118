"""The result of `audit`."""

from __future__ import annotations

from typing import Literal, get_args

from pydantic import Field

from labctl.api.common.result import Message, Result, optional
from labctl.base.not_judged import NotJudged
from labctl.diagnose.audit.rules.rule import Severity
from labctl.diagnose.audit.simulation.failures import FailureKind
from labctl.diagnose.audit.verdicts import ServiceOutcome

OUTCOMES: tuple[ServiceOutcome, ...] = ("at-risk", "down", "uncertain", "recovers", "unaffected")
OverallVerdict = Literal["stopped", "at-risk", "down", "not-judged", "uncertain", "auxiliary", "survives"]
VERDICTS: tuple[OverallVerdict, ...] = get_args(OverallVerdict)


class AuditFailure(Result):
    kind: FailureKind
    target: str = Field(description="A node, resource or device; of a split, its nodes with commas.")
    nodes: list[str] = Field(description="The nodes that fail or are cut off, or where the operation fails.")
    failover_node: str | None = optional(description="An earlier failover has moved the services there.")


class AuditCause(Result):
    code: str
    id: str = Field(description="The constraint, option or attribute; may be empty.")
    message: Message


class OutageRange(Result):
    """Seconds from the failure until the service runs again, as the cluster's timers allow."""

    min: float
    max: float
    expected: float = Field(description="If nothing times out, and each start or stop takes a second.")


class ServicePrediction(Result):
    id: str
    outcome: ServiceOutcome
    nodes: list[str] = Field(
        description="Where it runs in the end; a promotable clone, where it is promoted."
    )
    outage: OutageRange | None = Field(description="Of a recovery, unless another instance keeps running.")
    causes: list[AuditCause]
    alternatives: list[str] = Field(description="Other nodes on which it may end instead.")
    conditions: list[Message] = Field(description="What a recovery requires, e.g. a replica that is in sync.")
    message: Message


class ServiceSummary(Result):
    """A service's worst outcome of any single failure, whatever the waivers."""

    id: str
    verdict: OverallVerdict
    message: Message
    failover: Message = Field(
        default="", description="What happens if its node, or its primary's, loses power."
    )
    outage: OutageRange | None = Field(default=None, description="Of that failover.")


class AuditScenario(Result):
    """A pair of failures lists only the services that survive each of the two alone.

    A failure after a failover lists only those to which it does more harm than without the failover.
    """

    key: str = Field(description="Its name in waivers, e.g. node:node2.")
    description: Message
    failures: list[AuditFailure]
    services: list[ServicePrediction]


class FindingFailure(Result):
    key: str
    description: Message
    subjects: list[str] = Field(description="The services that this failure harms.")


class AuditFinding(Result):
    """One cause, with the failures in which it does harm."""

    id: str
    severity: Severity
    message: Message
    subjects: list[str] = Field(
        description="Services, or the resource, node, device or constraint of a rule."
    )
    failure: str = Field(description="The key of its first simulation; empty for a rule.")
    failures: list[FindingFailure]
    fix: Message = Field(description="The commands, joined with &&; without any, the advice.")
    advice: Message
    commands: list[str] = Field(description="A fix that the audit has verified on a copy of the CIB.")
    lowers_verdict: bool = Field(
        default=False, description="Whether it is why a service does not have the verdict `survives`."
    )
    part_of: int | None = optional(description="The index of an earlier finding that has the same cause.")
    reproduce: list[str] = Field(description="The commands that inject the failure into a twin or the lab.")
    source: str = Field(description="The upstream source of a rule.")
    waived: str | None = Field(description="The reason of its waiver.")
    change: Literal["worse", "better"] | None = optional(description="Only with --against.")

    @property
    def is_open(self) -> bool:
        """Whether it counts: it is neither waived nor gone."""
        return self.waived is None and self.change != "better"

    @property
    def fails(self) -> bool:
        """Whether it makes the audit fail."""
        return self.severity == "error" and self.is_open


class Audit(Result):
    """What each failure would do to the services. Scenarios and findings are sorted from worst to best."""

    lab: str = Field(description="Empty for a saved CIB.")
    file: str = Field(description="Empty for a lab.")
    against: str | None = optional(description="The CIB that the result is compared with.")
    interrupted: bool = Field(description="The result is incomplete.")
    planned: int = Field(description="The number of simulations.")
    examined: int
    assumptions: list[Message]
    scheduler: str = Field(description="The version of Pacemaker that made the predictions.")
    not_judged: NotJudged | None = optional(description="Why there is no verdict on some service, or on any.")
    fixed_cib: str | None = optional(description="The file that --fixed-cib has written.")
    services: list[str]
    verdicts: list[ServiceSummary]
    scenarios: list[AuditScenario]
    findings: list[AuditFinding]

    @property
    def ok(self) -> bool:
        """Whether it is complete, has judged every service, and has no error without a waiver."""
        return not (self.interrupted or self.not_judged or any(finding.fails for finding in self.findings))
