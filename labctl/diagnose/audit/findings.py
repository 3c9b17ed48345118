"""Groups the weaknesses of a cluster into one finding for each cause."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from labctl.base.text import Text, listed
from labctl.diagnose.audit import advice, remedies
from labctl.diagnose.audit.comparison import Direction
from labctl.diagnose.audit.root_causes import CauseKey, cause_key, root_causes
from labctl.diagnose.audit.rules.rule import LISTED_VALUES, RuleBreach
from labctl.diagnose.audit.rules.stopped import STOPPED
from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import Failures
from labctl.diagnose.audit.verdicts import ScenarioVerdict, ServiceVerdict
from labctl.diagnose.audit.waivers import Waiver
from labctl.diagnose.audit.weaknesses import AT_RISK, DOWN, EVEN_SPLIT, SEVERITIES, UNCERTAIN, Weakness
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.changes import CibChange

OTHER_RULES = "other rules"
ORDER_OF_IDS = (STOPPED, AT_RISK, DOWN, OTHER_RULES, EVEN_SPLIT, UNCERTAIN)  # within one severity


@dataclass(eq=False)
class CauseGroup:
    """One finding: the weaknesses that have the same cause.

    baseline: of the cluster that has the weaknesses.
    change: with --against, whether they are new or gone.
    waived: the reason of their waiver.
    part_of: a worse finding with the same cause.
    """

    baseline: Baseline
    weaknesses: list[Weakness] = field(default_factory=list)
    change: Direction | None = None
    waived: str | None = None
    part_of: CauseGroup | None = None

    @property
    def first(self) -> Weakness:
        """The weakness that gives the finding its id and severity."""
        return self.weaknesses[0]

    @property
    def is_open(self) -> bool:
        """Whether it counts: it is neither waived nor gone."""
        return self.waived is None and self.change != "better"

    @property
    def lowers_verdict(self) -> bool:
        """Whether it is why a service is stopped, or may not survive a single failure."""
        for weakness in self.weaknesses:
            if weakness.id == STOPPED or (weakness.breach and weakness.breach.defect):
                return True
            if weakness.scenario and not weakness.scenario.is_pair and weakness.id != EVEN_SPLIT:
                return True
        return False

    @property
    def subjects(self) -> list[str]:
        """The names that the finding is about, each once."""
        names = [weakness.subject for weakness in self.weaknesses if weakness.id == self.first.id]
        return [name for name in dict.fromkeys(names) if name]

    @property
    def breaches(self) -> list[RuleBreach]:
        """The breaches of a rule among its weaknesses."""
        return [weakness.breach for weakness in self.weaknesses if weakness.breach]

    @property
    def scenarios(self) -> list[ScenarioVerdict]:
        """The scenarios that show its weaknesses, each once."""
        by_key = {weakness.failure: weakness.scenario for weakness in self.weaknesses if weakness.scenario}
        return list(by_key.values())

    @property
    def example(self) -> Failures:
        """The failures that reproduce it; empty for most rules."""
        if scenarios := self.scenarios:
            return scenarios[0].failures
        for breach in self.breaches:
            if breach.failures:
                return breach.failures
        return ()

    @property
    def causes(self) -> list[Suspect]:
        """The root causes of all its weaknesses."""
        causes: list[Suspect] = []
        for weakness in self.weaknesses:
            causes += root_causes(self.baseline, weakness)
        return causes

    @property
    def changes(self) -> tuple[CibChange, ...]:
        """The changes that may fix it. They remain to be proven."""
        changes: list[CibChange] = []
        if self.first.breach:
            for breach in self.breaches:
                changes += breach.changes
        else:
            distinct_causes = {(cause_key(cause), cause.resources): cause for cause in self.causes}
            for cause in distinct_causes.values():
                changes += remedies.of_cause(self.baseline, cause)
        return tuple(dict.fromkeys(changes))

    @property
    def advice(self) -> str:
        """What the user can do about it, in words."""
        first, causes = self.first, self.causes
        if first.breach:
            return first.breach.advice
        if first.design == "confined":
            return Text("If that is not intended, allow another node that can really run the service.")
        if first.design == "auxiliary":
            return Text(
                "This follows from the design. Repair the failure soon, because the redundancy is gone."
            )
        has_failure = first.verdict and any(cause.code == "failed" for cause in first.verdict.causes)
        if has_failure and not causes:  # the injected failure alone keeps the service down
            if device := self._failed_device_in_group():
                return Text("Take the fence device {device} out of the group.", device=device)
            if all(failure.kind == "fence-device" for failure in self.example):
                return Text("Check whether the service really has to depend on the fence device.")
            return Text("Unless an operator is meant to decide, remove the operation's on-fail.")
        return advice.for_causes(causes)

    def _failed_device_in_group(self) -> str:
        """Return the fence device that fails in the first scenario, if it shares a group with its service."""
        for failure in self.example:
            is_device = failure.target in self.baseline.fencer.devices
            if is_device and self.baseline.cluster.top(failure.target) == self.first.subject:
                return failure.target
        return ""

    @property
    def message(self) -> str:
        """The sentence that states the finding. Of several scenarios, it describes the first."""
        first = self.first
        if first.scenario and first.verdict:
            return self._scenario_message(first.scenario, first.verdict)
        message = self.breaches[0].message
        for placeholder in LISTED_VALUES:
            names = dict.fromkeys(_value_in(breach.message, placeholder) for breach in self.breaches)
            message = _with_value(message, placeholder, listed(list(names)))
        return message

    def _scenario_message(self, scenario: ScenarioVerdict, verdict: ServiceVerdict) -> Text:
        """Say what the first scenario does to the services of this finding, and why."""
        finding_id = self.first.id
        services = [weakness.subject for weakness in self.weaknesses if weakness.scenario is scenario]
        causes = root_causes(self.baseline, self.first)
        if finding_id == UNCERTAIN or not causes:  # then the injected failure is part of the explanation
            causes = verdict.causes
        values = {
            "failure": advice.description(self.baseline, scenario.failures),
            "names": listed(services),
            "cause": advice.clauses(causes),
        }
        if finding_id == AT_RISK:
            return Text("If {failure}, {names} can be active on both sides: {cause}.", **values)
        if finding_id == UNCERTAIN:
            return Text("If {failure}, the outcome for {names} is uncertain: {cause}.", **values)
        if finding_id == EVEN_SPLIT:
            return Text("If {failure}, neither half has quorum, and both stop {names}.", **values)
        if len(services) > 1:
            return Text("If {failure}, {names} stay down: {cause}.", **values)
        return Text("If {failure}, {names} stays down: {cause}.", **values)


def grouped(
    reported: Iterable[tuple[Direction | None, Weakness]],
    old: Baseline,
    new: Baseline,
    waivers: Sequence[Waiver],
) -> list[CauseGroup]:
    """Group weaknesses into findings, the worst first.

    Waivers apply before the grouping, so one can cover a part of a finding.
    """
    groups: dict[Hashable, CauseGroup] = {}
    for change, weakness in reported:
        baseline = old if change == "better" else new
        waived = next((waiver.reason for waiver in waivers if waiver.covers(weakness)), None)
        key = (change, waived, weakness.id, weakness.severity, _identity(baseline, weakness))
        if key not in groups:
            groups[key] = CauseGroup(baseline, change=change, waived=waived)
        groups[key].weaknesses.append(weakness)
    return _connected(sorted(groups.values(), key=_rank))


def _connected(groups: Sequence[CauseGroup]) -> list[CauseGroup]:
    """Make each group part of an earlier one that has the same causes, and return the findings.

    An uncertain outcome that a rule or the design explains is no finding by itself; it joins that finding.
    """
    cause_keys = {group: {cause_key(cause) for cause in group.causes} for group in groups}
    findings: list[CauseGroup] = []
    for group in groups:
        leader = _leader(group, findings, cause_keys)
        if leader and group.first.id == UNCERTAIN and (leader.first.breach or group.first.design):
            leader.weaknesses += group.weaknesses
            continue
        # Parts are not nested. A stopped service, or a second finding of the same id, stands by itself.
        if leader and not leader.part_of and group.first.id not in (STOPPED, leader.first.id):
            group.part_of = leader
        findings.append(group)
    return findings


def _leader(
    group: CauseGroup, earlier: Sequence[CauseGroup], cause_keys: Mapping[CauseGroup, set[CauseKey]]
) -> CauseGroup | None:
    """Return the first of the earlier findings that has the causes of this group, if there is one."""
    causes = cause_keys[group]
    if not causes:
        return None
    for other in earlier:
        if other.change != group.change or other.waived != group.waived:
            continue
        if group.first.design and group.first.design == other.first.design:
            return other
        # A rule adds nothing to a scenario that shows its consequence, even if that has further causes.
        if causes == cause_keys[other] or (group.first.breach and causes < cause_keys[other]):
            return other
    return None


def _rank(group: CauseGroup) -> tuple[int, ...]:
    """Return the sort key of a finding, by which the open and worst ones come first."""
    first = group.first
    is_gone, is_waived = group.change == "better", group.waived is not None
    needs_two_failures = bool(first.scenario and first.scenario.is_pair)
    defect = first.breach.defect if first.breach else None
    if defect and defect.kind == "resource" and defect.is_certain:  # as bad as a service that is stopped
        position_of_id = ORDER_OF_IDS.index(STOPPED)
    else:
        position_of_id = ORDER_OF_IDS.index(first.id if first.id in ORDER_OF_IDS else OTHER_RULES)
    severity = SEVERITIES.index(first.severity)
    return is_gone, is_waived, severity, needs_two_failures, position_of_id, -len(group.subjects)


def _identity(baseline: Baseline, weakness: Weakness) -> Hashable:
    """Return a value that is equal for the weaknesses of one id that belong in the same finding."""
    if breach := weakness.breach:
        message = breach.message
        for placeholder in LISTED_VALUES:
            message = _with_value(message, placeholder, "")
        return str(message), breach.advice, bool(breach.changes)
    failures = weakness.scenario.failures if weakness.scenario else ()
    if weakness.id == EVEN_SPLIT or weakness.design:  # their causes do not tell them apart
        return len(failures), weakness.design
    if causes := root_causes(baseline, weakness):
        return len(failures), frozenset(cause_key(cause) for cause in causes)
    # The injected failures are the only cause, so their kinds decide.
    return len(failures), tuple(failure.kind for failure in failures)


def _value_in(message: str, placeholder: str) -> str:
    """Return the value of a placeholder in a message; empty if it has none."""
    if type(message) is Text:  # its subclasses have no values
        return str(message.values.get(placeholder, ""))
    return ""


def _with_value(message: str, placeholder: str, value: str) -> str:
    """Return a message with another value for a placeholder, if it has that."""
    if isinstance(message, Text) and _value_in(message, placeholder):
        return message.with_values(**{placeholder: value})
    return message
