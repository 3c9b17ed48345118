"""Selects the parts of the lab's diagnosis that explain a failed check.

An exercise that asks the student to find a fault gets none. An exam gets only the cluster's failed actions.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from typing import NamedTuple

from labctl.base.paths import for_lab, lab_paths
from labctl.base.text import Text
from labctl.course.causes.evidence import FailedCheck
from labctl.course.causes.vocabulary import Vocabulary
from labctl.course.causes.words import words
from labctl.course.causes.work import StudentWork
from labctl.course.checks import intact
from labctl.course.checks.fact_checks import ExerciseFacts, PointResult, expected_and_found
from labctl.course.checks.observe import gather_facts
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import CommandCheck, IntactCheck, SchedulerCheck
from labctl.diagnose import intent
from labctl.diagnose.checks.failed_actions import failed_operations
from labctl.diagnose.checks.obstacles import Diagnoses
from labctl.diagnose.checks.resource_state import find, names_of, where
from labctl.diagnose.checks.resources import left_over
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


class ShownCause(NamedTuple):
    """command: shows the cause on a node; may be empty."""

    clauses: Sequence[str]
    command: str = ""


class CauseFinder:
    """The causes in one observation of the lab. It asks the nodes only for what a failed check needs."""

    def __init__(
        self,
        env: ExerciseEnv,
        observed: ExerciseFacts,
        *,
        fresh: bool = True,
        work: StudentWork | None = None,
    ) -> None:
        """fresh: see Diagnostician."""
        self._env, self._observed, self._is_fresh = env, observed, fresh
        self._work = work or StudentWork()
        self._placements: dict[str, Diagnoses] = {}
        self._absences: dict[tuple[str, str], str] = {}
        self._is_exam = lab_paths(env.lab.name).exam.exists()

    @classmethod
    def now(cls, env: ExerciseEnv) -> CauseFinder:
        """For a proof, which has changed the lab since its last observation."""
        facts = gather_facts(env, env.node_names)
        return cls(env, ExerciseFacts(env.lab, tuple(env.node_names), facts, env.units))

    def explain(self, outcome: PointResult) -> PointResult:
        """Put the failed actions of stopped resources before the findings of a symptom."""
        if not (outcome.failed and outcome.is_symptom):
            return outcome
        return with_causes(outcome, self._of_down_resources[:MAX_CAUSES], self._env.lab.name)

    def of_failure(self, failure: FailedCheck, vocabulary: Vocabulary, *, thorough: bool) -> list[ShownCause]:
        """Why the resources that a failed check depends on are stopped or misplaced.

        thorough: also ask the scheduler about a resource that runs, but on another node.
        """
        check = failure.check
        if not check.depends_on_resources:
            return []
        mentioned = vocabulary.check_words[check.id] | failure.found_words
        causes: list[ShownCause] = []
        for roster, view in self._clusters:
            needed = self._resources_named(roster, view, mentioned)
            stopped = [resource for resource in needed if not where(view, resource)]
            if (stopped or failure.is_symptom) and self._of_down_resources:
                return self._of_down_resources[:MAX_CAUSES]
            if not (isinstance(check, SchedulerCheck) and check.forget):  # it judges another configuration
                causes += self._of_stopped(roster, view, stopped)
            for resource, nodes in self._expected_places(roster, view, failure, vocabulary).items():
                causes += self._of_misplaced(roster, view, resource, nodes, thorough=thorough)
        if isinstance(check, IntactCheck) and intact.has_stranded_resource(self._observed):
            causes += self.bans()
        return [cause for cause in causes if not self._is_prepared(cause)][:MAX_CAUSES]

    def failures(self, *, only_down: bool = False) -> list[ShownCause]:
        """The failed actions. Without quorum, resources are down for another reason."""
        causes = []
        for roster, view in self._clusters:
            operations = failed_operations(view)
            if only_down:
                operations = [operation for operation in operations if operation.is_down and view.quorate]
            if operations and not self._is_exam:
                operations = self._diagnostician(roster).with_causes(operations)
            for operation in operations:
                command = operation.cause.command if operation.cause else ""
                causes.append(ShownCause(operation.clauses, command))
        return causes

    def bans(self) -> list[ShownCause]:
        """The bans that `pcs resource ban` or `move` has left."""
        return [cause for roster, _ in self._clusters for cause in self._bans(roster)]

    @cached_property
    def _clusters(self) -> list[tuple[Roster, ClusterView]]:
        clusters = () if is_concealed(self._env) else rosters(self._observed.lab, self._observed.facts)
        return [(roster, roster.view) for roster in clusters if roster.view]

    @cached_property
    def _of_down_resources(self) -> list[ShownCause]:
        return self.failures(only_down=True)

    def _diagnostician(self, roster: Roster) -> Diagnostician:
        return Diagnostician(self._env.engine, roster, self._observed.facts, fresh=self._is_fresh)

    def _bans(
        self, roster: Roster, resources: Collection[str] = (), nodes: Collection[str] = ()
    ) -> Iterator[ShownCause]:
        """resources, nodes: only the bans of these, and from these machines."""
        if self._is_exam or not roster.reference:
            return
        policy = self._observed.answered[roster.reference].configuration or ClusterPolicy()
        new_bans = tuple(rule for rule in policy.locations if rule.id not in self._prepared_names)
        for constraint in left_over(replace(policy, locations=new_bans)):
            machines = {roster.machine_of(node) for node in constraint.nodes}
            is_wanted = not resources or (constraint.resource in resources and not machines.isdisjoint(nodes))
            if constraint.kind == "ban" and is_wanted:
                repair = Text("`{command}` removes the ban", command=" ".join(constraint.repair))
                yield ShownCause([constraint.text, repair], in_node(roster.reference, *SHOW_CONSTRAINTS))

    @cached_property
    def _prepared_names(self) -> set[str]:
        """The constraints and properties that are as the preparation left them. Finding them is a task."""
        unchanged = set(self._work.cib).intersection(self._work.cib_at_start or ())
        changed = {setting.owner for setting in self._work.new_settings}
        constraints = {setting.owner for setting in unchanged if setting.tag in CONSTRAINT_TAGS} - changed
        properties = {setting.name for setting in unchanged if setting.tag == "crm_config"} - {"id"}
        return constraints | properties

    def _is_prepared(self, cause: ShownCause) -> bool:
        return not self._prepared_names.isdisjoint(words(*cause.clauses))

    def _resources_named(self, roster: Roster, view: ClusterView, names: Collection[str]) -> list[str]:
        """The primitives that some words name by an id, their agent, or an address or path of theirs."""
        by_value = {
            setting.owner
            for setting in self._work.cib
            if setting.value in names and ADDRESS_OR_PATH.match(setting.value)
        }
        named = []
        for resource in view.resources:
            primitive, *_ = aliases = (*names_of(resource), resource.agent.rpartition(":")[2])
            if not resource.fences and (primitive in by_value or any(alias in names for alias in aliases)):
                named.append(primitive)
        return list(dict.fromkeys(named)) if roster.reference in self._observed.nodes else []

    def _expected_places(
        self, roster: Roster, view: ClusterView, failure: FailedCheck, vocabulary: Vocabulary
    ) -> dict[str, list[str]]:
        """By primitive, the nodes on which a check wants it to be able to run."""
        check = failure.check
        if isinstance(check, SchedulerCheck):
            places = {name: [node] for name, node in (*check.where.items(), *check.prefers.items())}
            places |= {name: list(nodes) for name, nodes in check.may.items()}
            return {
                resource: [node for node in nodes if node in self._observed.nodes]
                for name, nodes in places.items()
                for resource in self._resources_named(roster, view, {self._env.fill(name, shell=False)})
            }
        point = vocabulary.point_words(check)
        nodes = [node for node in self._observed.nodes if node in point]
        resources = self._resources_named(roster, view, point)
        is_unambiguous = isinstance(check, CommandCheck) and len(nodes) == len(resources) == 1
        return {resources[0]: nodes} if is_unambiguous and check.on != tuple(nodes) else {}

    def _of_misplaced(
        self, roster: Roster, view: ClusterView, primitive: str, nodes: Sequence[str], *, thorough: bool
    ) -> list[ShownCause]:
        running_on = where(view, primitive)
        if not running_on or not nodes:
            return []
        if bans := list(self._bans(roster, names_of(find(view, primitive)[0]), nodes)):
            return bans
        members = [node.name for node in view.nodes if roster.machine_of(node.name) in nodes]
        has_changed = bool(self._work.new_settings or view.counts)
        if not (thorough and has_changed and len(members) == 1) or members[0] in running_on:
            return []
        if (primitive, members[0]) not in self._absences:
            self._absences[primitive, members[0]] = self._diagnostician(roster).absence(primitive, members[0])
        reason = self._absences[primitive, members[0]]
        text = Text(
            "{resource} does not run on {node}: {reason}", resource=primitive, node=nodes[0], reason=reason
        )
        return [ShownCause([text])] if reason else []

    def _of_stopped(self, roster: Roster, view: ClusterView, primitives: list[str]) -> Iterator[ShownCause]:
        instances = [instance for name in primitives for instance in find(view, name)]
        if tops := [instance.top for instance in instances if instance.disabled]:
            disabled = dict.fromkeys(part.id for top in tops for part in find(view, top) if part.disabled)
            yield ShownCause(
                [Text("{name} is disabled (target-role=Stopped)", name=name) for name in disabled]
            )
            return
        diagnostician = self._diagnostician(roster)
        gaps = [gap for gap in diagnostician.gaps() if not set(gap.names).isdisjoint(primitives)]
        if gaps and roster.name not in self._placements:
            self._placements[roster.name] = diagnostician.placements(
                intent.load(lab_paths(self._env.lab.name))
            )
        for gap in gaps:
            diagnosis = self._placements[roster.name].get(gap.key)
            codes = {reason.code for reason in diagnosis.reasons} if diagnosis else set()
            if diagnosis and codes - {"busy"}:
                is_constrained = bool(codes & {"ban", "constraint"})
                command = in_node(roster.reference or "", *SHOW_CONSTRAINTS) if is_constrained else ""
                yield ShownCause([describe_gap(view, gap, diagnosis)], command)


def with_causes(outcome: PointResult, causes: Sequence[ShownCause], lab: str) -> PointResult:
    """Put causes before a result's findings, and suggest the first command that shows one."""
    clauses = [clause for clause in clauses_of(causes) if clause not in outcome.found]
    if not clauses:
        return outcome
    found = (*outcome.found[: outcome.causes], *clauses, *outcome.found[outcome.causes :])
    command = next((cause.command for cause in causes if cause.command), "")
    return replace(
        outcome,
        message=expected_and_found(outcome.expected, found),
        hint=for_lab(lab, command) if command else outcome.hint,
        found=found,
        causes=outcome.causes + len(clauses),
    )


def is_concealed(env: ExerciseEnv) -> bool:
    return lab_paths(env.lab.name).concealed.exists()


def clauses_of(causes: Sequence[ShownCause]) -> list[str]:
    return list(dict.fromkeys(clause for cause in causes for clause in cause.clauses))
