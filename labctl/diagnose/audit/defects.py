"""Applies the rules' findings to the services, for which the simulation assumes that every part works."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace

from labctl.base.text import Text
from labctl.diagnose.audit.rules.rule import Defect
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.verdicts import SURVIVED, ScenarioVerdict, ServiceVerdict
from labctl.diagnose.audit.weaknesses import Weakness
from labctl.diagnose.why.suspect import Suspect


@dataclass(frozen=True)
class RuleRejection:
    """A defect, with the id and the message of the finding that reports it."""

    defect: Defect
    rule: str
    message: str


class ClusterDefects:
    """The resources, fence devices and quorum settings of a cluster that the rules reject.

    Each method returns the certain defects first.
    """

    def __init__(self, baseline: Baseline, weaknesses: Iterable[Weakness]) -> None:
        """Collect the parts of the cluster that a rule has found defective, with the certain defects first.

        A defective resource is also indexed under each service that needs it.
        """
        rejections = [
            RuleRejection(weakness.breach.defect, weakness.id, weakness.breach.message)
            for weakness in weaknesses
            if weakness.breach and weakness.breach.defect
        ]
        self._rejections = sorted(rejections, key=lambda rejection: not rejection.defect.is_certain)
        self._cluster = baseline.cluster
        self._lock_users = baseline.lock_users
        self._by_service: dict[str, list[RuleRejection]] = {}
        for rejection in self._of_kind("resource"):
            for service in baseline.services_that_need(rejection.defect.name):
                self._by_service.setdefault(service, []).append(rejection)

    def _of_kind(self, kind: str) -> list[RuleRejection]:
        return [rejection for rejection in self._rejections if rejection.defect.kind == kind]

    def of_service(self, service: str) -> list[RuleRejection]:
        """Return the defects of a service, and of the resources without which it cannot run."""
        return self._by_service.get(service, [])

    def double_holders(self, service: str) -> list[RuleRejection]:
        """Return the findings that a part of this very service can be held on two nodes at once."""
        return [
            rejection
            for rejection in self.of_service(service)
            if rejection.defect.runs_twice and self._cluster.outermost(rejection.defect.name) == service
        ]

    def may_lack_a_part(self, service: str) -> bool:
        """Tell whether an address or storage that is tied to no service may belong to this one."""
        return any(service in rejection.defect.likely_owners for rejection in self._rejections)

    def of_device(self, device: str) -> list[RuleRejection]:
        """Return the defects of a fence device, whether or not it is in use."""
        return [rejection for rejection in self._of_kind("fence-device") if rejection.defect.name == device]

    def of_fencing(self, nodes: Collection[str]) -> list[RuleRejection]:
        """Return the defects of the devices on which the fencing of any of these nodes relies."""
        rejections = self._of_kind("fence-device")
        return [rejection for rejection in rejections if not rejection.defect.nodes.isdisjoint(nodes)]

    def of_quorum(self) -> list[RuleRejection]:
        """Return the defects of corosync's quorum settings."""
        return self._of_kind("quorum")

    def corrected(self, scenario: ScenarioVerdict) -> ScenarioVerdict:
        """Return a scenario's verdict in which no service survives by means of a rejected part."""
        verdicts = tuple(self._corrected_verdict(verdict, scenario) for verdict in scenario.services)
        return replace(scenario, services=verdicts)

    def _corrected_verdict(self, verdict: ServiceVerdict, scenario: ScenarioVerdict) -> ServiceVerdict:
        """Lower the verdict on a service that survives the simulation only by means of defective parts.

        The simulation assumes that every part works; the defects are found by the audit's rules.
        """
        if verdict.outcome not in SURVIVED:
            return verdict
        if double_holders := self.double_holders(verdict.service):
            return ServiceVerdict(
                verdict.service, "at-risk", verdict.nodes, causes=_as_causes(double_holders)
            )
        must_recover = verdict.outcome == "recovers"
        resource_defects = self.of_service(verdict.service)
        fencing_defects = self.of_fencing(scenario.fenced)
        uses_lock_manager = verdict.service in self._lock_users  # DLM blocks until a lost node is fenced
        waits_for_fencing = must_recover or uses_lock_manager
        if not waits_for_fencing:  # then only a device that switches off the wrong node can harm the service
            fencing_defects = [entry for entry in fencing_defects if entry.defect.hits_other_nodes]
        certain_defects = [
            entry for entry in (*resource_defects, *fencing_defects) if entry.defect.is_certain
        ]
        if certain_defects:
            return ServiceVerdict(verdict.service, "down", causes=_as_causes(certain_defects))
        if fencing_defects:
            return ServiceVerdict(
                verdict.service, "uncertain", verdict.nodes, causes=_as_causes(fencing_defects)
            )
        if resource_defects and must_recover:
            # A resource that only might fail keeps the verdict, but becomes a condition of the recovery.
            first = resource_defects[0]
            condition = Text("the finding {name} does no harm", name=first.rule)
            if first.defect.setting:
                condition = Text("{setting} does no harm", setting=first.defect.setting)
            return replace(verdict, conditions=(*verdict.conditions, condition))
        return verdict


def _as_causes(rejections: Sequence[RuleRejection]) -> tuple[Suspect, ...]:
    """Convert rejections into the causes of a verdict, each with the id of its rule."""
    return tuple(Suspect("rule", rejection.message, edits=(), id=rejection.rule) for rejection in rejections)
