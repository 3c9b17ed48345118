"""The result of `audit`."""

from __future__ import annotations

from typing import Literal

from pydantic import Field

from labctl.api.result import Message, Result, optional
from labctl.diagnose.audit.failures import FailureKind
from labctl.diagnose.audit.outcome import ServiceOutcome
from labctl.diagnose.audit.rules import Severity

OUTCOMES: tuple[ServiceOutcome, ...] = ("at-risk", "down", "uncertain", "recovers", "unaffected")


class AuditFailure(Result):
    kind: FailureKind
    target: str = Field(description="A node, resource or device; of a split, its nodes with commas.")
    nodes: list[str] = Field(description="The nodes that fail or are cut off, or where the operation fails.")


class AuditCause(Result):
    code: str
    id: str = Field(description="The constraint, option or attribute; may be empty.")
    message: Message


class OutageRange(Result):
    """Seconds from the failure until the service runs again, as the cluster's timers allow."""

    min: float
    max: float


class ServicePrediction(Result):
    id: str
    outcome: ServiceOutcome
    nodes: list[str] = Field(
        description="Where it runs in the end; a promotable clone, where it is promoted."
    )
    outage: OutageRange | None = Field(description="Of a recovery, unless another instance keeps running.")
    causes: list[AuditCause]


class AuditScenario(Result):
    """A pair of failures lists only the services that survive each of the two alone."""

    key: str = Field(description="Its name in waivers, e.g. node:node2.")
    description: Message
    failures: list[AuditFailure]
    services: list[ServicePrediction]


class AuditFinding(Result):
    id: str
    severity: Severity
    message: Message
    subjects: list[str] = Field(
        description="Services, or the resource, node, device or constraint of a rule."
    )
    failure: str = Field(description="The key of its scenario; empty for a rule.")
    fix: Message = Field(description="A command, or advice.")
    reproduce: list[str] = Field(description="The commands that inject the failure into a twin or the lab.")
    source: str = Field(description="The upstream source of a rule.")
    waived: str | None = Field(description="The reason of its waiver.")
    change: Literal["worse", "better"] | None = optional(description="Only with --against.")

    @property
    def is_open(self) -> bool:
        return self.waived is None and self.change != "better"

    @property
    def fails(self) -> bool:
        return self.severity == "error" and self.is_open


class Audit(Result):
    """What each failure would do to the services. Scenarios and findings are sorted from worst to best."""

    lab: str = Field(description="Empty for a saved CIB.")
    file: str = Field(description="Empty for a lab.")
    against: str | None = optional(description="The CIB that the result is compared with.")
    interrupted: bool = Field(description="The result is incomplete.")
    planned: int = Field(description="The number of scenarios.")
    examined: int
    assumptions: list[Message]
    services: list[str]
    scenarios: list[AuditScenario]
    findings: list[AuditFinding]

    @property
    def ok(self) -> bool:
        """Whether it is complete, and no single failure leaves a service down or at risk without a waiver."""
        return not (self.interrupted or any(finding.fails for finding in self.findings))
