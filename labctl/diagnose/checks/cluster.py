"""Cluster-wide checks (DC, state of the nodes), and the choice of the reference node."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from labctl.base.text import Joined, Text
from labctl.diagnose.checks.causes import of_cluster, of_machine, of_machines, of_name
from labctl.diagnose.checks.corosync import any_ring
from labctl.diagnose.checks.intended import NO_INTENT, Intent
from labctl.diagnose.checks.result import CheckProblem, CheckResult, Fix, Part, failed, in_node, judged
from labctl.diagnose.checks.roster import ClusterMember, Roster, rosters
from labctl.labfile.model import LabSpec
from labctl.nodes.facts import Facts, NodeFacts
from labctl.pacemaker.status import ClusterNode, ClusterView, authoritative_node

NO_CLUSTER = Text("Pacemaker is not responding on any node.")


def views(lab: LabSpec, facts: Facts) -> dict[str, ClusterView]:
    """The cluster status as each node reports it, for the nodes on which Pacemaker responds."""
    found = ((node.name, facts.get(node.name)) for node in lab.nodes)
    return {name: fact.cluster for name, fact in found if isinstance(fact, NodeFacts) and fact.cluster}


def best(
    lab: LabSpec, seen: Mapping[str, ClusterView], names: Mapping[str, str] | None = None
) -> ClusterView | None:
    """Choose the authoritative one of the nodes' cluster statuses (see pacemaker.status.authoritative_node).

    seen: each machine's status.
    names: each machine's name in the cluster, if that is known.
    """
    by_host = {(names or {}).get(node) or lab.node(node).member_name: view for node, view in seen.items()}
    host = authoritative_node(by_host)
    return None if host is None else by_host[host]


def best_view(lab: LabSpec, facts: Facts) -> ClusterView | None:
    """The cluster status of the reference node; None if Pacemaker responds on no node."""
    names = {member.machine: member.name for roster in rosters(lab, facts) for member in roster.members}
    return best(lab, views(lab, facts), names)


def trouble(node: ClusterNode) -> str:
    """The abnormal states of a member, comma-separated; empty if it is simply online."""
    states = {
        Text("unclean"): node.unclean,
        Text("pending"): node.pending,
        Text("offline"): not node.online,
        Text("standby"): node.standby,
        Text("in maintenance"): node.maintenance,
    }
    return Joined(", ", [state for state, applies in states.items() if applies])


def any_pacemaker(roster: Roster) -> frozenset[Part]:
    """Return the parts whose failure would explain that a member's Pacemaker is missing from the cluster."""
    return any_ring(roster) | of_machines((member.machine for member in roster.members), "pacemaker")


def _without_crm_mon(roster: Roster, facts: Facts) -> list[str]:
    """Return the nodes that lack the program crm_mon. Debian's package pacemaker only recommends it."""
    names = []
    for node in roster.lab.nodes:
        answer = facts.get(node.name)
        if isinstance(answer, NodeFacts) and answer.silent.get("crm_mon", "").startswith("crm_mon: No such"):
            names.append(node.name)
    return names


def coordinator(roster: Roster, facts: Facts) -> CheckResult:
    """dc: a DC is elected, and Pacemaker on every running member reports the same one."""
    view_by_node, pacemaker_parts = views(roster.lab, facts), any_pacemaker(roster)
    if not view_by_node and (lacking := _without_crm_mon(roster, facts)):
        text = Text("Pacemaker cannot be queried, because {nodes} lack crm_mon.", nodes=", ".join(lacking))
        install = Text("install pacemaker-cli-utils (Debian, Ubuntu) or pacemaker-cli (Enterprise Linux)")
        return failed("dc", None, CheckProblem(text, pacemaker_parts, pacemaker_parts), install)
    if not view_by_node:
        return failed("dc", None, CheckProblem(NO_CLUSTER, pacemaker_parts, pacemaker_parts), "labctl up")
    dc_by_node = {name: view.dc for name, view in view_by_node.items()}
    silent = list(_silent_pacemakers(roster, facts))
    look = in_node(next(iter(view_by_node)), "crmadmin", "-D")
    hint = "labctl up" if silent else look  # it starts a Pacemaker that has stopped
    good = Text("{host} is the DC (Designated Controller).", host=next(iter(dc_by_node.values())))
    return judged(
        "dc", None, [*silent, *_dc_problems(dc_by_node, pacemaker_parts)], good=good, hint=hint, look=look
    )


def _silent_pacemakers(roster: Roster, facts: Facts) -> Iterator[CheckProblem]:
    """Report each running node on which Pacemaker does not respond."""
    for node in roster.lab.nodes:
        answer = facts.get(node.name)
        if isinstance(answer, NodeFacts) and answer.cluster is None:
            reason = answer.silent.get("crm_mon", Text("crm_mon printed nothing"))
            text = Text("Pacemaker is not responding on {node} ({said})", node=node.name, said=reason)
            pacemaker = of_machine(node.name, "pacemaker")
            yield CheckProblem(text, pacemaker, after=of_machine(node.name, "pacemaker", "ring"))


def _dc_problems(dc_by_node: Mapping[str, str], after: frozenset[Part]) -> Iterator[CheckProblem]:
    """Report that the nodes name different DCs, or else each node that names none."""
    if len({dc for dc in dc_by_node.values() if dc}) > 1:
        reports = [
            Text("{node} reports {host} as DC", node=name, host=dc or Text("none"))
            for name, dc in dc_by_node.items()
        ]
        text = Text(
            "the nodes disagree about which node is the DC (Designated Controller): {named}",
            named=Joined(", ", reports),
        )
        yield CheckProblem(text, after=after)
        return
    for name, dc in dc_by_node.items():
        if not dc:
            text = Text("{node} reports no DC (Designated Controller)", node=name)
            yield CheckProblem(text, of_machine(name, "pacemaker"), after=after)


def online(roster: Roster, *, set_up: bool, intended: Intent = NO_INTENT) -> CheckResult:
    """nodes.online: each member and remote node is online, clean, and neither standby nor in maintenance.

    set_up: the remote nodes of the lab file are expected, too.
    """
    asked, view = roster.reference, roster.view
    if asked is None or view is None:
        return failed(
            "nodes.online", None, CheckProblem(NO_CLUSTER, after=any_pacemaker(roster)), "labctl up"
        )
    # A standby or maintenance that an exercise has prepared is no problem.
    judged_nodes = {node.name: intended.without_intended_states(roster, node) for node in view.nodes}
    intended_standby = [
        node.name for node in view.nodes if node.standby and not judged_nodes[node.name].standby
    ]
    expected = [entry for entry in roster.entries if entry.kind != "guest"]  # a guest is judged as a resource
    expected += [
        ClusterMember(node.member_name, node.name, "remote")
        for node in (roster.lab.remotes if set_up else ())
        if node.name not in roster.machines
    ]
    problems_and_fixes = [
        problem_and_fix
        for entry in expected
        if (problem_and_fix := _not_online(roster, asked, view, entry, judged_nodes.get(entry.name)))
    ]
    # Pacemaker may also list offline nodes that corosync no longer has.
    listed = {member.name for member in roster.members}
    problems_and_fixes += [
        _removed_but_listed(asked, node.name)
        for node in view.nodes
        if not (node.remote or node.online or node.name in listed)
    ]
    problems_and_fixes.sort(
        key=lambda pair: bool(pair[0].after)
    )  # the hint is for a problem that nothing else explains
    if view.maintenance:
        maintenance = CheckProblem(
            Text("the whole cluster is in maintenance mode"), of_cluster(roster.name, "maintenance")
        )
        problems_and_fixes.insert(
            0, (maintenance, in_node(asked, "pcs", "property", "set", "maintenance-mode=false"))
        )
    good: str = Text("All {count} nodes are online.", count=len(expected))
    if intended_standby:
        remark = Text("In standby, as intended: {names}.", names=", ".join(intended_standby))
        good = Joined(" ", [good, remark])
    return judged(
        "nodes.online",
        None,
        [problem for problem, _ in problems_and_fixes],
        good=good,
        hint=problems_and_fixes[0][1] if problems_and_fixes else "",
        look=in_node(asked, "pcs", "status", "--full"),
    )


def _not_online(
    roster: Roster, asked: str, view: ClusterView, entry: ClusterMember, node: ClusterNode | None
) -> tuple[CheckProblem, str | Fix] | None:
    """Return a node's problem and the command for it, or None if the node is online.

    asked: the machine whose view this is, and on which commands are to run.
    entry: the expected node.
    node: its state in the view, or None if the view lacks it.
    """
    as_node = of_name("node", entry.name)
    down = as_node | of_machine(entry.machine, "ring", "pacemaker")
    if node is None:
        text = Text("{host} is not in the cluster's node list", host=entry.name)
        return CheckProblem(text, as_node, down), "labctl up"
    if not (states := trouble(node)):
        return None
    text = Text("node {name} is {found} instead of online", name=entry.name, found=states)
    if node.online and not (node.unclean or node.pending):
        undo = _out_of_standby(node) if node.standby else ("pcs", "node", "unmaintenance", entry.name)
        return CheckProblem(text, as_node), in_node(asked, *undo)
    if entry.kind == "member":
        return CheckProblem(text, as_node, down), "labctl up"
    # What remains is a remote node, which is online only while its connection resource runs.
    if any(resource.id == entry.name and resource.disabled for resource in view.resources):
        return CheckProblem(text, as_node), in_node(asked, "pcs", "resource", "enable", entry.name)
    if view.has_failed(entry.name):
        return CheckProblem(text, as_node, down), Fix(asked, ("pcs", "resource", "cleanup", entry.name))
    return CheckProblem(text, as_node, down | any_pacemaker(roster)), in_node(
        asked, "pcs", "status", "--full"
    )


def _removed_but_listed(asked: str, name: str) -> tuple[CheckProblem, str | Fix]:
    """Return the problem and the fix for a node that was taken out of corosync.conf.

    Pacemaker keeps listing such a node until crm_node(8) removes it.
    """
    text = Text("Pacemaker still lists {host}, which is not in corosync's nodelist", host=name)
    return CheckProblem(text, of_name("node", name)), in_node(asked, "crm_node", "--force", "--remove", name)


def _out_of_standby(node: ClusterNode) -> tuple[str, ...]:
    """Return the command that ends a node's standby. One that a failure has caused ends with a cleanup."""
    return ("pcs", "resource", "cleanup") if node.failed_there else ("pcs", "node", "unstandby", node.name)
