"""The rule for the network on which clients reach a service."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator, Sequence
from typing import Literal

from labctl.base.text import Text, listed
from labctl.diagnose.audit.rules.quorum import ONE_LINK
from labctl.diagnose.audit.rules.rule import RuleBreach, RuleList
from labctl.diagnose.audit.run import AuditRun
from labctl.diagnose.audit.simulation.baseline import AuditedService, Baseline
from labctl.diagnose.audit.simulation.partition import ClusterSide
from labctl.diagnose.audit.simulation.settling import settle

RULES = RuleList()
NetworkSharing = Literal["shared", "separate", "unknown"]


@RULES.rule("network.unwatched", 'Pacemaker Administration, "Moving Resources Due to Connectivity Changes"')
def _unwatched(run: AuditRun) -> Iterator[RuleBreach]:
    """Report the services with an address that stay on a node whose network has failed."""
    baseline = run.baseline
    if len(baseline.members) < 2:
        return
    candidates = [
        service
        for service in baseline.services
        if not service.is_cloned
        and _address_resources(baseline, service)
        and not _may_be_watched(run, service)
    ]
    behaviors = baseline.agents.behaviors
    # A watcher, such as ping or ethmonitor, writes a node's connectivity into a node attribute.
    if watchers := [name for name, behavior in behaviors.items() if behavior.measures == "connectivity"]:
        yield from _ineffective_watchers(run, candidates, watchers)
    else:
        for service in candidates:
            yield from _without_watcher(baseline, service)


def _address_resources(baseline: Baseline, service: AuditedService) -> list[str]:
    """Return the parts of a service that are IP addresses."""
    return [part for part in service.parts if baseline.agents.behavior(part).is_address]


def _may_be_watched(run: AuditRun, service: AuditedService) -> bool:
    """Tell whether a service follows a rule on an unknown attribute, which may measure the network."""
    return bool(run.influence.undescribed_attributes[service.id])


def _without_watcher(baseline: Baseline, service: AuditedService) -> Iterator[RuleBreach]:
    """Report that nothing watches a service's network, unless its loss certainly splits the cluster."""
    sharing = {_sharing_with_corosync(baseline, address) for address in _address_resources(baseline, service)}
    if sharing == {"shared"}:  # corosync uses the same network, so the scenarios of splits cover its loss
        return
    # If corosync's nodelist is known, "unknown" implies one link: a second one would make it "separate".
    may_share_only_link = sharing == {"unknown"} and bool(baseline.quorum.conf.nodelist)
    if may_share_only_link:
        text = Text(
            "Corosync has one link, and nothing watches the network of {subjects}. A network fault either"
            " splits the cluster or goes unnoticed.",
            subjects=service.id,
        )
        fix = Text("Add a second link, a clone of ping or ethmonitor, and a rule on its attribute.")
        yield RuleBreach(service.id, text, fix, causes=(ONE_LINK,), severity="info")
    else:
        text = Text(
            "Nothing watches the network of {subjects}. If it fails on a node while corosync still works,"
            " nothing moves.",
            subjects=service.id,
        )
        fix = Text("Add a clone of ping or ethmonitor, and a location rule on its attribute.")
        yield RuleBreach(service.id, text, fix, severity="warning" if "separate" in sharing else "info")


def _sharing_with_corosync(baseline: Baseline, address: str) -> NetworkSharing:
    """Tell whether an address resource is on the network of corosync's only link."""
    if baseline.quorum.conf.has_several_links:
        return "separate"  # corosync survives the loss of any one network
    entries = baseline.quorum.conf.nodelist
    options = baseline.parameters(address)
    ip = options.get("ip", "")
    usual_prefix = 64 if ":" in ip else 24
    try:
        network = ipaddress.ip_network(f"{ip}/{options.get('cidr_netmask', usual_prefix)}", strict=False)
        node_addresses = [ipaddress.ip_address(entry.addresses[0]) for entry in entries if entry.addresses]
    except ValueError:  # e.g. a host name in place of an address
        return "unknown"
    if any(node_address in network for node_address in node_addresses):
        return "shared"
    # A guessed netmask, or one for a single host, does not prove that the nodes are on another network.
    has_real_netmask = "cidr_netmask" in options and network.num_addresses > 1
    return "separate" if node_addresses and has_real_netmask else "unknown"


def _ineffective_watchers(
    run: AuditRun, services: Sequence[AuditedService], watchers: Sequence[str]
) -> Iterator[RuleBreach]:
    """Report the services that the scheduler leaves on a node whose measured connectivity drops to 0.

    watchers: the resources, such as ping, that write the connectivity into node attributes.
    """
    baseline = run.baseline
    attributes = [attribute for name in watchers for attribute in baseline.agents.behaviors[name].attributes]
    # With failure_score, the watcher itself fails, which moves the resources that are linked with it.
    failing_watchers = [name for name in watchers if "failure_score" in baseline.parameters(name)]
    moved_by_failure = baseline.linked(failing_watchers)
    home_nodes = {baseline.nodes_of_service(service)[0] for service in services}
    # For each of these nodes, simulate the cluster after that node has lost its connectivity.
    simulations = {node: _side_without_connectivity(baseline, node, attributes) for node in home_nodes}
    run.scheduler.drive([settle(simulation) for simulation in simulations.values()])
    for service in services:
        node = baseline.nodes_of_service(service)[0]
        stays = all(node in simulations[node].nodes(part) for part in service.parts)
        if stays and moved_by_failure.isdisjoint(service.parts):
            yield _staying_service(service, attributes)


def _side_without_connectivity(baseline: Baseline, node: str, attributes: Sequence[str]) -> ClusterSide:
    """Create a copy of the cluster in which these attributes have dropped to 0 on one node."""
    side = baseline.new_side(baseline.cib.copy())
    for attribute in attributes:
        side.cib.tick()  # advances the simulated time
        if side.cib.attribute(node, attribute):  # a node without the attribute has no watcher to update it
            side.cib.set_attribute(node, attribute, "0")
    return side


def _staying_service(service: AuditedService, attributes: Sequence[str]) -> RuleBreach:
    """Report a service that no rule on these attributes moves away."""
    text = Text(
        "If its node loses connectivity, {subjects} will stay there: no rule on {names} outweighs the"
        " other scores.",
        subjects=service.id,
        names=listed(attributes),
    )
    fix = Text(
        "Add a location rule with the score -INFINITY for `not_defined {name} or {name} lt 1`.",
        name=attributes[0] if attributes else "",
    )
    return RuleBreach(service.id, text, fix)
