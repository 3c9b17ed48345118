"""Runs the scheduler on one side of a cluster until nothing changes."""

from __future__ import annotations

from collections.abc import Generator
from typing import TypeAlias, TypeVar
from xml.etree import ElementTree as ET

from labctl.base.text import Text
from labctl.diagnose.audit.simulation.controller import SimulatedController
from labctl.diagnose.audit.simulation.partition import ClusterSide
from labctl.diagnose.audit.simulation.reasons import cause_without_edit
from labctl.diagnose.audit.simulation.timing import last_of
from labctl.pacemaker.idle import transition_delay
from labctl.pacemaker.scheduler.decision import Transition
from labctl.pacemaker.scheduler.placement import Placement, carry_out
from labctl.pacemaker.status import ClusterView

T = TypeVar("T")
Steps: TypeAlias = Generator[str, Transition | None, T]
"""A calculation that yields CIBs and is sent their transitions, so that many can share one command."""

MAX_TRANSITIONS = 12  # and two more for each node, on which a start may fail
REPETITIONS = 3  # of one transition, after which it is assumed to be the last


def settle(side: ClusterSide) -> Steps[None]:
    """Ask the scheduler and carry out its transitions, until a partition ("side") comes to rest.

    This generator yields each CIB, and is sent its transition, or None if the scheduler has failed.
    Afterwards, side.unstable has the primitives that even the last transition has acted on, and that have
    therefore not come to rest. If the side loses all members or the scheduler fails, no placement is stored.
    """
    plans: list[set[tuple[str, str]]] = []
    transition_limit = MAX_TRANSITIONS + 2 * len(side.cluster.nodes)  # a start may fail on each node in turn
    for _ in range(transition_limit):
        side.unstable = set()  # _carry_out() adds each primitive that it acts on
        if not side.members:
            return
        _elect_dc(side)
        side.last_transition = yield side.cib.text()
        if side.last_transition is None:
            text = Text("Pacemaker's scheduler failed on a modified copy of the CIB")
            side.doubts.append(cause_without_edit("not-examined", text))
            return
        has_changed = _carry_out(side, side.last_transition.graph)
        plans.append(_planned_actions(side.last_transition.graph))
        if not has_changed or _keeps_repeating(plans):
            break
    else:
        side.doubts.append(cause_without_edit("unstable", Text("the scheduler does not come to rest")))
    _check_self_fencing(side)
    # A start that is retried forever is already reported as a blocker, so do not call it unstable as well.
    # That includes a promotable clone, of which Pacemaker 2.1.5 restarts another instance with each try.
    side.unstable -= _retried_forever(side)
    if side.last_transition:
        _take_placement(side, side.last_transition.view)


def _elect_dc(side: ClusterSide) -> None:
    """Make the first member the DC, unless the present DC is a member."""
    member_ids = [side.cluster.nodes[node].id for node in sorted(side.members)]
    if side.cib.attributes.get("dc-uuid") not in member_ids:
        side.cib.attributes["dc-uuid"] = member_ids[0]


def _carry_out(side: ClusterSide, graph: ET.Element) -> bool:
    """Carry out one transition in a partition ("side"), and advance its clock.

    Returns whether the CIB has changed.
    """
    side.cib.tick()  # the new results must be more recent than the existing history
    side.blockers = []  # only the obstacles that this transition meets count
    controller = SimulatedController(side)
    carry_out(graph, controller.perform)
    end = last_of(side.clock, *controller.end_times.values())
    delay = transition_delay(side.cluster.properties)
    # The clock has an earliest, a latest and an expected time. The delay is added to the last two.
    side.clock = end.plus(most=delay, expected=delay)
    return controller.has_changed


def _check_self_fencing(side: ClusterSide) -> None:
    """Add a doubt if nodes without quorum must fence themselves, but one of them cannot be fenced.

    The DC fences itself last, so it survives if only other nodes can use its fence devices.
    """
    fences_itself = side.cluster.properties.get("no-quorum-policy") in ("suicide", "fence")
    has_unfenceable_node = any(blocker.code == "unfenceable" for blocker in side.blockers)
    if fences_itself and not side.is_quorate and has_unfenceable_node:
        text = Text("the nodes without quorum must fence themselves, but the last one cannot")
        side.doubts.append(cause_without_edit("race", text))


def _retried_forever(side: ClusterSide) -> set[str]:
    """Return the primitives whose failing start the cluster repeats forever."""
    names: set[str] = set()
    for blocker in side.blockers:
        if blocker.code == "retries":
            names.update(blocker.resources)
    return names


def _take_placement(side: ClusterSide, view: ClusterView) -> None:
    """Store where the resources run in the end, and mark the failed instances as dead."""
    side.placement = Placement.of(view)
    for resource in view.resources:
        if resource.failed:
            side.dead.update((resource.id, node) for node in resource.nodes)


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
