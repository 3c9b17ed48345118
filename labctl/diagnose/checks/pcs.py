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
    """The names by which a machine's pcs must know others. pcs uses the names in corosync.conf.

    labs_own: labctl has set the lab up, and with it the tokens for every machine.
    """
    members = {
        member.name: lab.node(member.machine)
        for member in (roster.members if roster else ())
        if member.machine
    }
    wanted = {**({node.hostname: node for node in lab.nodes} if labs_own else {}), **members}
    return {name: node for name, node in wanted.items() if Service.PCSD in node.services or not labs_own}


def hosts(lab: LabSpec, node: NodeSpec, answer: NodeFacts, wanted: dict[str, NodeSpec]) -> CheckResult:
    """pcs.hosts: the node's pcs has a token for every wanted host."""
    if Service.PCSD not in node.services and not answer.pcs_hosts and not answer.empty_pcs_files:
        return skipped("pcs.hosts", node.name, Text("pcs is not set up on {node}.", node=node.name))
    missing = ", ".join(name for name in wanted if name not in (answer.pcs_hosts or ()))
    # pcs passes new tokens on to the other members, so one command repairs all that lack the same.
    shared = of_name("token", missing) if answer.corosync_conf else frozenset()
    text = Text("pcs is not authenticated to {hosts}", hosts=missing)
    good = Text("pcs is authenticated to all {count} hosts.", count=len(wanted))
    problems = [CheckProblem(text, shared, shared)] if missing else []
    problems += [CheckProblem(empty_file(path)) for path in answer.empty_pcs_files]
    return judged("pcs.hosts", node.name, problems, good=good, hint=_authorise(lab, node, wanted))


def reach(
    lab: LabSpec, facts: Facts, node: NodeSpec, node_facts: NodeFacts, wanted: dict[str, NodeSpec]
) -> CheckResult:
    """pcs.reach: each pcsd that the node has a token for answers, and accepts the token."""
    check = "pcs.reach"
    specs = {name: other for other in lab.nodes for name in lab.host_names(other)} | wanted
    tested = {host: specs[host] for host in node_facts.pcsd if host in specs}
    hint = _authorise(lab, node, wanted | tested)
    problems: list[CheckProblem] = []
    waiting: list[str] = []
    for host, spec in tested.items():
        answer, other = node_facts.pcsd[host], facts.get(spec.name)
        if not answer or not isinstance(other, NodeFacts):
            continue
        if other.is_starting("pcsd"):
            waiting.append(spec.name)
        elif answer == "token":
            text = Text("pcsd on {node} rejects this node's authentication token", node=spec.name)
            problems.append(CheckProblem(text, of_name("token", host), of_name("token", host)))
        else:
            reason = Text("no service is listening at that address") if answer == "address" else answer
            text = Text("pcsd on {node} cannot be reached: {reason}", node=spec.name, reason=reason)
            pcsd = of_unit(spec.name, "pcsd")
            path = of_machines([node.name, spec.name], "reach") | of_machine(node.name, "names")
            problems.append(CheckProblem(text, pcsd, pcsd | path))
            daemon = other.unit("pcsd")
            if daemon is None or daemon.active != "active":
                hint = in_node(spec.name, "systemctl", "start", "pcsd")
            elif node_facts.names.get(host) == ():  # see names.resolve
                hint = "labctl up"
            elif other.filters or node_facts.filters:
                hint = in_node(spec.name if other.filters else node.name, "nft", "list", "ruleset")
    if waiting and not problems:
        return skipped(check, node.name, Text("pcsd is still starting on {nodes}.", nodes=", ".join(waiting)))
    if not tested:
        return skipped(
            check, node.name, Text("No pcsd connection was tested; see the result of check `pcs.hosts`.")
        )
    good = Text(
        "pcsd on {count} nodes is reachable and accepts this node's authentication token.",
        count=len({spec.name for spec in tested.values()}),
    )
    return judged(check, node.name, problems, good=good, hint=hint)


def _authorise(lab: LabSpec, node: NodeSpec, wanted: dict[str, NodeSpec]) -> str:
    words = ["-u", "hacluster", "-p", lab.credentials.hacluster_password]
    for name, other in wanted.items():
        words += [name] if name in lab.host_names(other) else [name, f"addr={other.hostname}"]
    return in_node(node.name, "pcs", "host", "auth", *words)
