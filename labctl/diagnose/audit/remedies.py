"""The changes that may remove a cause. They are only candidates until proofs.py has tried them.

Deleting a constraint that somebody wrote is never one: the CIB does not say why it is there.
"""

from __future__ import annotations

from labctl.diagnose.audit.simulation.baseline import Baseline
from labctl.diagnose.audit.simulation.scenario import LEAD_SECONDS
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.changes import (
    CibChange,
    CleanUp,
    ClearMoves,
    ResumeNode,
    SetDeviceOption,
    SetMeta,
    SetProperty,
)
from labctl.pacemaker.cib.constraints import MOVE_AND_BAN_PREFIXES
from labctl.pacemaker.fencer import seconds

DELAY_SECONDS = 15


def of_cause(baseline: Baseline, cause: Suspect) -> list[CibChange]:
    """Return the changes that may remove a cause; none if only a person can decide."""
    if cause.code == "fencing-disabled":
        return enable_fencing(baseline)
    if cause.code in ("maintenance", "stop-all"):
        return [SetProperty(cause.id, "false")]  # the id is the name of the cluster property
    if cause.code == "standby":
        return [ResumeNode(cause.nodes[0], "standby")]
    if cause.code == "node-maintenance":
        return [ResumeNode(cause.nodes[0], "maintenance")]
    configured = [name for name in cause.resources if name in baseline.cluster.elements]
    return _change_resource(baseline, cause, configured[0]) if configured else []


def _change_resource(baseline: Baseline, cause: Suspect, name: str) -> list[CibChange]:
    """Return the change to one resource that may remove a cause, if there is such a change."""
    if cause.id.startswith(MOVE_AND_BAN_PREFIXES):  # a constraint that `move` or `ban` has left
        return [ClearMoves(name)]
    if cause.code == "failed":
        return [CleanUp(name, is_device=name in baseline.fencer.devices)]
    if cause.code == "requires":  # this meta-attribute lets the resource start without waiting for fencing
        return [SetMeta(name, "requires", "fencing")]
    if cause.code == "retries":  # a failing start is repeated forever
        return [SetMeta(name, "migration-threshold", "3")]
    if cause.code == "unmanaged":  # its id is the option: is-managed or maintenance
        return [SetMeta(name, cause.id, "true" if cause.id == "is-managed" else "false")]
    return []


def enable_fencing(baseline: Baseline) -> list[CibChange]:
    """Return the changes that enable fencing without a race; none unless every node can be fenced."""
    for node in baseline.members:
        if not baseline.fencer.attempt(node, baseline.members - {node}).succeeds:
            return []
    delays = fence_delay(baseline) if has_fence_race(baseline) else []
    fencing_property = baseline.fencer.setup.switch  # e.g. stonith-enabled
    return [*delays, SetProperty(fencing_property, "true")]


def has_fence_race(baseline: Baseline) -> bool:
    """Tell whether the nodes of a two-node cluster would fence each other at the same time in a split."""
    cluster, fencer = baseline.cluster, baseline.fencer
    both_may_fence = baseline.quorum.is_two_node or cluster.properties.get("no-quorum-policy") == "ignore"
    if len(baseline.quorum.nodes) != 2 or not both_may_fence or fencer.is_diskless:
        return False
    first_node, second_node = baseline.quorum.nodes
    against_first = fencer.attempt(first_node, [second_node])
    against_second = fencer.attempt(second_node, [first_node])
    if not (against_first.succeeds and against_second.succeeds):
        return False
    # The lead is the time by which the delays can let one node fence before the other. Without enough of it,
    # both nodes may be fenced.
    greatest_lead = max(
        against_first.latest - against_second.earliest, against_second.latest - against_first.earliest
    )
    primitives = cluster.parents.keys()
    has_priorities = any(cluster.numeric_meta(name, "priority", default=0) for name in primitives)
    if has_priorities:  # priority-fencing-delay has no effect without them
        greatest_lead = max(greatest_lead, seconds(cluster.properties.get("priority-fencing-delay")))
    return greatest_lead < LEAD_SECONDS


def fence_delay(baseline: Baseline) -> list[CibChange]:
    """Return the changes that delay the fencing of the busiest node, so that it wins a fence race."""
    fencer = baseline.fencer
    # A node is listed once for each service that runs, or is promoted, on it.
    service_nodes = [node for service in baseline.services for node in baseline.nodes_of_service(service)]
    busiest_node = max(baseline.quorum.nodes, key=service_nodes.count)
    changes: list[CibChange] = []
    for name in fencer.enabled_for(busiest_node):
        if not fencer.is_sufficient(name):  # this device cannot fence a node by itself
            continue
        delay = seconds(fencer.devices[name].options.get("pcmk_delay_base")) + DELAY_SECONDS
        # A fixed delay would hold up the fencing of both nodes alike, so a shared device gets a random one.
        option = "pcmk_delay_max" if len(fencer.targets[name]) > 1 else "pcmk_delay_base"
        changes.append(SetDeviceOption(name, option, f"{delay:.0f}s"))
    return changes
