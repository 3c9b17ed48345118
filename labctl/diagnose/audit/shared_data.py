"""Finds out whether a service on shared storage hangs, because a lost node has not been fenced.

DLM grants no lock until the lost members of a lockspace are fenced (dlm_controld(8)). The scheduler does not
know that, and counts the remaining instances of a clone as running.
"""

from __future__ import annotations

from dataclasses import replace

from labctl.base.text import Text
from labctl.diagnose.audit.simulation.reasons import fencing_disabled
from labctl.diagnose.audit.simulation.scenario import PlayedScenario, ScenarioEnding
from labctl.diagnose.why.suspect import Suspect


def lock_blockers(played: PlayedScenario, ending: ScenarioEnding, service: str) -> list[Suspect]:
    """Return the reasons why a service waits forever for cluster-wide locks; none if it does not.

    The lock manager (DLM) grants no lock until the lost nodes that held locks are fenced.
    played, ending: a simulated scenario, and one of the ways in which it can end.
    """
    baseline = played.baseline
    holders = lost_lock_holders(played, ending, service)
    if not holders:
        return []
    if not baseline.fencer.setup.enabled:
        text = Text("fencing is disabled, so the lock manager waits forever for the lost node")
        return [replace(fencing_disabled(baseline.fencer.setup), text=text)]
    return [
        blocker
        for blocker in ending.recovering_side.blockers
        if blocker.code == "unfenceable" and not holders.isdisjoint(blocker.nodes)
    ]


def lost_lock_holders(played: PlayedScenario, ending: ScenarioEnding, service: str) -> set[str]:
    """Return the cluster nodes that took part in a service's locking, and are missing in the end."""
    baseline = played.baseline
    is_any_partition_left = bool(ending.sides)
    if service not in baseline.lock_users or not is_any_partition_left:
        return set()
    lost_nodes = baseline.members - ending.recovering_side.members
    locking_primitives = baseline.lock_users[service]
    locking_nodes = baseline.simulation.placement.any_nodes(locking_primitives)
    return set(lost_nodes.intersection(locking_nodes))
