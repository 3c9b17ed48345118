"""Resource checks: all are running, none has failed, and systemd does not also start them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.diagnose.checks import kernel
from labctl.diagnose.checks.causes import of_machines, of_name
from labctl.diagnose.checks.cluster import NO_CLUSTER
from labctl.diagnose.checks.fencing import targets
from labctl.diagnose.checks.obstacles import Diagnoses
from labctl.diagnose.checks.resources_running import NOTHING, running
from labctl.diagnose.checks.result import (
    CheckProblem,
    CheckResult,
    Fix,
    in_node,
    in_order,
    judged,
    skipped,
)
from labctl.diagnose.checks.roster import Roster
from labctl.nodes.facts import Facts, NodeFacts
from labctl.pacemaker.cib.policy import ClusterPolicy

OF_LAB = ("resources.kernel", "resources.failed", "resources.running", "resources.moved", "resources.boot")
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


def every(roster: Roster, facts: Facts, diagnoses: Mapping[str, Diagnoses]) -> list[CheckResult]:
    """All resource checks, based on the reference node's facts. diagnoses: by reference node."""
    node = roster.reference
    if node is None or not isinstance(answer := facts.get(node), NodeFacts):
        return [skipped(check, None, NO_CLUSTER) for check in OF_LAB]
    return [
        kernel.check(roster, answer),
        failed(roster, node, answer),
        running(roster, node, answer, diagnoses.get(node, {})),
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
