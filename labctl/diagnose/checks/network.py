"""Network checks: addresses, reachability and external connectivity."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from ipaddress import ip_interface

from labctl.base.text import Text
from labctl.diagnose.checks.causes import of_link, of_machine, of_machines
from labctl.diagnose.checks.result import (
    CheckProblem,
    CheckResult,
    Fix,
    Part,
    failed,
    in_node,
    judged,
    passed,
    skipped,
)
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.nodes.facts import Facts, NodeFacts
from labctl.pacemaker.cib.configuration import read_configuration


def address_problems(
    lab: LabSpec, node: NodeSpec, facts: NodeFacts, networks: Collection[str] | None = None
) -> list[str]:
    """The problems of a node's interfaces in these networks; in all networks if None."""
    faulty = _faulty_interfaces(lab, node, facts)
    return [text for network, text, _ in faulty if networks is None or network in networks]


def _faulty_interfaces(
    lab: LabSpec, node: NodeSpec, facts: NodeFacts
) -> Iterator[tuple[str, str, str | Fix]]:
    """Yield the network, the problem and the fix for each of a node's misconfigured interfaces.

    The fix for a missing interface is a reboot, which brings it back.
    """
    for wanted in node.interfaces:
        name = wanted.name
        network = wanted.network
        expected = f"{wanted.address}/{lab.network(network).subnet.prefixlen}"
        nic = facts.nics.get(name)
        if nic is None:
            text = Text("interface {name} (network {network}) is missing", name=name, network=network)
            yield network, text, in_node(node.name, "reboot")
        elif not nic.up:
            text = Text("interface {name} (network {network}) is down", name=name, network=network)
            yield network, text, Fix(node.name, ("ip", "link", "set", name, "up"))
        elif expected not in nic.addresses:
            text = Text(
                "interface {name} (network {network}) should have address {right}, but has {found}",
                name=name,
                network=network,
                right=expected,
                found=", ".join(nic.addresses) or Text("no address"),
            )
            yield network, text, Fix(node.name, ("ip", "address", "replace", expected, "dev", name))


def check_addresses(lab: LabSpec, node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """network.addresses: each interface is up and has its address with the subnet's prefix."""
    good = ", ".join(f"{nic.name} {nic.address}" for nic in node.interfaces) + "."
    faulty = list(_faulty_interfaces(lab, node, facts))
    problems = [
        CheckProblem(text, breaks=_parts_on_network(lab, network, node.name)) for network, text, _ in faulty
    ]
    first_fix = next((fix for _, _, fix in faulty), "")
    return judged("network.addresses", node.name, problems, good=good, hint=first_fix)


def _parts_on_network(lab: LabSpec, network: str, *machines: str) -> frozenset[Part]:
    """Return the parts of the lab that are broken if these machines lose a network.

    The parts are used to trace one check's failure to another's. Here they are each machine's link to the
    network and, depending on its use, the machine's shared disks, reachability and corosync ring.

    A user's own cluster may run over any network, except one that is only for the shared disks.
    """
    parts = of_link(network, *machines)
    if network == lab.storage.network:
        parts |= of_machines(machines, "disks")
    is_only_for_disks = network == lab.storage.network and network not in lab.cluster.links
    if not is_only_for_disks:
        parts |= of_machines(machines, "reach", "ring")
    return parts


def check_reachable(facts: Facts, lab: LabSpec, node: NodeSpec, answer: NodeFacts) -> CheckResult:
    """network.reachable: every running peer answers in every shared network.

    A node that is not running fails node.running; it is not counted here again.
    answer: the facts of `node`, which has sent the pings.
    """
    node_networks = {nic.network for nic in node.interfaces}
    peers = [peer for peer in lab.nodes if peer.name != node.name]
    running = [peer for peer in peers if isinstance(facts.get(peer.name), NodeFacts)]
    targets = [(peer, nic) for peer in running for nic in peer.interfaces if nic.network in node_networks]
    if not targets:
        return skipped("network.reachable", node.name, Text("No other node is running."))
    if not answer.reach:  # the probe has no results at all if it could not open a raw socket
        return skipped(
            "network.reachable",
            node.name,
            Text("The node is not permitted to send pings (ICMP echo requests)."),
        )
    unanswered = [(peer, nic) for peer, nic in targets if not answer.reach.get(str(nic.address), False)]
    problems = [
        CheckProblem(
            Text(
                "{node} does not respond to ping on network {network} ({address})",
                node=peer.name,
                network=nic.network,
                address=nic.address,
            ),
            # The problem explains failures of what uses this network, and a broken link explains it in turn.
            breaks=_parts_on_network(lab, nic.network, node.name, peer.name),
            explained_by=of_link(nic.network, node.name, peer.name),
        )
        for peer, nic in unanswered
    ]
    first_unanswered = next((nic.address for _, nic in unanswered), "")
    good = Text(
        "All running peers respond to ping (peers: {count}, networks: {networks}).",
        count=len(running),
        networks=len(node_networks),
    )
    hint = f"labctl exec {node.name} -- ping -c1 {first_unanswered}"
    return judged("network.reachable", node.name, problems, good=good, hint=hint)


def check_outside(lab: LabSpec, node: NodeSpec, facts: NodeFacts, why_not: str) -> CheckResult:
    """network.outside: the node has external connectivity if the host has it.

    why_not: why no external connectivity is expected; "" if the host has it.
    """
    check = "network.outside"
    if why_not:
        return skipped(
            check, node.name, Text("External connectivity is not expected: {reason}.", reason=why_not)
        )
    if all(lab.network(nic.network).internal for nic in node.interfaces):
        return skipped(
            check,
            node.name,
            Text("All networks of this node are internal, so it has no external connectivity."),
        )
    hint = f"labctl exec {node.name} -- ip route"
    if not facts.gateway:
        message = Text("The node has no default route, although the host has one.")
        return failed(
            check, node.name, CheckProblem(message, explained_by=of_machine(node.name, "reach")), hint
        )
    if facts.outside is None:
        return skipped(
            check,
            node.name,
            Text(
                "External connectivity was not tested; the default gateway is {gateway}.",
                gateway=facts.gateway,
            ),
        )
    if facts.outside:
        return passed(
            check,
            node.name,
            Text("An external DNS server is reachable through {gateway}.", gateway=facts.gateway),
        )
    message = Text("The host can reach a DNS server, but the node cannot.")
    problem = CheckProblem(message, explained_by=of_machine(node.name, "reach"))
    return failed(check, node.name, problem, f"labctl exec {node.name} -- cat /etc/resolv.conf")


def stray_addresses(lab: LabSpec, facts: Facts) -> Iterator[str]:
    """Warn about each address that a resource has put on an interface whose subnet does not contain it.

    Such a mistake is easy to miss: the address may still answer, because Linux replies to ARP on any
    interface (arp_ignore in ip-sysctl).
    """
    for node in lab.nodes:
        node_facts = facts.get(node.name)
        if not isinstance(node_facts, NodeFacts) or not node_facts.configuration_xml:
            continue
        for interface in node.interfaces:
            nic = node_facts.nics.get(interface.name)
            if nic is None:
                continue
            subnet = lab.network(interface.network).subnet
            for address in map(ip_interface, nic.addresses):
                if address.ip not in subnet and (resource := _resource_with(node_facts, str(address.ip))):
                    yield Text(
                        "{resource} has put {address} on {interface} of {node}, whose subnet is {subnet};"
                        " see the resource's options ip and nic",
                        resource=resource,
                        address=address.ip,
                        interface=interface.name,
                        node=node.name,
                        subnet=subnet,
                    )


def _resource_with(node_facts: NodeFacts, address: str) -> str:
    """Return the id of the resource whose parameter `ip` is this address, or "" if there is none."""
    cib = read_configuration(node_facts.configuration_xml)
    if not cib:
        return ""
    for primitive in cib.primitives():
        if cib.parameters(primitive).get("ip") == address:
            return primitive.get("id", "")
    return ""
