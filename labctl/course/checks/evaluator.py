"""The three kinds of evaluators. Each is a decorator for the function that a check type names.

The function gets the check with its variables filled in. It reports a broken lab as problems, never as an
exception.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Generic, TypeVar

from labctl.base.text import Text
from labctl.course.checks.fact_checks import ExerciseFacts, PointResult, check_result, no_answer_finding
from labctl.course.environment import ExerciseEnv
from labctl.course.files.base_check import BaseCheck
from labctl.diagnose.checks.cluster import views_by_node
from labctl.labfile.model import NodeSpec
from labctl.nodes.facts import NodeFacts

AnyCheck = TypeVar("AnyCheck", bound=BaseCheck)


@dataclass(frozen=True)
class Evaluator(Generic[AnyCheck]):
    """Judges the checks of one type.

    function: the decorated function, which has a parameter of that type.
    results: calls it, and returns one result for each node, or a single one for the lab.
    """

    function: Callable[..., object]
    results: Callable[[ExerciseEnv, ExerciseFacts, AnyCheck], list[PointResult]]


def from_node_facts(
    find_problems: Callable[[ExerciseFacts, AnyCheck, NodeSpec, NodeFacts], Iterable[str]],
) -> Evaluator[AnyCheck]:
    """Make an evaluator from a function that finds the problems in one node's facts.

    The evaluator returns a result for each of the check's nodes. A node that has not answered fails.
    """

    def results(_env: ExerciseEnv, observed: ExerciseFacts, check: AnyCheck) -> list[PointResult]:
        by_node = []
        for name in observed.targets(check):
            facts = observed.facts.get(name)
            if isinstance(facts, NodeFacts):
                problems = list(find_problems(observed, check, observed.lab.node(name), facts))
            else:
                problems = [no_answer_finding(observed, name)]  # says that the node does not answer, and why
            by_node.append(check_result(observed, check, name, problems))
        return by_node

    return Evaluator(find_problems, results)


def from_lab_facts(find_problems: Callable[[ExerciseFacts, AnyCheck], Iterable[str]]) -> Evaluator[AnyCheck]:
    """Make an evaluator with a single result from a function that finds problems in all nodes' facts."""

    def results(_env: ExerciseEnv, observed: ExerciseFacts, check: AnyCheck) -> list[PointResult]:
        return [check_result(observed, check, None, list(find_problems(observed, check)))]

    return Evaluator(find_problems, results)


def by_query(
    query: Callable[[ExerciseEnv, ExerciseFacts, AnyCheck], list[PointResult]],
) -> Evaluator[AnyCheck]:
    """Make an evaluator from a function that queries the lab, without changing it, and builds the results."""
    return Evaluator(query, query)


def cluster_nodes(observed: ExerciseFacts, check: BaseCheck) -> list[str]:
    """Return those of the check's nodes on which a cluster is running."""
    return [name for name in views_by_node(observed.lab, observed.facts) if name in observed.targets(check)]


def no_cluster(nodes: Iterable[str]) -> str:
    """Return the finding that no cluster is running on these nodes."""
    return Text("no cluster is running on {names}", names=", ".join(nodes))
