"""Cluster-wide checks (quorum, DC, membership, pcs), and the choice of the reference node."""

from __future__ import annotations

from collections.abc import Mapping

from labctl.checks.placement import out_of_standby
from labctl.checks.result import CheckResult, Fix, failed, in_node, judged, skipped
from labctl.checks.roster import rosters
from labctl.description.model import Lab, NodeSpec
from labctl.probe.facts import ClusterNode, ClusterView, Facts, NodeFacts, authoritative_node
from labctl.text import Joined, Text

NO_CLUSTER = Text("Pacemaker is not responding on any node.")


def views(lab: Lab, facts: Facts) -> dict[str, ClusterView]:
    """The cluster status as each node reports it, for the nodes on which Pacemaker responds."""
    found = ((node.name, facts.get(node.name)) for node in lab.nodes)
    return {name: fact.cluster for name, fact in found if isinstance(fact, NodeFacts) and fact.cluster}


def reference_node(lab: Lab, seen: Mapping[str, ClusterView], names: Mapping[str, str]) -> str | None:
    """The node whose view counts (labctl.probe.facts.authoritative_node).

    seen: node → its view.  names: node → its name in the cluster, if that is known.
    """
    by_host = {names.get(name) or lab.node(name).member_name: name for name in seen}
    host = authoritative_node({host: seen[name] for host, name in by_host.items()})
    return by_host[host] if host is not None else None


def best(lab: Lab, seen: Mapping[str, ClusterView]) -> ClusterView | None:
    """The authoritative one of these cluster statuses."""
    name = reference_node(lab, seen, {})
    return seen[name] if name is not None else None


def best_view(lab: Lab, facts: Facts) -> ClusterView | None:
    """The cluster status of the reference node."""
    seen = reference_facts(lab, facts)
    return seen[1].cluster if seen else None


def reference_facts(lab: Lab, facts: Facts) -> tuple[str, NodeFacts] | None:
    """The reference node's name and facts; None if Pacemaker responds on no node."""
    names = {one.machine: one.name for roster in rosters(lab, facts) for one in roster.members}
    name = reference_node(lab, views(lab, facts), names)
    own = facts.get(name) if name is not None else None
    return (name, own) if name is not None and isinstance(own, NodeFacts) else None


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


def quorum(lab: Lab, facts: Facts) -> CheckResult:
    """quorum: every node that runs corosync has quorum, with correct votes and a safe no-quorum-policy."""
    answers = {
        node.name: fact.corosync
        for node in lab.nodes
        if isinstance(fact := facts.get(node.name), NodeFacts) and fact.corosync is not None
    }
    if not answers:
        return failed("quorum", None, Text("corosync is not responding on any node."), "labctl up")
    problems: list[str] = []
    hint: str | Fix = "labctl up"
    alike: dict[tuple[object, ...], list[str]] = {}  # what several nodes say is reported once
    for name, found in answers.items():
        same = (found.quorate, found.total_votes, found.expected_votes, found.flags, *found.members)
        alike.setdefault(same, []).append(name)
    for names in alike.values():
        name, found = names[0], answers[names[0]]
        values = {"node": ", ".join(names), "votes": found.total_votes, "expected": found.expected_votes}
        nodes = len(found.nodelist)
        if found.waits_for_all:
            absent = ", ".join(
                sorted({host for host, _ in found.nodelist.values()} - {*found.members.values()})
            )
            problems.append(
                Text(
                    "{node} has enough votes, but wait_for_all withholds quorum until every node has joined"
                    " once; missing: {absent}",
                    **values,
                    absent=absent,
                )
            )
        elif nodes and found.expected_votes > nodes and not found.device:
            problems.append(
                Text(
                    "{node} expects {expected} quorum votes, but the cluster has only {count} nodes",
                    **values,
                    count=nodes,
                )
            )
            hint = Fix(name, ("corosync-quorumtool", "-e", str(nodes)))
        elif not found.quorate:
            problems.append(Text("{node} has no quorum ({votes} of {expected} votes)", **values))
    if (seen := reference_facts(lab, facts)) and seen[1].configuration:
        policy = seen[1].configuration.properties.get("no-quorum-policy")
        if policy == "ignore" != lab.cluster.properties.get("no-quorum-policy"):
            problems.append(
                Text(
                    "no-quorum-policy is ignore: isolated nodes would run resources that are also active on"
                    " other nodes"
                )
            )
            hint = in_node(seen[0], "pcs", "property", "set", "no-quorum-policy=stop")
    votes = max(found.total_votes for found in answers.values())
    good = Text(
        "The cluster has quorum ({votes} of {expected} votes).",
        votes=votes,
        expected=max(found.expected_votes for found in answers.values()),
    )
    return judged("quorum", None, problems, good=good, hint=hint)


def coordinator(lab: Lab, facts: Facts) -> CheckResult:
    """dc: a DC is elected, and Pacemaker on every running node reports the same one."""
    seen = views(lab, facts)
    if not seen:
        return failed("dc", None, NO_CLUSTER, "labctl up")
    named = {name: view.dc for name, view in seen.items()}
    problems = [
        Text(
            "Pacemaker is not responding on {node} ({said})",
            node=node.name,
            said=fact.silent.get("crm_mon", Text("crm_mon printed nothing")),
        )
        for node in lab.nodes
        if isinstance(fact := facts.get(node.name), NodeFacts) and fact.cluster is None
    ]
    if len({dc for dc in named.values() if dc}) > 1:
        listed = Joined(
            ", ",
            [
                Text("{node} reports {host} as DC", node=name, host=dc or Text("none"))
                for name, dc in named.items()
            ],
        )
        problems.append(
            Text(
                "the nodes disagree about which node is the DC (Designated Controller): {named}", named=listed
            )
        )
    elif "" in named.values():
        problems += [
            Text("{node} reports no DC (Designated Controller)", node=name)
            for name, dc in named.items()
            if not dc
        ]
    # A Pacemaker that does not answer is started again.
    mute = any(isinstance(fact, NodeFacts) and fact.cluster is None for fact in facts.values())
    hint = "labctl up" if mute else in_node(next(iter(seen)), "crmadmin", "-D")
    return judged(
        "dc",
        None,
        problems,
        good=Text("{host} is the DC (Designated Controller).", host=next(iter(named.values()))),
        hint=hint,
    )


def online(lab: Lab, facts: Facts) -> CheckResult:
    """nodes.online: each node is online, clean, and neither standby nor in maintenance."""
    seen = reference_facts(lab, facts)
    view = seen[1].cluster if seen else None
    if seen is None or view is None:
        return failed("nodes.online", None, NO_CLUSTER, "labctl up")
    known = {node.name: node for node in view.nodes}
    problems: list[str] = []
    hints: list[str] = []
    for spec in lab.nodes:
        node = known.get(spec.hostname)
        if node is None:
            problems.append(Text("{host} is not in the cluster's node list", host=spec.hostname))
            hints.append(in_node(seen[0], "pcs", "status", "nodes"))
        elif found := trouble(node):
            problems.append(Text("node {name} is {found} instead of online", name=spec.hostname, found=found))
            undo = out_of_standby(node) if node.standby else ("pcs", "node", "unmaintenance", spec.hostname)
            wish = (node.standby or node.maintenance) and node.online and not node.unclean
            hints.append(in_node(seen[0], *undo) if wish and not view.maintenance else "labctl up")
    if view.maintenance:
        problems.append(Text("the whole cluster is in maintenance mode"))
        hints.insert(0, in_node(seen[0], "pcs", "property", "set", "maintenance-mode=false"))
    good = Text("All {count} nodes are online.", count=len(lab.nodes))
    return judged("nodes.online", None, problems, good=good, hint=hints[0] if hints else "")


def pcs_hosts(lab: Lab, node: NodeSpec, facts: NodeFacts) -> CheckResult:
    """pcs.hosts: the node's pcs knows, and has a token for, every node of the lab."""
    known = set(facts.pcs_hosts or ())
    missing = [other.hostname for other in lab.nodes if other.hostname not in known]
    problems = [Text("pcs is not authenticated to {hosts}", hosts=", ".join(missing))] if missing else []
    good = Text("pcs is authenticated to all {count} hosts.", count=len(lab.nodes))
    return judged("pcs.hosts", node.name, problems, good=good, hint=_authorise(lab, node))


def pcs_reach(lab: Lab, facts: Facts, node: NodeSpec, own: NodeFacts) -> CheckResult:
    """pcs.reach: each pcsd answers the node, and accepts its token."""
    check, hint = "pcs.reach", _authorise(lab, node)
    specs = {other.hostname: other for other in lab.nodes}
    problems: list[str] = []
    waiting: list[str] = []
    for host, answer in own.pcsd.items():
        spec = specs.get(host)
        other = facts.get(spec.name) if spec else None
        if not answer or spec is None or not isinstance(other, NodeFacts):
            continue
        if other.is_starting("pcsd"):
            waiting.append(spec.name)
        elif answer == "token":
            problems.append(Text("pcsd on {node} rejects this node's authentication token", node=spec.name))
        else:
            reason = Text("no service is listening at that address") if answer == "address" else answer
            problems.append(Text("pcsd on {node} cannot be reached: {reason}", node=spec.name, reason=reason))
            daemon = other.unit("pcsd")
            if daemon is None or daemon.active != "active":
                hint = in_node(spec.name, "systemctl", "start", "pcsd")
            elif own.names.get(host) == ():  # see names.resolve
                hint = "labctl up"
            elif other.filters or own.filters:
                hint = in_node(spec.name if other.filters else node.name, "nft", "list", "ruleset")
    if waiting and not problems:
        return skipped(check, node.name, Text("pcsd is still starting on {nodes}.", nodes=", ".join(waiting)))
    if not own.pcsd:
        return skipped(
            check, node.name, Text("No pcsd connection was tested; see the result of check `pcs.hosts`.")
        )
    good = Text(
        "pcsd on {count} nodes is reachable and accepts this node's authentication token.",
        count=len(own.pcsd),
    )
    return judged(check, node.name, problems, good=good, hint=hint)


def _authorise(lab: Lab, node: NodeSpec) -> str:
    names = [other.hostname for other in lab.nodes]
    password = lab.credentials.hacluster_password
    return in_node(node.name, "pcs", "host", "auth", "-u", "hacluster", "-p", password, *names)
