"""Recognizes the services that only support another one, and are meant to be missing after some failures."""

from __future__ import annotations

from labctl.diagnose.audit.baseline import AuditedService, Baseline
from labctl.pacemaker.cib.elements import UNPROMOTED


def auxiliary_services(baseline: Baseline) -> set[str]:
    """Return the ids of the services that only support another one."""
    return {
        service.id
        for service in baseline.services
        if _keeps_a_copy(baseline, service)
        or _follows_a_replica(baseline, service)
        or _reports_on_one_node(baseline, service)
    }


def _keeps_a_copy(baseline: Baseline, service: AuditedService) -> bool:
    """Tell whether a service keeps a copy of another one's data, as SAP's enqueue replica does."""
    return any(baseline.agents.behavior(part).replicates for part in service.parts)


def _follows_a_replica(baseline: Baseline, service: AuditedService) -> bool:
    """Tell whether a service is colocated with an unpromoted instance, or avoids the promoted one."""
    for step in baseline.links.primaries(service.parts[0]):
        link = step.link
        role = None if link.element is None else link.element.get("with-rsc-role")
        if link.score > 0 and role in UNPROMOTED:
            return True
        if link.score < 0 and link.promoted:
            return True
    return False


def _reports_on_one_node(baseline: Baseline, service: AuditedService) -> bool:
    """Tell whether a service is confined to one node, and its state is reported in a node attribute.

    An example is a node's own mounts, which an `attribute` resource follows.
    """
    cluster = baseline.cluster
    allowed_nodes = baseline.members - baseline.banned_nodes([service.id])
    if len(allowed_nodes) != 1:
        return False
    # The attribute is set by a part of the service, or by a resource that depends on its last part.
    possible_reporters = set(service.parts)
    for step in baseline.links.dependents(service.parts[-1]):
        possible_reporters.update(cluster.members(step.target))
    return any(
        baseline.agents.behavior(name).attributes and not baseline.is_in_clone(name)
        for name in possible_reporters
    )
