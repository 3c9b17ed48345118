"""The result of a scenario, for one service and for all."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from labctl.diagnose.audit.simulation.failures import Failures, scenario_key
from labctl.diagnose.audit.simulation.timing import Span
from labctl.diagnose.why.suspect import Suspect

ServiceOutcome = Literal["at-risk", "down", "uncertain", "recovers", "unaffected"]
HARMFUL = ("at-risk", "down")
SURVIVED = ("recovers", "unaffected")
HARM: dict[ServiceOutcome, int] = {"unaffected": 0, "recovers": 0, "uncertain": 1, "down": 2, "at-risk": 3}


@dataclass(frozen=True)
class ServiceVerdict:
    """What a scenario does to one service.

    nodes: where it runs in the end; a promotable clone, where it is promoted.
    outage: of a recovery; None if another instance keeps running, or a timer is unknown.
    conditions: clauses that say what a recovery requires.
    alternatives: other nodes on which it may end.
    """

    service: str
    outcome: ServiceOutcome
    nodes: tuple[str, ...] = ()
    outage: Span | None = None
    causes: tuple[Suspect, ...] = ()
    conditions: tuple[str, ...] = ()
    alternatives: tuple[str, ...] = ()


@dataclass(frozen=True)
class ScenarioVerdict:
    """What a set of failures does to the services. fenced: the nodes that are fenced in any ending."""

    failures: Failures
    services: tuple[ServiceVerdict, ...]
    is_even_split: bool = False
    loses_quorum: bool = False
    fenced: frozenset[str] = frozenset()

    @property
    def key(self) -> str:
        return scenario_key(self.failures)

    @property
    def key_without_failover(self) -> str:
        """The key that it shares with the same failures from other placements."""
        return scenario_key(tuple(failure.without_failover for failure in self.failures))

    @property
    def is_after_failover(self) -> bool:
        return any(failure.failover_node for failure in self.failures)

    @property
    def is_pair(self) -> bool:
        """Whether it has two failures at the same moment."""
        return len(self.failures) > 1

    def of(self, service: str) -> ServiceVerdict | None:
        """Return the verdict on one service; None if the scenario does not list it."""
        return next((verdict for verdict in self.services if verdict.service == service), None)
