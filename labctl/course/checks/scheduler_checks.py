"""Checks that simulate Pacemaker's scheduler.

They grade a configuration by its effect, so a constraint may be written as a rule, a set or a group.
"""

from __future__ import annotations

import copy
import itertools
import re
from collections.abc import Iterable, Iterator
from xml.etree import ElementTree as ET

from labctl.base.errors import LabError
from labctl.base.host_names import short
from labctl.base.text import Joined, Text
from labctl.base.threads import ThreadPool
from labctl.course.checks.evaluator import by_query, cluster_nodes, no_cluster
from labctl.course.checks.fact_checks import ExerciseFacts, PointResult, result
from labctl.course.checks.resource_names import PRIMITIVES, resource_of
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import SchedulerCheck
from labctl.diagnose.checks.node_names import ineffective_constraints
from labctl.nodes.engine.base import NodeAccess
from labctl.pacemaker.cib import elements
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.scheduler.simulation import Simulation, live_cib, simulate
from labctl.pacemaker.scheduler.what_if import can_run, failure, forget, move, never_failed, never_ran, stop

PARALLEL_SIMULATIONS = 2  # they share one node's processors


@by_query
def scheduler(env: ExerciseEnv, observed: ExerciseFacts, check: SchedulerCheck) -> list[PointResult]:
    """Simulate the check's conditions on one of its nodes."""
    if members := cluster_nodes(observed, check):
        found = problems(observed, check, env.node(members[0]))
    else:
        found = [no_cluster(observed.targets(check))]
    return [result(observed, check, None, found, is_symptom=True)]


def problems(observed: ExerciseFacts, check: SchedulerCheck, node: NodeAccess) -> list[str]:
    """Return how the simulation differs from the check's expectations. node: any cluster member."""
    try:
        cib = observed.cib(node)
        problems = list(_Evaluation(observed, check, node, cib).answers())
    except LabError as error:
        return [Text("the scheduler simulation failed: {found}", found=error.message)]
    if not problems:
        return []
    said = [check.found.text] if check.found is not None else list(dict.fromkeys(problems))
    return [*said, *ineffective_constraints(cib, _constrained_ids(cib, check))]


def _constrained_ids(cib: ET.Element, check: SchedulerCheck) -> set[str]:
    """Return the ids of the resources that a check places, with their groups, clones and members."""
    configuration, ids = CibConfiguration(cib), set()
    for name in _placed_names(check):
        if (element := configuration.resources().get(resource_of(cib, name))) is not None:
            ids.update(configuration.members(element))
            ids.update(owner.get("id", "") for owner in configuration.lineage(element))
    return ids


def _placed_names(check: SchedulerCheck) -> list[str]:
    return [*check.where, *check.may, *check.never, *check.prefers, *check.scores]


def ineffective_constraints_on(node: NodeAccess) -> list[str]:
    """Describe the constraints in the node's cluster that have no effect. Without a cluster, it is []."""
    try:
        return list(ineffective_constraints(live_cib(node)))
    except LabError:
        return []


class _Evaluation:
    """Evaluates one check on a copy of the CIB."""

    def __init__(
        self, observed: ExerciseFacts, check: SchedulerCheck, node: NodeAccess, cib: ET.Element
    ) -> None:
        self._scene = observed
        self._check = check
        self._node = node
        self._cib = copy.deepcopy(cib)
        members = CibConfiguration(cib).cluster_nodes()
        self._hosts = {
            spec.name: spec.name if spec.name in members else spec.hostname for spec in observed.lab.nodes
        }

    def answers(self) -> Iterator[str]:
        """Simulate each situation that the check describes, and yield the problems."""
        check, cib = self._check, self._cib
        missing = [name for name in _placed_names(check) if not resource_of(cib, name)]
        primitives = [*check.watched, *check.every, *check.restarts]
        missing += [name for name in primitives if not resource_of(cib, name, PRIMITIVES)]
        if missing:
            yield Text("the cluster has no resource {name}", name=", ".join(dict.fromkeys(missing)))
            return
        if check.forget:
            forget(cib, re.compile("|".join(f"{re.escape(name)}$" for name in check.forget)))
        yield from self._allowed()
        yield from self._unwatched()
        yield from self._not_restarted()
        if not any((check.where, check.prefers, check.scores, check.steps, check.moved)):
            return
        case: list[str] = []
        for resource in check.stopped:
            stop(cib, resource_of(cib, resource))
            case.append(Text("with {resource} stopped", resource=resource))
        options: list[str] = []
        if check.failed is not None:
            options += failure(cib, resource_of(cib, check.failed, PRIMITIVES))
            case.append(Text("after a failure of {resource}", resource=check.failed))
        for down in itertools.combinations(check.down, check.down_count or len(check.down)):
            lost = [Text("without {nodes}", nodes=", ".join(down))] if down else []
            events = [*(f"--node-down={self._hosts[name]}" for name in down), *options]
            if check.moved is None:
                yield from _prefixed([*lost, *case], self._differs(simulate(self._node, cib, events)))
            else:
                yield from self._everywhere(check.moved, [*lost, *case], events)

    def _everywhere(self, moved: str, case: list[str], options: list[str]) -> Iterator[str]:
        """Simulate the resource on each eligible node in turn.

        Its failures are cleared first: the ban after a failed start would hide a wrong constraint.
        """
        resource, ran = resource_of(self._cib, moved), False
        never_failed(self._cib, resource)
        for name in self._scene.nodes:
            there = copy.deepcopy(self._cib)
            move(there, resource, self._hosts[name])
            then = simulate(self._node, there, options)
            if then.where.get(resource):
                ran = True
                with_it = Text("with {resource} on {node}", resource=moved, node=name)
                yield from _prefixed([*case, with_it], self._differs(then))
        if not ran:
            yield Text("{resource} would run nowhere", resource=moved)

    def _allowed(self) -> Iterator[str]:
        """Report each node of `may` on which a resource cannot run, and each of `never` on which it can."""
        cases = [
            (resource, name, wanted)
            for wanted, nodes_of in ((True, self._check.may), (False, self._check.never))
            for resource, nodes in nodes_of.items()
            for name in nodes
        ]

        def problem(case: tuple[str, str, bool]) -> str:
            resource, name, wanted = case
            if can_run(self._node, self._cib, resource_of(self._cib, resource), self._hosts[name]) is wanted:
                return ""
            if wanted:
                return Text("{resource} cannot run on {node}", resource=resource, node=name)
            return Text("{resource} can run on {node}", resource=resource, node=name)

        with ThreadPool(PARALLEL_SIMULATIONS) as pool:
            return filter(None, list(pool.map(problem, cases)))

    def _unwatched(self) -> Iterator[str]:
        """Report resources without a recurring monitor, or without one of the required interval."""
        for name in dict.fromkeys([*self._check.watched, *self._check.every]):
            resource, cib = resource_of(self._cib, name, PRIMITIVES), copy.deepcopy(self._cib)
            never_ran(cib, resource)
            then = simulate(self._node, cib)
            if not then.where.get(resource):  # disabled or unmanaged, whatever its operations are
                yield Text("{resource} would run nowhere", resource=name)
            elif f"{resource} monitor" not in then.steps:
                yield Text(
                    "{resource} has no monitor operation, so the cluster would not notice its failure",
                    resource=resource,
                )
            elif name in self._check.every and self._check.every[name] not in then.monitors[resource]:
                yield Text(
                    "{resource} is monitored every {found} s, not every {right} s",
                    resource=resource,
                    found=", ".join(f"{seconds:g}" for seconds in sorted(then.monitors[resource])),
                    right=self._check.every[name],
                )

    def _not_restarted(self) -> Iterator[str]:
        """Report resources that a failed monitor does not make the cluster stop and start again."""
        for name in self._check.restarts:
            resource = resource_of(self._cib, name, PRIMITIVES)
            if not (options := failure(self._cib, resource)):
                yield Text("{resource} is not running with a monitor operation", resource=resource)
                continue
            steps = simulate(self._node, self._cib, options).steps
            if not {f"{resource} stop", f"{resource} start"} <= set(steps):
                yield Text(
                    "the cluster would not restart {resource} after a failure; see the `on-fail` option of "
                    "its monitor operation",
                    resource=resource,
                )

    def _differs(self, then: Simulation) -> Iterator[str]:
        """Report how one simulation differs from the check's `where`, `prefers`, `scores` and `steps`."""
        for resource, right in self._check.where.items():
            yield from self._placed(then, resource, right)
        for resource, node in self._check.prefers.items():
            down = {self._hosts[name] for name in self._check.down}  # they keep their scores
            scores = then.scores.get(resource_of(self._cib, resource), {})
            left = {name: score for name, score in scores.items() if name not in down}
            best = [name for name in left if left[name] == max(left.values())]
            if best != [self._hosts[node]]:
                yield Text(
                    "{resource} does not prefer {node}; its score is highest on {found}",
                    resource=resource,
                    node=node,
                    found=", ".join(map(short, best)),
                )
        for resource, nodes in self._check.scores.items():
            scores = then.scores.get(resource_of(self._cib, resource), {})
            for node, score in nodes.items():
                value = scores.get(self._hosts[node], 0)
                if value != elements.score(str(score)):
                    shown = elements.score_text(value)
                    words = {"resource": resource, "node": node, "right": score, "found": shown}
                    yield Text("the score of {resource} on {node} is {found}, not {right}", **words)
        if self._check.steps:
            steps = [step for step in then.steps if step in self._check.steps]
            if steps != list(self._check.steps):
                actual, right = ", ".join(steps) or Text("nothing"), ", ".join(self._check.steps)
                yield Text(
                    "the cluster's actions would be: {found} (instead of: {right})", found=actual, right=right
                )

    def _placed(self, then: Simulation, resource: str, right: str) -> Iterator[str]:
        """Report a resource that the simulation does not put where the check expects it.

        right: a node, another resource whose nodes it must share, `somewhere` or `nowhere`.
        """
        at = then.where.get(resource_of(self._cib, resource), frozenset())
        words = {"resource": resource, "found": ", ".join(sorted(map(short, at)))}
        if right == "nowhere":
            if at:
                yield Text("{resource} would run on {found}", **words)
        elif not at:
            yield Text("{resource} would run nowhere", resource=resource)
        elif right in self._hosts:
            if at != {self._hosts[right]}:
                yield Text("{resource} would run on {found} and not on {right}", **words, right=right)
        elif right != "somewhere" and not at <= then.where.get(resource_of(self._cib, right), frozenset()):
            yield Text("{resource} would run on {found}, and {right} would not", **words, right=right)


def _prefixed(case: list[str], problems: Iterable[str]) -> Iterator[str]:
    """Put the simulated conditions, such as "without node1", before each problem."""
    for problem in problems:
        yield Joined(": ", [Joined(", ", case), problem]) if case else problem
