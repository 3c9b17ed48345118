"""Checks of corosync: its links, addresses, members and quorum."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from labctl.base.text import Text
from labctl.diagnose.checks.causes import QUORUM_DEVICE, of_cluster, of_machine, of_machines, of_name
from labctl.diagnose.checks.result import CheckProblem, CheckResult, Fix, Part, failed, in_node, judged
from labctl.diagnose.checks.roster import ClusterMember, Roster
from labctl.labfile.model import NodeSpec
from labctl.nodes.facts import Facts, NodeFacts, ProbeFailure
from labctl.pacemaker.cib.configuration import read_configuration
from labctl.pacemaker.corosync_status import Corosync

PORT = 5405  # corosync's for its first link (corosync.conf(5), mcastport)


def check_links(
    roster: Roster, facts: Facts, node: NodeSpec, answer: NodeFacts, *, labs_own: bool
) -> CheckResult:
    """corosync.links: every link of every other member is connected.

    answer: the facts of `node`, whose links are checked.
    labs_own: the cluster is the one that the lab file describes, so it must have the file's links.
    """
    if answer.corosync is None or not answer.corosync.links:
        return _not_responding("corosync.links", node)
    hint = in_node(node.name, "corosync-cfgtool", "-s")
    member_by_id = {member.id: member for member in roster.members}
    problems: list[str | CheckProblem] = []
    for link in answer.corosync.links:
        for peer_id, state in link.peers.items():
            if state in {"connected", "localhost"}:
                continue
            peer = member_by_id.get(peer_id, ClusterMember(f"node {peer_id}", machine=""))
            values = {"number": link.number, "peer": peer.name, "state": state, "port": PORT + link.number}
            text = Text("corosync link {number} to {peer} is {state}", **values)
            addresses: list[str] = []
            if link.number < len(peer.addresses):  # the nodelist may lack the peer's address on this link
                addresses.append(_resolved_address(peer.addresses[link.number], answer))
            if _is_filtered(facts.get(peer.machine), answer, addresses):
                hint = in_node(
                    node.name if answer.has_firewall_rules else peer.machine, "nft", "list", "ruleset"
                )
                text = Text(
                    "corosync link {number} to {peer} is {state}, although the peer responds to ping and"
                    " runs corosync: a packet filter blocks UDP port {port}",
                    **values,
                )
            problems.append(_lost_contact(text, node, peer))
    link_count = len(answer.corosync.links)
    wanted_count = len(roster.lab.cluster.links)
    if labs_own and link_count < wanted_count:
        text = Text(
            "the lab file defines {wanted} corosync links, but corosync has {found}",
            wanted=wanted_count,
            found=link_count,
        )
        problems.append(text)
    good = Text("corosync is connected to all peers (links: {count}).", count=link_count)
    return judged("corosync.links", node.name, problems, good=good, hint=hint)


def check_members(roster: Roster, facts: Facts, node: NodeSpec, answer: NodeFacts) -> CheckResult:
    """corosync.members: every node of the cluster's nodelist is present, and no other.

    answer: the facts of `node`, whose view of the membership is checked.
    """
    if answer.corosync is None:
        return _not_responding("corosync.members", node)
    present_by_id = answer.corosync.members
    absent = [member for member in roster.members if member.id not in present_by_id]
    problems: list[str | CheckProblem] = [
        _lost_contact(_absent_member_text(member), node, member) for member in absent
    ]
    problems += [
        Text("{host} is a corosync member, but is not in the cluster's nodelist", host=name)
        for node_id, name in present_by_id.items()
        if node_id not in {member.id for member in roster.members}
    ]
    look = in_node(node.name, "corosync-quorumtool", "-s")
    hint = look
    facts_of_absent = [facts.get(member.machine) for member in absent]
    if without_machine := [member.name for member in absent if not member.machine]:
        hint = in_node(
            node.name, "pcs", "cluster", "node", "remove", *without_machine, "--skip-offline", "--force"
        )
    elif not all(isinstance(other, NodeFacts) and other.corosync for other in facts_of_absent):
        hint = "labctl up"
    elif absent:  # the absent members do run corosync, so a broken link is the likely cause
        hint = check_links(roster, facts, node, answer, labs_own=False).hint or hint
    good = Text("All {count} nodes are corosync members.", count=len(roster.members))
    return judged("corosync.members", node.name, problems, good=good, hint=hint, look=look)


def internal_only(roster: Roster, node: NodeSpec, answer: NodeFacts, *, labs_own: bool) -> CheckResult:
    """corosync.internal-only: the links that the lab file defines are on their networks.

    A user's own cluster, and a link that a user has added, may use any address except a loopback one.
    answer: the facts of `node`.
    labs_own: labctl has set up this cluster from the lab file.
    """
    check = "corosync.internal-only"
    if answer.corosync is None or not answer.corosync.links:
        return _not_responding(check, node)
    wanted_network_by_link = dict(enumerate(roster.lab.cluster.links)) if labs_own else {}
    network_by_address = {str(nic.address): nic.network for nic in node.interfaces}
    address_by_link = {link.number: _resolved_address(link.address, answer) for link in answer.corosync.links}

    def is_wrong(number: int, address: str) -> bool:
        """Whether the link with this number uses another network than its wanted one, or else loopback."""
        if number in wanted_network_by_link:
            return network_by_address.get(address) != wanted_network_by_link[number]
        return address.startswith("127.")

    def suggested_network(number: int) -> str:
        """Return the wanted network of a link. A link without one gets the network of the first link."""
        return wanted_network_by_link.get(number, roster.lab.cluster.links[0])

    texts = [
        Text(
            "corosync link {number} uses address {found} instead of {right}",
            number=number,
            right=node.address(suggested_network(number)),
            found=address,
        )
        for number, address in address_by_link.items()
        if is_wrong(number, address)
    ]
    used_networks = ", ".join(
        dict.fromkeys(network_by_address.get(address, address) for address in address_by_link.values())
    )
    good = Text("corosync uses only these networks: {networks}.", networks=used_networks)
    hint = f"labctl exec {node.name} -- cat /etc/corosync/corosync.conf"
    problems = [CheckProblem(text, breaks=of_machine(node.name, "ring")) for text in texts]
    return judged(check, node.name, problems, good=good, hint=hint)


def check_quorum(roster: Roster, facts: Facts) -> CheckResult:
    """quorum: every node that runs corosync has quorum, with correct votes and a safe no-quorum-policy."""
    corosync_by_node = {
        node.name: node_facts.corosync
        for node in roster.lab.nodes
        if isinstance(node_facts := facts.get(node.name), NodeFacts) and node_facts.corosync is not None
    }
    if not corosync_by_node:
        text = Text("corosync is not responding on any node.")
        return failed("quorum", None, _lack_of_voters(roster, text), "labctl up")
    problems: list[str | CheckProblem] = []
    hint: str | Fix = "labctl up"
    for names in _nodes_with_same_quorum_state(corosync_by_node):  # each state is reported once
        corosync = corosync_by_node[names[0]]
        present_votes, configured_votes = corosync.total_votes, corosync.votes
        values = {"node": ", ".join(names), "votes": present_votes, "expected": corosync.expected_votes}
        # corosync may still expect the vote of a removed node. A quorum device explains extra votes.
        expects_too_many_votes = 0 < configured_votes < corosync.expected_votes and not corosync.device
        if corosync.waits_for_all:
            problems.append(_lack_of_voters(roster, _waits_for_all_text(roster, corosync, ", ".join(names))))
        elif expects_too_many_votes:
            text = Text(
                "{node} expects {expected} quorum votes, but the cluster's nodes have only {count}",
                **values,
                count=configured_votes,
            )
            problems.append(CheckProblem(text, breaks=of_cluster(roster.name, "quorum")))
            hint = Fix(names[0], ("corosync-quorumtool", "-e", str(configured_votes)))
        elif not corosync.quorate:
            text = Text("{node} has no quorum ({votes} of {expected} votes)", **values)
            problems.append(_lack_of_voters(roster, text))
    if roster.reference and _ignores_quorum(roster, facts):  # the reference node reports the properties
        problems.append(
            Text(
                "no-quorum-policy is ignore: isolated nodes would run resources that are also active on"
                " other nodes"
            )
        )
        hint = in_node(roster.reference, "pcs", "property", "set", "no-quorum-policy=stop")
    good = Text(
        "The cluster has quorum ({votes} of {expected} votes).",
        votes=max(corosync.total_votes for corosync in corosync_by_node.values()),
        expected=max(corosync.expected_votes for corosync in corosync_by_node.values()),
    )
    look = in_node(next(iter(corosync_by_node)), "corosync-quorumtool", "-s")
    return judged("quorum", None, problems, good=good, hint=hint, look=look)


def _lack_of_voters(roster: Roster, text: str) -> CheckProblem:
    """Return a problem that breaks quorum, and that a failed member or quorum device would explain."""
    return CheckProblem(
        text, breaks=of_cluster(roster.name, "quorum"), explained_by=any_ring(roster) | QUORUM_DEVICE
    )


def _nodes_with_same_quorum_state(corosync_by_node: Mapping[str, Corosync]) -> list[list[str]]:
    """Group the nodes that report the same quorum, votes, flags and members."""
    nodes_by_state: dict[tuple[object, ...], list[str]] = {}
    for name, corosync in corosync_by_node.items():
        state = (
            corosync.quorate,
            corosync.total_votes,
            corosync.expected_votes,
            corosync.flags,
            *corosync.members,
        )
        nodes_by_state.setdefault(state, []).append(name)
    return list(nodes_by_state.values())


def any_ring(roster: Roster) -> frozenset[Part]:
    """Return the parts whose failure would explain that a member is missing from corosync's membership."""
    parts = of_machines((member.machine for member in roster.members), "ring")
    return parts.union(*(of_name("node", member.name) for member in roster.members))


def _ignores_quorum(roster: Roster, facts: Facts) -> bool:
    """Whether no-quorum-policy is ignore although neither the lab file nor its CIB asks for it."""
    reference_facts = facts.get(roster.reference or "")
    configuration = reference_facts.configuration if isinstance(reference_facts, NodeFacts) else None
    if configuration is None or configuration.properties.get("no-quorum-policy") != "ignore":
        return False
    lab_cib = read_configuration(roster.lab.cib_text)
    wanted = {**(lab_cib.properties() if lab_cib else {}), **roster.lab.cluster.properties}
    return wanted.get("no-quorum-policy") != "ignore"


def _waits_for_all_text(roster: Roster, corosync: Corosync, nodes: str) -> str:
    return Text(
        "{node} has enough votes, but wait_for_all withholds quorum until every node has joined"
        " once; missing: {absent}",
        node=nodes,
        absent=", ".join(
            sorted(member.name for member in roster.members if member.id not in corosync.members)
        ),
    )


def _absent_member_text(peer: ClusterMember) -> str:
    if peer.machine:
        return Text("{host} is not a corosync member", host=peer.name)
    return Text("{host} is in the cluster's nodelist, but is no machine of this lab", host=peer.name)


def _lost_contact(text: str, node: NodeSpec, peer: ClusterMember) -> CheckProblem:
    """Return the problem that a node has lost contact with a peer.

    Several nodes report the same loss. Their problems break the same parts that also explain them,
    so the first report counts as the root cause, and the others as its consequences.
    """
    parts = of_machines([node.name, peer.machine], "ring") if peer.machine else of_name("node", peer.name)
    return CheckProblem(text, breaks=parts, explained_by=parts)


def _not_responding(check: str, node: NodeSpec) -> CheckResult:
    """Return the failure of a check on a node whose corosync does not respond.

    Several checks report this. Each marks the node's contact with its peers ("ring") as broken (`breaks`),
    and counts as a mere consequence if an earlier check has already done so.
    """
    ring = of_machine(node.name, "ring")
    return failed(
        check,
        node.name,
        CheckProblem(Text("corosync is not responding."), breaks=ring, explained_by=ring),
        f"labctl logs {node.name}",
    )


def _resolved_address(name: str, node_facts: NodeFacts) -> str:
    """Return the address of a host name as the node resolves it; anything else is returned unchanged."""
    return node_facts.hosts.get(name.lower(), name)


def _is_filtered(
    peer_facts: NodeFacts | ProbeFailure | None, node_facts: NodeFacts, peer_addresses: Sequence[str]
) -> bool:
    """Whether a packet filter is the likely cause of a node's failed link to a peer.

    That is so if the peer runs corosync and responds to ping, and either side has filter rules.
    """
    if not isinstance(peer_facts, NodeFacts) or peer_facts.corosync is None:
        return False
    if not (node_facts.has_firewall_rules or peer_facts.has_firewall_rules):
        return False
    return any(node_facts.reach.get(address, False) for address in peer_addresses)
