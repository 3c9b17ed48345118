"""Turns the verdicts and weaknesses of an audit into its result."""

from __future__ import annotations

import shlex
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from xml.etree import ElementTree as ET

from labctl.api.audits.audit_result import Audit, AuditFinding, FindingFailure, ServiceSummary
from labctl.api.audits.audit_services import ServiceVerdicts, scenario_result
from labctl.base.not_judged import NotJudged
from labctl.base.paths import for_lab
from labctl.base.text import Joined, Text, listed
from labctl.diagnose.audit import advice
from labctl.diagnose.audit.assumptions import assumptions
from labctl.diagnose.audit.comparison import Direction, changes
from labctl.diagnose.audit.findings import CauseGroup, group_into_findings
from labctl.diagnose.audit.proofs import FixProof
from labctl.diagnose.audit.reproduce import FaultLab
from labctl.diagnose.audit.rules.stopped import STOPPED
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.failures import Failures
from labctl.diagnose.audit.unknown_names import unknown_name_notes
from labctl.diagnose.audit.verdicts import SURVIVED, ScenarioVerdict
from labctl.diagnose.audit.waivers import Waiver
from labctl.diagnose.audit.weaknesses import Weakness, weaknesses
from labctl.diagnose.checks.result import in_node
from labctl.image.sandbox import version
from labctl.pacemaker.cib.changes import CibChange
from labctl.pacemaker.cibfile.fragment import FragmentAssumptions
from labctl.pacemaker.cibfile.line_report import CORRECT_LINES


@dataclass(frozen=True)
class AuditInput:
    """A cluster as it was read from a file or a lab.

    name: of the file or lab.
    fault_lab: None if no lab can reproduce its failures.
    machine: in a lab, the node that runs the commands of fixes.
    is_crmsh: the file has crmsh's syntax.
    assumed: what a fragment is completed with.
    lacks_node_attributes: the file's format cannot show them.
    left_out: a message for each part of the file that was not applied, although it may change the cluster.
    """

    name: str
    cib: ET.Element
    corosync_conf: str
    fault_lab: FaultLab | None
    notes: Sequence[str] = ()
    machine: str = ""
    is_crmsh: bool = False
    assumed: FragmentAssumptions = field(default_factory=FragmentAssumptions)
    lacks_node_attributes: bool = False
    left_out: Sequence[str] = ()

    def command(self, change: CibChange) -> str:
        """Return the command line that makes a change: on a node of the lab, or in the file's syntax."""
        words = change.command(crmsh=self.is_crmsh)
        if self.machine:
            return for_lab(self.name, in_node(self.machine, *words))
        return shlex.join(words)


class AuditSummary:
    """Collects the findings of examined clusters, and builds the result. Raises LabError.

    sources, runs, plans: the last is the audited cluster's, and the one before it that of --against.
    scheduler_version: of the Pacemaker that has made the predictions.
    """

    def __init__(
        self,
        sources: Sequence[AuditInput],
        runs: Sequence[AuditRun],
        plans: Sequence[Sequence[Failures]],
        waivers: Sequence[Waiver],
        scheduler_version: str,
    ) -> None:
        """Collect the weaknesses of the audited cluster, and group them into findings.

        sources, runs, plans: the input, the audit and the planned scenarios of each cluster. The last entry
        is for the audited cluster. With --against, it is preceded by one for the cluster to compare with.
        """
        # Threads have added the verdicts in any order, so restore the planned one.
        for run, plan in zip(runs, plans, strict=True):
            run.verdicts = {failures: run.verdicts[failures] for failures in plan if failures in run.verdicts}
        self._source = sources[-1]
        self._run = runs[-1]
        self._old = runs[0]  # the same as self._run without --against
        self._against = sources[0].name if len(sources) > 1 else None
        self._left_out = _left_out(sources)
        self._waivers = waivers
        self._scheduler_version = scheduler_version
        self._planned = sum(len(plan) for plan in plans)
        self._examined = sum(len(run.verdicts) for run in runs)
        self._is_complete = self._examined == self._planned
        self._weaknesses = list(weaknesses(self._run))
        self._services = ServiceVerdicts(
            self._run, self._weaknesses, is_input_whole=not self._source.left_out
        )
        # With --against, only the weaknesses that differ between the clusters are reported, each marked as
        # "worse" or "better". Otherwise all are reported, without such a direction.
        self._reported: list[tuple[Direction | None, Weakness]]
        if self._against:
            self._reported = list(changes(self._old, self._run, is_complete=self._is_complete))
        else:
            self._reported = [(None, weakness) for weakness in self._weaknesses]
        self.findings = group_into_findings(self._reported, self._old.baseline, self._run.baseline, waivers)

    def result(self, proofs: Mapping[CauseGroup, FixProof], *, interrupted: bool) -> Audit:
        """Build the audit's result, with the commands of the fixes that these proofs accept."""
        run = self._run
        source = self._source
        is_lab = bool(source.machine)  # a file has no machine to run commands on
        verdicts = self._services.summaries()
        return Audit(
            lab=source.name if is_lab else "",
            file="" if is_lab else source.name,
            against=self._against,
            interrupted=interrupted,
            planned=self._planned,
            examined=self._examined,
            # The most important notes come first, because the terminal shows only two.
            assumptions=[
                *unknown_name_notes(run.baseline),
                *self._unused_waivers(),
                *self._version_note(),
                *self._assumptions(),
            ],
            scheduler=self._scheduler_version,
            not_judged=None if interrupted else self._not_judged(verdicts),
            services=[service.id for service in run.baseline.services],
            verdicts=verdicts,
            scenarios=[scenario_result(run.baseline, scenario) for scenario in self._listed_scenarios()],
            findings=[self._finding(group, proofs) for group in self.findings],
        )

    def _listed_scenarios(self) -> list[ScenarioVerdict]:
        """Return the scenarios of the result, the worst first; with --against, only the changed ones."""
        scenarios = []
        for scenario in self._services.scenarios.values():
            if scenario.is_after_failover:  # it is only listed for the services that it harms
                harmed = tuple(verdict for verdict in scenario.services if verdict.outcome not in SURVIVED)
                if harmed:
                    scenarios.append(replace(scenario, services=harmed))
            elif scenario.is_pair:
                # A pair of failures has verdicts only for the harm that neither failure does alone.
                if scenario.services:
                    scenarios.append(scenario)
            else:
                scenarios.append(scenario)
        if self._against:
            changed_keys = {weakness.failure for _, weakness in self._reported}
            scenarios = [scenario for scenario in scenarios if scenario.key in changed_keys]
        return sorted(scenarios, key=_worst_first)

    def _version_note(self) -> Iterator[str]:
        """Yield a note if the cluster runs another version of Pacemaker than the predictions have used."""
        running = self._run.baseline.cluster.properties.get("dc-version", "")
        if running and version(running)[:3] != version(self._scheduler_version)[:3]:
            yield Text(
                "The cluster runs Pacemaker {running}, which may decide differently from {scheduler}.",
                running=running.partition("-")[0],
                scheduler=self._scheduler_version,
            )

    def _assumptions(self) -> Iterator[str]:
        """Yield the assumptions about the audited cluster, then any further ones about that of --against."""
        notes = list(assumptions(self._run.baseline))
        yield from notes
        for note in assumptions(self._old.baseline):
            if note not in notes:
                yield Text("{path}: {note}", path=self._against, note=note)

    def _unused_waivers(self) -> Iterator[str]:
        """Yield a note for each waiver that matches no finding. An incomplete audit cannot tell."""
        if not self._is_complete:
            return
        # A comparison with --against can report further weaknesses, such as a service that the change stops.
        worse = [weakness for change, weakness in self._reported if change == "worse"]
        for waiver in self._waivers:
            if not any(waiver.covers(weakness) for weakness in (*self._weaknesses, *worse)):
                yield Text(
                    "A waiver of {name} matches no finding ({reason}).", name=waiver.id, reason=waiver.reason
                )

    def _not_judged(self, verdicts: Sequence[ServiceSummary]) -> NotJudged | None:
        """Say why the audit has no verdict on some service, or on any; None if it has judged all."""
        baseline = self._run.baseline
        # This is set if the input is a fragment, whose nodes or fence devices had to be assumed.
        incomplete = self._source.assumed.not_judged()
        # Lines that were skipped come first, because they may be why the input is incomplete.
        if self._left_out:
            sentences = [Text("Parts of the input were left out."), *self._left_out]
            if incomplete:
                sentences.append(incomplete.message)
            return NotJudged(code="audit.left_out", message=Joined(" ", sentences), fix=CORRECT_LINES)
        if incomplete:
            return incomplete
        if not baseline.members:
            message = Text("The cluster has no node that is online, so nothing was examined.")
            return NotJudged(code="audit.no_nodes", message=message, fix=Text("Add the nodes to the file."))
        if baseline.services and not self._run.verdicts:
            message = Text("The cluster can have none of the selected failures.")
            return NotJudged(
                code="audit.no_scenarios", message=message, fix=Text("Change --kind or --resource.")
            )
        if names := self._unexamined_services(verdicts):
            message = Text("These services could not be examined: {names}.", names=listed(names))
            fix = "" if baseline.has_status else advice.SUPPLY_STATUS
            return NotJudged(code="audit.not_examined", message=message, fix=fix)
        if names := self._hidden_attributes():
            message = Text(
                "Rules depend on node attributes that the input cannot show: {names}.", names=listed(names)
            )
            return NotJudged(code="audit.excerpt", message=message, fix=advice.SUPPLY_STATUS)
        has_error = any(group.is_open and group.first.severity == "error" for group in self.findings)
        if not baseline.services and not has_error:
            message = Text("No service runs, so nothing was examined.")
            return NotJudged(
                code="audit.no_services", message=message, fix=Text("Create or enable a resource.")
            )
        return None

    def _hidden_attributes(self) -> list[str]:
        """Return the node attributes that location rules read, but whose values the audit cannot know.

        A value is unknown if the input's format has no node attributes, and an unknown agent may set it.
        """
        if not self._source.lacks_node_attributes:
            return []
        baseline = self._run.baseline
        location_constraints = baseline.suspects.locations
        return baseline.unknown_attributes(location_constraints)

    def _unexamined_services(self, verdicts: Sequence[ServiceSummary]) -> list[str]:
        """Return the services that are not judged, unless a waiver of resource.stopped accepts that."""
        waived_services = set()
        for weakness in self._weaknesses:
            if weakness.id == STOPPED and any(waiver.covers(weakness) for waiver in self._waivers):
                waived_services.add(weakness.subject)
        unexamined = [service.id for service in verdicts if service.verdict == "not-judged"]
        unexamined += [service.id for service in self._run.stopped if service.kind == "uncertain"]
        return [name for name in unexamined if name not in waived_services]

    def _finding(self, group: CauseGroup, proofs: Mapping[CauseGroup, FixProof]) -> AuditFinding:
        """Convert a group of weaknesses into a finding of the result."""
        first = group.first  # this weakness gives the finding its id and severity
        commands = self._commands(group, proofs)
        full_advice = _advice(group, proofs.get(group))
        return AuditFinding(
            id=first.id,
            severity=first.severity,
            message=group.message,
            subjects=group.subjects,
            failure=first.failure,
            failures=[_finding_failure(group, scenario) for scenario in group.scenarios],
            fix=" && ".join(commands) if commands else full_advice,
            advice=full_advice,
            commands=commands,
            lowers_verdict=group.lowers_verdict,
            part_of=self._index_of_leader(group, proofs),
            reproduce=self._reproduction(group),
            source=first.source,
            waived=group.waived,
            change=group.change,
        )

    def _commands(self, group: CauseGroup, proofs: Mapping[CauseGroup, FixProof]) -> list[str]:
        """Return the commands of a finding's fix; none unless that is proven."""
        if group not in proofs or proofs[group].objection:
            return []
        return [self._source.command(change) for change in group.changes]

    def _index_of_leader(self, group: CauseGroup, proofs: Mapping[CauseGroup, FixProof]) -> int | None:
        """Return the index of the leader of the finding `group`, or None if it is shown on its own.

        The leader is a worse finding with the same cause, under which this finding is shown.
        """
        leader = group.part_of
        if leader is None:
            return None
        # Only the leader's commands are shown, so a finding with further ones must stand alone.
        further_commands = set(self._commands(group, proofs)) - set(self._commands(leader, proofs))
        return None if further_commands else self.findings.index(leader)

    def _reproduction(self, group: CauseGroup) -> list[str]:
        """Return the commands that reproduce a finding; none if it is gone, or no lab can show it."""
        fault_lab = self._source.fault_lab
        if fault_lab is None or not group.example or group.change == "better":
            return []
        return fault_lab.commands(group.baseline, group.example)


def _left_out(sources: Sequence[AuditInput]) -> list[str]:
    """Return a message for each part of the inputs that was skipped when they were read.

    The last source is the audited one. The messages for an earlier one (--against) begin with its name.
    """
    *old_sources, source = sources
    messages = list(source.left_out)
    for old in old_sources:
        messages += [Text("{path}: {note}", path=old.name, note=message) for message in old.left_out]
    return messages


def _advice(group: CauseGroup, proof: FixProof | None) -> str:
    """Return a finding's advice, and what the proof of its fix has shown."""
    is_resolved = group.change == "better"
    sentences = [] if is_resolved else [group.advice]
    if proof and proof.objection:  # the reason why the fix was rejected
        sentences += [Text("The audit tried this on a copy."), proof.objection]
    if proof and proof.interrupts:
        sentences.append(Text("Applying it restarts or moves {names}.", names=listed(proof.interrupts)))
    if proof and proof.fenced_along:
        sentences.append(
            Text(
                "A failure that gets a node fenced then also interrupts {names}.",
                names=listed(proof.fenced_along),
            )
        )
    return Joined(" ", sentences)


def _finding_failure(group: CauseGroup, scenario: ScenarioVerdict) -> FindingFailure:
    """Describe one scenario of a finding, with the services that it harms."""
    key = scenario.key
    return FindingFailure(
        key=key,
        description=advice.description(group.baseline, scenario.failures),
        subjects=[weakness.subject for weakness in group.weaknesses if weakness.failure == key],
    )


def _worst_first(scenario: ScenarioVerdict) -> tuple[int, ...]:
    """Return the sort key that puts the most harmful scenarios first.

    Among the harmful ones, a pair of failures comes later because it is unlikely, and an even split because
    it stops the services safely.
    """
    counts = Counter(verdict.outcome for verdict in scenario.services)
    is_harmful = counts["at-risk"] + counts["down"] > 0
    return (
        not is_harmful,
        scenario.is_pair,
        is_harmful and scenario.is_even_split,
        scenario.is_after_failover,
        -counts["at-risk"],
        -counts["down"],
        -counts["uncertain"],
        -counts["recovers"],
    )
