"""Explaining where a resource runs, or the state of a node."""

from __future__ import annotations

from typing import Literal

from pydantic import Field

from labctl.api.cluster_events import HISTORY_SECONDS, ClusterEvent
from labctl.api.faults import FaultInfo, active_faults
from labctl.api.handle import LabHandle, operation
from labctl.api.result import Message, Result
from labctl.checks import explain
from labctl.checks.explain_node import of_node
from labctl.checks.roster import find_machine, rosters
from labctl.description.model import Lab as Description
from labctl.engine.base import Engine
from labctl.errors import unknown
from labctl.lab.examine import Examined, examine, examine_resources
from labctl.lab.resolved import ResolvedLab
from labctl.paths import for_lab
from labctl.text import Text


class Reason(Result):
    message: Message
    hint: str = Field(description="A command that changes it, or an empty string.")


class NodeScore(Result):
    """Whether the resource can run on one node."""

    node: str
    runs: bool
    score: str | None
    codes: list[str]
    message: Message


class Explanation(Result):
    """Why a resource or node is in its current state."""

    lab: str
    name: str
    kind: Literal["resource", "node"]
    runs: list[str] = Field(description="The nodes that run the resource, or the resources on the node.")
    reasons: list[Reason]
    nodes: list[NodeScore]
    events: list[ClusterEvent]
    faults: list[FaultInfo]


@operation
def why(lab: LabHandle, name: str) -> Explanation:
    """name: a resource, group, clone or node. Raises UsageError if there is none."""
    lab.require_running()
    known = lab.resolved()
    with lab.engine() as engine:
        seen = _examine(engine, known, name)
    answer = _explain(known.lab, seen, name)
    if answer is None:
        names = [
            each for one in rosters(known.lab, seen.facts) for each in explain.names(one.lab, seen.facts)
        ]
        names += [node.name for node in known.lab.nodes if node.name not in names]
        raise unknown(
            Text("resource or node"), name, names, fix=f"labctl status{lab.flag}", code="why.not_found"
        )
    return Explanation(
        lab=lab.name,
        name=answer.name,
        kind="node" if answer.kind == "node" else "resource",
        runs=list(answer.runs_on),
        reasons=[Reason(message=text, hint=for_lab(lab.name, command)) for text, command in answer.lines],
        nodes=[
            NodeScore(
                node=each.node,
                runs=each.runs,
                score=None if each.score is None else explain.points(each.score),
                codes=[reason.code for reason in each.reasons],
                message=each.text,
            )
            for each in answer.places
        ],
        events=[ClusterEvent.of(each) for each in answer.events],
        faults=active_faults(lab),
    )


def _examine(engine: Engine, known: ResolvedLab, name: str) -> Examined:
    """A node needs all checks. Only its cluster knows a node by a name that is not in the lab file."""
    if find_machine(known.lab, (), name) is None:
        seen = examine_resources(engine, known, since=HISTORY_SECONDS)
        if find_machine(known.lab, rosters(known.lab, seen.facts), name) is None:
            return seen
    return examine(engine, known, active_tests=False, since=HISTORY_SECONDS)


def _explain(description: Description, seen: Examined, name: str) -> explain.Answer | None:
    clusters = rosters(description, seen.facts)
    for roster in clusters:
        # A remote node and the resource that connects to it have the same name.
        is_remote = any(one.name == name and one.kind == "remote" and one.machine for one in roster.entries)
        if not is_remote and (answer := explain.of_resource(roster.lab, seen.facts, name, seen.events)):
            return answer
    node = find_machine(description, clusters, name)
    return of_node(description, seen.facts, node, seen.results, seen.events) if node else None
