"""Resource checks: all are running, none has failed, and systemd does not also start them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Literal

from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.diagnose.checks import kernel
from labctl.diagnose.checks.causes import of_machines, of_name, of_unit
from labctl.diagnose.checks.cluster import NO_CLUSTER
from labctl.diagnose.checks.failed_actions import FailureCauses, failed_operations
from labctl.diagnose.checks.fencing import targets
from labctl.diagnose.checks.obstacles import Diagnoses
from labctl.diagnose.checks.resource_state import find
from labctl.diagnose.checks.resources_running import NOTHING, running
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
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.policy import ClusterPolicy
from labctl.pacemaker.status import ClusterView

LeftOverKind = Literal["ban", "demotion", "stay"]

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


def every(
    roster: Roster, facts: Facts, diagnoses: Mapping[str, Diagnoses], causes: Mapping[str, FailureCauses]
) -> list[CheckResult]:
    """All resource checks, based on the reference node's facts. diagnoses, causes: by reference node."""
    node = roster.reference
    if node is None or not isinstance(answer := facts.get(node), NodeFacts):
        return [skipped(check, None, NO_CLUSTER) for check in OF_LAB]
    return [
        kernel.check(roster, answer),
        failed(roster, node, answer, causes.get(node, {})),
        running(roster, node, answer, diagnoses.get(node, {})),
        moved(node, answer),
        boot(roster, facts, answer),
    ]


def failed(roster: Roster, node: str, answer: NodeFacts, causes: FailureCauses) -> CheckResult:
    """resources.failed: no action has failed, and no resource is failed or blocked.

    `up` may clean up the failures of fence devices and of connections to remote nodes by itself, because a
    BMC or a machine that was gone for a while leaves them behind.
    node, answer: the cluster's reference node and its facts.
    """
    view = answer.cluster or NOTHING
    remotes = {entry.name for entry in roster.entries if entry.kind == "remote"}

    def problem(text: str, resource: str, nodes: Sequence[str]) -> CheckProblem:
        """Return a resource's problem, which a failed BMC, kernel feature or node would explain."""
        after = of_machines((target.machine for target in targets(roster, answer.fencing, resource)), "bmc")
        after |= of_name("kernel", resource)
        offline_remotes = remotes - view.healthy  # a remote node's connection resource has the node's name
        gone = offline_remotes.intersection({resource, *nodes}) | view.lost.intersection(nodes)
        breaks = of_name("resource", resource) | _units(roster, resource, nodes)
        return CheckProblem(text, breaks, after.union(*(of_name("node", name) for name in gone)))

    operations = failed_operations(view, causes)
    problems = [problem(operation.message, operation.resource, operation.nodes) for operation in operations]
    failed_ids = [operation.resource for operation in operations]
    for resource in view.resources:
        if resource.blocked:
            text = Text("resource {resource} is blocked", resource=resource.id)
        elif resource.failed and {resource.id, primitive_of(resource.id)}.isdisjoint(failed_ids):
            text = Text("{resource} is in a failed state", resource=resource.id)
        else:
            continue
        problems.append(problem(text, resource.id, resource.nodes))
        failed_ids.append(resource.id)
    # A user's resource has to be repaired first, so its hint shows the cause.
    evidence = next((operation.cause.command for operation in operations if operation.cause), "")
    hint = evidence or _cleanup_hint(node, view, failed_ids, remotes)
    good = Text("None of the {count} resources has a failed action.", count=len(view.resources))
    look = f"labctl why {failed_ids[0]}" if failed_ids else ""
    return judged("resources.failed", None, problems, good=good, hint=hint, look=look)


def _cleanup_hint(node: str, view: ClusterView, failed_ids: list[str], remotes: set[str]) -> str | Fix:
    """Return the command that clears these resources' failures.

    It is a Fix, which `up` may run, if only fence devices and the connections to remote nodes have failed.
    """
    devices = {resource.id for resource in view.resources if resource.fences}
    pcs_noun = "stonith" if failed_ids and failed_ids[0] in devices else "resource"
    single_resource = failed_ids[:1] if len(set(failed_ids)) == 1 else []  # without a name, pcs cleans up all
    argv = ("pcs", pcs_noun, "cleanup", *single_resource)
    return Fix(node, argv) if (devices | remotes).issuperset(failed_ids) else in_node(node, *argv)


def _units(roster: Roster, resource: str, nodes: Sequence[str]) -> frozenset[Part]:
    """The systemd units that fail together with a resource on these nodes."""
    parts: set[Part] = set()
    for instance in find(roster.view or NOTHING, resource):
        for unit in units_of(instance.agent):
            for node in nodes:
                parts |= of_unit(roster.machine_of(node) or "", unit)
    return frozenset(parts)


@dataclass(frozen=True)
class LeftOverConstraint:
    """The constraints of one kind that `pcs resource move` or `ban` has left for a resource."""

    resource: str
    kind: LeftOverKind
    nodes: tuple[str, ...]

    @property
    def repair(self) -> tuple[str, ...]:
        return ("pcs", "resource", "clear", self.resource)

    @property
    def text(self) -> str:
        words = {"resource": self.resource, "node": ", ".join(map(short, self.nodes))}
        if self.kind == "ban":
            return Text(
                "{resource} is banned from {node} by a constraint left by `pcs resource ban` or `move`",
                **words,
            )
        if self.kind == "demotion":
            return Text(
                "{resource} cannot be promoted on {node} because of a constraint left by `pcs resource ban`",
                **words,
            )
        return Text("{resource} is pinned to {node} by a constraint left by `pcs resource move`", **words)


def left_over(policy: ClusterPolicy) -> list[LeftOverConstraint]:
    """List the constraints that `pcs resource move` and `ban` have left, grouped by resource and kind."""
    nodes: dict[tuple[str, LeftOverKind], list[str]] = {}
    for rule in policy.locations:
        if rule.by_command:
            kind: LeftOverKind = "stay" if rule.score > 0 else "demotion" if rule.promoted else "ban"
            nodes.setdefault((rule.resource, kind), []).append(rule.node)
    return [LeftOverConstraint(resource, kind, tuple(names)) for (resource, kind), names in nodes.items()]


def moved(node: str, answer: NodeFacts) -> CheckResult:
    """resources.moved: no constraint is left over from `pcs resource move` or `ban`."""
    constraints = left_over(answer.configuration or ClusterPolicy())
    problems = [CheckProblem(left.text, of_name("constraint", left.resource)) for left in constraints]
    hint = in_node(node, *in_order(left.repair for left in constraints))
    good = Text("No constraints are left over from `pcs resource move` or `ban`.")
    return judged("resources.moved", None, problems, good=good, hint=hint)


def boot(roster: Roster, facts: Facts, answer: NodeFacts) -> CheckResult:
    """resources.boot: no service that the cluster manages is also enabled in systemd."""
    agents = {resource.id: resource.agent for resource in answer.cluster.resources} if answer.cluster else {}
    started_twice = [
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
        for node, unit, resource in started_twice
    ]
    units_by_machine: dict[str, list[str]] = {}
    for machine, unit, _ in started_twice:
        units_by_machine.setdefault(machine, []).append(unit)
    hint = " && ".join(
        in_node(machine, "systemctl", "disable", *dict.fromkeys(units))
        for machine, units in units_by_machine.items()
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
