"""Waiting for a state of the cluster: a resource, a node, quorum, or the end of its actions."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal, get_args

from pydantic import Field

from labctl.api.common.handle import LabHandle, operation
from labctl.api.common.result import Result
from labctl.api.wait_attempts import WaitAttempt, repeat
from labctl.base.errors import UsageError, did_you_mean, unknown
from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.base.wait import NotYet
from labctl.diagnose.checks.resource_state import find_instances
from labctl.diagnose.checks.roster import Roster, find_machine, roster_of
from labctl.lab.up.observe import current_rosters
from labctl.labfile.model import NodeSpec
from labctl.nodes.cluster import state
from labctl.nodes.cluster.pcs import await_pcsd
from labctl.pacemaker.status import ClusterView, Resource

ResourceState = Literal["started", "promoted", "stopped"]
NodeState = Literal["online", "standby", "offline", "booted"]

ASK_SECONDS = 10.0
# The operations that a wait outlasts. A promoted instance is demoted before it stops or restarts.
ROLE_CHANGES = frozenset({"promote", "demote", "reload", "reload-agent"})
STATE_CHANGES = ROLE_CHANGES | {"start", "stop", "migrate_to", "migrate_from"}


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


def _name_of(roster: Roster, member: str) -> str:
    """The lab's name for a node that Pacemaker names. A bundle's guest nodes have no machine."""
    return roster.machine_of(member) or short(member)


def _rosters(lab: LabHandle) -> Sequence[Roster]:
    """The clusters as they are, with the machines that a user has added; none if the lab is not running."""
    if not lab.running:
        return ()
    with lab.engine() as engine:
        return current_rosters(engine, lab.description())


def _find_machine(lab: LabHandle, name: str) -> NodeSpec:
    """The machine with this name in the lab file or in its cluster. Raises UsageError."""
    description = lab.description()
    # The names from the lab file are tried first, because asking the clusters takes time.
    machine = find_machine(description, (), name) or find_machine(description, _rosters(lab), name)
    return machine or description.node(name)  # node() raises the error for an unknown name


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
    """Wait until a resource, every member of a group, or an instance of a clone has this state.

    The state counts only once Pacemaker has no action left that would change it.
    on: a node that must run it.  not_on: a node that must not. The result's `node` says where it runs.
    Raises TimedOut.
    """
    _require_choice(state, get_args(ResourceState))
    lab.require_cluster()
    wanted_node = on and _find_machine(lab, on).name
    avoided_node = not_on and _find_machine(lab, not_on).name
    if (state == "stopped" and (on or not_on)) or (wanted_node and wanted_node == avoided_node):
        raise UsageError(
            Text("The wait conditions contradict each other and can never be met."), code="wait.contradiction"
        )

    def nodes_in(roster: Roster, view: ClusterView) -> list[str]:
        """Return the nodes on which the resource has the state. Raises NotYet if a condition is not met."""
        nodes = _nodes_in_state(roster, view, find_instances(view, resource), state)
        if (wanted_node and wanted_node not in nodes) or avoided_node in nodes:
            raise NotYet(Text("{resource} runs on {nodes}", resource=resource, nodes=", ".join(nodes)))
        return nodes

    def attempt(current: WaitAttempt) -> list[str]:
        roster, view = _cluster_with(current, resource)
        nodes_in(roster, view)  # the scheduler is asked only once the cheaper status fits
        operations = ROLE_CHANGES if state == "promoted" else STATE_CHANGES
        return nodes_in(roster, current.settled_view(roster, resource, operations))

    what = Text("resource {resource} to reach state {state}", resource=resource, state=state)
    if wanted_node:
        what = Text("{what} on {node}", what=what, node=wanted_node)
    if avoided_node:
        what = Text("{what} on a node other than {node}", what=what, node=avoided_node)
    nodes, seconds = repeat(lab, what, attempt, timeout)
    return ResourceWaited(lab=lab.name, seconds=seconds, resource=resource, state=state, nodes=nodes)


def _cluster_with(attempt: WaitAttempt, resource: str) -> tuple[Roster, ClusterView]:
    """Return the cluster that has this resource, with its status. Raises NotYet if none has.

    If several have it, one that runs it is preferred.
    """
    views = []
    unready_cluster_error = None
    for roster in attempt.clusters:
        try:
            views.append((roster, attempt.view(roster)))
        except NotYet as error:
            unready_cluster_error = error
    with_resource = [(roster, view) for roster, view in views if find_instances(view, resource)]
    for roster, view in with_resource:
        if any(instance.runs for instance in find_instances(view, resource)):
            return roster, view
    if with_resource:
        return with_resource[0]
    if unready_cluster_error:  # the resource may be in that cluster
        raise unready_cluster_error
    resource_names = {
        name for _, view in views for instance in view.resources for name in (instance.id, *instance.parents)
    }
    raise NotYet(
        Text(
            "there is no resource {resource}{nearest}",
            resource=resource,
            nearest=did_you_mean(resource, resource_names),
        )
    )


def _nodes_in_state(
    roster: Roster, view: ClusterView, instances: list[Resource], wanted: ResourceState
) -> list[str]:
    """Return the nodes on which a resource has the wanted state. Raises NotYet if it is in another.

    instances: the resource itself, or the members of a group, or the instances of a clone.
    """

    def runs_as_wanted(instance: Resource) -> bool:
        """Whether an instance runs steadily and healthily, and is promoted if that is wanted."""
        is_changing = instance.pending not in ("", "Monitoring")
        if is_changing or instance.failed or view.lost.intersection(instance.nodes):
            return False
        return instance.is_promoted if wanted == "promoted" else instance.is_settled

    matching = [instance for instance in instances if runs_as_wanted(instance)]
    if wanted == "stopped":
        done = not any(instance.active or instance.runs for instance in instances)
    elif wanted == "promoted":
        done = bool(matching)
    else:
        # Every primitive must be started; of a clone, one instance is enough.
        done = set(map(_primitive, matching)) == set(map(_primitive, instances))
    if not (done and instances):
        raise NotYet(", ".join(_describe_instance(roster, instance) for instance in instances))
    return sorted({_name_of(roster, node) for instance in matching for node in instance.nodes})


def _describe_instance(roster: Roster, instance: Resource) -> str:
    """Return an instance's id, role and nodes, e.g. "web Started node1"."""
    role = "FAILED" if instance.failed else instance.role
    return " ".join([instance.id, role, *(_name_of(roster, node) for node in instance.nodes)])


def _primitive(instance: Resource) -> str:
    return instance.id.partition(":")[0]


@operation
def wait_for_node(
    lab: LabHandle, node: str, *, state: NodeState = "online", timeout: float | None = None
) -> NodeWaited:
    """Wait until a node has this state. "offline" means fenced or cleanly stopped, not merely lost."""
    _require_choice(state, get_args(NodeState))
    spec = _find_machine(lab, node)
    if state != "booted":
        _require_member(lab, spec)
    what = Text("{node} to reach state {state}", node=spec.name, state=state)
    _, seconds = repeat(lab, what, lambda now: _require_node_state(now, spec, state), timeout)
    return NodeWaited(lab=lab.name, seconds=seconds, node=spec.name, state=state)


def _require_member(lab: LabHandle, node: NodeSpec) -> None:
    """Raise UsageError unless the node belongs to a cluster, according to the lab file or in fact."""
    fix = f"labctl wait node {node.name} --state booted{lab.flag}"
    lab.require_cluster(fix=fix)
    if not (node.is_member or node.is_remote or roster_of(_rosters(lab), node.name)):
        raise UsageError(
            Text("{node} is not a cluster member.", node=node.name), fix=fix, code="wait.not_a_member"
        )


def _require_node_state(attempt: WaitAttempt, node: NodeSpec, wanted: NodeState) -> None:
    """Raise NotYet unless the node has this state. A node that is up must also have started its pcsd."""
    must_run = wanted != "offline"
    if must_run and node.name not in attempt.query.on:  # the machines that are powered on
        raise NotYet(Text("{node} is not running.", node=node.name))
    if wanted == "booted":
        node_facts = state.ask(attempt.query.engine.node(node.name))
        if not node_facts.booted:
            raise NotYet(Text("{node} is still booting", node=node.name))
    else:
        actual = _membership_state(attempt, node.name, ask_itself=must_run)
        if actual != wanted:
            raise NotYet(Text("{node} is {state}", node=node.name, state=actual))
    if must_run:
        await_pcsd(attempt.query.engine.node(node.name), ASK_SECONDS)


def _membership_state(attempt: WaitAttempt, machine: str, *, ask_itself: bool) -> str:
    """Return a machine's state in its cluster, such as "online"; "offline" if it is in none.

    ask_itself: use the member's own status, because the others may still list it as online after a reboot.
    """
    roster = roster_of(attempt.clusters, machine)
    if roster is None or (entry := roster.entry(machine)) is None:
        # The machine may be a remote node of a cluster that is not running yet. So "offline" is certain only
        # if every cluster has a valid status; otherwise, view() raises NotYet.
        for known_cluster in attempt.clusters:
            attempt.view(known_cluster)
        return "offline"
    view = attempt.view(roster, seen_by=machine if ask_itself and entry.kind == "member" else "")
    # A remote node leaves when the resource of the same name stops. One that is offline counts at once,
    # because the cluster may try to reconnect for minutes.
    if entry.kind != "member" and entry.name in view.online:
        view = attempt.settled_view(roster, entry.name, STATE_CHANGES)
    member = next((member for member in view.nodes if member.name == entry.name), None)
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
    lab.require_cluster()

    def attempt(now: WaitAttempt) -> None:
        for roster in now.clusters:
            if not now.view(roster).quorate:
                raise NotYet(Text("cluster {name} has no quorum", name=roster.name))

    _, seconds = repeat(lab, Text("quorum"), attempt, timeout)
    return Waited(lab=lab.name, seconds=seconds)


@operation
def wait_for_idle(lab: LabHandle, *, timeout: float | None = None) -> Waited:
    """Wait until no cluster of the lab has an action to run."""
    lab.require_cluster()

    def attempt(now: WaitAttempt) -> None:
        for roster in now.clusters:
            now.view(roster)  # raises NotYet if the status is out of date
            if not now.is_idle(roster):
                raise NotYet(Text("cluster {name} has pending actions", name=roster.name))

    _, seconds = repeat(lab, Text("the cluster to become idle"), attempt, timeout)
    return Waited(lab=lab.name, seconds=seconds)


def _require_choice(value: str, choices: tuple[str, ...]) -> None:
    if value not in choices:
        raise unknown(Text("state"), value, choices, code="wait.unknown_state")
