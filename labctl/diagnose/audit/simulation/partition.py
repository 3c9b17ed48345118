"""The state of one side of a cluster after a failure."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import TypeAlias

from labctl.base.text import Text
from labctl.diagnose.audit.simulation.attributes import AgentAttributes
from labctl.diagnose.audit.simulation.reasons import cause_without_edit
from labctl.diagnose.audit.simulation.timing import OPERATION_SECONDS, Span
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import DEFAULT_TIMEOUT, INFINITY, is_true
from labctl.pacemaker.fencer import FenceAttempt, seconds
from labctl.pacemaker.scheduler.decision import Transition
from labctl.pacemaker.scheduler.history import SimulatedCib
from labctl.pacemaker.scheduler.placement import Placement

Instance: TypeAlias = tuple[str, str]  # a resource, and its node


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
    last_transition: Transition | None = None
    finished: dict[str, dict[Instance, Span]] = field(default_factory=dict)  # by operation
    fenced: set[str] = field(default_factory=set)
    planned_fencing: dict[str, FenceAttempt] = field(default_factory=dict)  # of the spared nodes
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

    def remove_member(self, node: str) -> None:
        """Take a fenced or stopped node out of the membership, and derive quorum again."""
        if node not in self.members:
            return
        members_before = self.members
        self.members = members_before - {node}
        if self.is_quorate and self.members:
            is_quorate = self.keeps_quorum(self.members, members_before)
            if is_quorate is None:  # it depends on timing; continue without quorum, and note the doubt
                text = Text("last_man_standing keeps quorum only if the nodes leave far enough apart")
                self.doubts.append(cause_without_edit("race", text))
            self.set_quorum(bool(is_quorate))

    def timeout(self, resource: str, operation: str, interval: int = 0) -> float:
        """Return the timeout of an operation in seconds. The interval is in milliseconds."""
        element = self.cluster.element_of(primitive_of(resource))
        options = self.cluster.configuration.operation(element, operation, interval)
        return seconds(options.get("timeout"), DEFAULT_TIMEOUT)

    def start_tries(self, resource: str) -> int:
        """Return how often a start may fail on one node before the resource is banned from it."""
        if self._has_zero_threshold(resource):  # migration-threshold=0 turns the counting of failures off
            return INFINITY
        if is_true(self.cluster.properties.get("start-failure-is-fatal", "true")):
            return 1
        threshold = self.cluster.numeric_meta(primitive_of(resource), "migration-threshold", default=0)
        return threshold if threshold > 0 else INFINITY

    def _has_zero_threshold(self, resource: str) -> bool:
        """Tell whether migration-threshold is 0, with which not even a fatal failure bans a resource.

        See pcmk__threshold_reached() in Pacemaker's lib/pacemaker.
        """
        return self.cluster.meta(primitive_of(resource), "migration-threshold") == "0"

    def fail_start(self, resource: str, node: str) -> bool:
        """Simulate a start that fails on a node each time, until the cluster bans the resource from it.

        Return True after recording the failure in the CIB. If the cluster would retry forever, note that as a
        blocker instead, and return False.
        """
        self.dead.add((resource, node))  # the instance does not run, whatever the cluster believes
        tries = self.start_tries(resource)
        if tries >= INFINITY:
            self.blockers.append(self._endless_starts(resource, node))
            return False
        self.cib.record_failure(node, resource, "start", interval=0, count="INFINITY")
        # All tries are recorded at once, with the time of the starts and of the stops between them.
        start_seconds = tries * self.timeout(resource, "start")
        stop_seconds = (tries - 1) * self.timeout(resource, "stop")
        self.clock = self.clock.plus(most=start_seconds + stop_seconds, expected=tries * OPERATION_SECONDS)
        return True

    def _endless_starts(self, resource: str, node: str) -> Suspect:
        """Create the cause that says why the cluster repeats a failing start forever."""
        name = primitive_of(resource)
        values = {"name": name, "nodes": self.cluster.short_name(node)}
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
