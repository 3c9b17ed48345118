"""The machines of a twin: one for each cluster node and each remote node of the CIB."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import count
from typing import Literal
from xml.etree import ElementTree as ET

from labctl.base.errors import BadFile
from labctl.base.text import Text, printable
from labctl.labfile.sections import MAX_NODES, MIN_NODES
from labctl.labfile.twin.corosync import CorosyncSettings
from labctl.labfile.twin.report import TwinReport
from labctl.labfile.values import COROSYNC_NAME, MAX_NODE_ID
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import REMOTE_AGENT
from labctl.pacemaker.corosync_conf import NodelistEntry

LABEL = r"[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?"
MAX_HOSTNAME = 64  # HOST_NAME_MAX of Linux
MAX_SERVICE_BASE = 50  # leaves room for a number in a LABEL
RESERVED = ("localhost", "target")  # the lab's iSCSI target is a machine, too
SHOWN_NAMES = 20


@dataclass(frozen=True)
class TwinNode:
    """One machine of a twin.

    name: its node name in the cluster.
    service, hostname: its names in the lab file.
    old_id: its node id in the original CIB.
    """

    name: str
    service: str
    hostname: str
    role: Literal["member", "remote", "qnetd"]
    id: int = 0
    old_id: str = ""
    votes: int = 1


def refuse_unsupported(configuration: CibConfiguration) -> None:
    """Raise BadFile if the CIB has guest nodes: VMs inside of nodes, which an imported lab cannot run."""
    guests = []
    for primitive in configuration.primitives():
        for kind in ("meta_attributes", "instance_attributes"):
            # This attribute makes a resource a guest node, and gives it its node name.
            node_name = configuration.declared(primitive, kind).get("remote-node")
            if node_name:
                guests.append(f"{node_name} ({primitive.get('id')})")
    if guests:
        raise BadFile(
            Text("A twin cannot run guest nodes."),
            details=Text("Guest nodes: {names}", names=printable(", ".join(guests))),
            fix=Text("Remove them from a copy of the CIB: pcs -f cib.xml resource delete NAME"),
            code="import.guest_node",
        )


def machines(
    configuration: CibConfiguration, corosync: CorosyncSettings, report: TwinReport
) -> list[TwinNode]:
    """Return the machines of the lab that reproduces a cluster: members, remote nodes, and a qnetd server.

    This also adapts the node ids and the remote nodes' connections in the CIB to these machines. Raises
    BadFile.
    """
    remotes = [
        primitive
        for primitive in configuration.primitives()
        if configuration.agent(primitive) == REMOTE_AGENT
    ]
    remote_names = [remote.get("id", "") for remote in remotes]
    qnetd_count = 0 if corosync.quorum_device is None else 1
    non_member_count = len(remotes) + qnetd_count
    # The slice bounds the search; a CIB with more remote nodes is refused below in any case.
    cluster_nodes = [
        node
        for node in configuration.section("nodes").iterfind("node")
        if node.get("type") != "remote" and node.get("uname") not in remote_names[:MAX_NODES]
    ]
    members = _members(configuration, cluster_nodes, corosync.nodes, report)
    _check_count_and_names([node.get("uname", "") for node in members], remote_names, non_member_count)
    taken_names = set(RESERVED)  # each machine's service name and hostname are added to these
    twin_nodes = _member_machines(members, taken_names, report)
    for connection in remotes:
        name = connection.get("id", "")
        twin_nodes.append(TwinNode(name, *_service_and_hostname(name, taken_names), "remote"))
        _connect(configuration, connection, twin_nodes[-1], report)
    if corosync.quorum_device is not None:
        twin_nodes.append(TwinNode("qnetd", *_service_and_hostname("qnetd", taken_names), "qnetd"))
        report.add("node", "quorum.device", "", f"services.{twin_nodes[-1].service}")
    new_id_by_old = {node.old_id: str(node.id) for node in twin_nodes if node.id}
    _update_id_references(configuration, corosync, new_id_by_old, report)
    return twin_nodes


def _member_machines(
    members: Mapping[ET.Element, NodelistEntry | None], taken_names: set[str], report: TwinReport
) -> list[TwinNode]:
    """Return a lab machine for each cluster member, and write its new node id into the CIB.

    members: each <node> element with its entry in corosync's nodelist, or with None if there is no nodelist.
    taken_names: the service names and hostnames in use. The new ones are added to it.
    """
    new_ids = _new_ids([node.get("id", "") for node in members])
    twin_nodes = []
    for (node, entry), new_id in zip(members.items(), new_ids, strict=True):
        name, old_id = node.get("uname", ""), node.get("id", "")
        service, hostname = _service_and_hostname(name, taken_names)
        votes = entry.votes if entry else 1
        twin_nodes.append(TwinNode(name, service, hostname, "member", new_id, old_id, votes))
        node.set("id", str(new_id))
        report.add("node", name, " ".join(entry.addresses) if entry else "", f"services.{service}")
        if str(new_id) != old_id:
            report.add("node-id", name, old_id, str(new_id))
    return twin_nodes


def _members(
    configuration: CibConfiguration,
    nodes: Sequence[ET.Element],
    nodelist: Sequence[NodelistEntry],
    report: TwinReport,
) -> dict[ET.Element, NodelistEntry | None]:
    """Make the CIB's <node> elements match corosync's nodelist, and return each with its nodelist entry.

    The nodelist decides who is a member, because a CIB may still list removed nodes, or none yet.
    nodes: the CIB's elements for cluster nodes. Without a nodelist, all of them are members.
    """
    if not nodelist:
        return dict.fromkeys(nodes)
    by_id = {node.get("id"): node for node in nodes}
    by_name = {node.get("uname", "").lower(): node for node in nodes}
    entry_by_node: dict[ET.Element, NodelistEntry | None] = {}
    for entry in nodelist:
        name = entry.node_name
        node = by_name.get(name.lower())
        if node is None and not entry.name:  # `name` is then only its address, which the CIB may not use
            node = by_id.get(str(entry.id))
        if node is None:
            node = ET.SubElement(configuration.section("nodes"), "node", id=str(entry.id), uname=name)
        entry_by_node[node] = entry
    if nodes and entry_by_node.keys().isdisjoint(nodes):
        raise BadFile(
            Text("The corosync.conf and the CIB have no node in common."),
            fix=Text("Copy /etc/corosync/corosync.conf from a cluster node."),
            code="import.other_cluster",
        )
    removed = [node for node in nodes if node not in entry_by_node]
    for node in removed:
        report.add("node", node.get("uname", ""))  # without a new value, it is reported as dropped
    configuration.remove(set(removed))
    return entry_by_node


def _check_count_and_names(members: Sequence[str], remotes: Sequence[str], others: int) -> None:
    """Raise BadFile if a lab cannot have this many nodes, or nodes with these names.

    others: the number of machines that are not cluster members.
    """
    names = [*members, *remotes]
    if len(members) < MIN_NODES or len(members) + others > MAX_NODES:
        raise BadFile(
            Text(
                "A twin needs at least {least} cluster nodes and can have {most} machines; this cluster has"
                " {members} cluster nodes and {others} other machines.",
                least=MIN_NODES,
                most=MAX_NODES,
                members=len(members),
                others=others,
            ),
            details=printable(", ".join(names[:SHOWN_NAMES])),
            fix=Text("Add or remove <node> elements in a copy of the CIB, or pass --corosync-conf."),
            code="import.node_count",
        )
    lowercase = [name.lower() for name in names]
    for name in names:
        if not re.fullmatch(COROSYNC_NAME, name) or lowercase.count(name.lower()) > 1:
            raise BadFile(
                Text("A twin cannot have a node named {name!r}.", name=name[:300]),
                details=Text("Names must be unique, and consist of letters, digits, dots, - and _."),
                fix=Text("Rename the node in a copy of the CIB."),
                code="import.node_name",
            )


def _new_ids(old: Sequence[str]) -> list[int]:
    """Return the new id for each old node id.

    Ids that corosync 3 accepts are kept. Others, such as Heartbeat's UUIDs and ids derived from addresses,
    are replaced with the lowest free numbers.
    """
    ids: dict[int, int] = {}  # by position
    for position, old_id in enumerate(old):
        is_valid = re.fullmatch(r"[1-9][0-9]{0,4}", old_id) and int(old_id) <= MAX_NODE_ID
        is_duplicate = old_id in old[:position]
        if is_valid and not is_duplicate:
            ids[position] = int(old_id)
    kept = set(ids.values())
    free = (number for number in count(1) if number not in kept)
    # New ids follow the order of the old numbers, which decides a tie between partitions. Sorting by length
    # first gives numeric order, and also works for ids that are not numbers.
    for position in sorted(range(len(old)), key=lambda position: (len(old[position]), old[position])):
        if position not in ids:
            ids[position] = next(free)
    return [ids[position] for position in range(len(old))]


def _service_and_hostname(name: str, taken: set[str]) -> tuple[str, str]:
    """Return a service name and a hostname as close to the node's name as the lab file allows.

    taken: the lowercase names that are in use. Both new names are added to it.
    """
    is_address = re.fullmatch(r"[0-9.]+", name) is not None
    short_name = f"node-{name}" if is_address else name.partition(".")[0]
    sanitized = re.sub(r"[^A-Za-z0-9]+", "-", short_name)
    base = sanitized[:MAX_SERVICE_BASE].strip("-") or "node"
    # Take the first free one of BASE, BASE-2, BASE-3 and so on.
    service = next(candidate for candidate in _numbered(base) if candidate.lower() not in taken)
    is_hostname = re.fullmatch(rf"{LABEL}(\.{LABEL})*", name) and len(name) <= MAX_HOSTNAME and not is_address
    hostname = name if is_hostname and name.lower() not in taken else service
    taken.update((service.lower(), hostname.lower()))
    return service, hostname


def _numbered(base: str) -> Iterator[str]:
    yield base
    yield from (f"{base}-{number}" for number in count(2))


def _connect(
    configuration: CibConfiguration, connection: ET.Element, machine: TwinNode, report: TwinReport
) -> None:
    """Point an ocf:pacemaker:remote resource at the lab machine that replaces its remote node.

    Of its other parameters, only reconnect_interval is kept; the rest are reported as dropped.
    """
    old = configuration.declared(connection, "instance_attributes")
    kept = {name: value for name, value in old.items() if name == "reconnect_interval"}
    configuration.replace_parameters({connection: {"server": machine.hostname, **kept}})
    report.add("node", machine.name, old.get("server", ""), f"services.{machine.service}")
    for name in sorted(old.keys() - {"server", *kept}):
        report.add("parameter", f"{machine.name}: {name}")


def _update_id_references(
    configuration: CibConfiguration, corosync: CorosyncSettings, ids: dict[str, str], report: TwinReport
) -> None:
    """Replace the old node ids in rules and in the tie-breaker options. ids: the new id for each old one."""
    for expression in configuration.element.iterfind(".//expression[@attribute='#id']"):
        old = expression.get("value", "")
        if ids.get(old, old) != old:
            expression.set("value", ids[old])
            report.add("rule", expression.get("id", ""), old, ids[old])
    # The value of a tie-breaker option is a list of node ids, or a word such as "lowest".
    for options in (corosync.quorum, corosync.quorum_device or {}):
        for key in options.keys() & {"auto_tie_breaker_node", "tie_breaker"}:
            options[key] = " ".join(ids.get(word, word) for word in options[key].split())
