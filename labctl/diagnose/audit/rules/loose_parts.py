"""Finds the addresses and file systems that probably belong to a service, but are not tied to it.

The CIB does not say what an application needs, so these breaches make a verdict uncertain and no more.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from labctl.base.text import Text, listed
from labctl.diagnose.audit.rules.relations import colocated, started_before
from labctl.diagnose.audit.rules.rule import Defect, RuleBreach, may_not_work
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import AuditedService, Baseline
from labctl.diagnose.why.links import Reach


def loose_parts(run: AuditRun, used_storage: Collection[str]) -> Iterator[RuleBreach]:
    """Report the addresses and the storage without a service, if a service lacks such a part.

    used_storage: the primitives whose users are known, and are judged by that.
    """
    baseline = run.baseline
    behaviors = baseline.agents.behaviors
    addresses = {name for name, behavior in behaviors.items() if behavior.is_address}
    storage = {name for name, behavior in behaviors.items() if behavior.provides}
    # The neighbors of a service include its own parts.
    neighbors = {
        service: colocated(baseline, service.id, least_score=1).running for service in baseline.services
    }
    applications = [service for service in baseline.services if _is_application(baseline, service)]
    for service in baseline.services:
        if not neighbors[service] <= addresses | storage:
            continue
        if service.is_cloned:
            # A service can have several replicated disks, so any of them may lack this one.
            if applications and _is_lone_replica(baseline, service, used_storage):
                yield _lone_replica(service, applications)
        elif addresses.intersection(service.parts):
            owners = [other for other in applications if addresses.isdisjoint(neighbors[other])]
            if not applications and neighbors[service] <= addresses:  # e.g. for a server outside the cluster
                owners = [
                    other
                    for other in baseline.services
                    if not other.is_cloned and neighbors[other] <= storage
                ]
            # constraint.role reports the address of a primary.
            if owners and not started_before(baseline, service.id).promoted:
                yield _lone_address(baseline, service, owners)
        elif run.designs.get(service.id) != "auxiliary" and _is_unclaimed(baseline, service, used_storage):
            owners = [other for other in applications if storage.isdisjoint(neighbors[other])]
            if owners:
                yield _lone_storage(service, owners)


def late_storage(baseline: Baseline, used_storage: Collection[str]) -> Iterator[RuleBreach]:
    """Report the storage in a group that starts after the group's applications, and serves nothing else."""
    for service in baseline.services:
        if service.is_cloned:
            continue
        for position, part in enumerate(service.parts):
            if not baseline.agents.behavior(part).provides or part in used_storage:
                continue
            earlier = [name for name in service.parts[:position] if _is_known_application(baseline, name)]
            if earlier and not _has_dependent_application(baseline, part):
                text = Text(
                    "{subjects} starts before the storage {other}, which nothing else uses.",
                    subjects=earlier[-1],
                    other=part,
                )
                fix = Text("Put {other} earlier in the group.", other=part)
                yield may_not_work(earlier[-1], RuleBreach(earlier[-1], text, fix))
                break


def _is_supporting(baseline: Baseline, primitive: str) -> bool:
    """Tell whether a primitive is an address or storage."""
    behavior = baseline.agents.behavior(primitive)
    return behavior.is_address or bool(behavior.provides)


def _is_application(baseline: Baseline, service: AuditedService) -> bool:
    """Tell whether a service is more than addresses, storage, a measurement or a remote node's connection."""
    is_measurement = any(baseline.agents.behavior(part).measures for part in service.parts)
    if is_measurement or baseline.cluster.is_connection(service.id):
        return False
    return not all(_is_supporting(baseline, part) for part in service.parts)


def _is_known_application(baseline: Baseline, primitive: str) -> bool:
    """Tell whether a primitive is a system service or a described server.

    An unknown OCF agent may prepare storage, as those for iSCSI, RAID and encryption do.
    """
    cluster, behavior = baseline.cluster, baseline.agents.behavior(primitive)
    if cluster.configuration.agent(cluster.element_of(primitive)).standard != "ocf":
        return True
    return bool(behavior.source) and not (_is_supporting(baseline, primitive) or behavior.attributes)


def _has_dependent_application(baseline: Baseline, primitive: str) -> bool:
    """Tell whether anything but addresses and storage depends on a primitive, directly or through others."""
    reach = Reach(baseline.cluster, [primitive])
    reach.extend(baseline.links.dependents)
    return not all(_is_supporting(baseline, name) for name in reach.steps)


def _is_unclaimed(baseline: Baseline, storage: AuditedService, used_storage: Collection[str]) -> bool:
    """Tell whether no parameter or constraint shows what a storage service is for."""
    if storage.parts[-1] in used_storage:
        return False
    return all(_is_supporting(baseline, name) for name in baseline.linked([storage.id]))


def _is_lone_replica(baseline: Baseline, clone: AuditedService, used_storage: Collection[str]) -> bool:
    """Tell whether a clone of storage is usable on one node only, and nothing is tied to it."""
    if clone.most_promoted != 1 or clone.parts[-1] in used_storage:
        return False
    return baseline.linked([clone.id]).issubset(clone.parts)


def _lone_address(
    baseline: Baseline, address: AuditedService, owners: Sequence[AuditedService]
) -> RuleBreach:
    """Report a lone address, with those of the services without one that it most likely belongs to."""
    linked_primitives = baseline.linked([address.id])
    linked = [service.id for service in owners if linked_primitives.intersection(service.parts)]
    promotable = [service.id for service in owners if service.most_promoted]
    likely_owners = linked or promotable or [service.id for service in owners]
    text = Text(
        "No colocation ties the address {subjects} to a service, so it can be on a node without {names}.",
        subjects=address.id,
        names=listed(likely_owners, 3),
    )
    defect = Defect("resource", address.id, likely_owners=frozenset(likely_owners))
    return RuleBreach(
        address.id, text, Text("Colocate or group the address with its service."), defect=defect
    )


def _lone_replica(clone: AuditedService, owners: Sequence[AuditedService]) -> RuleBreach:
    """Report replicated storage without a constraint, with the services that may need it."""
    names = [service.id for service in owners]
    text = Text(
        "No constraint ties the storage {subjects} to a service, so it can be promoted on a node without"
        " {names}.",
        subjects=clone.id,
        names=listed(names, 3),
    )
    fix = Text("Colocate its service with the promoted role, and order the service after the promotion.")
    return RuleBreach(
        clone.id, text, fix, defect=Defect("resource", clone.id, likely_owners=frozenset(names))
    )


def _lone_storage(storage: AuditedService, owners: Sequence[AuditedService]) -> RuleBreach:
    """Report lone storage, with the services that have none."""
    names = [service.id for service in owners]
    text = Text(
        "No constraint ties the storage {subjects} to a service, so it can be on a node without {names}.",
        subjects=storage.id,
        names=listed(names, 3),
    )
    fix = Text("Put the storage in a group with its service, before the service.")
    return RuleBreach(
        storage.id, text, fix, defect=Defect("resource", storage.id, likely_owners=frozenset(names))
    )
