"""The cluster before any failure: its state at rest, its services, and what the audit has to assume."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed, BadFile
from labctl.base.text import Text, listed
from labctl.diagnose.audit.fencer import FenceAttempt, Fencer
from labctl.diagnose.audit.partition import ClusterSide, Steps
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.links import DependencyGraph
from labctl.diagnose.why.saved import SavedCluster
from labctl.diagnose.why.suspects_resources import promotion_score
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.configuration import PARAMETERS, PROPERTIES, CibConfiguration
from labctl.pacemaker.cib.elements import INFINITY, score
from labctl.pacemaker.cib.policy import FenceSetup, fence_hosts, parse_cib
from labctl.pacemaker.cib.status import node_records
from labctl.pacemaker.corosync_conf import CorosyncConf, NodelistEntry, parse_corosync_conf, section, unsigned
from labctl.pacemaker.quorum import VoteQuorum
from labctl.pacemaker.scheduler.history import SimulatedCib, count_failures_by_operation, simplify_digests


@dataclass(frozen=True)
class AuditedService:
    """A top-level resource that runs before the failure.

    parts: its primitives that run.  is_cloned: one node that runs all parts is enough.
    most_promoted: 0 unless an instance is promoted.
    """

    id: str
    parts: tuple[str, ...]
    is_cloned: bool
    most_promoted: int


class Baseline:
    """Run prepare() before anything else. Raises BadFile if corosync.conf is that of another cluster.

    saved: the cluster as the file has it.  cluster: after the scheduler's pending actions.
    setters: for the node attributes of known agents, the primitive that sets each.
    """

    def __init__(self, saved: SavedCluster, corosync_conf: str, *, has_status: bool) -> None:
        self.saved = self.cluster = saved.inquiry.cluster
        self.has_status, self.has_conf, self.assumptions = has_status, bool(corosync_conf), list(saved.notes)
        self.quorum = _quorum(self.cluster, corosync_conf)
        setup = parse_cib(ET.tostring(self.cluster.configuration.element, encoding="unicode"))
        self.fencer = Fencer(self.cluster, setup or FenceSetup(enabled=False))
        self.links = DependencyGraph(self.cluster)
        self.setters = dict(_setters(self.cluster))
        self.services: list[AuditedService] = []
        self._is_busy = has_status and bool(saved.inquiry.changes)
        cib = SimulatedCib(self.cluster.cib).element()
        simplify_digests(cib)
        count_failures_by_operation(cib)
        self.cib = SimulatedCib(cib)
        self.side = self._new_side()

    @property
    def members(self) -> frozenset[str]:
        """The cluster nodes that are online."""
        return self.side.members

    def prepare(self) -> Steps[None]:
        """Let the scheduler finish what it is about to do. Raises ActionFailed."""
        guessed = [] if self.has_status else list(self._guess_attributes())
        yield from self.side.settle()
        if self.side.last is None and self.side.members:
            raise ActionFailed(
                Text("Pacemaker's scheduler failed on a modified copy of the CIB."), code="scheduler.failed"
            )
        view = self.side.last.view if self.side.last else self.cluster.view
        self.cluster = ExplainedCluster(self.cib.element(), view)
        self.services = [service for name in self.tops if (service := self._service(name))]
        self.assumptions += self._assumptions(guessed)
        self.cib = self._without_probes()

    @property
    def tops(self) -> list[str]:
        """The top-level resources, except fence devices."""
        resources = self.cluster.configuration.section("resources")
        names = [element.get("id", "") for element in resources if element.tag != "template"]
        return [name for name in names if not set(self.cluster.members(name)) <= set(self.fencer.devices)]

    def is_set_by_agent(self, attribute: str) -> bool:
        """Whether a node attribute may change when resources start or stop: no node has it permanently."""
        configuration = self.cluster.configuration
        permanent = (configuration.declared(node, PARAMETERS) for node in configuration.nodes().values())
        # SAPHana and pgsql keep their state in permanent attributes.
        is_known = attribute in self.setters or attribute.startswith("hana_") or attribute.endswith("-status")
        return is_known or not (attribute.startswith("#") or any(attribute in own for own in permanent))

    def _new_side(self) -> ClusterSide:
        nodes = self.cluster.nodes.values()
        members = frozenset(node.name for node in nodes if node.online and not node.remote)
        return ClusterSide(self.cluster, self.cib, members, lambda *_: FenceAttempt(True), lambda *_: True)

    def _service(self, name: str) -> AuditedService | None:
        cluster = self.cluster
        members = [member for member in cluster.members(name) if member not in self.fencer.devices]
        if cluster.is_bundle(name):
            members = [member for member in members if member in cluster.elements] or members
        parts = tuple(member for member in members if self.side.nodes(member))
        is_promoted = any(self.side.nodes(part, promoted=True) for part in parts)
        is_cloned = cluster.is_clone(name) or cluster.is_bundle(name)
        most = (cluster.most_promoted(name) or 1) if is_promoted else 0
        return AuditedService(name, parts, is_cloned, most) if parts else None

    def _guess_attributes(self) -> Iterator[str]:
        """Without them, nothing would be promoted, and nothing would run that needs connectivity."""
        cluster, values = self.cluster, {}
        for attribute, name in self.setters.items():
            options = cluster.configuration.parameters(cluster.element_of(name))
            hosts = len(options.get("host_list", "host").split())
            values[attribute] = options.get(
                "active_value", str(hosts * score(options.get("multiplier", "1")))
            )
        for name in self.tops:
            has_score = any(promotion_score(cluster, name, node) is not None for node in cluster.nodes)
            parts = cluster.configuration.members(cluster.elements[name])
            if cluster.most_promoted(name) and parts and not has_score:
                values[f"master-{parts[0]}"] = "1"
        for attribute, value in values.items():
            for node in cluster.nodes:
                self.cib.set_attribute(node, attribute, value)
            yield f"{attribute}={value}"

    def _without_probes(self) -> SimulatedCib:
        """Most of a status says where resources do not run, and takes most of the scheduler's time.

        That only matters for promotion, and for resources that may start before fencing.
        """
        cluster = self.cluster
        self.cib.drop_probes(
            {
                name
                for name in cluster.elements
                if not (cluster.is_clone(cluster.top(name)) or cluster.is_bundle(cluster.top(name)))
                and not (name in self.fencer.devices or cluster.is_connection(name))
                and not cluster.meta(name, "requires")
            }
        )
        cib = self.cib.element()
        configuration = CibConfiguration(cib)
        values = {"enable-startup-probes": "false"}
        for pair in configuration.property_pairs(*values):
            pair.set("value", "false")
        block = configuration.add_set(configuration.section("crm_config"), PROPERTIES, "labctl-audit", values)
        block.set("score", str(INFINITY))
        return SimulatedCib(cib)

    def _assumptions(self, guessed: Sequence[str]) -> Iterator[str]:
        cluster, fencer = self.cluster, self.fencer
        if guessed:
            yield Text(
                "The agents are taken to set these attributes on every node: {names}.", names=listed(guessed)
            )
        if self._is_busy:
            yield Text(
                "The cluster is not at rest. The audit starts after its pending actions have succeeded."
            )
        if not self.has_conf:
            yield Text(
                "There is no corosync.conf, so each node is taken to have one vote, with the default timers,"
                " no quorum device, and two_node if there are two nodes."
            )
        if fencer.setup.enabled and fencer.devices:
            yield Text(
                "Fence devices are taken to work during a split and after their node has lost power. A fenced"
                " node stays off."
            )
            if unlisted := [
                name for name, device in fencer.devices.items() if not fence_hosts(device.options)
            ]:
                yield Text(
                    "These fence devices list no hosts, and are taken to know their targets: {names}.",
                    names=listed(unlisted),
                )
        if self.quorum.has_device:
            yield Text("Both sides of a split are taken to reach the quorum device.")
        if cluster.configuration.constraints("rsc_ticket"):
            yield Text("Tickets are taken to stay as they are. Other sites are not examined.")
        if any(service.most_promoted for service in self.services):
            yield Text("An instance that keeps running is taken to keep its promotion score.")
        if idle := [name for name in self.tops if all(service.id != name for service in self.services)]:
            yield Text("These resources do not run, and are not examined: {names}.", names=listed(idle, 20))


def has_status(cib: ET.Element) -> bool:
    return bool(node_records(cib))


def _setters(cluster: ExplainedCluster) -> Iterator[tuple[str, str]]:
    for name in dict.fromkeys(primitive_of(resource.id) for resource in cluster.view.resources):
        if attribute := cluster.configuration.attribute_set_by(cluster.element_of(name)):
            yield attribute, name


def _quorum(cluster: ExplainedCluster, text: str) -> VoteQuorum:
    members = [node for node in cluster.nodes.values() if not node.remote]
    conf = parse_corosync_conf(text or section("quorum", [("two_node", int(len(members) == 2))]))
    if conf.nodelist:
        return VoteQuorum(conf, _named(cluster, conf))
    nodes = {
        node.name: NodelistEntry(node.name, unsigned(node.id) if unsigned(node.id) > 0 else number, ())
        for number, node in enumerate(members, 1)
    }
    return VoteQuorum(conf, nodes)


def _named(cluster: ExplainedCluster, conf: CorosyncConf) -> dict[str, NodelistEntry]:
    """Pacemaker Explained, "Where Pacemaker Gets the Node Name"."""
    members = [node for node in cluster.nodes.values() if not node.remote]
    by_name, by_id = (
        {node.name.lower(): node.name for node in members},
        {node.id: node.name for node in members},
    )
    nodes = {}
    for entry in conf.nodelist:
        name = entry.name or "".join(entry.addresses[:1])
        nodes[by_name.get(name.lower()) or (name if entry.name else by_id.get(str(entry.id), name))] = entry
    if missing := [node.name for node in members if node.online and node.name not in nodes]:
        raise BadFile(
            Text("The corosync.conf lacks these nodes of the CIB: {nodes}.", nodes=listed(missing)),
            fix=Text("Copy /etc/corosync/corosync.conf from a cluster node."),
            code="audit.other_cluster",
        )
    return nodes
