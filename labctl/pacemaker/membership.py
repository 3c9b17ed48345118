"""What one machine knows about the nodes of its cluster: corosync.conf(5), hosts(5), and the CIB."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from labctl.pacemaker.cib.configuration import read_configuration
from labctl.pacemaker.cib.elements import REMOTE_AGENT
from labctl.pacemaker.corosync_conf import NodelistEntry, parse_corosync_conf
from labctl.pacemaker.corosync_status import Corosync
from labctl.pacemaker.status import ClusterView


@dataclass(frozen=True)
class RemoteConnection:
    """How the cluster reaches a Pacemaker Remote node. guest: it runs inside a resource of the cluster."""

    name: str
    address: str
    guest: bool = False


@dataclass(frozen=True)
class Membership:
    """One machine's knowledge. Only `conf` is needed; the rest settles more cases.

    conf: its corosync.conf.  hosts: lowercase name → address, from /etc/hosts.  addresses: those that it has.
    corosync, view: of the running daemons.
    """

    conf: str = ""
    hosts: Mapping[str, str] = field(default_factory=dict)
    addresses: tuple[str, ...] = ()
    corosync: Corosync | None = None
    view: ClusterView | None = None
    connections: tuple[RemoteConnection, ...] = ()

    @property
    def cluster_name(self) -> str:
        running = self.corosync.cluster_name if self.corosync else ""
        return running or parse_corosync_conf(self.conf).value("totem", "cluster_name")

    @property
    def nodelist(self) -> tuple[NodelistEntry, ...]:
        """That of the running corosync, which may not have read the file again; else that of the file."""
        if self.corosync and self.corosync.nodelist:
            running = self.corosync.nodelist.items()
            return tuple(NodelistEntry(name, id_, addresses) for id_, (name, addresses) in running)
        return parse_corosync_conf(self.conf).nodelist

    def addresses_of(self, node: str) -> frozenset[str]:
        """The addresses of the node that Pacemaker calls so, as far as the nodelist and /etc/hosts tell."""
        name = node.lower()
        ids = {known.id for known in self.view.nodes if known.name.lower() == name} if self.view else set()
        addresses = {self.hosts[name]} if name in self.hosts else set()
        for entry in self.nodelist:
            if entry.node_name.lower() == name or str(entry.id) in ids:
                addresses.update(self.hosts.get(address.lower(), address) for address in entry.addresses)
        return frozenset(addresses)


def parse_hosts(text: str) -> dict[str, str]:
    """Each name's first address, which is the one that the resolver returns first."""
    addresses: dict[str, str] = {}
    for line in text.splitlines():
        address, *names = line.partition("#")[0].split() or [""]
        for name in names:
            addresses.setdefault(name.lower(), address)
    return addresses


def parse_connections(cib: str) -> tuple[RemoteConnection, ...]:
    """The remote and guest nodes in a CIB, its configuration section or its resources.

    Both addresses default to the node's name (Pacemaker Explained, "Pacemaker Remote nodes").
    """
    configuration = read_configuration(cib) if 'type="remote"' in cib or "remote-node" in cib else None
    if configuration is None:
        return ()
    connections = []
    for item in configuration.primitives():
        name, meta = item.get("id", ""), configuration.declared(item, "meta_attributes")
        if configuration.agent(item) == REMOTE_AGENT:
            server = configuration.parameters(item).get("server")
            connections.append(RemoteConnection(name, server or name))
        elif guest := meta.get("remote-node"):
            connections.append(RemoteConnection(guest, meta.get("remote-addr") or guest, guest=True))
    return tuple(connections)
