"""How constraints and groups relate two resources, directly or through others."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product
from typing import NamedTuple

from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.why.links import DependencyStep, Reach
from labctl.pacemaker.cib.constraints import ResourceLink
from labctl.pacemaker.cib.elements import INFINITY


class LinkedPair(NamedTuple):
    """A link, and the top-level resources around its two ends."""

    link: ResourceLink
    dependent: str
    primary: str


class Neighbors(NamedTuple):
    """The primitives that colocations put on a resource's node, and those of them that are promoted there."""

    running: set[str]
    promoted: set[str]


def linked_pairs(baseline: Baseline, *kinds: str) -> Iterator[LinkedPair]:
    """Yield each pair of top-level resources that a constraint of one of these kinds connects.

    kinds: "with" for colocations that attract, and "after" for orderings of starts and promotions.
    """
    cluster = baseline.cluster
    for kind, link in product(kinds, baseline.links.all):
        if link.kind != kind or link.score <= 0 or not link.is_about_start:
            continue
        dependents = [cluster.outermost(name) for name in link.dependents]
        primaries = [cluster.outermost(name) for name in link.primaries]
        for dependent, primary in product(dependents, primaries):
            are_configured = dependent in cluster.elements and primary in cluster.elements
            if dependent != primary and are_configured:
                yield LinkedPair(link, dependent, primary)


def started_before(baseline: Baseline, name: str) -> Reach:
    """Find the primitives that orderings and groups start before this resource."""

    def ordering_steps(part: str) -> list[DependencyStep]:
        # Every kind of link except a colocation ("with") implies an order.
        steps = baseline.links.primaries(part)
        return [step for step in steps if step.link.kind != "with" and step.link.is_about_start]

    reach = Reach(baseline.cluster, baseline.cluster.primitives_in(name))
    reach.extend(ordering_steps)
    return reach


def colocated(baseline: Baseline, name: str, least_score: int = INFINITY) -> Neighbors:
    """Find the primitives that share a node with a resource, and those of them that are promoted there.

    The search follows groups, and colocations with at least this score, in both directions. The result
    includes the resource's own primitives.
    """
    cluster = baseline.cluster
    waiting = list(cluster.primitives_in(name))
    visited = set(waiting)
    neighbors = Neighbors(running=set(waiting), promoted=set())
    while waiting:
        for step in baseline.steps_from(waiting.pop()):
            if step.link.kind == "after" or step.link.score < least_score:
                continue
            members = set(cluster.primitives_in(step.target))
            neighbors.running.update(members)
            # A colocation has a role for each of its ends. Take that of the end at which this step arrives.
            if step.forward:  # the target is the link's primary
                target_is_promoted = step.link.needs_promoted_primary
            else:  # the target is the dependent, and the link may be about its promoted role only
                target_is_promoted = step.link.affects_only_promotion
            if target_is_promoted:
                neighbors.promoted.update(members)
            # Do not search past an ordinary clone: two resources that follow it may be on different nodes.
            if target_is_promoted or not baseline.is_in_clone(step.target):
                waiting += members - visited
                visited |= members
    return neighbors


def has_order(baseline: Baseline, first: str, then: str, action: str) -> bool:
    """Tell whether an ordering of any kind has this action of `then` wait for the start of `first`."""
    cluster = baseline.cluster
    for order in cluster.configuration.constraints("rsc_order"):
        names_first = order.get("first") in cluster.names_with_parents(first)
        names_then = order.get("then") in cluster.names_with_parents(then)
        actions = (order.get("first-action", "start"), order.get("then-action", "start"))
        if names_first and names_then and actions == ("start", action):
            return True
    return False
