"""The cluster before any failure: its state at rest, and its services."""

from __future__ import annotations

import copy
from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from functools import cached_property
from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed
from labctl.base.text import Text
from labctl.diagnose.audit.simulation.attributes import AgentAttributes
from labctl.diagnose.audit.simulation.fencer import Fencer
from labctl.diagnose.audit.simulation.partition import ClusterSide
from labctl.diagnose.audit.simulation.settling import Steps, settle
from labctl.diagnose.audit.simulation.votes import vote_quorum
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.links import DependencyGraph, DependencyStep, Reach
from labctl.diagnose.why.saved import SavedCluster
from labctl.diagnose.why.suspects import Suspects
from labctl.pacemaker.agents.catalog import AgentCatalog
from labctl.pacemaker.cib.changes import promoted_role
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.configuration import PARAMETERS, PROPERTIES, CibConfiguration, CibOptions
from labctl.pacemaker.cib.constraints import BY_COMMAND, LocationScores
from labctl.pacemaker.cib.elements import INFINITY, STUB_PROVIDER
from labctl.pacemaker.cib.rules import BUILT_IN_ATTRIBUTES
from labctl.pacemaker.cib.status import ticket_states
from labctl.pacemaker.fencer import FenceAttempt
from labctl.pacemaker.protections import Protections
from labctl.pacemaker.scheduler.history import SimulatedCib, count_failures_by_operation, simplify_digests


@dataclass(frozen=True)
class AuditedService:
    """A top-level resource that runs before the failure.

    parts: its primitives that run.
    is_cloned: one node that runs all parts is enough.
    most_promoted: its promoted-max; 0 unless an instance is promoted.
    """

    id: str
    parts: tuple[str, ...]
    is_cloned: bool
    most_promoted: int


class Baseline:
    """The state from which every scenario starts. Run prepare() before anything else.

    cluster: the configuration and status after the scheduler's pending actions.
    side: the whole cluster in that state, which says where each resource runs.
    seen_running: the primitives whose real agent works according to the file's status.
    Raises BadFile if corosync.conf is that of another cluster.
    """

    def __init__(
        self,
        saved: SavedCluster,
        corosync_conf: str,
        *,
        has_status: bool,
        catalog: AgentCatalog | None = None,
        lacks_node_attributes: bool = False,
    ) -> None:
        catalog = catalog or AgentCatalog()
        self.cluster = cluster = saved.inquiry.cluster
        self.input_notes = list(saved.notes)
        self.has_status = has_status
        self._lacks_node_attributes = lacks_node_attributes
        self.has_conf = bool(corosync_conf)
        self.had_pending_actions = has_status and bool(saved.inquiry.changes)
        self.seen_running = _seen_running(cluster)
        self.promoted_role = promoted_role(saved.cib)
        self.quorum = vote_quorum(cluster, corosync_conf)
        self.fencer = Fencer(cluster)
        self.links = DependencyGraph(cluster)
        self.agents = AgentAttributes(cluster, catalog.behaviors(cluster.configuration))
        self.protections = Protections(cluster.configuration, cluster.cib, catalog)
        self.services: list[AuditedService] = []
        self.cib = _simulated_copy(cluster.cib)
        self.side = self.new_side(self.cib)

    def prepare(self) -> Steps[None]:
        """Let the scheduler finish its pending actions, and find the services. Raises ActionFailed."""
        if not self.has_status:
            self.agents.preset_bundles(self.cib)
            self._grant_tickets()
        yield from self._come_to_rest()
        self.cib = self._without_probes()

    def branch(self) -> Baseline:
        """Copy a prepared baseline, so that fail_over_to() can change the copy."""
        other = copy.copy(self)
        other.cib = self.cib.copy()
        other.side = replace(self.new_side(other.cib), dead=set(self.side.dead), is_baseline=False)
        vars(other).pop("suspects", None)  # they include the results of rules on node attributes
        return other

    def fail_over_to(self, node: str) -> Steps[None]:
        """Put all other cluster nodes in standby, and let them return. Raises ActionFailed."""
        previous = {other: self.cib.attribute(other, "standby") for other in sorted(self.members - {node})}
        for other in previous:
            self.cib.set_attribute(other, "standby", "on")
        yield from settle(self.side)
        for other, value in previous.items():
            self.cib.set_attribute(other, "standby", value)
        yield from self._come_to_rest()
        self._drop_needless_probes()

    def _come_to_rest(self) -> Steps[None]:
        """Carry out the scheduler's actions, and adopt the resulting state. Raises ActionFailed."""
        yield from settle(self.side)
        if self.side.last_transition is None and self.side.members:
            raise ActionFailed(
                Text("Pacemaker's scheduler failed on a modified copy of the CIB."), code="scheduler.failed"
            )
        view = self.side.last_transition.view if self.side.last_transition else self.cluster.view
        self.cluster = ExplainedCluster(self.cib.element(), view)
        self.services = [service for name in self.tops if (service := self._running_service(name))]

    def new_side(self, cib: SimulatedCib) -> ClusterSide:
        """Create a side that has all online cluster nodes, can fence any node, and never loses quorum."""
        nodes = self.cluster.nodes.values()
        return ClusterSide(
            self.cluster,
            cib,
            members=frozenset(node.name for node in nodes if node.online and not node.remote),
            fence=lambda *_: FenceAttempt(succeeds=True),
            keeps_quorum=lambda *_: True,
            agents=self.agents,
            is_baseline=True,
        )

    def _grant_tickets(self) -> None:
        """Grant each ticket that a constraint needs, unless the CIB has a state for it."""
        constraints = self.cluster.configuration.constraints("rsc_ticket")
        needed = {constraint.get("ticket", "") for constraint in constraints}
        for ticket in sorted(needed - ticket_states(self.cluster.cib).keys()):
            self.cib.grant(ticket)

    def _running_service(self, name: str) -> AuditedService | None:
        """Describe a top-level resource as a service. Return None if no part of it runs."""
        cluster = self.cluster
        members = [member for member in cluster.members(name) if member not in self.fencer.devices]
        if cluster.is_bundle(name):
            # The resources that Pacemaker derives from a bundle count only if it has no primitive.
            configured = [member for member in members if member in cluster.elements]
            members = configured or members
        parts = tuple(member for member in members if self.side.nodes(member))
        if not parts:
            return None
        most_promoted = 0
        if any(self.side.nodes(part, promoted=True) for part in parts):
            most_promoted = cluster.most_promoted(name) or 1
        is_cloned = cluster.is_clone(name) or cluster.is_bundle(name)
        return AuditedService(name, parts, is_cloned, most_promoted)

    def _without_probes(self) -> SimulatedCib:
        """Return the CIB without the probes that cannot change an outcome, and with probing turned off.

        Most of a status says where resources do not run, and takes most of the scheduler's time.
        """
        self._drop_needless_probes()
        cib = self.cib.element()
        configuration = CibConfiguration(cib)
        for pair in configuration.property_pairs("enable-startup-probes"):
            pair.set("value", "false")
        # The CIB may lack the property, so a set with the highest score is added as well.
        overriding_set = configuration.add_set(
            configuration.section("crm_config"),
            PROPERTIES,
            "labctl-audit",
            {"enable-startup-probes": "false"},
        )
        overriding_set.set("score", str(INFINITY))
        return SimulatedCib(cib)

    def _drop_needless_probes(self) -> None:
        self.cib.drop_probes({name for name in self.cluster.elements if not self._needs_probes(name)})

    def _needs_probes(self, name: str) -> bool:
        """Tell whether the probes of a resource matter: for a promotion, or for a start before fencing."""
        cluster = self.cluster
        if self.is_in_clone(name) or self.is_in_bundle(name):
            return True
        if name in self.fencer.devices or cluster.is_connection(name):
            return True
        return bool(cluster.meta(name, "requires"))

    # -- questions about the cluster ----------------------------------------------------------------

    @property
    def members(self) -> frozenset[str]:
        """The cluster nodes that are online."""
        return self.side.members

    @property
    def tops(self) -> list[str]:
        """The top-level resources, except fence devices."""
        resources = self.cluster.configuration.section("resources")
        names = [element.get("id", "") for element in resources if element.tag != "template"]
        devices = set(self.fencer.devices)
        return [name for name in names if not devices.issuperset(self.cluster.members(name))]

    @cached_property
    def suspects(self) -> Suspects:
        """The constraints, settings and failures that may keep a resource from running."""
        return Suspects(self.cluster)

    @cached_property
    def has_stickiness(self) -> bool:
        """Whether any resource has a resource-stickiness."""
        cluster = self.cluster
        return any(cluster.number(name, "resource-stickiness", default=0) for name in cluster.elements)

    @property
    def has_placement_strategy(self) -> bool:
        """Whether utilization limits the placement, so that any resource can displace any other."""
        return self.cluster.properties.get("placement-strategy", "default") != "default"

    def is_in_clone(self, name: str) -> bool:
        """Tell whether a resource is a clone, or part of one."""
        return self.cluster.is_clone(self.cluster.top(name))

    def is_in_bundle(self, name: str) -> bool:
        """Tell whether a resource is a bundle, or part of one."""
        return self.cluster.is_bundle(self.cluster.top(name))

    def is_remote_node(self, name: str) -> bool:
        """Tell whether this is the name of a remote or guest node, which its connection also has."""
        return name in self.cluster.nodes and self.cluster.nodes[name].remote

    def parameters(self, primitive: str) -> CibOptions:
        """Return the parameters that a primitive passes to its agent."""
        return self.cluster.configuration.parameters(self.cluster.elements[primitive])

    def home(self, service: AuditedService) -> tuple[str, ...]:
        """Return the nodes on which a service runs; for a promotable clone, where it is promoted."""
        return self.side.placement.any_nodes(service.parts, promoted=bool(service.most_promoted))

    def banned_nodes(self, resources: Collection[str]) -> set[str]:
        """Return the nodes from which a location constraint bans any of these resources."""
        banned: set[str] = set()
        for location in self.suspects.locations:
            if any(name in location.resources for name in resources):
                banned.update(node for node, score in location.scores.items() if score <= -INFINITY)
        return banned

    def steps_from(self, primitive: str) -> list[DependencyStep]:
        """Return the steps to the resources that a primitive depends on, and to those that depend on it."""
        return [*self.links.primaries(primitive), *self.links.dependents(primitive)]

    def linked(self, resources: Iterable[str]) -> set[str]:
        """Return the primitives of these resources, and all that constraints or groups connect with them."""
        primitives = []
        for resource in resources:
            primitives += self.cluster.members(resource)
        reach = Reach(self.cluster, primitives)
        reach.extend(self.steps_from)
        return set(reach.steps)

    def services_that_need(self, resource: str) -> set[str]:
        """Return the service of a resource, and those that mandatory constraints make depend on it."""

        def steps_to_dependents(primitive: str) -> list[DependencyStep]:
            steps = self.links.dependents(primitive)
            return [step for step in steps if step.link.is_needed and step.link.needs_all]

        reach = Reach(self.cluster, self.cluster.members(resource))
        reach.extend(steps_to_dependents)
        return {self.cluster.top(primitive) for primitive in reach.steps}

    @cached_property
    def lock_users(self) -> dict[str, list[str]]:
        """By service, the primitives that take cluster-wide locks, and without which it cannot work."""
        users: dict[str, list[str]] = {}
        for name, behavior in self.agents.behaviors.items():
            if behavior.uses_lock_manager:
                for service in self.services_that_need(name):
                    users.setdefault(service, []).append(name)
        return users

    def unknown_agent_may_set(self, attribute: str) -> bool:
        """Tell whether an agent may set a node attribute, although no agent's description mentions it."""
        cluster, configuration = self.cluster, self.cluster.configuration
        if attribute in BUILT_IN_ATTRIBUTES or attribute in self.agents.setters:
            return False
        node_elements = configuration.nodes().values()
        is_permanent = any(attribute in configuration.declared(node, PARAMETERS) for node in node_elements)
        if is_permanent:
            return False
        # Something sets it if the status has it. Otherwise the input may just fail to show it.
        is_in_status = any(attribute in cluster.attributes(node) for node in cluster.nodes)
        return is_in_status or self._lacks_node_attributes or self._has_unknown_setter

    @cached_property
    def _has_unknown_setter(self) -> bool:
        """Whether an agent without its own description may set node attributes, as any OCF agent can."""
        for name, behavior in self.agents.behaviors.items():
            agent = self.cluster.configuration.agent(self.cluster.element_of(name))
            if agent.standard == "ocf" and not behavior.is_described:
                return True
        return False

    def is_permanent(self, location: LocationScores) -> bool:
        """Tell whether a location constraint is part of the design, and its scores do not change."""
        if not location.is_certain or location.depends_on_date or location.id.startswith(BY_COMMAND):
            return False
        for attribute in location.attributes:
            if attribute in self.agents.setters or self.unknown_agent_may_set(attribute):
                return False
        return True

    def unknown_attributes(self, locations: Iterable[LocationScores]) -> list[str]:
        """Return the attributes that these location rules read, and that an unknown agent may set."""
        names = {name for location in locations for name in location.attributes}
        return sorted(name for name in names if self.unknown_agent_may_set(name))


def _seen_running(cluster: ExplainedCluster) -> set[str]:
    """Return the primitives that run without a failure. A twin's stub runs whatever its parameters are."""
    return {
        primitive_of(resource.id)
        for resource in cluster.view.resources
        if resource.nodes and not resource.failed and f":{STUB_PROVIDER}:" not in resource.agent
    }


def _simulated_copy(cib: ET.Element) -> SimulatedCib:
    """Copy a CIB, with its digests and fail counts in the form that the simulation writes."""
    root = SimulatedCib(cib).element()
    simplify_digests(root)
    count_failures_by_operation(root)
    return SimulatedCib(root)
