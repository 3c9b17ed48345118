"""Finds the node that has written each line. Syslog's host name can be another one, or just "localhost"."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from labctl.base.host_names import matching_name
from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.records import ParsedLog

# What syslog writes for a machine without a name of its own.
PLACEHOLDER = re.compile(
    r"(?:localhost[46]?|unknown|none|127\.0\.0\.1)(?:\.localdomain[46]?)?|-", re.IGNORECASE
)


@dataclass(eq=False)
class _Writer:
    """What one file says about one of its host names.

    local_nodes: those on which it has run operations.  lost, lost_ids: those that it has seen leave.
    node: its name in the cluster, once that is known.
    """

    log: ParsedLog
    host: str
    local_nodes: set[str] = field(default_factory=set)
    lost: set[str] = field(default_factory=set)
    lost_ids: set[int] = field(default_factory=set)
    node: str = ""

    def differs_from(self, other: _Writer) -> bool:
        """Whether two writers have lost only different nodes, as the two sides of a split do."""
        if self.lost and other.lost:
            return self.lost.isdisjoint(other.lost)
        return bool(self.lost_ids and other.lost_ids) and self.lost_ids.isdisjoint(other.lost_ids)


def name_nodes(files: Sequence[ParsedLog], configured: Sequence[str]) -> None:
    """Set each file's `nodes`: the cluster's name for each of its host names.

    configured: the nodes in the CIB or corosync.conf; empty without these files.
    A writer is one host name in one file, because "localhost" can be another node in each.
    """
    writers = _writers(files)
    known = _mentioned_nodes(files, writers) | set(configured)
    members = set(configured)  # all nodes of the cluster; empty if some may be unknown
    if not members and len(_member_ids(files)) == len(known):  # the messages name all of them
        members = known
    unmatched_by_host: dict[str, list[_Writer]] = {}
    for writer in writers:
        writer.node = matching_name(writer.host, sorted(known))
        if not writer.node:
            unmatched_by_host.setdefault(writer.host, []).append(writer)

    # A fully qualified name comes before its short form, which can then be matched with it.
    for host in sorted(unmatched_by_host, key=lambda host: (-len(host), host)):
        namesakes = unmatched_by_host[host]
        nodes_of_operations = {_only(writer.local_nodes) for writer in namesakes} - {""}
        may_be_several_machines = PLACEHOLDER.fullmatch(host) or len(nodes_of_operations) > 1
        if may_be_several_machines:
            _name_each_file(namesakes, writers, known, members)
        else:
            _name_one_host(namesakes, taken={writer.node for writer in writers} - {""})
    for writer in writers:
        writer.log.nodes[writer.host] = writer.node


def _writers(files: Sequence[ParsedLog]) -> list[_Writer]:
    """Collect what each file says about each of its host names."""
    writers: list[_Writer] = []
    resources = set()
    for log in files:
        by_host = {host: _Writer(log, host, set(nodes)) for host, nodes in log.local_nodes.items()}
        for record in log.records:
            if record.host not in by_host:
                by_host[record.host] = _Writer(log, record.host)
            writer, event = by_host[record.host], record.event
            if isinstance(event, events.OperationEvent):
                resources.add(event.resource)
                if event.node and _is_own_result(event):
                    writer.local_nodes.add(event.node)
            elif isinstance(event, events.PeerLost):
                writer.lost.add(event.node)
            elif isinstance(event, events.RingFormed):
                writer.lost_ids.update(event.left)
        writers += by_host.values()
    for writer in writers:
        # A node also runs the operations of the remote nodes that it connects to, which are resources.
        if len(writer.local_nodes) > 1:
            writer.local_nodes -= resources
    return writers


def _is_own_result(event: events.OperationEvent) -> bool:
    """Whether an operation is reported by the node that has run it, and not by the DC or a status."""
    if isinstance(event, events.OperationFailed):
        return event.source == "node"
    return not isinstance(event, events.OperationConfirmed | events.MonitorRequested)


def _mentioned_nodes(files: Sequence[ParsedLog], writers: Sequence[_Writer]) -> set[str]:
    """Collect the names of nodes in the cluster's messages."""
    nodes = set()
    for log in files:
        for record in log.records:
            if isinstance(record.event, events.NodeEvent | events.OperationEvent):
                nodes.add(record.event.node)
            elif isinstance(record.event, events.FenceDecided):
                nodes.add(record.event.target)
    for writer in writers:
        nodes.update(writer.local_nodes)
    return nodes - {""}


def _name_one_host(namesakes: Sequence[_Writer], taken: set[str]) -> None:
    """Name a host that is the same machine in all files: after its operations' node, or else as it is.

    taken: the nodes that other hosts already stand for.
    """
    host = namesakes[0].host
    local_nodes = set()
    for writer in namesakes:
        local_nodes.update(writer.local_nodes)
    node = _only(local_nodes)
    if not node or node in taken:
        node = matching_name(host, sorted(taken)) or host
    for writer in namesakes:
        writer.node = node


def _name_each_file(
    namesakes: Sequence[_Writer], writers: Sequence[_Writer], known: set[str], members: set[str]
) -> None:
    """Find the node behind a host name such as "localhost", which can be another machine in each file.

    namesakes: that host name in each file.  writers: all host names in all files.
    Unidentified machines become host-1, host-2, … if they provably differ, and otherwise get no name.
    """
    for writer in namesakes:
        writer.node = _identify(writer, writers, known, members)
    identified = {writer.node for writer in namesakes} - {""}
    unidentified = [writer for writer in namesakes if not writer.node]
    machines: list[_Writer] = []  # one writer of each that is known to differ from the others
    for writer in unidentified:
        has_lost_identified_node = bool(identified & writer.lost)  # no node loses itself
        is_other_machine = has_lost_identified_node or any(writer.differs_from(other) for other in namesakes)
        if len(identified) == 1 and not is_other_machine and not writer.local_nodes:
            writer.node = _only(identified)  # e.g. corosync.log beside the same node's syslog
        elif (writer.lost or writer.lost_ids) and all(writer.differs_from(other) for other in machines):
            machines.append(writer)
    if len(machines) > 1:
        for number, writer in enumerate(machines, 1):
            writer.node = f"host-{number}"


def _identify(writer: _Writer, writers: Sequence[_Writer], known: set[str], members: set[str]) -> str:
    """Find the node behind one file's host name, from that file alone; empty if it does not tell.

    known: the node names that occur anywhere.  members: all nodes of the cluster, if these are certain.
    """
    if writer.local_nodes:
        return _only(writer.local_nodes)  # several, if the file mixes the lines of several nodes
    if node := matching_name(writer.log.host, sorted(known)):
        return node  # the report has the file in this node's directory
    if writer.lost and (node := _only(members - writer.lost)):
        return node  # no node loses itself
    # A machine is called localhost until it has set its name at boot.
    others = [other for other in writers if other.log is writer.log and other.host not in ("", writer.host)]
    if len(others) == 1 and others[0].node not in writer.lost:
        return others[0].node or others[0].host
    return ""


def _member_ids(files: Sequence[ParsedLog]) -> set[int]:
    """Collect the ids of all nodes that corosync has listed as members, or has lost."""
    ids: set[int] = set()
    for log in files:
        for record in log.records:
            if isinstance(record.event, events.MembersListed):
                ids.update(record.event.ids)
            elif isinstance(record.event, events.RingFormed):
                ids.update(record.event.left)
    return ids


def _only(nodes: Iterable[str]) -> str:
    """Return the only node of a collection; empty if it has none or several."""
    names = list(nodes)
    return names[0] if len(names) == 1 else ""
