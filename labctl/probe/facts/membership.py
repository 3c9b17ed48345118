"""What one machine knows about the nodes of its cluster: corosync.conf(5), hosts(5), and the CIB."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from labctl.cibfile.elements import REMOTE_AGENT
from labctl.probe.facts.cluster import ClusterView
from labctl.probe.facts.corosync import Corosync
from labctl.probe.facts.elements import read_configuration


@dataclass(frozen=True)
class Listed:
    """An entry of corosync's nodelist. name: "" and id: 0 if it has none. addresses: or names, by link."""

    name: str
    id: int
    addresses: tuple[str, ...]


@dataclass(frozen=True)
class Connection:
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
    connections: tuple[Connection, ...] = ()

    @property
    def cluster_name(self) -> str:
        running = self.corosync.cluster_name if self.corosync else ""
        named = (
            values.get("cluster_name", "") for path, values in conf_sections(self.conf) if path == "totem"
        )
        return running or next(named, "")

    @property
    def nodelist(self) -> tuple[Listed, ...]:
        """That of the running corosync, which may not have read the file again; else that of the file."""
        if self.corosync and self.corosync.nodelist:
            return tuple(Listed(name, id_, rings) for id_, (name, rings) in self.corosync.nodelist.items())
        return tuple(_listed(values) for path, values in conf_sections(self.conf) if path == "nodelist.node")


def parse_hosts(text: str) -> dict[str, str]:
    """Each name's first address, which is the one that the resolver returns first."""
    found: dict[str, str] = {}
    for line in text.splitlines():
        address, *names = line.partition("#")[0].split() or [""]
        for name in names:
            found.setdefault(name.lower(), address)
    return found


def parse_connections(cib: str) -> tuple[Connection, ...]:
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
            connections.append(Connection(name, server or name))
        elif guest := meta.get("remote-node"):
            connections.append(Connection(guest, meta.get("remote-addr") or guest, guest=True))
    return tuple(connections)


def _listed(values: Mapping[str, str]) -> Listed:
    rings = sorted(key for key in values if key.startswith("ring") and key.endswith("_addr"))
    number = values.get("nodeid", "")
    return Listed(
        values.get("name", ""), int(number) if number.isdecimal() else 0, tuple(values[key] for key in rings)
    )


def conf_sections(conf: str) -> Iterator[tuple[str, dict[str, str]]]:
    """Each section's dotted path and own values. corosync reads one brace or value per line."""
    opened: list[tuple[str, dict[str, str]]] = []
    for line in map(str.strip, conf.splitlines()):
        key, colon, value = line.partition(":")
        if line.startswith("#"):
            continue
        if line.endswith("{"):
            opened.append((line[:-1].strip(), {}))
        elif line == "}" and opened:
            yield ".".join(name for name, _ in opened), opened[-1][1]
            opened.pop()
        elif colon and opened:
            opened[-1][1][key.strip()] = value.strip()
