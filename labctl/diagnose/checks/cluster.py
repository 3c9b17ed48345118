"""Cluster-wide checks (DC, state of the nodes), and the choice of the reference node."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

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


def views_by_node(lab: LabSpec, facts: Facts) -> dict[str, ClusterView]:
    """The cluster status as each node reports it, for the nodes on which Pacemaker responds."""
    return {
        node.name: node_facts.cluster
        for node in lab.nodes
        if isinstance(node_facts := facts.get(node.name), NodeFacts) and node_facts.cluster
    }


def most_reliable_view(
    lab: LabSpec, seen: Mapping[str, ClusterView], names: Mapping[str, str] | None = None
) -> ClusterView | None:
    """Return the most reliable of the machines' cluster statuses, or None if there is none.

    seen: each machine's status.
    names: each machine's name in the cluster. For a machine without an entry, the lab file gives the name.
    """
    known_names = names or {}
    view_by_name = {
        known_names.get(machine) or lab.node(machine).member_name: view for machine, view in seen.items()
    }
    best_name = authoritative_node(view_by_name)
    return None if best_name is None else view_by_name[best_name]


def best_view(lab: LabSpec, facts: Facts) -> ClusterView | None:
    """The cluster status of the reference node; None if Pacemaker responds on no node."""
    names = {member.machine: member.name for roster in rosters(lab, facts) for member in roster.members}
    return most_reliable_view(lab, views_by_node(lab, facts), names)


def abnormal_states_of(node: ClusterNode) -> str:
    """The abnormal states of a member, comma-separated; empty if it is simply online."""
    states = {
        Text("unclean"): node.unclean,
        Text("pending"): node.pending,
        Text("offline"): not node.online,
        Text("standby"): node.standby and not node.pending,  # Pacemaker treats a pending node as in standby
        Text("in maintenance"): node.maintenance,
    }
    return Joined(", ", [state for state, applies in states.items() if applies])


def parts_needed_by_pacemaker(roster: Roster) -> frozenset[Part]:
    """Return the parts whose failure would explain that a member's Pacemaker is missing from the cluster."""
    return any_ring(roster) | of_machines((member.machine for member in roster.members), "pacemaker")


def _without_crm_mon(roster: Roster, facts: Facts) -> list[str]:
    """Return the nodes that lack the program crm_mon. Debian's package pacemaker only recommends it."""
    names = []
    for node in roster.lab.nodes:
        node_facts = facts.get(node.name)
        error = node_facts.tool_errors.get("crm_mon", "") if isinstance(node_facts, NodeFacts) else ""
        if error.startswith("crm_mon: No such"):
            names.append(node.name)
    return names


def check_dc(roster: Roster, facts: Facts) -> CheckResult:
    """dc: a DC is elected, and Pacemaker on every running member reports the same one."""
    view_by_node = views_by_node(roster.lab, facts)
    pacemaker_parts = parts_needed_by_pacemaker(roster)  # corosync's ring, and the Pacemaker of each member
    if not view_by_node:
        # These parts now count as broken (`breaks`). If another check finds one of them broken, that failure
        # is the cause of this one.
        if lacking := _without_crm_mon(roster, facts):
            text = Text(
                "Pacemaker cannot be queried, because {nodes} lack crm_mon.", nodes=", ".join(lacking)
            )
            install = Text("install pacemaker-cli-utils (Debian, Ubuntu) or pacemaker-cli (Enterprise Linux)")
            return failed(
                "dc", None, CheckProblem(text, breaks=pacemaker_parts, explained_by=pacemaker_parts), install
            )
        problem = CheckProblem(NO_CLUSTER, breaks=pacemaker_parts, explained_by=pacemaker_parts)
        return failed("dc", None, problem, "labctl up")
    dc_by_node = {name: view.dc for name, view in view_by_node.items()}
    not_responding = list(_silent_pacemakers(roster, facts))
    problems = [*not_responding, *_dc_problems(dc_by_node, pacemaker_parts)]
    first_node = next(iter(view_by_node))
    show_dc = in_node(first_node, "crmadmin", "-D")
    hint = "labctl up" if not_responding else show_dc  # `up` starts a Pacemaker that has stopped
    good = Text("{host} is the DC (Designated Controller).", host=dc_by_node[first_node])
    return judged("dc", None, problems, good=good, hint=hint, look=show_dc)


def _silent_pacemakers(roster: Roster, facts: Facts) -> Iterator[CheckProblem]:
    """Report each running node on which Pacemaker does not respond.

    Another failure of that node's Pacemaker or corosync ring would explain the problem.
    """
    for node in roster.lab.nodes:
        node_facts = facts.get(node.name)
        if isinstance(node_facts, NodeFacts) and node_facts.cluster is None:
            tool_error = node_facts.tool_errors.get("crm_mon", Text("crm_mon printed nothing"))
            text = Text("Pacemaker is not responding on {node} ({said})", node=node.name, said=tool_error)
            yield CheckProblem(
                text,
                breaks=of_machine(node.name, "pacemaker"),
                explained_by=of_machine(node.name, "pacemaker", "ring"),
            )


def _dc_problems(dc_by_node: Mapping[str, str], after: frozenset[Part]) -> Iterator[CheckProblem]:
    """Report that the nodes name different DCs, or else each node that names none.

    after: the parts of the lab whose failure would explain these problems.
    """
    if len({dc for dc in dc_by_node.values() if dc}) > 1:
        reports = [
            Text("{node} reports {host} as DC", node=name, host=dc or Text("none"))
            for name, dc in dc_by_node.items()
        ]
        text = Text(
            "the nodes disagree about which node is the DC (Designated Controller): {named}",
            named=Joined(", ", reports),
        )
        yield CheckProblem(text, explained_by=after)
        return
    for name, dc in dc_by_node.items():
        if not dc:
            text = Text("{node} reports no DC (Designated Controller)", node=name)
            yield CheckProblem(text, breaks=of_machine(name, "pacemaker"), explained_by=after)


def check_nodes_online(roster: Roster, *, set_up: bool, intended: Intent = NO_INTENT) -> CheckResult:
    """nodes.online: each member and remote node is online, clean, and neither standby nor in maintenance.

    set_up: labctl has set up the cluster, so the remote nodes of the lab file are expected, too.
    intended: the standby and maintenance that an exercise has prepared, and that are no problem.
    """
    reference = roster.reference  # the machine that has reported roster.view
    view = roster.view
    if reference is None or view is None:
        return failed(
            "nodes.online",
            None,
            CheckProblem(NO_CLUSTER, explained_by=parts_needed_by_pacemaker(roster)),
            "labctl up",
        )
    expected = [entry for entry in roster.entries if entry.kind != "guest"]  # a guest is judged as a resource
    if set_up:
        expected += [
            ClusterMember(node.member_name, node.name, "remote")
            for node in roster.lab.remotes
            if node.name not in roster.machines
        ]
    state_by_name = {node.name: intended.without_intended_states(roster, node) for node in view.nodes}
    problems_and_fixes = _node_problems(roster, reference, view, expected, state_by_name)
    problems = [problem for problem, _ in problems_and_fixes]
    fixes = [fix for _, fix in problems_and_fixes]

    good: str = Text("All {count} nodes are online.", count=len(expected))
    # A standby is intended if without_intended_states() has removed it.
    intended_standby = [
        node.name for node in view.nodes if node.standby and not state_by_name[node.name].standby
    ]
    if intended_standby:
        remark = Text("In standby, as intended: {names}.", names=", ".join(intended_standby))
        good = Joined(" ", [good, remark])
    show_status = in_node(reference, "pcs", "status", "--full")
    return judged("nodes.online", None, problems, good=good, hint=fixes[0] if fixes else "", look=show_status)


def _node_problems(
    roster: Roster,
    reference: str,
    view: ClusterView,
    expected: Sequence[ClusterMember],
    state_by_name: Mapping[str, ClusterNode],
) -> list[tuple[CheckProblem, str | Fix]]:
    """Return the problems of the cluster's nodes, each with its command. The one to fix first comes first.

    reference: the machine that has reported `view`, and on which commands are to run.
    state_by_name: the nodes' states, without an intended standby or maintenance.
    """
    problems_and_fixes = [
        problem_and_fix
        for entry in expected
        if (problem_and_fix := _not_online(roster, reference, view, entry, state_by_name.get(entry.name)))
    ]
    # Pacemaker may also list offline nodes that corosync no longer has.
    corosync_names = {member.name for member in roster.members}
    problems_and_fixes += [
        _removed_but_listed(reference, node.name)
        for node in view.nodes
        if not (node.remote or node.online or node.name in corosync_names)
    ]
    # The problems that another failure may explain go last.
    problems_and_fixes.sort(key=lambda pair: bool(pair[0].explained_by))
    if view.maintenance:
        maintenance = CheckProblem(
            Text("the whole cluster is in maintenance mode"), breaks=of_cluster(roster.name, "maintenance")
        )
        end_maintenance = in_node(reference, "pcs", "property", "set", "maintenance-mode=false")
        problems_and_fixes.insert(0, (maintenance, end_maintenance))
    return problems_and_fixes


def _not_online(
    roster: Roster, reference: str, view: ClusterView, entry: ClusterMember, node: ClusterNode | None
) -> tuple[CheckProblem, str | Fix] | None:
    """Return a node's problem and the command for it, or None if the node is online.

    A problem names the parts of the lab that it `breaks`, and those whose failure would explain it.
    A command is a Fix if `up` may run it, and otherwise only a hint.
    reference: the machine that has reported `view`, and on which commands are to run.
    entry: the expected node.
    node: its state in the view, or None if the view lacks it.
    """
    node_part = of_name("node", entry.name)
    outage_parts = node_part | of_machine(entry.machine, "ring", "pacemaker")
    if node is None:
        text = Text("{host} is not in the cluster's node list", host=entry.name)
        return CheckProblem(text, breaks=node_part, explained_by=outage_parts), "labctl up"
    abnormal_states = abnormal_states_of(node)
    if not abnormal_states:
        return None
    text = Text("node {name} is {found} instead of online", name=entry.name, found=abnormal_states)
    independent_problem = CheckProblem(text, breaks=node_part)  # no outage would explain it
    outage_problem = CheckProblem(text, breaks=node_part, explained_by=outage_parts)
    is_only_standby_or_maintenance = node.online and not (node.unclean or node.pending)
    if is_only_standby_or_maintenance:
        undo = _out_of_standby(node) if node.standby else ("pcs", "node", "unmaintenance", entry.name)
        return independent_problem, in_node(reference, *undo)
    if entry.kind == "member":
        return outage_problem, "labctl up"
    # This is a remote node. It is online only while its connection resource, which has the same name, runs.
    if any(resource.id == entry.name and resource.disabled for resource in view.resources):
        return independent_problem, in_node(reference, "pcs", "resource", "enable", entry.name)
    if view.has_failed(entry.name):
        return outage_problem, Fix(reference, ("pcs", "resource", "cleanup", entry.name))
    problem = CheckProblem(
        text, breaks=node_part, explained_by=outage_parts | parts_needed_by_pacemaker(roster)
    )
    return problem, in_node(reference, "pcs", "status", "--full")


def _removed_but_listed(machine: str, name: str) -> tuple[CheckProblem, str | Fix]:
    """Return the problem and the fix for a node that was taken out of corosync.conf.

    Pacemaker keeps listing such a node until crm_node(8) removes it.
    machine: where the fix is to run.
    """
    text = Text("Pacemaker still lists {host}, which is not in corosync's nodelist", host=name)
    remove = in_node(machine, "crm_node", "--force", "--remove", name)
    broken_part = of_name("node", name)  # the node as Pacemaker knows it, not its machine
    return CheckProblem(text, breaks=broken_part), remove


def _out_of_standby(node: ClusterNode) -> tuple[str, ...]:
    """Return the command that ends a node's standby. If a failure has caused the standby, it is a cleanup."""
    return ("pcs", "resource", "cleanup") if node.failed_there else ("pcs", "node", "unstandby", node.name)
