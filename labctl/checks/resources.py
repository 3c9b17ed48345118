"""Resource checks: all are running, none has failed, and systemd does not also start them."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.checks import placement
from labctl.checks.cluster import NO_CLUSTER, best_view, reference_facts
from labctl.checks.placement import BUSY, Reason, first, summarise
from labctl.checks.resource_state import is_held, short, stopped, unmanaged, unpromoted
from labctl.checks.result import CheckResult, Fix, in_node, judged, skipped
from labctl.description.model import Lab
from labctl.probe.facts import ClusterView, Configuration, Facts, NodeFacts
from labctl.text import Text

OF_LAB = ("resources.failed", "resources.running", "resources.moved", "resources.boot")
NOTHING = ClusterView(dc="", quorate=False, stonith=None, maintenance=False)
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


def every(lab: Lab, facts: Facts) -> list[CheckResult]:
    """All resource checks, based on the reference node's facts."""
    seen = reference_facts(lab, facts)
    if seen is None:
        return [skipped(check, None, NO_CLUSTER) for check in OF_LAB]
    return [failed(*seen), running(*seen), moved(*seen), boot(lab, facts, seen[1])]


def failed(node: str, own: NodeFacts) -> CheckResult:
    """resources.failed: no action has failed, and no resource is failed or blocked.

    `up` cleans up after fence devices: a BMC that was gone for a while leaves such a failure.
    """
    view = own.cluster or NOTHING
    problems = [
        Text(
            "the {task} operation of {resource} failed on {node} ({reason})",
            task=action.task,
            resource=action.resource,
            node=action.node,
            reason=action.reason or action.status,
        )
        for action in view.failures
    ]
    wrong = [action.resource for action in view.failures]
    for resource in view.resources:
        if resource.blocked:
            problems.append(Text("resource {resource} is blocked", resource=resource.id))
        elif resource.failed and resource.id not in wrong:
            problems.append(Text("{resource} is in a failed state", resource=resource.id))
        else:
            continue
        wrong.append(resource.id)
    devices = {one.id for one in view.resources if one.fences}
    kind = "stonith" if wrong and wrong[0] in devices else "resource"
    only = wrong[:1] if len(set(wrong)) == 1 else []
    clean = Fix(node, ("pcs", kind, "cleanup", *only))
    # A failure of somebody's own resource is for them to look at first.
    hint = clean if devices.issuperset(wrong) else in_node(node, *clean.argv)
    good = Text("None of the {count} resources has a failed action.", count=len(view.resources))
    return judged("resources.failed", None, problems, good=good, hint=hint)


def running(node: str, own: NodeFacts) -> CheckResult:
    """resources.running: every enabled resource is running; otherwise the message gives the reason."""
    view, config = own.cluster or NOTHING, own.configuration or Configuration()
    problems: list[str] = []
    remedies: list[Reason] = []
    names: list[str] = []
    for resource in stopped(view):
        reasons = placement.why_stopped(view, config, resource)
        if resource.disabled or any(reason.code == "ticket" for reason in reasons):
            continue  # somebody wants it so, or another site has the ticket
        remedies += reasons
        names.append(resource.id)
        values = {"resource": resource.id, "reason": summarise(reasons)}
        problems.append(
            Text("{resource} cannot start on another node: {reason}", **values)
            if is_held(view, resource)
            else Text("resource {resource} is stopped unexpectedly ({reason})", **values)
            if reasons
            else Text("resource {resource} is stopped unexpectedly", **values)
        )
    for resource, reasons in placement.missing_instances(view, config):
        remedies += reasons
        names.append(resource.id)
        values = {"resource": resource.id, "reason": summarise(reasons)}
        problems.append(Text("clone {resource} is not running on every node ({reason})", **values))
    for resource in unpromoted(view, config):
        # Its agent says by attributes of the nodes which instance may be promoted.
        remedies.append(Reason("promotion", "", ("crm_mon", "-1A")))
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
    count = len({one.id for one in view.resources if one.runs and not one.fences})
    good = Text("Running resources, not counting fence devices: {count}.", count=count)
    return judged("resources.running", None, problems, good=good, hint=hint)


def moved(node: str, own: NodeFacts) -> CheckResult:
    """resources.moved: no constraint is left over from `pcs resource move` or `ban`."""
    left: dict[tuple[str, str], list[str]] = {}
    for rule in (own.configuration or Configuration()).locations:
        if rule.by_command:
            kind = "stay" if rule.score > 0 else "demotion" if rule.promoted else "ban"
            left.setdefault((rule.resource, kind), []).append(short(rule.node))
    problems = [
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
    hint = in_node(node, "pcs", "resource", "clear", *[resource for resource, _ in left][:1])
    good = Text("No constraints are left over from `pcs resource move` or `ban`.")
    return judged("resources.moved", None, problems, good=good, hint=hint)


def boot(lab: Lab, facts: Facts, own: NodeFacts) -> CheckResult:
    """resources.boot: no service that the cluster manages is also enabled in systemd."""
    agents = {one.id: one.agent for one in own.cluster.resources} if own.cluster else {}
    twice = [
        (node.name, unit, resource)
        for resource, agent in agents.items()
        for node in lab.nodes
        for unit in units_of(agent)
        if isinstance(fact := facts.get(node.name), NodeFacts) and unit in fact.at_boot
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
    hint = in_node(twice[0][0], "systemctl", "disable", twice[0][1]) if twice else ""
    good = Text("No service that the cluster manages is also enabled in systemd.")
    return judged("resources.boot", None, problems, good=good, hint=hint)


def started_by(lab: Lab, facts: Facts) -> frozenset[str]:
    """The units that a cluster starts itself."""
    view = best_view(lab, facts)
    return frozenset(unit for one in (view.resources if view else ()) for unit in units_of(one.agent))


def units_of(agent: str) -> Sequence[str]:
    """The systemd units that run the same service as a resource agent."""
    kind, _, name = agent.partition(":")
    if kind in ("systemd", "service", "lsb"):
        return (name.removesuffix(".service"),)
    return UNITS_OF.get(name.rpartition(":")[2], ())
