"""Servers that run, but do not listen on their service address. Pure: no I/O.

Most agents monitor a server through the loopback interface or its process, so Pacemaker does not notice.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from labctl.base.text import Text, listed
from labctl.diagnose.checks.result import CheckResult, in_node, judged
from labctl.diagnose.checks.roster import Roster
from labctl.nodes.facts import Facts, NodeFacts
from labctl.nodes.listeners import ListeningSocket
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.status import ClusterView

# A word in the name of an agent or unit → the names of that server's processes in Debian and RHEL.
PROGRAMS_OF = {
    "apache": ("apache2", "httpd"),
    "haproxy": ("haproxy",),
    "httpd": ("httpd",),
    "mariadb": ("mariadbd", "mysqld"),
    "mysql": ("mariadbd", "mysqld"),
    "nginx": ("nginx",),
    "pgsql": ("postgres", "postmaster"),
    "postgresql": ("postgres", "postmaster"),
    "redis": ("redis-server",),
    "squid": ("squid",),
    "tomcat": ("java",),
}
# sshd, rpcbind, pcsd, Pacemaker Remote, iSCSI, LLMNR and qnetd listen on every address, and serve no client.
PORTS_OF_THE_NODE = frozenset({22, 111, 2224, 3121, 3260, 5355, 5403})


@dataclass(frozen=True)
class ServerAtAddress:
    """A server on the machine that has its service addresses.

    sockets: those of its programs.
    is_reachable: whether any program listens on one of the addresses. That may be a proxy in front of it.
    """

    resource: str
    machine: str
    addresses: Sequence[str]
    sockets: Sequence[ListeningSocket]
    is_reachable: bool

    @property
    def problem(self) -> str:
        return Text(
            "{resource} listens only on {sockets}, not on its service address {addresses}",
            resource=self.resource,
            sockets=listed([str(socket) for socket in self.sockets]),
            addresses=", ".join(self.addresses),
        )

    @property
    def command(self) -> str:
        """The command that shows the problem."""
        return in_node(self.machine, "ss", "-ltnp")


def servers_at_addresses(roster: Roster, facts: Facts) -> Iterator[ServerAtAddress]:
    """Yield the known servers that have opened a TCP port. Each machine's own status counts for it.

    A service is judged only while all its resources run, because any of them may be the one that listens.
    """
    for machine in roster.machines:
        report = facts.get(machine)
        if not isinstance(report, NodeFacts) or report.cluster is None or not report.listeners:
            continue
        agents = agents_running_on(report.cluster, roster.name_of(machine))
        complete = [address for address in report.addresses if address.companions <= agents.keys()]
        of_services = [socket for socket in report.listeners if socket.port not in PORTS_OF_THE_NODE]
        for name, agent in agents.items():
            ips = [address.ip for address in complete if name in address.companions]
            sockets = [socket for socket in of_services if socket.program in programs_of(agent)]
            if ips and sockets:
                is_reachable = any(socket.accepts(ip) for socket in of_services for ip in ips)
                yield ServerAtAddress(name, machine, ips, sockets, is_reachable)


def unreachable_servers(roster: Roster, facts: Facts) -> list[ServerAtAddress]:
    return [server for server in servers_at_addresses(roster, facts) if not server.is_reachable]


def check_listening(roster: Roster, facts: Facts) -> list[CheckResult]:
    """resources.listening; only a cluster that runs a known server with an address has this check."""
    servers = list(servers_at_addresses(roster, facts))
    if not servers:
        return []
    unreachable = [server for server in servers if not server.is_reachable]
    problems = [server.problem for server in unreachable]
    hint = unreachable[0].command if unreachable else ""
    good = Text("A program listens on the service address of each server.")
    return [judged("resources.listening", None, problems, good=good, hint=hint)]


def agents_running_on(view: ClusterView, node: str | None) -> dict[str, str]:
    """The agent of each primitive that has finished its start on a node, by its id."""
    return {
        primitive_of(instance.id): instance.agent
        for instance in view.resources
        if instance.is_settled and not instance.failed and node in instance.nodes
    }


def programs_of(agent: str) -> list[str]:
    name = agent.rpartition(":")[2]  # of systemd:httpd or ocf:heartbeat:apache
    return [program for word, programs in PROGRAMS_OF.items() if word in name for program in programs]
