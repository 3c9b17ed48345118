"""Waiting for a state of the cluster.

Pacemaker needs a few seconds to notice that a node has lost power. A cluster status that lists such a node as
online is out of date, and no wait accepts it.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Collection
from contextlib import suppress
from dataclasses import dataclass
from typing import Literal, TypeVar, get_args

from pydantic import Field

from labctl.api.handle import LabHandle, operation
from labctl.api.result import Result
from labctl.checks.resource_state import find, short
from labctl.cluster import state
from labctl.cluster.pcs import await_pcsd
from labctl.description.model import Lab as Description
from labctl.description.model import NodeSpec
from labctl.engine.base import Engine, State
from labctl.errors import LabError, UsageError, did_you_mean, unknown
from labctl.probe.facts import ClusterView, Resource, parse_crm_mon
from labctl.text import Text
from labctl.wait import wait_until

T = TypeVar("T")
ResourceState = Literal["started", "promoted", "stopped"]
NodeState = Literal["online", "standby", "offline", "booted"]

DEFAULT_SECONDS = 120.0
ASK_SECONDS = 10.0
CRM_MON = ("crm_mon", "--output-as=xml", "--inactive")
# The DC reports S_IDLE until it has seen a change, so ask the scheduler, too, as `crm_resource --wait` does.
IDLE = f"""
graph=$(mktemp) && trap 'rm -f "$graph"' EXIT
crm_simulate --live-check --simulate --quiet --save-graph "$graph" >/dev/null &&
  ! grep -q '<synapse' "$graph" && [ "$({state.DC_STATE})" = S_IDLE ]
"""


class Waited(Result):
    """A wait that succeeded after this many seconds."""

    lab: str
    seconds: float


class ResourceWaited(Waited):
    """A resource that reached the expected state."""

    resource: str
    state: ResourceState
    nodes: list[str] = Field(description="Short names of the nodes on which it has that state.")

    @property
    def node(self) -> str:
        """The first of `nodes`; empty for a stopped resource."""
        return self.nodes[0] if self.nodes else ""


class NodeWaited(Waited):
    """A node that reached the expected state."""

    node: str
    state: NodeState


class _NotYet(Exception):
    """The expected state is not reached; the argument says what was found instead."""


@dataclass(frozen=True)
class _Snapshot:
    """One attempt's access to the lab. on: the nodes that have power."""

    engine: Engine
    description: Description
    on: Collection[str]

    def name_of(self, member: str) -> str:
        """The lab's name for a node that Pacemaker names."""
        nodes = self.description.nodes
        return next((n.name for n in nodes if member in (n.name, n.hostname, *n.aliases)), short(member))

    def view(self, nodes: Collection[NodeSpec]) -> tuple[str, ClusterView]:
        """The first of these nodes that has quorum, else the first that answers, and its cluster status."""
        views = []
        for node in (each for each in nodes if each.name in self.on):
            with suppress(LabError):
                xml = self.engine.node(node.name).run(CRM_MON, timeout=ASK_SECONDS, check=False).stdout
                if (view := parse_crm_mon(xml)) and view.dc:
                    views.append((node.name, view))
                    if view.quorate:
                        break
        if not views:
            raise _NotYet(Text("Pacemaker is not running or has not elected a DC"))
        name, view = max(views, key=lambda each: each[1].quorate)
        machines = {node.name for node in self.description.nodes}  # a bundle's guest nodes have none
        if stale := sorted(machines.intersection(map(self.name_of, view.online)).difference(self.on)):
            raise _NotYet(
                Text("the cluster has not yet noticed that {nodes} stopped", nodes=", ".join(stale))
            )
        return name, view


def _wait(
    lab: LabHandle, what: Text, attempt: Callable[[_Snapshot], T], timeout: float | None
) -> tuple[T, float]:
    """Repeat the attempt until it no longer raises _NotYet; its result, and the seconds that took."""
    lab.require_running()
    description, began, seen = lab.description(), time.monotonic(), ""
    with lab.engine() as engine:

        def reached() -> tuple[T] | None:
            nonlocal seen
            lab.require_running()
            try:
                on = {name for name, machine in engine.observe().items() if machine.state is State.ON}
                return (attempt(_Snapshot(engine, description, on)),)
            except _NotYet as found:
                seen = found.args[0]
            except LabError as error:  # a node may lose power during a command
                seen = error.message
            return None

        (result,) = wait_until(
            what,
            reached,
            timeout=DEFAULT_SECONDS * engine.pace if timeout is None else timeout,
            every=0.2,
            at_most=1.0,
            last_seen=lambda: seen,
            fix=f"labctl status{lab.flag}",
            code="wait.timed_out",
        )
    return result, round(time.monotonic() - began, 3)


@operation
def wait_for_resource(
    lab: LabHandle,
    resource: str,
    *,
    state: ResourceState = "started",
    on: str | None = None,
    not_on: str | None = None,
    timeout: float | None = None,
) -> ResourceWaited:
    """Wait until a resource, every member of a group, or an instance of a clone has this state."""
    _require_choice(state, get_args(ResourceState))
    wanted, avoided = (name and lab.description().node(name).name for name in (on, not_on))
    if (state == "stopped" and (on or not_on)) or (wanted and wanted == avoided):
        raise UsageError(
            Text("The wait conditions contradict each other and can never be met."), code="wait.contradiction"
        )

    def attempt(now: _Snapshot) -> list[str]:
        view = _view_with(now, resource)
        nodes = _nodes_in_state(now, view, find(view, resource), state)
        if (wanted and wanted not in nodes) or avoided in nodes:
            raise _NotYet(Text("{resource} runs on {nodes}", resource=resource, nodes=", ".join(nodes)))
        return nodes

    what = Text("resource {resource} to reach state {state}", resource=resource, state=state)
    if wanted:
        what = Text("{what} on {node}", what=what, node=wanted)
    if avoided:
        what = Text("{what} on a node other than {node}", what=what, node=avoided)
    nodes, seconds = _wait(lab, what, attempt, timeout)
    return ResourceWaited(lab=lab.name, seconds=seconds, resource=resource, state=state, nodes=nodes)


def _view_with(now: _Snapshot, resource: str) -> ClusterView:
    """The status of the cluster that has this resource; if several do, of one that runs it."""
    views, problem = [], None
    for cluster in now.description.clusters:
        try:
            views.append(now.view(cluster.nodes)[1])
        except _NotYet as found:
            problem = found
    if having := [view for view in views if find(view, resource)]:
        return max(having, key=lambda view: any(each.runs for each in find(view, resource)))
    known = {name for view in views for each in view.resources for name in (each.id, *each.parents)}
    raise problem or _NotYet(
        Text(
            "there is no resource {resource}{nearest}",
            resource=resource,
            nearest=did_you_mean(resource, known),
        )
    )


def _nodes_in_state(
    now: _Snapshot, view: ClusterView, instances: list[Resource], wanted: ResourceState
) -> list[str]:
    def reached(each: Resource) -> bool:
        if each.pending not in ("", "Monitoring") or each.failed or view.lost.intersection(each.nodes):
            return False
        return each.is_promoted if wanted == "promoted" else each.is_settled

    there = [each for each in instances if reached(each)]
    if wanted == "stopped":
        done = not any(each.active or each.runs for each in instances)
    elif wanted == "promoted":
        done = bool(there)
    else:
        done = {_primitive(each) for each in there} == {_primitive(each) for each in instances}
    if not done:
        found = (
            " ".join([each.id, "FAILED" if each.failed else each.role, *map(now.name_of, each.nodes)])
            for each in instances
        )
        raise _NotYet(", ".join(found))
    return sorted({now.name_of(node) for each in there for node in each.nodes})


def _primitive(instance: Resource) -> str:
    return instance.id.partition(":")[0]


@operation
def wait_for_node(
    lab: LabHandle, node: str, *, state: NodeState = "online", timeout: float | None = None
) -> NodeWaited:
    """Wait until a node has this state. "offline" means fenced or cleanly stopped, not merely lost."""
    _require_choice(state, get_args(NodeState))
    spec = lab.description().node(node)
    if state != "booted" and not spec.is_member:
        raise UsageError(
            Text("{node} is not a cluster member.", node=spec.name),
            fix=f"labctl wait node {spec.name} --state booted{lab.flag}",
            code="wait.not_a_member",
        )
    what = Text("{node} to reach state {state}", node=spec.name, state=state)
    _, seconds = _wait(lab, what, lambda now: _require_node_state(now, spec, state), timeout)
    return NodeWaited(lab=lab.name, seconds=seconds, node=spec.name, state=state)


def _require_node_state(now: _Snapshot, node: NodeSpec, wanted: NodeState) -> None:
    if wanted != "offline" and node.name not in now.on:
        raise _NotYet(Text("{node} is not running.", node=node.name))
    if wanted == "booted":
        if not state.ask(now.engine.node(node.name)).booted:
            raise _NotYet(Text("{node} is still booting", node=node.name))
    else:
        # The others may still list a node that has just rebooted, so it must confirm its membership itself.
        _, view = now.view(now.description.cluster_of(node).nodes if wanted == "offline" else [node])
        found = _membership(now, view, node.name)
        if found != wanted:
            raise _NotYet(Text("{node} is {state}", node=node.name, state=found))
    if wanted != "offline":
        await_pcsd(now.engine.node(node.name), ASK_SECONDS)


def _membership(now: _Snapshot, view: ClusterView, name: str) -> str:
    member = next((each for each in view.nodes if now.name_of(each.name) == name), None)
    if member is None:
        return "offline"
    states = {
        "unclean": member.unclean,
        "offline": not member.online,
        "pending": member.pending,
        "standby": member.standby,
    }
    return next((word for word, applies in states.items() if applies), "online")


@operation
def wait_for_quorum(lab: LabHandle, *, timeout: float | None = None) -> Waited:
    """Wait until every cluster of the lab has quorum and a DC."""

    def attempt(now: _Snapshot) -> None:
        for cluster in now.description.clusters:
            if not now.view(cluster.nodes)[1].quorate:
                raise _NotYet(Text("cluster {name} has no quorum", name=cluster.cluster.name))

    return Waited(lab=lab.name, seconds=_wait(lab, Text("quorum"), attempt, timeout)[1])


@operation
def wait_for_idle(lab: LabHandle, *, timeout: float | None = None) -> Waited:
    """Wait until no cluster of the lab has an action to run."""

    def attempt(now: _Snapshot) -> None:
        for cluster in now.description.clusters:
            name, _ = now.view(cluster.nodes)
            if not now.engine.node(name).run(["sh", "-c", IDLE], timeout=ASK_SECONDS, check=False).ok:
                raise _NotYet(Text("cluster {name} has pending actions", name=cluster.cluster.name))

    return Waited(lab=lab.name, seconds=_wait(lab, Text("the cluster to become idle"), attempt, timeout)[1])


def _require_choice(value: str, choices: tuple[str, ...]) -> None:
    if value not in choices:
        raise unknown(Text("state"), value, choices, code="wait.unknown_state")
