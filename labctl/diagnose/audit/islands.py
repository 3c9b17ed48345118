"""Which failures concern only a part of the cluster, so that they need no simulation of the whole."""

from __future__ import annotations

from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.failures import InjectedFailure
from labctl.pacemaker.cib.elements import INFINITY

LOCAL_RESPONSES = ("restart", "stop", "block", "ignore")  # the values of on-fail that leave the node alone
INFLUENCE_XPATHS = ".//rsc_colocation[@influence]", ".//nvpair[@name='critical']"


def islands_of(baseline: Baseline) -> dict[str, frozenset[str]]:
    """Return the island of each primitive that has one.

    An island is a set of linked primitives whose outcomes do not depend on any other resource. Other
    resources do change the nodes' load, but that only decides between nodes with equal scores (Pacemaker
    Explained, "Utilization and Placement Strategy").
    """
    # There are no islands if the load can decide more. It can with a placement strategy, and with the options
    # `influence` and `critical`, which let a resource be placed without regard to those that must follow it.
    uses_influence_options = any(baseline.cluster.cib.find(path) is not None for path in INFLUENCE_XPATHS)
    if baseline.has_placement_strategy or uses_influence_options:
        return {}
    islands: dict[str, frozenset[str]] = {}
    visited: set[str] = set()
    for service in baseline.services:
        if service.parts[0] in visited:
            continue
        linked = frozenset(baseline.linked([service.id]))
        visited |= linked
        if all(_is_self_contained(baseline, name) for name in linked):
            for name in linked:
                islands[name] = linked
    return islands


def _is_self_contained(baseline: Baseline, name: str) -> bool:
    """Tell whether a primitive is so simple that only its constraints and group connect it with others."""
    behavior = baseline.agents.behaviors.get(name)
    if behavior is None:  # not a configured primitive
        return False
    if behavior.attributes:  # it sets node attributes, which the rules of any resource may read
        return False
    if baseline.is_in_clone(name) or baseline.is_in_bundle(name):
        return False
    if name in baseline.fencer.devices or baseline.cluster.is_connection(name):
        return False
    # With optional or several colocations, its outcome may depend on the nodes that the others get.
    return _follows_at_most_one(baseline, baseline.cluster.outermost(name))


def _follows_at_most_one(baseline: Baseline, top: str) -> bool:
    """Tell whether all colocations of a top-level resource are mandatory, and with the same resource."""
    followed = set()
    for member in baseline.cluster.primitives_in(top):
        for step in baseline.links.primaries(member):
            is_colocation = step.link.kind == "with"
            if not is_colocation:
                continue
            if not step.link.is_needed:
                return False
            followed.add(step.primary)
    return len(followed) <= 1


def is_local(baseline: Baseline, failure: InjectedFailure) -> bool:
    """Tell whether a failure is that of an operation, and only affects the resource and its dependents."""
    if not failure.is_operation:
        return False
    if failure.kind == "start" and baseline.simulation.start_tries(failure.target) >= INFINITY:
        # No number of failed starts bans the resource from its node. Whether it moves then depends on the
        # nodes' load, and so on unrelated resources.
        return False
    response = failure.on_fail(baseline, failure.kind)
    if response == "fence":  # without fencing, Pacemaker only stops or blocks the resource
        return not baseline.fencer.setup.enabled
    return response in LOCAL_RESPONSES


def ends_in_fencing(baseline: Baseline, failure: InjectedFailure) -> bool:
    """Tell whether a failure is a stop that gets its node fenced.

    Fencing erases the failure, so all such stops on one node have the same outcome.
    """
    if failure.kind != "stop" or not baseline.fencer.setup.enabled:
        return False
    node = failure.nodes[0]
    if node not in baseline.members or failure.on_fail(baseline, "stop") != "fence":
        return False
    special_options = ("requires", "is-managed", "maintenance")  # each can change the response to the failure
    if any(baseline.cluster.meta(failure.target, option) for option in special_options):
        return False
    return bool(baseline.fencer.attempt(node, baseline.members).succeeds)
