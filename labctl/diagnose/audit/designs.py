"""Recognizes the services that are meant to be missing after some failures."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal

from labctl.diagnose.audit.simulation.baseline import AuditedService, Baseline
from labctl.diagnose.why.links import DependencyStep, Reach
from labctl.diagnose.why.suspect import Suspect
from labctl.pacemaker.cib.elements import INFINITY, UNPROMOTED

# An auxiliary service only supports another one. Constraints allow a confined one only one node.
ServiceDesign = Literal["auxiliary", "confined"]
ServiceDesigns = Mapping[str, ServiceDesign]
LOCATION_CAUSES = ("constraint", "opt-in", "exclusive")


def service_designs(baseline: Baseline) -> ServiceDesigns:
    """Return, by id, the services that the design lets stay down after some failures."""
    designs: dict[str, ServiceDesign] = {}
    for service in baseline.services:
        if _keeps_a_copy(baseline, service) or _follows_a_replica(baseline, service):
            designs[service.id] = "auxiliary"
        elif _is_confined(baseline, service):
            designs[service.id] = "auxiliary" if _reports_its_state(baseline, service) else "confined"
    return designs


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


def _is_confined(baseline: Baseline, service: AuditedService) -> bool:
    """Tell whether permanent constraints leave one node to a service and to what it must be colocated with.

    A ban that `move` has left, or a rule on a changing attribute, does not show such an intention.
    """

    def colocations(primitive: str) -> list[DependencyStep]:
        steps = baseline.links.primaries(primitive)
        return [step for step in steps if step.link.kind == "with" and step.link.is_needed]

    reach = Reach(baseline.cluster, service.parts)
    reach.extend(colocations)
    allowed_nodes = baseline.cluster.nodes.keys() - baseline.cluster.guests.keys()
    for suspect in baseline.suspects.of(list(reach.steps)):
        if suspect.code in LOCATION_CAUSES and suspect.bars:
            allowed_nodes -= _permanently_barred_nodes(baseline, suspect)
    return len(allowed_nodes) == 1


def _permanently_barred_nodes(baseline: Baseline, suspect: Suspect) -> set[str]:
    """Return the nodes that a suspect always rules out. A finite negative score reads as a preference."""
    nodes = set(suspect.nodes)
    for location in baseline.suspects.locations:
        if location.id != suspect.id:
            continue
        if not baseline.is_permanent(location):
            return set()
        nodes -= {node for node, score in location.scores.items() if -INFINITY < score < 0}
    return nodes


def _reports_its_state(baseline: Baseline, service: AuditedService) -> bool:
    """Tell whether the state of a service is reported in a node attribute.

    Examples are a node's own interface monitor, and its mounts, which an `attribute` resource follows.
    """
    cluster = baseline.cluster
    # The attribute is set by a part of the service, or by a resource that depends on its last part.
    possible_reporters = set(service.parts)
    for step in baseline.links.dependents(service.parts[-1]):
        possible_reporters.update(cluster.members(step.target))
    return any(
        baseline.agents.behavior(name).attributes and not baseline.is_in_clone(name)
        for name in possible_reporters
    )
