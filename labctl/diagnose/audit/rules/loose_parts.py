"""Finds the addresses and file systems that probably belong to a service, but are not tied to it.

The CIB does not say what an application needs, so these breaches make a verdict uncertain and no more.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from labctl.base.text import Text, listed
from labctl.diagnose.audit.rules.relations import attracted, started_before
from labctl.diagnose.audit.rules.rule import Defect, RuleBreach, may_not_work
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import AuditedService, Baseline
from labctl.diagnose.why.links import Reach


def loose_parts(run: AuditRun, used_storage: Collection[str]) -> Iterator[RuleBreach]:
    """Report the IP addresses and the storage that are tied to no application, although one may need them.

    used_storage: the storage primitives whose users are known. Another check covers them.
    """
    baseline = run.baseline
    behaviors = baseline.agents.behaviors
    addresses = {name for name, behavior in behaviors.items() if behavior.is_address}
    storage = {name for name, behavior in behaviors.items() if behavior.provides}  # it provides paths
    # The neighbors of a service are its own primitives, and those that are colocated with it, in any role.
    neighbors = {service: attracted(baseline, service.id).running for service in baseline.services}
    applications = [service for service in baseline.services if _is_application(baseline, service)]
    # These are the services to which a loose address or loose storage may belong.
    applications_without_address = [other for other in applications if addresses.isdisjoint(neighbors[other])]
    applications_without_storage = [other for other in applications if storage.isdisjoint(neighbors[other])]
    storage_only_services = [
        other for other in baseline.services if not other.is_cloned and neighbors[other] <= storage
    ]
    for service in baseline.services:
        has_only_addresses_and_storage = neighbors[service] <= addresses | storage
        if not has_only_addresses_and_storage:
            continue
        if service.is_cloned:
            # An application can have several replicated disks, so even one with storage may need this one.
            if applications and _is_lone_replica(baseline, service, used_storage):
                yield _lone_replica(service, applications)
        elif addresses.intersection(service.parts):
            owners = applications_without_address
            has_only_addresses = neighbors[service] <= addresses
            if has_only_addresses and not applications:
                # The address may belong to storage that a server outside the cluster's control exports.
                owners = storage_only_services
            # The rule constraint.role covers an address that is ordered after a promotion.
            starts_after_promotion = bool(started_before(baseline, service.id).promoted)
            if owners and not starts_after_promotion:
                yield _lone_address(baseline, service, owners)
        elif applications_without_storage and _is_loose_storage(run, service, used_storage):
            yield _lone_storage(service, applications_without_storage)


def late_storage(baseline: Baseline, used_storage: Collection[str]) -> Iterator[RuleBreach]:
    """Report the groups in which storage starts after an application, and no application depends on it.

    used_storage: the storage primitives whose users are known. Another check covers them.
    """
    for service in baseline.services:
        if service.is_cloned:
            continue
        for position, part in enumerate(service.parts):
            provided_paths = baseline.agents.behavior(part).provides
            is_storage = bool(provided_paths)
            if not is_storage or part in used_storage:
                continue
            earlier_applications = [
                name for name in service.parts[:position] if _is_known_application(baseline, name)
            ]
            if earlier_applications and not _has_dependent_application(baseline, part):
                application = earlier_applications[-1]
                text = Text(
                    "{subjects} starts before the storage {other}, which nothing else uses.",
                    subjects=application,
                    other=part,
                )
                fix = Text("Put {other} earlier in the group.", other=part)
                breach = RuleBreach(application, text, fix)
                yield may_not_work(application, breach)  # marks the application as unreliable
                break  # one report for each group is enough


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
    """Tell whether a primitive is certainly an application, and not e.g. an address or storage."""
    cluster = baseline.cluster
    agent = cluster.configuration.agent(cluster.element_of(primitive))
    if agent.standard != "ocf":  # a system service, e.g. of systemd
        return True
    behavior = baseline.agents.behavior(primitive)
    is_known_agent = bool(behavior.source)  # where labctl's facts about the agent come from
    if not is_known_agent:  # it may prepare storage, as the agents for iSCSI, RAID and encryption do
        return False
    sets_node_attributes = bool(behavior.attributes)  # e.g. ping
    is_address_or_storage = _is_supporting(baseline, primitive)
    return not is_address_or_storage and not sets_node_attributes


def _has_dependent_application(baseline: Baseline, primitive: str) -> bool:
    """Tell whether anything but addresses and storage depends on a primitive, directly or through others."""
    reach = Reach(baseline.cluster, [primitive])
    reach.extend(baseline.links.dependents)
    return not all(_is_supporting(baseline, name) for name in reach.step_by_primitive)


def _is_unclaimed(baseline: Baseline, storage: AuditedService, used_storage: Collection[str]) -> bool:
    """Tell whether no parameter or constraint shows what a storage service is for."""
    if storage.parts[-1] in used_storage:
        return False
    return all(_is_supporting(baseline, name) for name in baseline.linked([storage.id]))


def _is_loose_storage(run: AuditRun, storage: AuditedService, used_storage: Collection[str]) -> bool:
    """Tell whether a storage service has no known user, and is not known to support another service."""
    if not _is_unclaimed(run.baseline, storage, used_storage):
        return False
    return run.designs.get(storage.id) != "auxiliary"


def _is_lone_replica(baseline: Baseline, clone: AuditedService, used_storage: Collection[str]) -> bool:
    """Tell whether a storage clone is promoted on only one node, and no other resource is tied to it."""
    if clone.promoted_max != 1 or clone.parts[-1] in used_storage:
        return False
    return baseline.linked([clone.id]).issubset(clone.parts)


def _lone_address(
    baseline: Baseline, address: AuditedService, owners: Sequence[AuditedService]
) -> RuleBreach:
    """Report an IP address that is tied to no service, and name the services that it probably belongs to.

    owners: the services that have no address. Those that any constraint links with it are the most likely,
    followed by the promotable ones.
    """
    linked_primitives = baseline.linked([address.id])
    linked = [service.id for service in owners if linked_primitives.intersection(service.parts)]
    promotable = [service.id for service in owners if service.is_promoted]
    likely_owners = linked or promotable or [service.id for service in owners]
    text = Text(
        "No colocation ties the address {subjects} to a service, so it can be on a node without {names}.",
        subjects=address.id,
        names=listed(likely_owners, most=3),
    )
    defect = Defect("resource", address.id, likely_owners=frozenset(likely_owners))
    return RuleBreach(
        address.id, text, Text("Colocate or group the address with its service."), defect=defect
    )


def _lone_replica(clone: AuditedService, possible_owners: Sequence[AuditedService]) -> RuleBreach:
    """Report replicated storage that is tied to no service. possible_owners: those that may need it."""
    names = [service.id for service in possible_owners]
    text = Text(
        "No constraint ties the storage {subjects} to a service, so it can be promoted on a node without"
        " {names}.",
        subjects=clone.id,
        names=listed(names, most=3),
    )
    fix = Text("Colocate its service with the promoted role, and order the service after the promotion.")
    return RuleBreach(
        clone.id, text, fix, defect=Defect("resource", clone.id, likely_owners=frozenset(names))
    )


def _lone_storage(storage: AuditedService, owners: Sequence[AuditedService]) -> RuleBreach:
    """Report storage that is tied to no service. owners: the services that have no storage."""
    names = [service.id for service in owners]
    text = Text(
        "No constraint ties the storage {subjects} to a service, so it can be on a node without {names}.",
        subjects=storage.id,
        names=listed(names, most=3),
    )
    fix = Text("Put the storage in a group with its service, before the service.")
    return RuleBreach(
        storage.id, text, fix, defect=Defect("resource", storage.id, likely_owners=frozenset(names))
    )
