"""Explaining where a resource runs, or the state of a node."""

from __future__ import annotations

from typing import Literal

from pydantic import Field

from labctl.api.cluster_events import HISTORY_SECONDS, ClusterEvent
from labctl.api.faults import FaultInfo, active_faults
from labctl.api.handle import LabHandle, operation
from labctl.api.result import Message, Result
from labctl.checks import explain
from labctl.description.model import Lab as Description
from labctl.errors import unknown
from labctl.lab.examine import Examined, examine, examine_resources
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
        if any(name in (node.name, node.hostname, *node.aliases) for node in known.lab.nodes):
            seen = examine(engine, known, active_tests=False, since=HISTORY_SECONDS)
        else:
            seen = examine_resources(engine, known, since=HISTORY_SECONDS)
    answer = _explain(known.lab, seen, name)
    if answer is None:
        names = [each for cluster in known.lab.clusters for each in explain.names(cluster, seen.facts)]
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


def _explain(description: Description, seen: Examined, name: str) -> explain.Answer | None:
    for cluster in description.clusters:
        if answer := explain.of_resource(cluster, seen.facts, name, seen.events):
            return answer
    for node in description.nodes:
        if name in (node.name, node.hostname, *node.aliases):
            cluster = description.cluster_of(node) if node.is_member else description
            return explain.of_node(cluster, seen.facts, node, seen.results, seen.events)
    return None
