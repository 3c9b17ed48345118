"""One side of a cluster after a failure: the scheduler runs on it until nothing changes."""

from __future__ import annotations

from collections.abc import Callable, Generator
from dataclasses import dataclass, field
from typing import NamedTuple, TypeAlias, TypeVar
from xml.etree import ElementTree as ET

from labctl.base.text import Text
from labctl.diagnose.audit.attributes import AgentAttributes
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import INFINITY, is_true
from labctl.pacemaker.fencer import FenceAttempt, seconds
from labctl.pacemaker.scheduler.decision import Transition
from labctl.pacemaker.scheduler.history import SimulatedCib, action_options
from labctl.pacemaker.scheduler.placement import Placement, carry_out

T = TypeVar("T")
Steps: TypeAlias = Generator[str, Transition | None, T]
"""A calculation that yields CIBs and is sent their transitions, so that many can share one command."""
Instance: TypeAlias = tuple[str, str]  # a resource, and its node

MOST_TRANSITIONS = 12  # and two more for each node, on which a start may fail
REPETITIONS = 3  # of one transition, after which it is assumed to be the last
RECORDED_AS = {"migrate_from": "start", "reload": "start", "reload-agent": "start"}
NOT_RECORDED = ("notify", "migrate_to", "meta-data")
ROLE_CHANGES = ("start", "stop", "promote", "demote")
ANYWHERE = ""
DEFAULT_TIMEOUT = 20.0
# For the expected outage. A CIB only says how long these may take.
OPERATION_SECONDS, FENCING_SECONDS = 1.0, 5.0


class Span(NamedTuple):
    """The earliest, the latest and the expected time of an event, in seconds after the failure."""

    least: float = 0.0
    most: float = 0.0
    expected: float = 0.0

    def plus(self, least: float, most: float, expected: float) -> Span:
        return Span(self.least + least, self.most + most, self.expected + min(expected, most))


def last_of(*spans: Span) -> Span:
    return Span(*map(max, zip(*spans, strict=True)))


def _plan(graph: ET.Element) -> set[tuple[str, str]]:
    actions = graph.iterfind("synapse/action_set/*")
    return {
        (action.get("operation_key", action.get("operation", "")), action.get("on_node", ""))
        for action in actions
    }


def reason(code: str, text: str, *nodes: str) -> Suspect:
    """A cause that the audit knows without asking the scheduler."""
    return Suspect(code, text, (), nodes=nodes)


@dataclass
class ClusterSide:
    """cluster: the one before the failure.  members: the cluster nodes that are alive on this side.

    fence: tries to fence a node.  keeps_quorum: gets the members after and before one of them is fenced.
    spared: the nodes of the other side, while it is open which side fences first.
    broken: instances whose start fails.  dead: those that have failed, whatever the cluster believes.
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
    intended: dict[str, FenceAttempt] = field(default_factory=dict)  # for the spared nodes
    blockers: list[Suspect] = field(default_factory=list)
    doubts: list[Suspect] = field(default_factory=list)
    placement: Placement = field(default_factory=lambda: Placement({}))
    unstable: set[str] = field(default_factory=set)  # the primitives that even the last transition acts on

    _ends: dict[str, Span] = field(default_factory=dict)
    _has_changed: bool = False

    @property
    def is_quorate(self) -> bool:
        return is_true(self.cib.attributes.get("have-quorum"))

    @property
    def retried(self) -> set[str]:
        """The primitives whose failing start the cluster repeats forever."""
        return {name for blocker in self.blockers if blocker.code == "retries" for name in blocker.resources}

    def set_quorum(self, is_quorate: bool) -> None:
        """no-quorum-panic: the controller has had quorum before, which no-quorum-policy=suicide requires."""
        if self.is_quorate and not is_quorate:
            self.cib.attributes["no-quorum-panic"] = "1"
        self.cib.attributes["have-quorum"] = str(int(is_quorate))

    def nodes(self, resource: str, *, promoted: bool = False) -> tuple[str, ...]:
        """Where a primitive, or an instance of a unique clone, works in the end."""
        nodes = self.placement.nodes(resource, promoted=promoted)
        return tuple(node for node in nodes if (resource, node) not in self.dead)

    def settle(self) -> Steps[None]:
        """The scheduler may plan the same restarts in every transition. A real cluster is idle after one of
        them, because only an unexpected event makes the controller ask again (abort_transition_graph()).
        """
        plans: list[set[tuple[str, str]]] = []
        for _ in range(MOST_TRANSITIONS + 2 * len(self.cluster.nodes)):
            self.unstable = set()
            if not self.members:
                return
            ids = [self.cluster.nodes[node].id for node in sorted(self.members)]
            if self.cib.attributes.get("dc-uuid") not in ids:
                self.cib.attributes["dc-uuid"] = ids[0]
            self.last = yield self.cib.text()
            if self.last is None:
                text = Text("Pacemaker's scheduler failed on a modified copy of the CIB")
                self.doubts.append(reason("not-examined", text))
                return
            self.cib.tick()
            self._ends, self._has_changed, self.blockers = {}, False, []
            carry_out(self.last.graph, self._perform)
            delay = seconds(self.cluster.properties.get("transition-delay"))
            self.clock = last_of(self.clock, *self._ends.values()).plus(0, delay, delay)
            plans.append(_plan(self.last.graph))
            if not self._has_changed or plans[-REPETITIONS:] == [plans[-1]] * REPETITIONS:
                break
        else:
            self.doubts.append(reason("unstable", Text("the scheduler does not come to rest")))
        self._check_self_fencing()
        # With each try, Pacemaker 2.1.5 also restarts another instance of a promotable clone.
        self.unstable -= self.retried
        if self.last:
            self.placement = Placement.of(self.last.view)
            for resource in self.last.view.resources:
                self.dead.update((resource.id, node) for node in resource.nodes if resource.failed)

    def _check_self_fencing(self) -> None:
        """The DC fences itself last, so with the wrong devices it is the DC that survives."""
        is_wanted = self.cluster.properties.get("no-quorum-policy") in ("suicide", "fence")
        if (
            is_wanted
            and not self.is_quorate
            and any(blocker.code == "unfenceable" for blocker in self.blockers)
        ):
            text = Text("the nodes without quorum must fence themselves, but the last one cannot")
            self.doubts.append(reason("race", text))

    def timeout(self, resource: str, operation: str, interval: int = 0) -> float:
        element = self.cluster.element_of(primitive_of(resource))
        options = self.cluster.configuration.operation(element, operation, interval)
        return seconds(options.get("timeout"), DEFAULT_TIMEOUT)

    def start_tries(self, resource: str) -> int:
        """How often a start may fail on one node."""
        if self._has_no_threshold(resource):
            return INFINITY
        if is_true(self.cluster.properties.get("start-failure-is-fatal", "true")):
            return 1
        return (
            max(0, self.cluster.number(primitive_of(resource), "migration-threshold", default=0)) or INFINITY
        )

    def _has_no_threshold(self, resource: str) -> bool:
        """With 0, not even a fatal failure bans it (pcmk__threshold_reached() in lib/pacemaker)."""
        return self.cluster.meta(primitive_of(resource), "migration-threshold") == "0"

    def fail_start(self, resource: str, node: str) -> bool:
        """Record a start that fails each time. False if the cluster never stops trying on this node."""
        name, tries = primitive_of(resource), self.start_tries(resource)
        self.dead.add((resource, node))
        if tries >= INFINITY:
            values = {"name": name, "nodes": self.cluster.short(node)}
            if self._has_no_threshold(resource):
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
            self.blockers.append(Suspect("retries", text, (), (name,), (node,)))
            return False
        self.cib.record_failure(node, resource, "start", 0, "INFINITY")
        self.clock = self.clock.plus(
            0,
            tries * self.timeout(name, "start") + (tries - 1) * self.timeout(name, "stop"),
            tries * OPERATION_SECONDS,
        )
        return True

    def _perform(self, action: ET.Element, earlier: list[str]) -> bool:
        name, operation, node = (action.get(key, "") for key in ("id", "operation", "on_node"))
        primitive, options = action.find("primitive"), action_options(action)
        self._ends[name] = last_of(self.clock, *(self._ends[trigger] for trigger in earlier))
        if operation == "stonith":
            return self._fence(action, options)
        if action.tag == "pseudo_event":
            return True
        if operation == "do_shutdown":
            self.cib.shut_down(node)
            self._leave(node)
        elif primitive is not None:
            if options.get("CRM_meta_interval", "0") == "0" and action.tag == "rsc_op":
                waits = (options.get(f"CRM_meta_{key}", "0") + "ms" for key in ("timeout", "start_delay"))
                timeout, delay = map(seconds, waits)
                expected = delay + (0 if operation in ("notify", "monitor") else OPERATION_SECONDS)
                self._ends[name] = self._ends[name].plus(0, timeout + delay, expected)
            return self._execute(operation, primitive, node, options, self._ends[name])
        return True

    def _execute(
        self, operation: str, primitive: ET.Element, node: str, options: dict[str, str], end: Span
    ) -> bool:
        resource = primitive.get("id", "")
        if not is_true(options.get("CRM_meta_globally_unique", "true")):
            resource = primitive_of(resource)
        if operation == "start" and not self.broken.isdisjoint({(resource, node), (resource, ANYWHERE)}):
            if self.start_tries(resource) < INFINITY:  # for the digest, which the failure takes over
                self.cib.record(node, primitive, "stop", options)
            self._has_changed |= self.fail_start(resource, node)
            return False
        if operation in NOT_RECORDED:
            return True
        self._has_changed = True
        self.unstable.add(primitive_of(resource))
        if operation == "cancel":
            self.cib.cancel(node, primitive, options.get("CRM_meta_interval", ""))
        elif operation == "clear_failcount":
            self.cib.clear_failures(node, primitive)
        elif operation in ("delete", "lrm_delete"):
            self.cib.delete(node, primitive)
        else:
            operation = RECORDED_AS.get(operation, operation)
            self.cib.record(node, primitive, operation, options)
            self.finished.setdefault(operation, {})[resource, node] = end
        if operation in ("start", "demote"):  # on-fail=demote repairs an instance without a restart
            self.dead.discard((resource, node))
        if operation == "start" and (remote := self.cluster.nodes.get(resource)) and remote.remote:
            self.cib.connect(resource)
        if operation not in (("start", "promote") if self.is_baseline else ROLE_CHANGES):
            return True
        # A changed attribute aborts the transition, so the actions after this one are planned again.
        has_failed = (resource, node) in self.failed_primaries
        return not self.agents.follow(self.cib, operation, resource, node, is_failed_primary=has_failed)

    def _fence(self, action: ET.Element, options: dict[str, str]) -> bool:
        name, node = action.get("id", ""), action.get("on_node", "")
        if options.get("CRM_meta_stonith_action") == "on":
            self.cib.unfence(node, options)
            self._has_changed = True
            return True
        if action.tag != "pseudo_event":  # which stands for the stop of a guest node's container
            delay = seconds(options.get("CRM_meta_priority_fencing_delay"))
            attempt = self.fence(node, self.members).after(FenceAttempt(True, "", delay, delay, delay))
            if attempt.succeeds is False:
                self.blockers.append(reason("unfenceable", attempt.obstacle, node))
                return False
            if node in self.spared:
                self.intended[node] = attempt
                return False
            if attempt.succeeds is None:
                self.doubts.append(reason("fencing", attempt.obstacle, node))
            expected = (attempt.earliest + attempt.latest) / 2 + FENCING_SECONDS
            self._ends[name] = self._ends[name].plus(attempt.earliest, attempt.deadline, expected)
            self.fenced.add(node)
            if self.cluster.is_connection(node):
                self.broken.add((node, ANYWHERE))
        self.cib.fence(node)
        self._leave(node)
        return True

    def _leave(self, node: str) -> None:
        self._has_changed = True
        if node not in self.members:
            return
        before, self.members = self.members, self.members - {node}
        if self.is_quorate and self.members:
            is_quorate = self.keeps_quorum(self.members, before)
            if is_quorate is None:
                text = Text("last_man_standing keeps quorum only if the nodes leave far enough apart")
                self.doubts.append(reason("race", text))
            self.set_quorum(bool(is_quorate))
