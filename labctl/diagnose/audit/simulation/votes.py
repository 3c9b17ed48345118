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
    """Return the entries of corosync's nodelist, keyed by the names that their nodes have in the CIB."""
    entries = {_name_in_cib(members, entry): entry for entry in nodelist}
    if any(entry.name for entry in nodelist):
        return entries
    # The nodelist has no names, so an entry whose address and id match no node is still keyed by its
    # address. Pair those entries with the remaining nodes of the CIB in their order, if the numbers agree.
    member_names = {node.name.lower() for node in members}
    unmatched_entries = [key for key in entries if key.lower() not in member_names]
    unmatched_members = [node.name for node in members if node.name not in entries]
    if len(unmatched_entries) != len(unmatched_members):
        return entries
    name_by_address = dict(zip(unmatched_entries, unmatched_members, strict=True))
    return {name_by_address.get(key, key): entry for key, entry in entries.items()}


def _name_in_cib(members: Sequence[ClusterNode], entry: NodelistEntry) -> str:
    """Return the CIB's name for the node of a nodelist entry; without a match, the entry's name or address.

    See Pacemaker Explained, "Where Pacemaker Gets the Node Name".
    """
    name_or_address = entry.node_name
    cib_names = {node.name.lower(): node.name for node in members}
    if name_or_address.lower() in cib_names:
        return cib_names[name_or_address.lower()]
    if entry.name:  # an explicit name is binding, so only an entry without one is matched by its node id
        return entry.name
    cib_names_by_id = {node.id: node.name for node in members}
    return cib_names_by_id.get(str(entry.id), name_or_address)
