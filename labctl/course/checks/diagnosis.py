"""Selects the parts of the lab's diagnosis that explain a failed check, and puts them before its findings.

An exercise that asks the student to find a fault gets none. An exam gets only the cluster's failed actions.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from typing import NamedTuple

from labctl.base.errors import LabError
from labctl.base.paths import for_lab, lab_paths
from labctl.base.text import Text
from labctl.course.checks import intact
from labctl.course.checks.fact_checks import ExerciseFacts, PointResult, expected_and_found
from labctl.course.checks.observe import gather_facts
from labctl.course.checks.resource_names import primitives_of
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import Check, IntactCheck, SchedulerCheck
from labctl.diagnose import intent
from labctl.diagnose.checks.failed_actions import failed_operations
from labctl.diagnose.checks.resource_state import find, names_of, where
from labctl.diagnose.checks.resources import left_over
from labctl.diagnose.checks.resources_running import describe_gap
from labctl.diagnose.checks.result import in_node
from labctl.diagnose.checks.roster import Roster, rosters
from labctl.diagnose.diagnosis import Diagnostician
from labctl.pacemaker.cib.policy import ClusterPolicy
from labctl.pacemaker.status import ClusterView

MAX_CAUSES = 2
SHOW_CONSTRAINTS = ("pcs", "constraint", "config", "--full")


class ShownCause(NamedTuple):
    """command: shows the cause on a node; may be empty."""

    clauses: Sequence[str]
    command: str = ""


class CauseFinder:
    """The causes in one observation of the lab. It asks the nodes only for what a failed check needs."""

    def __init__(self, env: ExerciseEnv, observed: ExerciseFacts, *, fresh: bool = True) -> None:
        """fresh: see Diagnostician."""
        self._env, self._observed, self._is_fresh = env, observed, fresh
        self._is_exam = lab_paths(env.lab.name).exam.exists()

    @classmethod
    def now(cls, env: ExerciseEnv) -> CauseFinder:
        """For a proof, which has changed the lab since its last observation."""
        facts = gather_facts(env, env.node_names)
        return cls(env, ExerciseFacts(env.lab, tuple(env.node_names), facts, env.units))

    def explain(self, check: Check, outcome: PointResult) -> PointResult:
        """Put the causes of a failed check before its findings, and suggest the command that shows them."""
        if not (outcome.failed and outcome.is_symptom):
            return outcome
        causes = self._of_down_resources
        if not causes and isinstance(check, SchedulerCheck):
            causes = self._of_placement(check.renamed(lambda name: self._env.fill(name, shell=False)))
        elif isinstance(check, IntactCheck) and intact.has_stranded_resource(self._observed):
            causes = [*causes, *self.bans()]
        causes = causes[:MAX_CAUSES]
        if not causes:
            return outcome
        clauses = clauses_of(causes)
        found = (*clauses, *outcome.found)
        command = next((cause.command for cause in causes if cause.command), "")
        return replace(
            outcome,
            message=expected_and_found(outcome.expected, found),
            hint=for_lab(self._env.lab.name, command) if command else outcome.hint,
            found=found,
            causes=len(clauses),
        )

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
        for constraint in left_over(policy):
            machines = {roster.machine_of(node) for node in constraint.nodes}
            is_wanted = not resources or (constraint.resource in resources and not machines.isdisjoint(nodes))
            if constraint.kind == "ban" and is_wanted:
                repair = Text("`{command}` removes the ban", command=" ".join(constraint.repair))
                yield ShownCause([constraint.text, repair], in_node(roster.reference, *SHOW_CONSTRAINTS))

    def _of_placement(self, check: SchedulerCheck) -> list[ShownCause]:
        """Say why the resources that a check expects to run are stopped, or banned from its nodes."""
        if self._is_exam:
            return []
        wanted: dict[str, Collection[str]] = dict.fromkeys((*check.watched, *check.every), ())
        wanted |= {name: [place] for name, place in check.where.items() if place != "nowhere"}
        wanted |= {name: [node] for name, node in check.prefers.items()}
        wanted |= check.may
        causes: list[ShownCause] = []
        for roster, view in self._clusters:
            if roster.reference not in self._observed.targets(check):
                continue
            try:
                cib = self._observed.cib(self._env.node(roster.reference))
            except LabError:
                continue  # the check itself reports that
            stopped: list[str] = []
            for name, nodes in wanted.items():
                for primitive in sorted(primitives_of(cib, name)):
                    if not where(view, primitive):
                        stopped.append(primitive)
                    elif instances := find(view, primitive):
                        causes += self._bans(roster, names_of(instances[0]), nodes)
            if stopped and not check.forget:  # with it, the check judges another configuration
                causes += self._of_stopped(roster, view, stopped)
        return causes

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
        intended = intent.load(lab_paths(self._env.lab.name))
        diagnoses = diagnostician.placements(intended) if gaps else {}
        for gap in gaps:
            diagnosis = diagnoses.get(gap.key)
            codes = {reason.code for reason in diagnosis.reasons} if diagnosis else set()
            if diagnosis and codes - {"busy"}:
                is_constrained = bool(codes & {"ban", "constraint"})
                command = in_node(roster.reference or "", *SHOW_CONSTRAINTS) if is_constrained else ""
                yield ShownCause([describe_gap(view, gap, diagnosis)], command)


def is_concealed(env: ExerciseEnv) -> bool:
    return lab_paths(env.lab.name).concealed.exists()


def clauses_of(causes: Sequence[ShownCause]) -> list[str]:
    return list(dict.fromkeys(clause for cause in causes for clause in cause.clauses))
