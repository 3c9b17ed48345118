"""Network checks: addresses, reachability, external connectivity and corosync links."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from labctl.checks.result import CheckResult, Fix, failed, in_node, judged, passed, skipped
from labctl.description.model import Lab, NodeSpec
from labctl.probe.facts import Facts, NodeFacts, ProbeFailure
from labctl.text import Text

PORT = 5405  # corosync's for its first link (corosync.conf(5), mcastport)


def address_problems(
    lab: Lab, node: NodeSpec, facts: NodeFacts, networks: Collection[str] | None = None
) -> list[str]:
    """The problems of a node's interfaces in these networks; in all networks if None."""
    problems: list[str] = []
    for wanted in node.interfaces:
        if networks is not None and wanted.network not in networks:
            continue
        right = f"{wanted.address}/{lab.network(wanted.network).subnet.prefixlen}"
        nic = facts.nics.get(wanted.name)
        if nic is None:
            problems.append(
                Text(
                    "interface {name} (network {network}) is missing",
                    name=wanted.name,
                    network=wanted.network,
                )
            )
        elif not nic.up:
            problems.append(
                Text("interface {name} (network {network}) is down", name=wanted.name, network=wanted.network)
            )
        elif right not in nic.addresses:
            found = ", ".join(nic.addresses) or Text("no address")
            problems.append(
                Text(
                    "interface {name} (network {network}) should have address {right}, but has {found}",
                    name=wanted.name,
                    network=wanted.network,
                    right=right,
                    found=found,
                )
            )
    return problems


def addresses(lab: Lab, node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """network.addresses: each interface is up and has its address with the subnet's prefix."""
    good = ", ".join(f"{nic.name} {nic.address}" for nic in node.interfaces) + "."
    problems = address_problems(lab, node, facts)
    return judged("network.addresses", node.name, problems, good=good, hint=_interface_fix(lab, node, facts))


def _interface_fix(lab: Lab, node: NodeSpec, facts: NodeFacts) -> str | Fix:
    """The fix for the first misconfigured interface. A missing interface returns after a reboot."""
    for wanted in node.interfaces:
        nic, length = facts.nics.get(wanted.name), lab.network(wanted.network).subnet.prefixlen
        if nic is None:
            return in_node(node.name, "reboot")
        if not nic.up:
            return Fix(node.name, ("ip", "link", "set", wanted.name, "up"))
        if (right := f"{wanted.address}/{length}") not in nic.addresses:
            return Fix(node.name, ("ip", "address", "replace", right, "dev", wanted.name))
    return ""


def reachable(facts: Facts, lab: Lab, node: NodeSpec, own: NodeFacts) -> CheckResult:
    """network.reachable: every running peer answers in every shared network.

    A node that is not running fails node.running; it is not counted here again.
    """
    shared = {nic.network for nic in node.interfaces}
    peers = [other for other in lab.nodes if other.name != node.name]
    running = [other for other in peers if isinstance(facts.get(other.name), NodeFacts)]
    targets = [(other, nic) for other in running for nic in other.interfaces if nic.network in shared]
    if not targets:
        return skipped("network.reachable", node.name, Text("No other node is running."))
    if not own.reach:
        return skipped(
            "network.reachable",
            node.name,
            Text("The node is not permitted to send pings (ICMP echo requests)."),
        )
    mute = [
        Text(
            "{node} does not respond to ping on network {network} ({address})",
            node=other.name,
            network=nic.network,
            address=nic.address,
        )
        for other, nic in targets
        if not own.reach.get(str(nic.address), False)
    ]
    first = next((nic.address for _, nic in targets if not own.reach.get(str(nic.address), False)), "")
    good = Text(
        "All running peers respond to ping (peers: {count}, networks: {networks}).",
        count=len(running),
        networks=len(shared),
    )
    hint = f"labctl exec {node.name} -- ping -c1 {first}"
    return judged("network.reachable", node.name, mute, good=good, hint=hint)


def outside(lab: Lab, node: NodeSpec, facts: NodeFacts, why_not: str) -> CheckResult:
    """network.outside: the node has external connectivity if the host has. why_not: why the host has none."""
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
        return failed(
            check, node.name, Text("The node has no default route, although the host has one."), hint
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
    found = Text("The host can reach a DNS server, but the node cannot.")
    return failed(check, node.name, found, f"labctl exec {node.name} -- cat /etc/resolv.conf")


def links(lab: Lab, all_facts: Facts, node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """corosync.links: every link of every other member is connected."""
    hint = in_node(node.name, "corosync-cfgtool", "-s")
    if facts.corosync is None or not facts.corosync.links:
        return failed(
            "corosync.links", node.name, Text("corosync is not responding."), f"labctl logs {node.name}"
        )
    problems: list[str] = []
    for link in facts.corosync.links:
        for peer, state in link.peers.items():
            if state in {"connected", "localhost"}:
                continue
            name, addresses_ = facts.corosync.nodelist.get(peer, (f"node {peer}", ()))
            values = {"number": link.number, "peer": name, "state": state, "port": PORT + link.number}
            other = next((each.name for each in lab.nodes if each.hostname == name), "")
            if _is_filtered(all_facts.get(other), facts, addresses_[link.number : link.number + 1]):
                filtering = other if not facts.filters else node.name
                hint = in_node(filtering, "nft", "list", "ruleset")
                found = Text(
                    "corosync link {number} to {peer} is {state}, although the peer responds to ping and"
                    " runs corosync: a packet filter blocks UDP port {port}",
                    **values,
                )
                problems.append(found)
            else:
                problems.append(Text("corosync link {number} to {peer} is {state}", **values))
    have, want = len(facts.corosync.links), len(lab.cluster.links)
    if have < want:
        problems.append(
            Text(
                "the lab file defines {wanted} corosync links, but corosync has {found}",
                wanted=want,
                found=have,
            )
        )
    good = Text("corosync is connected to all peers (links: {count}).", count=have)
    return judged("corosync.links", node.name, problems, good=good, hint=hint)


def _is_filtered(other: NodeFacts | ProbeFailure | None, own: NodeFacts, addresses: Sequence[str]) -> bool:
    """Whether a peer with a failed link responds to ping, and either side has a packet filter."""
    if not isinstance(other, NodeFacts) or other.corosync is None or not (own.filters or other.filters):
        return False
    return any(own.reach.get(address, False) for address in addresses)


def members(lab: Lab, node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """corosync.members: the membership is the lab's nodes, all of them and no other."""
    if facts.corosync is None:
        return failed(
            "corosync.members", node.name, Text("corosync is not responding."), f"labctl logs {node.name}"
        )
    wanted, found = {other.hostname for other in lab.nodes}, set(facts.corosync.members.values())
    problems = [Text("{host} is not a corosync member", host=name) for name in sorted(wanted - found)]
    problems += [
        Text("{host} is a corosync member, but is not in the lab file", host=name)
        for name in sorted(found - wanted)
    ]
    hint = "labctl up" if wanted - found else in_node(node.name, "corosync-quorumtool", "-s")
    good = Text("All {count} nodes are corosync members.", count=len(wanted))
    return judged("corosync.members", node.name, problems, good=good, hint=hint)


def internal_only(lab: Lab, node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """corosync.internal-only: corosync is bound to the described networks' addresses and no others."""
    if facts.corosync is None or not facts.corosync.links:
        found = Text("corosync is not responding.")
        return failed("corosync.internal-only", node.name, found, f"labctl logs {node.name}")
    wanted = {number: str(node.address(name)) for number, name in enumerate(lab.cluster.links)}
    problems = [
        Text(
            "corosync link {number} uses address {found} instead of {right}",
            number=link.number,
            right=wanted.get(link.number, "nothing"),
            found=link.address,
        )
        for link in facts.corosync.links
        if link.address != wanted.get(link.number)
    ]
    good = Text("corosync uses only these networks: {networks}.", networks=", ".join(lab.cluster.links))
    hint = f"labctl exec {node.name} -- cat /etc/corosync/corosync.conf"
    return judged("corosync.internal-only", node.name, problems, good=good, hint=hint)
