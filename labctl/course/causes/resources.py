"""Selects the parts of the lab's diagnosis that explain a failed check.

An exercise that asks the student to find a fault gets none. An exam gets only the cluster's failed actions.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import cached_property

from labctl.base.paths import lab_paths
from labctl.base.text import Joined, Text
from labctl.course.causes.evidence import FailedCheck
from labctl.course.causes.shown import ClusterReport, with_message, with_reports
from labctl.course.causes.vocabulary import Vocabulary
from labctl.course.causes.words import words
from labctl.course.causes.work import StudentWork
from labctl.course.checks import intact
from labctl.course.checks.fact_checks import ExerciseFacts, PointResult
from labctl.course.checks.observe import gather_facts
from labctl.course.environment import ExerciseEnv
from labctl.diagnose import intent
from labctl.diagnose.checks.failed_actions import FailedOperation, failed_operations
from labctl.diagnose.checks.obstacles import Diagnoses
from labctl.diagnose.checks.resource_state import active_nodes_of, find_instances, names_of
from labctl.diagnose.checks.resources import LeftOverConstraint, left_over
from labctl.diagnose.checks.resources_running import describe_gap
from labctl.diagnose.checks.result import in_node
from labctl.diagnose.checks.roster import Roster, rosters
from labctl.diagnose.diagnosis import Diagnostician
from labctl.pacemaker.cib.policy import ClusterPolicy
from labctl.pacemaker.cib.settings import CONSTRAINT_TAGS
from labctl.pacemaker.status import ClusterView

MAX_CAUSES = 2
ADDRESS_OR_PATH = re.compile(r"\d+\.\d+\.\d+\.\d+$|/.")
SHOW_CONSTRAINTS = ("pcs", "constraint", "config", "--full")


class CauseFinder:
    """Finds the cluster's reports for failed checks, in one observation of the lab.

    It asks the nodes only for what a failed check needs. With `fresh`, it uses no cached diagnosis.
    """

    def __init__(
        self,
        env: ExerciseEnv,
        observed: ExerciseFacts,
        *,
        fresh: bool = True,
        work: StudentWork | None = None,
    ) -> None:
        self._env, self._observed, self._is_fresh = env, observed, fresh
        self._work = work or StudentWork()
        self._diagnoses_by_cluster: dict[str, Diagnoses] = {}
        self._reason_by_resource_and_node: dict[tuple[str, str], str] = {}
        self._is_exam = lab_paths(env.lab.name).exam.exists()

    @classmethod
    def now(cls, env: ExerciseEnv) -> CauseFinder:
        """Observe the lab again, for a proof that has changed it since the last observation."""
        facts = gather_facts(env, env.node_names)
        return cls(env, ExerciseFacts(env.lab, tuple(env.node_names), facts, env.units))

    def explain(self, outcome: PointResult) -> PointResult:
        """Add the failed actions of stopped resources to a result that shows only a symptom."""
        if not (outcome.failed and outcome.is_symptom):
            return outcome
        return with_reports(outcome, self._of_down_resources[:MAX_CAUSES], self._env.lab.name)

    def with_advice(self, outcome: PointResult) -> PointResult:
        """Add the commands that clear the failed actions and the bans that a result's findings name."""
        if not outcome.failed or self._is_exam:
            return outcome
        findings = "\n".join(outcome.found)
        advice: list[str] = []
        for roster, view in self._clusters:
            advice += [
                Text("after the repair, run `{command}`", command=" ".join(operation.cleanup))
                for operation in failed_operations(view)
                if operation.text in findings and operation.needs_repair
            ]
            advice += [
                Text("`{command}` removes the ban", command=" ".join(ban.repair))
                for ban in self._new_bans(roster)
                if ban.text in findings
            ]
        if not advice:
            return outcome
        return with_message(replace(outcome, advice=Joined("; ", dict.fromkeys(advice))))

    def of_failure(
        self, failure: FailedCheck, vocabulary: Vocabulary, *, thorough: bool
    ) -> list[ClusterReport]:
        """Report why the resources that a failed check depends on are stopped or misplaced.

        thorough: also ask the scheduler about a resource that runs, but on another node.
        """
        check = failure.check
        if not check.depends_on_resources:
            return []
        mentioned = vocabulary.check_words[check.id] | failure.found_words
        causes: list[ClusterReport] = []
        for roster, view in self._clusters:
            needed = self._resources_named(roster, view, mentioned)
            stopped = [resource for resource in needed if not active_nodes_of(view, resource)]
            # A failed action that keeps a resource down is the best explanation, so nothing else is reported.
            if (stopped or failure.is_symptom) and self._of_down_resources:
                return self._of_down_resources[:MAX_CAUSES]
            if check.judges_live_configuration:
                causes += self._of_stopped(roster, view, stopped)
            for resource, nodes in self._expected_places(roster, view, failure, vocabulary).items():
                causes += self._of_misplaced(roster, view, resource, nodes, thorough=thorough)
        if check.needs_movable_resources and intact.has_stranded_resource(self._observed):
            causes += self.bans()
        return [cause for cause in causes if not self._is_prepared(cause)][:MAX_CAUSES]

    def failures(self, *, only_down: bool = False) -> list[ClusterReport]:
        """Report the failed actions, each with the line that its agent or service has logged.

        only_down: only those that keep a resource down. Without quorum, it is down for that reason instead.
        """
        causes: list[ClusterReport] = []
        for roster, view in self._clusters:
            operations = failed_operations(view)
            if only_down:
                operations = [operation for operation in operations if operation.is_down and view.quorate]
            if operations and not self._is_exam:
                operations = self._diagnostician(roster).with_causes(operations)
            causes += map(_report_of, operations)
        return causes

    def bans(self) -> list[ClusterReport]:
        """Report the bans that `pcs resource ban` or `move` has left."""
        return [cause for roster, _ in self._clusters for cause in self._bans(roster)]

    @cached_property
    def _clusters(self) -> list[tuple[Roster, ClusterView]]:
        clusters = () if is_concealed(self._env) else rosters(self._observed.lab, self._observed.facts)
        return [(roster, roster.view) for roster in clusters if roster.view]

    @cached_property
    def _of_down_resources(self) -> list[ClusterReport]:
        return self.failures(only_down=True)

    def _diagnostician(self, roster: Roster) -> Diagnostician:
        return Diagnostician(self._env.engine, roster, self._observed.facts, fresh=self._is_fresh)

    def _bans(
        self, roster: Roster, resources: Collection[str] = (), nodes: Collection[str] = ()
    ) -> Iterator[ClusterReport]:
        """Report the student's bans: all of them, or those of these resources from these machines."""
        for ban in self._new_bans(roster):
            machines = {roster.machine_of(node) for node in ban.nodes}
            if not resources or (ban.resource in resources and not machines.isdisjoint(nodes)):
                yield ClusterReport([ban.text], in_node(roster.reference or "", *SHOW_CONSTRAINTS))

    def _new_bans(self, roster: Roster) -> list[LeftOverConstraint]:
        """Return the bans that the student's commands have left. An exam reveals none."""
        if self._is_exam or not roster.reference:
            return []
        policy = self._observed.facts_by_responding_node[roster.reference].configuration or ClusterPolicy()
        new_rules = tuple(rule for rule in policy.locations if rule.id not in self._prepared_names)
        return [rule for rule in left_over(replace(policy, locations=new_rules)) if rule.kind == "ban"]

    @cached_property
    def _prepared_names(self) -> set[str]:
        """The constraints and properties from the preparation. Naming one would give its task away."""
        unchanged = set(self._work.cib).intersection(self._work.cib_at_start or ())
        changed = {setting.owner for setting in self._work.new_settings}
        constraints = {setting.owner for setting in unchanged if setting.tag in CONSTRAINT_TAGS} - changed
        properties = {setting.name for setting in unchanged if setting.tag == "crm_config"} - {"id"}
        return constraints | properties

    def _is_prepared(self, cause: ClusterReport) -> bool:
        return not self._prepared_names.isdisjoint(words(*cause.clauses))

    def _resources_named(self, roster: Roster, view: ClusterView, names: Collection[str]) -> list[str]:
        """Return the primitives that the words name by an id, by their agent, or by an address or path."""
        by_value = {
            setting.owner
            for setting in self._work.cib
            if setting.value in names and ADDRESS_OR_PATH.match(setting.value)
        }
        named = []
        for resource in view.resources:
            agent_type = resource.agent.rpartition(":")[2]
            aliases = (*names_of(resource), agent_type)
            primitive = aliases[0]
            if not resource.fences and (primitive in by_value or any(alias in names for alias in aliases)):
                named.append(primitive)
        is_exercise_cluster = roster.reference in self._observed.nodes
        return list(dict.fromkeys(named)) if is_exercise_cluster else []

    def _expected_places(
        self, roster: Roster, view: ClusterView, failure: FailedCheck, vocabulary: Vocabulary
    ) -> dict[str, list[str]]:
        """Return, by primitive, the nodes on which a check requires it to be able to run."""
        check = failure.check
        places = {}
        for name, nodes in check.expected_places.items():
            for resource in self._resources_named(roster, view, {self._env.fill(name, shell=False)}):
                places[resource] = [node for node in nodes if node in self._observed.nodes]
        if check.point_names_place:
            point = vocabulary.point_words(check)
            nodes = [node for node in self._observed.nodes if node in point]
            resources = self._resources_named(roster, view, point)
            # If the check runs on the named node, that is its client, and not the resource's place.
            if len(nodes) == len(resources) == 1 and check.on != tuple(nodes):
                places[resources[0]] = nodes
        return places

    def _of_misplaced(
        self, roster: Roster, view: ClusterView, primitive: str, nodes: Sequence[str], *, thorough: bool
    ) -> list[ClusterReport]:
        """Report why a running resource is not on the machines where a check expects it.

        thorough: if no ban explains it, also ask the scheduler, which is slow.
        """
        running_on = active_nodes_of(view, primitive)
        if not running_on or not nodes:
            return []
        if bans := list(self._bans(roster, names_of(find_instances(view, primitive)[0]), nodes)):
            return bans
        members = [node.name for node in view.nodes if roster.machine_of(node.name) in nodes]
        # Before the student has changed a setting or caused a failure, the reason would give the task away.
        has_begun = bool(self._work.new_settings or view.counts)
        if not thorough or not has_begun or len(members) != 1 or members[0] in running_on:
            return []
        member = members[0]
        if (primitive, member) not in self._reason_by_resource_and_node:
            self._reason_by_resource_and_node[primitive, member] = self._diagnostician(roster).absence(
                primitive, member
            )
        reason = self._reason_by_resource_and_node[primitive, member]
        text = Text(
            "{resource} does not run on {node}: {reason}", resource=primitive, node=nodes[0], reason=reason
        )
        return [ClusterReport([text])] if reason else []

    def _of_stopped(
        self, roster: Roster, view: ClusterView, primitives: list[str]
    ) -> Iterator[ClusterReport]:
        """Report why these resources are stopped: they are disabled, or the scheduler cannot place them."""
        instances = [instance for name in primitives for instance in find_instances(view, name)]
        if tops := [instance.top for instance in instances if instance.disabled]:
            disabled = dict.fromkeys(
                part.id for top in tops for part in find_instances(view, top) if part.disabled
            )
            yield ClusterReport(
                [Text("{name} is disabled (target-role=Stopped)", name=name) for name in disabled]
            )
            return
        diagnostician = self._diagnostician(roster)
        # A gap is a resource that lacks running instances.
        gaps = [gap for gap in diagnostician.gaps() if not set(gap.names).isdisjoint(primitives)]
        if gaps and roster.name not in self._diagnoses_by_cluster:
            self._diagnoses_by_cluster[roster.name] = diagnostician.placements(
                intent.load(lab_paths(self._env.lab.name))
            )
        for gap in gaps:
            diagnosis = self._diagnoses_by_cluster[roster.name].get(gap.key)
            codes = {reason.code for reason in diagnosis.reasons} if diagnosis else set()
            if diagnosis and codes - {"busy"}:  # a cluster that is still at work is no cause
                is_constrained = bool(codes & {"ban", "constraint"})
                command = in_node(roster.reference or "", *SHOW_CONSTRAINTS) if is_constrained else ""
                yield ClusterReport([describe_gap(view, gap, diagnosis)], command)


def _report_of(operation: FailedOperation) -> ClusterReport:
    if operation.cause is None or not operation.cause.text:
        return ClusterReport([operation.text], operation.cause.command if operation.cause else "")
    return ClusterReport([operation.text, operation.cause.text], operation.cause.command)


def is_concealed(env: ExerciseEnv) -> bool:
    return lab_paths(env.lab.name).concealed.exists()
