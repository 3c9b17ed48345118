"""Connects the nodes of a CIB with their votes in corosync.conf."""

from __future__ import annotations

from collections.abc import Sequence

from labctl.base.errors import BadFile
from labctl.base.text import Text, listed
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.pacemaker.corosync_conf import NodelistEntry, parse_corosync_conf, section, unsigned
from labctl.pacemaker.quorum import VoteQuorum
from labctl.pacemaker.status import ClusterNode


def vote_quorum(cluster: ExplainedCluster, corosync_conf: str) -> VoteQuorum:
    """Create the model of the cluster's quorum. Without a corosync.conf, two nodes get two_node.

    Raises BadFile if corosync.conf is that of another cluster.
    """
    members = [node for node in cluster.nodes.values() if not node.remote]
    default_conf = section("quorum", [("two_node", 1 if len(members) == 2 else 0)])
    conf = parse_corosync_conf(corosync_conf or default_conf)
    if not conf.nodelist:
        return VoteQuorum(conf, _assumed_entries(members))
    entries = _entries_by_name(members, conf.nodelist)
    if missing := [node.name for node in members if node.online and node.name not in entries]:
        raise BadFile(
            Text("The corosync.conf lacks these nodes of the CIB: {nodes}.", nodes=listed(missing)),
            fix=Text("Copy /etc/corosync/corosync.conf from a cluster node."),
            code="audit.other_cluster",
        )
    return VoteQuorum(conf, entries)


def _assumed_entries(members: Sequence[ClusterNode]) -> dict[str, NodelistEntry]:
    """Make up a nodelist. A node whose id in the CIB is no positive number gets its position as its id."""
    entries = {}
    for position, node in enumerate(members, 1):
        node_id = unsigned(node.id) if unsigned(node.id) > 0 else position
        entries[node.name] = NodelistEntry(node.name, node_id, ())
    return entries


def _entries_by_name(
    members: Sequence[ClusterNode], nodelist: Sequence[NodelistEntry]
) -> dict[str, NodelistEntry]:
    """Return the entries of the nodelist by the names that their nodes have in the CIB."""
    entries = {_name_in_cib(members, entry): entry for entry in nodelist}
    if any(entry.name for entry in nodelist):
        return entries
    # If neither names nor ids connect the two files, the order does.
    member_names = {node.name.lower() for node in members}
    # An entry that has matched no node is listed under its first address.
    unmatched_entries = [address for address in entries if address.lower() not in member_names]
    unmatched_members = [node.name for node in members if node.name not in entries]
    if len(unmatched_entries) != len(unmatched_members):
        return entries
    renamed = dict(zip(unmatched_entries, unmatched_members, strict=True))
    return {renamed.get(name, name): entry for name, entry in entries.items()}


def _name_in_cib(members: Sequence[ClusterNode], entry: NodelistEntry) -> str:
    """Return the name of an entry's node in the CIB; without a match, the entry's name or first address.

    Pacemaker Explained, "Where Pacemaker Gets the Node Name".
    """
    name = entry.node_name
    by_name = {node.name.lower(): node.name for node in members}
    if name.lower() in by_name:
        return by_name[name.lower()]
    if entry.name:
        return entry.name
    by_id = {node.id: node.name for node in members}
    return by_id.get(str(entry.id), name)
