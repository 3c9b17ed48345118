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
from labctl.diagnose.checks.fencing import device_targets
from labctl.diagnose.checks.listening import check_listening
from labctl.diagnose.checks.obstacles import BUSY, Diagnoses
from labctl.diagnose.checks.resource_state import find_instances
from labctl.diagnose.checks.resources_running import EMPTY_VIEW, check_running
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


def check_all(
    roster: Roster, facts: Facts, diagnoses: Mapping[str, Diagnoses], causes: Mapping[str, FailureCauses]
) -> list[CheckResult]:
    """Return the results of all resource checks of a cluster, based on the facts of its reference node.

    diagnoses: why resources are stopped, by each cluster's reference node.
    causes: why actions have failed, by each cluster's reference node.
    """
    reference = roster.reference
    if reference is None or not isinstance(reference_facts := facts.get(reference), NodeFacts):
        return [skipped(check, None, NO_CLUSTER) for check in OF_LAB]
    return [
        kernel.check(roster, reference_facts),
        check_failures(roster, reference, reference_facts, causes.get(reference, {})),
        check_running(roster, reference, reference_facts, diagnoses.get(reference, {})),
        *check_listening(roster, facts),
        check_leftover_constraints(reference, reference_facts),
        check_enabled_at_boot(roster, facts, reference_facts),
    ]


def check_failures(roster: Roster, node: str, answer: NodeFacts, causes: FailureCauses) -> CheckResult:
    """resources.failed: no action has failed, and no resource is failed or blocked.

    node, answer: the cluster's reference node and its facts.
    causes: why the actions have failed, as far as that was examined.
    """
    view = answer.cluster or EMPTY_VIEW
    remotes = {entry.name for entry in roster.entries if entry.kind == "remote"}

    def problem(text: str, resource: str, nodes: Sequence[str]) -> CheckProblem:
        """Return a resource's problem, which a failed BMC, kernel feature or node would explain."""
        fenced_nodes = device_targets(roster, answer.fencing, resource)  # empty unless it is a fence device
        bmcs = of_machines((target.machine for target in fenced_nodes), "bmc")
        missing_kernel_feature = of_name("kernel", resource)  # the check resources.kernel reports this part
        explaining_parts = bmcs | missing_kernel_feature
        # The resource's id counts as a node name, because a remote node's connection has the node's name.
        offline_remotes = remotes.intersection({resource, *nodes}) - view.healthy
        lost_nodes = view.lost.intersection(nodes)
        for name in offline_remotes | lost_nodes:
            explaining_parts |= of_name("node", name)
        broken_parts = of_name("resource", resource) | _units_failing_with(roster, resource, nodes)
        return CheckProblem(text, breaks=broken_parts, explained_by=explaining_parts)

    operations = failed_operations(view, causes)
    problems = [problem(operation.message, operation.resource, operation.nodes) for operation in operations]
    failed_ids = [operation.resource for operation in operations]
    for resource in view.resources:
        is_reported = resource.id in failed_ids or primitive_of(resource.id) in failed_ids
        if resource.blocked:
            text = Text("resource {resource} is blocked", resource=resource.id)
        elif resource.failed and not is_reported:
            text = Text("{resource} is in a failed state", resource=resource.id)
        else:
            continue
        problems.append(problem(text, resource.id, resource.nodes))
        failed_ids.append(resource.id)
    # A cleanup helps only after the cause is repaired, so a command that shows the cause is the better hint.
    show_cause = next((operation.cause.command for operation in operations if operation.cause), "")
    # It does not end another resource's action either.
    wait = in_node(node, *BUSY.argv) if any(operation.awaited for operation in operations) else ""
    hint = show_cause or wait or _cleanup_hint(node, view, failed_ids, remotes)
    good = Text("None of the {count} resources has a failed action.", count=len(view.resources))
    look = f"labctl why {failed_ids[0]}" if failed_ids else ""
    return judged("resources.failed", None, problems, good=good, hint=hint, look=look)


def _cleanup_hint(node: str, view: ClusterView, failed_ids: list[str], remotes: set[str]) -> str | Fix:
    """Return the command that clears these resources' failures.

    It is a Fix, which `up` may run, if only fence devices and the connections to remote nodes have failed.
    A BMC or a machine that was gone for a while leaves such failures behind.
    remotes: the names of the remote nodes, which are also the ids of their connections.
    """
    devices = {resource.id for resource in view.resources if resource.fences}
    # The noun matters only for a single resource: without a name, either command cleans up everything.
    pcs_noun = "stonith" if failed_ids and failed_ids[0] in devices else "resource"
    argv: tuple[str, ...] = ("pcs", pcs_noun, "cleanup")
    if len(set(failed_ids)) == 1:
        argv += (failed_ids[0],)
    return Fix(node, argv) if (devices | remotes).issuperset(failed_ids) else in_node(node, *argv)


def _units_failing_with(roster: Roster, resource: str, nodes: Sequence[str]) -> frozenset[Part]:
    """The systemd units that fail together with a resource on these nodes."""
    parts: set[Part] = set()
    for instance in find_instances(roster.view or EMPTY_VIEW, resource):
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
    nodes_by_resource_and_kind: dict[tuple[str, LeftOverKind], list[str]] = {}
    for rule in policy.locations:
        if rule.by_command:
            kind: LeftOverKind
            if rule.score > 0:
                kind = "stay"
            elif rule.promoted:  # the ban applies only to the promoted role
                kind = "demotion"
            else:
                kind = "ban"
            nodes_by_resource_and_kind.setdefault((rule.resource, kind), []).append(rule.node)
    return [
        LeftOverConstraint(resource, kind, tuple(names))
        for (resource, kind), names in nodes_by_resource_and_kind.items()
    ]


def check_leftover_constraints(node: str, answer: NodeFacts) -> CheckResult:
    """resources.moved: no constraint is left over from `pcs resource move` or `ban`.

    node, answer: the cluster's reference node and its facts.
    """
    constraints = left_over(answer.configuration or ClusterPolicy())
    problems = [
        CheckProblem(constraint.text, breaks=of_name("constraint", constraint.resource))
        for constraint in constraints
    ]
    hint = in_node(node, *in_order(constraint.repair for constraint in constraints))
    good = Text("No constraints are left over from `pcs resource move` or `ban`.")
    return judged("resources.moved", None, problems, good=good, hint=hint)


def check_enabled_at_boot(roster: Roster, facts: Facts, answer: NodeFacts) -> CheckResult:
    """resources.boot: no service that the cluster manages is also enabled in systemd.

    answer: the facts of the cluster's reference node.
    """
    agent_by_resource = (
        {resource.id: resource.agent for resource in answer.cluster.resources} if answer.cluster else {}
    )
    started_twice = [
        (machine, unit, resource)
        for resource, agent in agent_by_resource.items()
        for machine in roster.machines
        for unit in units_of(agent)
        if isinstance(machine_facts := facts.get(machine), NodeFacts) and unit in machine_facts.at_boot
    ]
    problems = [
        Text(
            "{unit} is managed by the cluster as resource {resource}, but is also enabled at boot on {node}",
            unit=unit,
            resource=resource,
            node=machine,
        )
        for machine, unit, resource in started_twice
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
    standard, _, name = agent.partition(":")  # e.g. systemd:httpd or ocf:heartbeat:apache
    if standard in ("systemd", "service", "lsb"):
        return (name.removesuffix(".service"),)
    agent_type = name.rpartition(":")[2]
    return UNITS_OF.get(agent_type, ())
