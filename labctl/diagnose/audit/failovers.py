"""The placements that failovers leave behind, and the failures that are tried again from them.

There is one placement for each node, so the verdicts do not depend on the node that the scheduler happens to
choose first. A service that returns at once gives none: a preference can bring it back, and so can the
scheduler's balancing if it has no stickiness. That balancing depends on the nodes' names.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from labctl.diagnose.audit.simulation.baseline import AuditedService, Baseline
from labctl.diagnose.audit.simulation.batches import BatchScheduler
from labctl.diagnose.audit.simulation.failures import InjectedFailure, membership_failures


def failover_placements(
    baseline: Baseline, scheduler: BatchScheduler, batch_size: int
) -> dict[str, Baseline]:
    """Simulate a failover to each cluster node, and return the resulting states by node.

    A state is left out if its node has not gained a service. Raises LabError.
    batch_size: the most failovers that share one call of the scheduler.
    """
    placements = {}
    for node in baseline.cluster.nodes:
        if node in baseline.members and _may_gain_a_service(baseline, node):
            placements[node] = baseline.branch()
    # These are generators, which change their placements while the scheduler drives them.
    moves = [placement.fail_over_to(node) for node, placement in placements.items()]
    for start in range(0, len(moves), batch_size):
        scheduler.drive(moves[start : start + batch_size])
    return {
        node: placement
        for node, placement in placements.items()
        if any(_has_arrived(baseline, placement, service, node) for service in placement.services)
    }


def failures_after_failover(placements: Mapping[str, Baseline]) -> Iterator[InjectedFailure]:
    """Yield the failures that are tried again after the services have failed over to a node.

    These are that node's power loss, its isolation, and the splits of the cluster into halves.
    placements: the state after each failover, by the node that has taken over.
    """
    for node, placement in placements.items():
        for failure in membership_failures(placement):
            is_half = len(failure.nodes) > 1 and 2 * len(failure.nodes) == len(placement.members)
            if failure.nodes == (node,) or is_half:
                yield replace(failure, failover_node=node)


def _may_gain_a_service(baseline: Baseline, node: str) -> bool:
    """Tell whether a node is available, and at least one service does not run there yet."""
    state = baseline.cluster.nodes[node]
    if state.standby or state.maintenance:
        return False
    return any(node not in baseline.nodes_of_service(service) for service in baseline.services)


def _has_arrived(before: Baseline, after: Baseline, service: AuditedService, node: str) -> bool:
    """Tell whether a service runs on a node after the failover, but did not before."""
    return (
        service in before.services
        and node in after.nodes_of_service(service)
        and node not in before.nodes_of_service(service)
    )
