"""The weaknesses of a cluster, one for each subject: from scenarios and rules, waived, and compared."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Annotated, Literal

from pydantic import BaseModel, ConfigDict, StringConstraints

from labctl.base.errors import BadFile, did_you_mean
from labctl.base.text import Text
from labctl.base.yamlfile.validate import load
from labctl.diagnose.audit.outcome import ServiceVerdict
from labctl.diagnose.audit.rules import RULES, RuleBreach, Severity
from labctl.diagnose.audit.run import AuditRun, ScenarioVerdict
from labctl.diagnose.why.suspects import Suspects

# The ids of the scenarios' findings, from bad to worse.
UNCERTAIN, EVEN_SPLIT, DOWN, AT_RISK = BY_HARM = (
    "service.uncertain", "service.even_split", "service.down", "service.at_risk",
)  # fmt: skip
Direction = Literal["worse", "better"]


@dataclass(frozen=True)
class Weakness:
    """It has either a rule's breach and source, or a scenario and the verdict on one service."""

    id: str
    severity: Severity
    subject: str
    breach: RuleBreach | None = None
    source: str = ""
    scenario: ScenarioVerdict | None = None
    verdict: ServiceVerdict | None = None

    @property
    def failure(self) -> str:
        return self.scenario.key if self.scenario else ""

    @property
    def harm(self) -> int:
        return BY_HARM.index(self.id) + 1 if self.id in BY_HARM else 1


def weaknesses(run: AuditRun) -> Iterator[Weakness]:
    for scenario in run.verdicts.values():
        for verdict in scenario.services:
            name = {"at-risk": AT_RISK, "down": DOWN, "uncertain": UNCERTAIN}.get(verdict.outcome)
            if name == DOWN and scenario.is_even_split:
                name = EVEN_SPLIT
            if name:
                is_error = name in (DOWN, AT_RISK) and len(scenario.failures) == 1
                severity: Severity = "error" if is_error else "warning"
                yield Weakness(name, severity, verdict.service, scenario=scenario, verdict=verdict)
    suspects = Suspects(run.baseline.cluster)
    for rule in RULES:
        for breach in rule.check(run.baseline, suspects):
            yield Weakness(rule.id, rule.severity, breach.subject, breach, rule.source)


def changes(old: AuditRun, new: AuditRun, *, is_complete: bool) -> Iterator[tuple[Direction, Weakness]]:
    """The new weaknesses that are worse than before, and the old ones that have become better."""
    before, after = list(weaknesses(old)), list(weaknesses(new))
    yield from (("worse", weakness) for weakness in _exceeding(after, before))
    running = {service.id for service in new.baseline.services}
    examined = {scenario.key for scenario in new.verdicts.values()}
    for weakness in _exceeding(before, after):
        # A service that has stopped for good has not become safer.
        is_stopped = weakness.subject in new.baseline.tops and weakness.subject not in running
        if not weakness.scenario or (not is_stopped and (is_complete or weakness.failure in examined)):
            yield "better", weakness


def _exceeding(own: Sequence[Weakness], others: Sequence[Weakness]) -> Iterator[Weakness]:
    """A pair of failures is also compared with each of the two, which hide it if they do harm alone."""
    harms = {(other.failure or other.id, other.subject): other.harm for other in others}
    for weakness in own:
        singles = [failure.key for failure in weakness.scenario.failures] if weakness.scenario else []
        keys = [weakness.failure or weakness.id, *singles]
        if weakness.harm > max(harms.get((key, weakness.subject), 0) for key in keys):
            yield weakness


class Waiver(BaseModel):
    """subject, failure: patterns as in a shell."""

    model_config = ConfigDict(frozen=True, extra="forbid")

    id: str
    reason: Annotated[str, StringConstraints(strip_whitespace=True, min_length=1)]
    subject: str = "*"
    failure: str = "*"

    def covers(self, weakness: Weakness) -> bool:
        return (
            self.id == weakness.id
            and fnmatchcase(weakness.subject, self.subject)
            and fnmatchcase(weakness.failure, self.failure)
        )


class WaiverFile(BaseModel):
    model_config = ConfigDict(frozen=True, extra="forbid")

    version: Literal[1] = 1
    waivers: tuple[Waiver, ...]


def read_waivers(path: Path) -> tuple[Waiver, ...]:
    """Raises BadFile."""
    waivers, known = load(path, WaiverFile).waivers, [*BY_HARM, *(rule.id for rule in RULES)]
    for waiver in waivers:
        if waiver.id not in known:
            raise BadFile(
                Text(
                    "{path} waives the unknown finding {name!r}{nearest}.",
                    path=path,
                    name=waiver.id[:100],
                    nearest=did_you_mean(waiver.id, known),
                ),
                details=Text("Available: {names}", names=", ".join(known)),
                fix=Text("Correct the id."),
                code="audit.unknown_finding",
            )
    return waivers
