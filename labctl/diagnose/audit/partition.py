"""One side of a cluster after a failure: the scheduler runs on it until nothing changes."""

from __future__ import annotations

from collections.abc import Callable, Generator
from dataclasses import dataclass, field
from typing import TypeAlias, TypeVar
from xml.etree import ElementTree as ET

from labctl.base.text import Text
from labctl.diagnose.audit.attributes import AgentAttributes
from labctl.diagnose.audit.controller import Instance, SimulatedController
from labctl.diagnose.audit.reasons import reason
from labctl.diagnose.audit.timing import DEFAULT_TIMEOUT, OPERATION_SECONDS, Span, last_of
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import INFINITY, is_true
from labctl.pacemaker.fencer import FenceAttempt, seconds
from labctl.pacemaker.scheduler.decision import Transition
from labctl.pacemaker.scheduler.history import SimulatedCib
from labctl.pacemaker.scheduler.placement import Placement, carry_out
from labctl.pacemaker.status import ClusterView

T = TypeVar("T")
Steps: TypeAlias = Generator[str, Transition | None, T]
"""A calculation that yields CIBs and is sent their transitions, so that many can share one command."""

MOST_TRANSITIONS = 12  # and two more for each node, on which a start may fail
REPETITIONS = 3  # of one transition, after which it is assumed to be the last


@dataclass
class ClusterSide:
    """The simulated state of the nodes that can reach each other after a failure.

    cluster: the one before the failure.
    members: the cluster nodes that are alive on this side.
    fence: tries to fence a node, given the members.
    keeps_quorum: gets the members after and before one of them leaves; None if that depends on timing.
    spared: the nodes of the other side, while it is open which side fences first.
    broken: the instances whose start fails.
    dead: the instances that have failed, whatever the cluster believes.
    is_baseline: no failure has happened, so a pending restart changes no attribute.
    """

    cluster: ExplainedCluster
    cib: SimulatedCib
    members: frozenset[str]
    fence: Callable[[str, frozenset[str]], FenceAttempt]
    keeps_quorum: Callable[[frozenset[str], frozenset[str]], bool | None]
    agents: AgentAttributes
    clock: Span = field(default_factory=Span)
    spared: frozenset[str] = frozenset()
    broken: set[Instance] = field(default_factory=set)
    dead: set[Instance] = field(default_factory=set)
    failed_primaries: set[Instance] = field(default_factory=set)
    is_baseline: bool = False

    # The results. `blockers` keep planned actions from running; `doubts` make the other results unreliable.
    last: Transition | None = None
    finished: dict[str, dict[Instance, Span]] = field(default_factory=dict)  # by operation
    fenced: set[str] = field(default_factory=set)
    intended: dict[str, FenceAttempt] = field(default_factory=dict)  # the fencing of the spared nodes
    blockers: list[Suspect] = field(default_factory=list)
    doubts: list[Suspect] = field(default_factory=list)
    placement: Placement = field(default_factory=lambda: Placement({}))
    unstable: set[str] = field(default_factory=set)  # the primitives that even the last transition acts on

    @property
    def is_quorate(self) -> bool:
        return is_true(self.cib.attributes.get("have-quorum"))

    def set_quorum(self, is_quorate: bool) -> None:
        """Write into the CIB whether this side has quorum."""
        if self.is_quorate and not is_quorate:
            # no-quorum-policy=suicide only applies if the controller has had quorum before.
            self.cib.attributes["no-quorum-panic"] = "1"
        self.cib.attributes["have-quorum"] = "1" if is_quorate else "0"

    def nodes(self, resource: str, *, promoted: bool = False) -> tuple[str, ...]:
        """Return the nodes on which a primitive, or an instance of a unique clone, works in the end."""
        nodes = self.placement.nodes(resource, promoted=promoted)
        return tuple(node for node in nodes if (resource, node) not in self.dead)

    def settle(self) -> Steps[None]:
        """Ask the scheduler and carry out its transitions, until this side comes to rest."""
        plans: list[set[tuple[str, str]]] = []
        for _ in range(MOST_TRANSITIONS + 2 * len(self.cluster.nodes)):
            self.unstable = set()
            if not self.members:
                return
            self._elect_dc()
            self.last = yield self.cib.text()
            if self.last is None:
                text = Text("Pacemaker's scheduler failed on a modified copy of the CIB")
                self.doubts.append(reason("not-examined", text))
                return
            has_changed = self._carry_out(self.last.graph)
            plans.append(_planned_actions(self.last.graph))
            if not has_changed or _keeps_repeating(plans):
                break
        else:
            self.doubts.append(reason("unstable", Text("the scheduler does not come to rest")))
        self._check_self_fencing()
        # With each try, Pacemaker 2.1.5 also restarts another instance of a promotable clone.
        self.unstable -= self._retried_forever()
        if self.last:
            self._take_placement(self.last.view)

    def _elect_dc(self) -> None:
        """Make the first member the DC, unless the present DC is a member."""
        member_ids = [self.cluster.nodes[node].id for node in sorted(self.members)]
        if self.cib.attributes.get("dc-uuid") not in member_ids:
            self.cib.attributes["dc-uuid"] = member_ids[0]

    def _carry_out(self, graph: ET.Element) -> bool:
        """Carry out one transition, and advance the clock. Return whether the CIB has changed."""
        self.cib.tick()
        self.blockers = []
        controller = SimulatedController(self)
        carry_out(graph, controller.perform)
        end = last_of(self.clock, *controller.end_times.values())
        delay = seconds(self.cluster.properties.get("transition-delay"))
        self.clock = end.plus(most=delay, expected=delay)
        return controller.has_changed

    def _check_self_fencing(self) -> None:
        """Add a doubt if nodes without quorum must fence themselves, but one of them cannot be fenced.

        The DC fences itself last, so with the wrong devices it is the DC that survives.
        """
        fences_itself = self.cluster.properties.get("no-quorum-policy") in ("suicide", "fence")
        has_unfenceable_node = any(blocker.code == "unfenceable" for blocker in self.blockers)
        if fences_itself and not self.is_quorate and has_unfenceable_node:
            text = Text("the nodes without quorum must fence themselves, but the last one cannot")
            self.doubts.append(reason("race", text))

    def _retried_forever(self) -> set[str]:
        """Return the primitives whose failing start the cluster repeats forever."""
        names: set[str] = set()
        for blocker in self.blockers:
            if blocker.code == "retries":
                names.update(blocker.resources)
        return names

    def _take_placement(self, view: ClusterView) -> None:
        """Keep the final placement, and mark the instances that Pacemaker lists as failed."""
        self.placement = Placement.of(view)
        for resource in view.resources:
            if resource.failed:
                self.dead.update((resource.id, node) for node in resource.nodes)

    def remove_member(self, node: str) -> None:
        """Take a fenced or stopped node out of the membership, and derive quorum again."""
        if node not in self.members:
            return
        members_before = self.members
        self.members = members_before - {node}
        if self.is_quorate and self.members:
            is_quorate = self.keeps_quorum(self.members, members_before)
            if is_quorate is None:
                text = Text("last_man_standing keeps quorum only if the nodes leave far enough apart")
                self.doubts.append(reason("race", text))
            self.set_quorum(bool(is_quorate))

    def timeout(self, resource: str, operation: str, interval: int = 0) -> float:
        """Return the timeout of an operation in seconds. The interval is in milliseconds."""
        element = self.cluster.element_of(primitive_of(resource))
        options = self.cluster.configuration.operation(element, operation, interval)
        return seconds(options.get("timeout"), DEFAULT_TIMEOUT)

    def start_tries(self, resource: str) -> int:
        """Return how often a start may fail on one node before the resource is banned from it."""
        if self._has_zero_threshold(resource):
            return INFINITY
        if is_true(self.cluster.properties.get("start-failure-is-fatal", "true")):
            return 1
        threshold = self.cluster.number(primitive_of(resource), "migration-threshold", default=0)
        return threshold if threshold > 0 else INFINITY

    def _has_zero_threshold(self, resource: str) -> bool:
        """Tell whether migration-threshold is 0, with which not even a fatal failure bans a resource.

        See pcmk__threshold_reached() in Pacemaker's lib/pacemaker.
        """
        return self.cluster.meta(primitive_of(resource), "migration-threshold") == "0"

    def fail_start(self, resource: str, node: str) -> bool:
        """Record a start that fails each time. Return False if the cluster never gives up on this node."""
        self.dead.add((resource, node))
        tries = self.start_tries(resource)
        if tries >= INFINITY:
            self.blockers.append(self._endless_starts(resource, node))
            return False
        self.cib.record_failure(node, resource, "start", 0, "INFINITY")
        starting = tries * self.timeout(resource, "start")
        stopping = (tries - 1) * self.timeout(resource, "stop")
        self.clock = self.clock.plus(most=starting + stopping, expected=tries * OPERATION_SECONDS)
        return True

    def _endless_starts(self, resource: str, node: str) -> Suspect:
        """Create the cause that says why the cluster repeats a failing start forever."""
        name = primitive_of(resource)
        values = {"name": name, "nodes": self.cluster.short(node)}
        if self._has_zero_threshold(resource):
            text = Text(
                "the cluster keeps trying to start {name} on {nodes}, because migration-threshold is 0",
                **values,
            )
        else:
            text = Text(
                "the cluster keeps trying to start {name} on {nodes}, because start-failure-is-fatal is"
                " false and migration-threshold is not set",
                **values,
            )
        return Suspect("retries", text, edits=(), resources=(name,), nodes=(node,))


def _planned_actions(graph: ET.Element) -> set[tuple[str, str]]:
    """Return the operation and the node of each action in a transition graph."""
    actions = set()
    for action in graph.iterfind("synapse/action_set/*"):
        operation = action.get("operation_key", action.get("operation", ""))
        actions.add((operation, action.get("on_node", "")))
    return actions


def _keeps_repeating(plans: list[set[tuple[str, str]]]) -> bool:
    """Tell whether the last transitions all had the same actions, which counts as being at rest.

    The scheduler may plan the same restarts each time. A real cluster is idle after one such transition,
    because only an unexpected event makes the controller ask again (abort_transition_graph()).
    """
    recent = plans[-REPETITIONS:]
    return len(recent) == REPETITIONS and all(plan == recent[0] for plan in recent)
