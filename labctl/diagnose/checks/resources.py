"""Resource checks: all are running, none has failed, and systemd does not also start them."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.base.host_names import short
from labctl.base.text import Joined, Text, listed
from labctl.diagnose.checks import kernel, placement
from labctl.diagnose.checks.causes import of_cluster, of_machines, of_name
from labctl.diagnose.checks.cluster import NO_CLUSTER
from labctl.diagnose.checks.fencing import targets
from labctl.diagnose.checks.placement import BUSY, PlacementReason, first, summarise
from labctl.diagnose.checks.resource_state import (
    is_held,
    is_starting,
    is_up,
    names_of,
    stopped,
    unmanaged,
    unpromoted,
)
from labctl.diagnose.checks.result import (
    CheckProblem,
    CheckResult,
    Fix,
    Part,
    in_node,
    in_order,
    judged,
    skipped,
)
from labctl.diagnose.checks.roster import Roster
from labctl.nodes.facts import Facts, NodeFacts
from labctl.pacemaker.cib.policy import ClusterPolicy
from labctl.pacemaker.status import ClusterView, Resource

OF_LAB = ("resources.kernel", "resources.failed", "resources.running", "resources.moved", "resources.boot")
NOTHING = ClusterView(dc="", quorate=False, stonith=None, maintenance=False)
OF_NODE_STATE = frozenset({"offline", "standby", "node-maintenance"})  # codes of PlacementReason
# The units behind agents that do not name theirs: an agent's name → what Debian and RHEL call them.
UNITS_OF = {
    "apache": ("apache2", "httpd"),
    "mariadb": ("mariadb", "mysql", "mysqld"),
    "mysql": ("mariadb", "mysql", "mysqld"),
    "named": ("named", "bind9"),
    "nfsserver": ("nfs-server", "nfs-kernel-server"),
    "nginx": ("nginx",),
    "pgsql": ("postgresql",),
    "redis": ("redis", "redis-server"),
    "squid": ("squid",),
    "tomcat": ("tomcat", "tomcat10"),
}


def every(roster: Roster, facts: Facts) -> list[CheckResult]:
    """All resource checks, based on the reference node's facts."""
    node = roster.reference
    if node is None or not isinstance(answer := facts.get(node), NodeFacts):
        return [skipped(check, None, NO_CLUSTER) for check in OF_LAB]
    return [
        kernel.check(roster, answer),
        failed(roster, node, answer),
        running(roster, node, answer),
        moved(node, answer),
        boot(roster, facts, answer),
    ]


def failed(roster: Roster, node: str, answer: NodeFacts) -> CheckResult:
    """resources.failed: no action has failed, and no resource is failed or blocked.

    `up` cleans up after fence devices and connections to remote nodes: a BMC or a machine that was gone for a
    while leaves such a failure.
    """
    view = answer.cluster or NOTHING
    remotes = {entry.name for entry in roster.entries if entry.kind == "remote"}

    def problem(text: str, resource: str, nodes: Sequence[str]) -> CheckProblem:
        after = of_machines((target.machine for target in targets(roster, answer.fencing, resource)), "bmc")
        after |= of_name("kernel", resource)
        gone = {resource, *nodes} & (remotes - view.healthy) | view.lost.intersection(nodes)
        return CheckProblem(
            text, of_name("resource", resource), after.union(*(of_name("node", name) for name in gone))
        )

    problems = [
        problem(
            Text(
                "the {task} operation of {resource} failed on {node} ({reason})",
                task=action.task,
                resource=action.resource,
                node=action.node,
                reason=action.reason or action.status,
            ),
            action.resource,
            [action.node],
        )
        for action in view.failures
    ]
    wrong = [action.resource for action in view.failures]
    for resource in view.resources:
        if resource.blocked:
            text = Text("resource {resource} is blocked", resource=resource.id)
        elif resource.failed and resource.id not in wrong:
            text = Text("{resource} is in a failed state", resource=resource.id)
        else:
            continue
        problems.append(problem(text, resource.id, resource.nodes))
        wrong.append(resource.id)
    devices = {resource.id for resource in view.resources if resource.fences}
    kind = "stonith" if wrong and wrong[0] in devices else "resource"
    only = wrong[:1] if len(set(wrong)) == 1 else []
    clean = Fix(node, ("pcs", kind, "cleanup", *only))
    # A failure of somebody's own resource is for them to look at first.
    hint = clean if (devices | remotes).issuperset(wrong) else in_node(node, *clean.argv)
    good = Text("None of the {count} resources has a failed action.", count=len(view.resources))
    look = f"labctl why {wrong[0]}" if wrong else ""
    return judged("resources.failed", None, problems, good=good, hint=hint, look=look)


def _explaining(roster: Roster, resource: Resource, reasons: Sequence[PlacementReason]) -> frozenset[Part]:
    """The parts whose repair would remove one of these reasons, and so let the resource start."""
    view = roster.view or NOTHING
    barred = {reason.node for reason in reasons if reason.code not in OF_NODE_STATE}
    parts = [of_name("node", reason.node) for reason in reasons if reason.node not in barred]
    by_code = {
        "quorum": [of_cluster(roster.name, "quorum")],
        "maintenance": [of_cluster(roster.name, "maintenance")],
        "lost": [of_name("node", name) for name in view.lost],
        "busy": [of_name("node", name) for name in view.lost],
        "ban": [of_name("constraint", name) for name in names_of(resource)],
        **dict.fromkeys(("failed", "blocked"), (of_name("resource", resource.id),)),
    }
    parts += [part for reason in reasons for part in by_code.get(reason.code, ())]
    parts += [of_cluster(roster.name, "unfencing"), of_name("kernel", resource.id)]
    return of_name("node", resource.id).union(*parts)  # a connection has the name of its remote node


def running(roster: Roster, node: str, answer: NodeFacts) -> CheckResult:
    """resources.running: every enabled resource is running; otherwise the message gives the reason."""
    view, config = answer.cluster or NOTHING, answer.configuration or ClusterPolicy()
    problems: list[str | CheckProblem] = []
    remedies: list[PlacementReason] = []
    names: list[str] = []
    idle = [
        (resource, placement.why_stopped(view, config, resource))
        for resource in stopped(view)
        if not resource.disabled
    ]
    direct = frozenset[Part]().union(*(_explaining(roster, *pair) for pair in idle))
    for resource, reasons in idle:
        if any(reason.code == "ticket" for reason in reasons):
            continue  # another site has it
        remedies += reasons
        names.append(resource.id)
        values = {"resource": resource.id, "reason": summarise(reasons)}
        text = (
            Text("{resource} cannot start on another node: {reason}", **values)
            if is_held(view, resource)
            else Text("resource {resource} is stopped unexpectedly ({reason})", **values)
            if reasons
            else Text("resource {resource} is stopped unexpectedly", **values)
        )
        follows = any(reason.code in ("with", "after") and not reason.node for reason in reasons)
        problems.append(
            CheckProblem(text, after=direct if follows else _explaining(roster, resource, reasons))
        )
    for resource, reasons in placement.missing_instances(view, config):
        remedies += reasons
        names.append(resource.id)
        values = {"resource": resource.id, "reason": summarise(reasons)}
        text = Text("clone {resource} is not running on every node ({reason})", **values)
        problems.append(CheckProblem(text, after=_explaining(roster, resource, reasons)))
    for resource in unpromoted(view, config):
        # Its agent says by attributes of the nodes which instance may be promoted.
        remedies.append(PlacementReason("promotion", "", ("crm_mon", "-1A")))
        problems.append(Text("{resource} is running, but is not promoted on any node", resource=resource.id))
    for resource in unmanaged(view):
        found = placement.anywhere(view, config, resource)
        remedies += [reason for reason in found if reason.code == "unmanaged"]
        names.append(resource.id)
        problems.append(
            Text(
                "{resource} is running, but is unmanaged, so the cluster will not recover it",
                resource=resource.id,
            )
        )
    remedy = first(remedies)
    hint: str | Fix = "labctl up"  # which brings nodes back
    if remedy == BUSY:
        hint = Fix(node, BUSY.argv)  # `up` may wait
    elif remedy and remedy.argv:
        hint = in_node(node, *remedy.argv)
    elif names and (remedy is None or remedy.code not in ("offline", "lost", "quorum")):
        hint = f"labctl why {names[0]}"
    count = len({resource.id for resource in view.resources if is_up(resource) and not resource.fences})
    good: str = Text("Running resources, not counting fence devices: {count}.", count=count)
    if starting := sorted({resource.id for resource in view.resources if is_starting(resource)}):
        good = Joined(" ", [good, Text("Still starting: {names}.", names=listed(starting))])
    look = f"labctl why {names[0]}" if names else ""
    return judged("resources.running", None, problems, good=good, hint=hint, look=look)


def moved(node: str, answer: NodeFacts) -> CheckResult:
    """resources.moved: no constraint is left over from `pcs resource move` or `ban`."""
    left: dict[tuple[str, str], list[str]] = {}
    for rule in (answer.configuration or ClusterPolicy()).locations:
        if rule.by_command:
            kind = "stay" if rule.score > 0 else "demotion" if rule.promoted else "ban"
            left.setdefault((rule.resource, kind), []).append(short(rule.node))
    texts = [
        {
            "ban": Text(
                "{resource} is banned from {node} by a constraint left by `pcs resource ban` or `move`",
                **words,
            ),
            "demotion": Text(
                "{resource} cannot be promoted on {node} because of a constraint left by `pcs resource ban`",
                **words,
            ),
            "stay": Text(
                "{resource} is pinned to {node} by a constraint left by `pcs resource move`", **words
            ),
        }[kind]
        for (resource, kind), nodes in left.items()
        for words in [{"resource": resource, "node": ", ".join(nodes)}]
    ]
    problems = [
        CheckProblem(text, of_name("constraint", name)) for text, (name, _) in zip(texts, left, strict=True)
    ]
    hint = in_node(node, *in_order(("pcs", "resource", "clear", resource) for resource, _ in left))
    good = Text("No constraints are left over from `pcs resource move` or `ban`.")
    return judged("resources.moved", None, problems, good=good, hint=hint)


def boot(roster: Roster, facts: Facts, answer: NodeFacts) -> CheckResult:
    """resources.boot: no service that the cluster manages is also enabled in systemd."""
    agents = {resource.id: resource.agent for resource in answer.cluster.resources} if answer.cluster else {}
    twice = [
        (machine, unit, resource)
        for resource, agent in agents.items()
        for machine in roster.machines
        for unit in units_of(agent)
        if isinstance(fact := facts.get(machine), NodeFacts) and unit in fact.at_boot
    ]
    problems = [
        Text(
            "{unit} is managed by the cluster as resource {resource}, but is also enabled at boot on {node}",
            unit=unit,
            resource=resource,
            node=node,
        )
        for node, unit, resource in twice
    ]
    hint = " && ".join(
        in_node(
            machine, "systemctl", "disable", *dict.fromkeys(unit for on, unit, _ in twice if on == machine)
        )
        for machine in dict.fromkeys(machine for machine, _, _ in twice)
    )
    good = Text("No service that the cluster manages is also enabled in systemd.")
    return judged("resources.boot", None, problems, good=good, hint=hint)


def started_by(roster: Roster) -> frozenset[str]:
    """The units that a cluster starts itself."""
    view = roster.view
    return frozenset(
        unit for resource in (view.resources if view else ()) for unit in units_of(resource.agent)
    )


def units_of(agent: str) -> Sequence[str]:
    """The systemd units that run the same service as a resource agent."""
    kind, _, name = agent.partition(":")
    if kind in ("systemd", "service", "lsb"):
        return (name.removesuffix(".service"),)
    return UNITS_OF.get(name.rpartition(":")[2], ())
