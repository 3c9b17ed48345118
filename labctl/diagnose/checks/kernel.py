"""Finds the resources that cannot work because their nodes are containers."""

from __future__ import annotations

from dataclasses import dataclass

from labctl.base.text import Text, listed
from labctl.diagnose.checks.causes import of_cluster, of_name
from labctl.diagnose.checks.result import CheckProblem, CheckResult, Part, judged
from labctl.diagnose.checks.roster import Roster
from labctl.labfile.kernel_features import KernelFeature, feature_of
from labctl.nodes.facts import NodeFacts
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import STUB_PROVIDER
from labctl.pacemaker.fence_methods import UNFENCING_AGENTS
from labctl.pacemaker.status import ClusterView, Resource

UNFENCING = tuple(f"stonith:{agent}" for agent in UNFENCING_AGENTS)


@dataclass(frozen=True)
class KernelLimit:
    """A kernel feature that container nodes lack, and that resources of the cluster need.

    resources: the primitives that use the feature.
    command: creates a lab in which they work.
    blocker: a fence device among them that keeps all other resources from starting, or "".
    """

    feature: KernelFeature
    resources: tuple[str, ...]
    command: str
    blocker: str = ""

    @property
    def text(self) -> str:
        text = Text(
            "{names} cannot work here: {limit}", names=listed(self.resources), limit=self.feature.limit
        )
        if not self.blocker:
            return text
        return Text(
            "{limit}; no resource can start until you run `{command}`",
            limit=text,
            command=f"pcs stonith delete {self.blocker}",
        )


def missing_kernel_features(roster: Roster, facts: NodeFacts) -> list[KernelLimit]:
    """Find the kernel features that enabled resources need, and that their container nodes lack.

    facts: those of the node whose view of the cluster counts.
    """
    view = facts.cluster
    lab = roster.lab
    containers = {roster.name_of(node.name) for node in lab.nodes if not node.runtime.own_kernel}
    if view is None or not containers:
        return []
    mounts = facts.configuration.mounts if facts.configuration else {}
    affected: dict[KernelFeature, dict[str, Resource]] = {}
    for resource in view.resources:
        name = primitive_of(resource.id)
        feature = feature_of(resource.agent, mounts.get(name, {}))
        is_stub = f":{STUB_PROVIDER}:" in resource.agent  # an agent that only stands in for the real one
        if feature is None or is_stub or resource.disabled:
            continue
        fails_in_container = not containers.isdisjoint(_failing_nodes(view, resource))
        # A start proves that a resource works, but a fence device can start without being able to fence.
        is_unproven = resource.fences or not _has_started(view, resource)
        has_only_containers = not lab.has_vms  # otherwise, the resource may be meant for a virtual machine
        if fails_in_container or (has_only_containers and is_unproven):
            affected.setdefault(feature, {})[name] = resource
    kernel_limits = []
    for feature, resources in affected.items():
        # No resource starts on a node before its unfencing, so a device that cannot unfence blocks them all.
        blocker = next((name for name, resource in resources.items() if resource.agent in UNFENCING), "")
        kernel_limits.append(KernelLimit(feature, tuple(resources), feature.command(lab), blocker))
    return kernel_limits


def _failing_nodes(view: ClusterView, resource: Resource) -> set[str]:
    """Return the nodes on which a resource has failed, or has not finished its start."""
    nodes = {
        action.node for action in view.failures if primitive_of(action.resource) == primitive_of(resource.id)
    }
    if resource.agent in UNFENCING:  # a failed unfencing (the action "on") counts as a failure of the device
        nodes |= {event.target for event in view.fencings if (event.action, event.status) == ("on", "failed")}
    if not resource.is_settled:
        nodes.update(resource.nodes)
    return nodes


def _has_started(view: ClusterView, resource: Resource) -> bool:
    return any(instance.id == resource.id and instance.is_settled for instance in view.resources)


def check(roster: Roster, facts: NodeFacts) -> CheckResult:
    """resources.kernel: no enabled resource needs a kernel that its nodes lack."""
    kernel_limits = missing_kernel_features(roster, facts)
    problems = []
    for limit in kernel_limits:
        # A problem lists the parts that it breaks, so that it can explain the failures of other checks.
        broken_parts: frozenset[Part] = frozenset()
        for name in limit.resources:
            broken_parts |= of_name("resource", name) | of_name("kernel", name)
        if limit.blocker:  # a fence device that cannot unfence the nodes
            broken_parts |= of_cluster(roster.name, "unfencing")
        problems.append(CheckProblem(limit.text, breaks=broken_parts))
    fix_command = kernel_limits[0].command if kernel_limits else ""
    details_command = f"labctl why {kernel_limits[0].resources[0]}" if kernel_limits else ""
    good = Text("No resource needs a kernel feature that its nodes lack.")
    return judged("resources.kernel", None, problems, good=good, hint=fix_command, look=details_command)
