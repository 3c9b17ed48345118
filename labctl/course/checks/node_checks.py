"""Checks that judge each node by the facts that its probe has collected."""

from __future__ import annotations

from collections.abc import Iterator

from labctl.base.text import Text
from labctl.course.checks.evaluator import from_node_facts
from labctl.course.checks.fact_checks import ExerciseFacts
from labctl.course.files.check_types import (
    AddressCheck,
    HostnameCheck,
    LinksCheck,
    PcsHostsCheck,
    ResolveCheck,
    TimeSourceCheck,
    UnitCheck,
)
from labctl.diagnose.checks.network import address_problems
from labctl.diagnose.checks.nodes import ENABLED, name_problems
from labctl.labfile.model import NodeSpec
from labctl.nodes.facts import NodeFacts


@from_node_facts
def hostname(
    _observed: ExerciseFacts, _check: HostnameCheck, node: NodeSpec, facts: NodeFacts
) -> Iterator[str]:
    """Report a hostname that is not the node's full name."""
    if facts.hostname != node.hostname:
        yield Text("the hostname is {found}, not {right}", found=facts.hostname, right=node.hostname)


@from_node_facts
def addresses(
    observed: ExerciseFacts, check: AddressCheck, node: NodeSpec, facts: NodeFacts
) -> Iterator[str]:
    """Report interfaces that lack the lab's address."""
    yield from address_problems(observed.lab, node, facts, check.networks)


@from_node_facts
def pcs_tokens(
    observed: ExerciseFacts, check: PcsHostsCheck, _node: NodeSpec, facts: NodeFacts
) -> Iterator[str]:
    """Report the nodes for which pcs has no token."""
    with_token = facts.pcs_hosts or ()
    wanted = [observed.lab.node(name).hostname for name in check.hosts]
    missing = ", ".join(name for name in wanted if name not in with_token)
    if not missing:
        return
    if custom_message := check.found:
        yield custom_message.text
    elif with_token:
        yield Text(
            "pcs has no authentication token for {names} (only for {found})",
            names=missing,
            found=", ".join(with_token),
        )
    else:
        yield Text("pcs has no authentication token for {names}", names=missing)


@from_node_facts
def name_resolution(
    observed: ExerciseFacts, check: ResolveCheck, node: NodeSpec, facts: NodeFacts
) -> Iterator[str]:
    """Report the exercise's nodes that this one cannot resolve or ping."""
    peers = [observed.lab.node(name) for name in observed.nodes]
    yield from name_problems(observed.lab, peers, facts)
    if not check.reach:  # the check asks for no ping
        return
    for peer in peers:
        address = str(peer.address(observed.lab.cluster.links[0]))
        if peer.name != node.name and not facts.reach.get(address, False):
            yield Text("{name} ({address}) does not answer a ping", name=peer.name, address=address)


@from_node_facts
def units(observed: ExerciseFacts, check: UnitCheck, _node: NodeSpec, facts: NodeFacts) -> Iterator[str]:
    """Report systemd units that are missing or in the wrong state."""
    for logical_name in check.units:
        name = observed.units.get(logical_name, logical_name).removesuffix(".service")
        unit = facts.units.get(name)
        if unit is None:
            if facts.units:
                yield Text("systemd unit {unit} is not installed", unit=name)
            else:  # the probe has no unit at all, so systemd has not answered
                yield Text("systemd timed out reporting the state of {unit}; run the check again", unit=name)
            continue
        # In the check, None for `active` or `enabled` accepts either state.
        is_in_state = check.active is None or (unit.active == "active") == check.active
        if not is_in_state and not facts.is_delayed(unit):  # labctl starts pcsd late on purpose
            expected = "active" if check.active else "inactive"
            yield Text("{unit} is {found}, not {right}", unit=name, right=expected, found=unit.active)
        if check.enabled is not None and (unit.enabled in ENABLED) != check.enabled:
            expected = "enabled" if check.enabled else "disabled"
            yield Text(
                "{unit} is {found} at boot, not {right}",
                unit=name,
                right=expected,
                found=unit.enabled or "disabled",
            )


@from_node_facts
def time_source(
    observed: ExerciseFacts, check: TimeSourceCheck, _node: NodeSpec, facts: NodeFacts
) -> Iterator[str]:
    """Report why chronyd is not synchronised to the check's server.

    The states are those of `chronyc sources`: "*" is the selected source, and "?" one that is not usable yet.
    """
    daemon = facts.unit("chronyd", "chrony")
    server = observed.lab.node(check.server)
    if daemon is None or daemon.active != "active" or facts.stratum is None:
        yield Text("chronyd is not responding")
        return
    # A time server answers in the cluster's network only (labctl.nodes.cluster.files.chrony_conf).
    address = str(server.address(observed.lab.cluster.links[0]))
    source = next((source for source in facts.sources if source.address == address), None)
    words = {"server": server.hostname, "address": address}
    if source is None:
        configured = ", ".join(other.address for other in facts.sources) or Text("nothing")
        yield Text(
            "chronyd has no source {server} ({address}); its sources: {found} (restart it after "
            "changing its configuration)",
            found=configured,
            **words,
        )
    elif source.state not in ("*", "?"):
        yield Text(
            "chronyd is not yet synchronised to {server} (state {found}); without `iburst` this "
            "takes minutes",
            found=source.state,
            **words,
        )
    elif source.state == "?" and source.reach:  # at least one recent request was answered
        yield Text(
            "{server} responds, but chronyd needs more samples; this takes minutes, or seconds "
            "with the `iburst` option",
            **words,
        )
    elif source.state == "?":
        yield Text(
            "chronyd has had no response from {server} yet (state ?); is chronyd running there?", **words
        )


@from_node_facts
def corosync_links(
    _observed: ExerciseFacts, check: LinksCheck, node: NodeSpec, facts: NodeFacts
) -> Iterator[str]:
    """Report links of corosync that are missing, unexpected, or in the wrong network."""
    if facts.corosync is None or not facts.corosync.links:
        yield Text("corosync is not responding")
        return
    address_by_link = {link.number: link.address for link in facts.corosync.links}
    for number, network in enumerate(check.networks):
        expected = str(node.address(network))
        if not (actual := address_by_link.get(number)):
            yield Text(
                "corosync's link {number} is missing; expected address: {right}",
                number=number,
                right=expected,
            )
        elif actual != expected:
            yield Text(
                "{what} is {found}, not {right}",
                what=Text("corosync's link {number}", number=number),
                right=expected,
                found=actual,
            )
    for number, address in address_by_link.items():
        if number >= len(check.networks):
            yield Text(
                "corosync has an unexpected link {number} with address {found}", number=number, found=address
            )
