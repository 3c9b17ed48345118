"""Checks that pcs can work on the other nodes: it has their tokens, and their pcsd accepts them."""

from __future__ import annotations

from labctl.base.text import Text
from labctl.diagnose.checks.causes import of_machine, of_machines, of_name, of_unit
from labctl.diagnose.checks.result import CheckProblem, CheckResult, in_node, judged, skipped
from labctl.diagnose.checks.roster import Roster
from labctl.diagnose.checks.settings import empty_file
from labctl.labfile.model import LabSpec, NodeSpec
from labctl.labfile.profile import Service
from labctl.nodes.facts import Facts, NodeFacts


def wanted_hosts(lab: LabSpec, roster: Roster | None, *, labs_own: bool) -> dict[str, NodeSpec]:
    """Return the machines that a machine's pcs must have tokens for, by the names that pcs uses for them.

    roster: the machine's cluster, if it is a member. pcs uses the members' names from corosync.conf.
    labs_own: whether labctl has set the lab up. If so, pcs must know every machine that runs pcsd.
    """
    members = roster.members if roster else ()
    member_by_name = {member.name: lab.node(member.machine) for member in members if member.machine}
    if not labs_own:
        return member_by_name
    machine_by_name = {node.hostname: node for node in lab.nodes} | member_by_name
    return {name: node for name, node in machine_by_name.items() if Service.PCSD in node.services}


def check_tokens(lab: LabSpec, node: NodeSpec, answer: NodeFacts, wanted: dict[str, NodeSpec]) -> CheckResult:
    """pcs.hosts: the node's pcs has a token for every wanted host.

    answer: the facts of `node`.
    wanted: the machines that pcs must know, by the names that it uses for them.
    """
    if Service.PCSD not in node.services and not answer.pcs_hosts and not answer.empty_pcs_files:
        return skipped("pcs.hosts", node.name, Text("pcs is not set up on {node}.", node=node.name))
    missing = ", ".join(name for name in wanted if name not in (answer.pcs_hosts or ()))
    # In a cluster, pcs passes new tokens on, so one command repairs all members that lack the same tokens.
    # Each member's problem therefore `breaks` the same part of the lab, these tokens, and is also explained
    # by an earlier problem with that part. So only the first member's is shown as a root cause.
    token_part = of_name("token", missing) if answer.has_corosync_conf else frozenset()
    text = Text("pcs is not authenticated to {hosts}", hosts=missing)
    good = Text("pcs is authenticated to all {count} hosts.", count=len(wanted))
    problems = [CheckProblem(text, breaks=token_part, explained_by=token_part)] if missing else []
    problems += [CheckProblem(empty_file(path)) for path in answer.empty_pcs_files]
    return judged("pcs.hosts", node.name, problems, good=good, hint=_host_auth_command(lab, node, wanted))


def check_pcsd_reachable(
    lab: LabSpec, facts: Facts, node: NodeSpec, node_facts: NodeFacts, wanted: dict[str, NodeSpec]
) -> CheckResult:
    """pcs.reach: each pcsd that the node has a token for answers, and accepts the token.

    wanted: the machines that pcs must know, by the names that it uses for them.
    """
    check = "pcs.reach"
    machine_by_name = {name: machine for machine in lab.nodes for name in lab.host_names(machine)} | wanted
    tested = {host: machine_by_name[host] for host in node_facts.pcsd if host in machine_by_name}
    hint = _host_auth_command(lab, node, wanted | tested)
    # With the same part in both, only the first node that reports the problem is shown as a root cause.
    problems: list[CheckProblem] = []
    starting: list[str] = []
    for host, peer in tested.items():
        # The error is "" (success), "token" (rejected), "address" (connection refused) or a message.
        error = node_facts.pcsd[host]
        peer_facts = facts.get(peer.name)
        if not error or not isinstance(peer_facts, NodeFacts):
            continue
        if peer_facts.is_starting("pcsd"):
            starting.append(peer.name)
        elif error == "token":
            text = Text("pcsd on {node} rejects this node's authentication token", node=peer.name)
            token_part = of_name("token", host)
            problems.append(CheckProblem(text, breaks=token_part, explained_by=token_part))
        else:
            reason = Text("no service is listening at that address") if error == "address" else error
            text = Text("pcsd on {node} cannot be reached: {reason}", node=peer.name, reason=reason)
            pcsd_part = of_unit(peer.name, "pcsd")
            network_parts = of_machines([node.name, peer.name], "reach") | of_machine(node.name, "names")
            problems.append(CheckProblem(text, breaks=pcsd_part, explained_by=pcsd_part | network_parts))
            # The result has a single hint, so the last specific one replaces the others.
            hint = _unreachable_hint(host, node, node_facts, peer, peer_facts) or hint
    if starting and not problems:
        return skipped(
            check, node.name, Text("pcsd is still starting on {nodes}.", nodes=", ".join(starting))
        )
    if not tested:
        return skipped(
            check, node.name, Text("No pcsd connection was tested; see the result of check `pcs.hosts`.")
        )
    good = Text(
        "pcsd on {count} nodes is reachable and accepts this node's authentication token.",
        count=len({peer.name for peer in tested.values()}),
    )
    return judged(check, node.name, problems, good=good, hint=hint)


def _unreachable_hint(
    host: str, node: NodeSpec, node_facts: NodeFacts, peer: NodeSpec, peer_facts: NodeFacts
) -> str:
    """Return the command that repairs or shows why a node cannot reach a peer's pcsd; "" if that is unknown.

    host: the name that the node's pcs uses for the peer.
    """
    daemon = peer_facts.unit("pcsd")
    if daemon is None or daemon.active != "active":
        return in_node(peer.name, "systemctl", "start", "pcsd")
    if node_facts.names.get(host) == ():  # the name resolves to no address
        return "labctl up"
    if peer_facts.has_firewall_rules or node_facts.has_firewall_rules:  # one of them has packet filter rules
        return in_node(peer.name if peer_facts.has_firewall_rules else node.name, "nft", "list", "ruleset")
    return ""


def _host_auth_command(lab: LabSpec, node: NodeSpec, wanted: dict[str, NodeSpec]) -> str:
    """Return the command that gives the node's pcs a token for each wanted machine, under the given name."""
    arguments = ["-u", "hacluster", "-p", lab.credentials.hacluster_password]
    for name, machine in wanted.items():
        arguments.append(name)
        if name not in lab.host_names(machine):  # such a name may not resolve, so pcs needs an address
            arguments.append(f"addr={machine.hostname}")
    return in_node(node.name, "pcs", "host", "auth", *arguments)
