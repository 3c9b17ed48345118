"""Pacemaker's status, from crm_mon(8) --output-as=xml, and which node to trust when nodes disagree.

crm_mon's schema: /usr/share/pacemaker/api/ in Pacemaker 2.0.3 and newer.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from html import unescape
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.elements import PROMOTED, UNPROMOTED, score, xml_or_none

STARTED = frozenset({"Started", *PROMOTED, *UNPROMOTED})
# In a role's place while such an action is under way (Pacemaker, lib/pengine/native.c, native_pending_state).
CHANGING = frozenset({"Starting", "Stopping", "Promoting", "Demoting", "Migrating"})

# A failure's op_key: RESOURCE_TASK_INTERVAL (Pacemaker, lib/common/actions.c, parse_op_key).
OPERATION = re.compile(r"(?P<resource>.+?)_(?P<task>migrate_to|migrate_from|[^_]+)_\d+")


@dataclass(frozen=True)
class ClusterNode:
    """A member as one node's Pacemaker sees it.

    failed_there: a failure has put it into standby (on-fail=standby), and ends that when it is cleaned up.
    health: "green", "yellow" or "red"; always green without the property node-health-strategy.
    id: a corosync member's node id, a remote node's name.  remote: a Pacemaker Remote or guest node.
    """

    name: str
    online: bool
    standby: bool
    maintenance: bool
    pending: bool
    unclean: bool
    failed_there: bool = False
    health: str = "green"
    id: str = ""
    remote: bool = False


@dataclass(frozen=True)
class Resource:
    """A primitive or an instance of a clone; nodes: where it runs.

    disabled: somebody wants it stopped.  pending: the action that is under way, "" for none.
    parents: the ids of the clone and the group that it is in, the outermost first.
    target: the role that somebody wants it to have at most, "" for any.
    """

    id: str
    agent: str
    role: str
    nodes: tuple[str, ...]
    active: bool
    managed: bool
    failed: bool
    blocked: bool
    disabled: bool
    pending: str
    parents: tuple[str, ...] = ()
    target: str = ""

    @property
    def top(self) -> str:
        """The id of the outermost clone or group that it is in, or else its own."""
        return self.parents[0] if self.parents else self.id

    @property
    def is_started(self) -> bool:
        """Also while its first monitor is still under way."""
        return self.role == "Started" and self.pending in ("", "Monitoring")

    @property
    def runs(self) -> bool:
        """In whatever role, or on the way to or from one."""
        return self.role in STARTED or self.role in CHANGING

    @property
    def is_settled(self) -> bool:
        """In a role, and nothing is about to change that."""
        return self.role in STARTED

    @property
    def is_promoted(self) -> bool:
        return self.role in PROMOTED and not self.pending

    @property
    def fences(self) -> bool:
        """Whether it is a fence device."""
        return self.agent.startswith("stonith:")


@dataclass(frozen=True)
class ActionFailure:
    """An action in crm_mon's list of failures; reason may be empty.

    at: seconds since 1970, 0 if unknown.  key: Pacemaker's name of the action, such as web_start_0.
    seconds: how long it has run.  interval: in seconds; 0 unless it is a recurring monitor.
    """

    resource: str
    task: str
    node: str
    status: str
    reason: str
    at: float = 0.0
    key: str = ""
    seconds: float = 0.0
    interval: float = 0.0

    @property
    def outcome(self) -> str:
        """The agent's exit reason, or else Pacemaker's name of the result."""
        return self.reason or self.status

    @property
    def is_of_running_resource(self) -> bool:
        """True for a recurring monitor, and for `crm_resource --fail`.

        The controller records the latter as the action asyncmon, without an interval (controld_execd.c).
        """
        return bool(self.interval) or self.task == "asyncmon"


@dataclass(frozen=True)
class FailCount:
    """How often a resource has failed on a node, and after how many times it may not run there any more."""

    resource: str
    node: str
    count: int
    threshold: int

    @property
    def bars(self) -> bool:
        return 0 < self.threshold <= self.count


@dataclass(frozen=True)
class FenceEvent:
    """A fence action of the cluster's history.

    status: "success", "failed" or "pending".  by: the node that carried it out, or was to.
    client: who asked for it: pacemaker-controld is the cluster itself.
    """

    target: str
    action: str
    status: str
    by: str = ""
    client: str = ""
    reason: str = ""
    at: float = 0.0


@dataclass(frozen=True)
class ClusterView:
    """One node's view of the cluster.

    dc: the coordinator's name, "" when there is none yet.  stonith: None if not reported.
    being_fenced: targets of fence actions that are under way.
    no_quorum: the property no-quorum-policy.  stops_all: the property stop-all-resources.
    tickets: those that this cluster has, and may use.  groups: the ids of the resource groups.
    busy: the node is the coordinator, and at work: what is stopped may be about to start.
    attributes: the node, name and value of each node attribute that crm_mon shows.
    """

    dc: str
    quorate: bool
    stonith: bool | None
    maintenance: bool
    nodes: tuple[ClusterNode, ...] = ()
    resources: tuple[Resource, ...] = ()
    failures: tuple[ActionFailure, ...] = ()
    being_fenced: tuple[str, ...] = ()
    fail_counts: tuple[FailCount, ...] = ()
    fencings: tuple[FenceEvent, ...] = ()
    no_quorum: str = "stop"
    stops_all: bool = False
    tickets: frozenset[str] = frozenset()
    busy: bool = False
    groups: frozenset[str] = frozenset()
    attributes: tuple[tuple[str, str, str], ...] = ()

    @property
    def has_quorum_and_dc(self) -> bool:
        """Whether the node's partition has quorum and has elected a DC."""
        return self.quorate and bool(self.dc)

    @property
    def online(self) -> tuple[str, ...]:
        return tuple(node.name for node in self.nodes if node.online)

    @property
    def healthy(self) -> frozenset[str]:
        """The members that are online, clean, and have finished joining."""
        return frozenset(
            node.name for node in self.nodes if node.online and not (node.unclean or node.pending)
        )

    @property
    def healthy_members(self) -> frozenset[str]:
        """The healthy nodes, without remote and guest nodes."""
        return self.healthy - {node.name for node in self.nodes if node.remote}

    @property
    def lost(self) -> frozenset[str]:
        """The nodes that are gone and not fenced yet. What ran there counts as started until then."""
        return frozenset(node.name for node in self.nodes if node.unclean and not node.online)

    def is_cloned(self, resource: Resource) -> bool:
        """Whether it is an instance of a clone or bundle."""
        return not self.groups.issuperset(resource.parents)

    def has_failed(self, resource: str) -> bool:
        """Whether the resource has a failure that a cleanup would remove."""
        failed = {action.resource for action in self.failures} | {
            count.resource for count in self.fail_counts
        }
        return resource in failed

    @property
    def stopped_devices(self) -> tuple[str, ...]:
        """The fence devices that should be started and are not yet; of a clone, one instance is enough."""
        devices = [resource for resource in self.resources if resource.fences]
        started = {device.id for device in devices if device.is_started or device.disabled}
        return tuple(dict.fromkeys(device.id for device in devices if device.id not in started))


def authoritative_node(views: Mapping[str, ClusterView]) -> str | None:
    """The node, by its cluster name, whose view is most reliable; None without views.

    Quorum comes first, because an isolated node elects itself DC and has outdated facts about the others.
    """

    def rank(name: str) -> tuple[bool, bool, bool, int]:
        view = views[name]
        is_dc = view.dc in (name, name.partition(".")[0])
        return view.quorate, is_dc, bool(view.dc), len(view.healthy)

    return max(views, key=rank, default=None)


def parse_crm_mon(text: str | ET.Element) -> ClusterView | None:
    """None when crm_mon had no answer (no daemon) or what it wrote is not its XML."""
    root = xml_or_none(text) if isinstance(text, str) else text
    summary = root.find("summary") if root is not None else None
    if root is None or summary is None:
        return None
    dc, options = summary.find("current_dc"), summary.find("cluster_options")
    stonith = None
    if options is not None:  # Pacemaker 3.0.2 and later print both
        stonith = options.get("fencing-enabled", options.get("stonith-enabled"))
    fencings = tuple(_fencing(item) for item in root.findall("fence_history/fence_event"))
    return ClusterView(
        dc=dc.get("name", "") if dc is not None and _flag(dc, "present") else "",
        quorate=dc is not None and _flag(dc, "with_quorum"),
        stonith=None if stonith is None else stonith == "true",
        maintenance=options is not None and _flag(options, "maintenance-mode"),
        nodes=tuple(_node(item) for item in root.findall("nodes/node")),
        resources=tuple(_resources(root.find("resources"), ())),
        failures=tuple(_failure(item) for item in root.findall("failures/failure")),
        being_fenced=tuple(fencing.target for fencing in fencings if fencing.status == "pending"),
        fail_counts=tuple(_counts(root)),
        fencings=fencings,
        no_quorum=options.get("no-quorum-policy", "stop") if options is not None else "stop",
        stops_all=options is not None and _flag(options, "stop-all-resources"),
        tickets=frozenset(
            item.get("id", "")
            for item in root.findall("tickets/ticket")
            if item.get("status") == "granted" and not _flag(item, "standby")
        ),
        groups=frozenset(item.get("id", "").partition(":")[0] for item in root.iter("group")),
        attributes=tuple(
            (node.get("name", ""), item.get("name", ""), item.get("value", ""))
            for node in root.findall("node_attributes/node")
            for item in node
        ),
    )


def _node(item: ET.Element) -> ClusterNode:
    return ClusterNode(
        name=item.get("name", ""),
        online=_flag(item, "online"),
        standby=_flag(item, "standby") or _flag(item, "standby_onfail"),
        maintenance=_flag(item, "maintenance"),
        pending=_flag(item, "pending"),
        unclean=_flag(item, "unclean"),
        failed_there=_flag(item, "standby_onfail"),
        health=item.get("health", "green"),
        id=item.get("id", ""),
        remote=item.get("type") == "remote",
    )


def _resources(inside: ET.Element | None, parents: tuple[str, ...]) -> Iterator[Resource]:
    """In the order of the configuration; an instance of a cloned group is called GROUP:NUMBER."""
    for item in inside if inside is not None else ():
        if item.tag == "resource":
            yield _resource(item, parents)
        elif item.tag in ("group", "clone", "bundle"):
            yield from _resources(item, (*parents, item.get("id", "").partition(":")[0]))
        elif item.tag == "replica":
            yield from _resources(item, parents)


def _resource(item: ET.Element, parents: tuple[str, ...]) -> Resource:
    target = item.get("target_role", "").capitalize()  # Pacemaker takes any case
    return Resource(
        id=item.get("id", ""),
        agent=item.get("resource_agent", ""),
        role=item.get("role", ""),
        nodes=tuple(node.get("name", "") for node in item.findall("node")),
        active=_flag(item, "active"),
        managed=_flag(item, "managed"),
        failed=_flag(item, "failed"),
        blocked=_flag(item, "blocked"),
        disabled=target == "Stopped",
        pending=item.get("pending", ""),
        parents=parents,
        target=target,
    )


def _counts(root: ET.Element) -> Iterator[FailCount]:
    for node in root.findall("node_history/node"):
        for item in node.findall("resource_history"):
            if count := score(item.get("fail-count", "0")):
                threshold = score(item.get("migration-threshold", "0"))
                yield FailCount(item.get("id", ""), node.get("name", ""), count, threshold)


def _fencing(item: ET.Element) -> FenceEvent:
    return FenceEvent(
        target=item.get("target", ""),
        action=item.get("action", ""),
        status=item.get("status", ""),
        by=item.get("delegate", ""),
        client=item.get("client", "").partition(".")[0],
        reason=item.get("exit-reason", ""),
        at=_when(item.get("completed", "")),
    )


def _failure(item: ET.Element) -> ActionFailure:
    key = item.get("op_key", item.get("id", ""))
    parts = OPERATION.fullmatch(key)
    return ActionFailure(
        resource=parts["resource"] if parts else key,
        task=item.get("task", parts["task"] if parts else ""),
        node=item.get("node", ""),
        status=item.get("exitstatus", item.get("status", "")),
        reason=unescape(item.get("exitreason", "")),  # failed_action_xml() escapes it twice
        at=_when(item.get("last-rc-change", "")),
        key=key,
        seconds=score(item.get("exec", "0")) / 1000,
        interval=score(item.get("interval", "0")) / 1000,
    )


def _flag(element: ET.Element, name: str) -> bool:
    return element.get(name) == "true"


def _when(text: str) -> float:
    """'2026-12-20 05:15:11Z', later '2026-12-20 05:15:11 +01:00', as seconds since 1970."""
    try:
        moment = datetime.fromisoformat(text.replace("Z", "+00:00").replace(" +", "+").replace(" -", "-"))
    except ValueError:
        return 0.0
    return (moment if moment.tzinfo else moment.replace(tzinfo=UTC)).timestamp()
