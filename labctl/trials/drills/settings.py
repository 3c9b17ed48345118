"""What the user tells a drill about the service under test."""

from __future__ import annotations

from dataclasses import dataclass

Argv = tuple[str, ...]

RECOVERY_SECONDS = 60.0  # twice the default lifetime of Patroni's leader key
MAX_RECOVERY_SECONDS = 240.0


@dataclass(frozen=True)
class DrillSettings:
    """An empty value means that the option was not given. Without any, the built-in service is tested.

    resource: the Pacemaker resource to test.
    leader: without Pacemaker, the command that prints the node that leads the service.
    is_leader: in its place, a command that runs in each server, and succeeds in the leader.
    healthy: a command that runs in each server, and succeeds if that is a working member.
    daemon: the service's process, which a fault kills or suspends.
    probe: a command that succeeds while the service works.
    url: in its place, the server that the client asks by itself; given as --probe, or derived.
    write, read: the commands that store $NUMBER, and that print all stored numbers.
    client: the node that runs leader, probe, write and read; otherwise the host, in the lab's network.
    rejoin: a command that makes a former leader a member again. It runs on that node.
    max_outage: the longest outage that passes, in seconds.
    """

    resource: str = ""
    leader: Argv = ()
    is_leader: Argv = ()
    healthy: Argv = ()
    daemon: str = ""
    probe: Argv = ()
    url: str = ""
    write: Argv = ()
    read: Argv = ()
    client: str = ""
    rejoin: Argv = ()
    max_outage: float | None = None

    @property
    def is_built_in(self) -> bool:
        return not (self.resource or self.leader_option)

    @property
    def recovery_seconds(self) -> float:
        """The timeout for an election, and for a server's return. --max-outage extends it."""
        return min(max(RECOVERY_SECONDS, self.max_outage or 0), MAX_RECOVERY_SECONDS)

    @property
    def leader_option(self) -> str:
        """The option whose command finds the leader; "" if Pacemaker is observed instead."""
        if self.is_leader:
            return "--is-leader"
        return "--leader" if self.leader else ""
