"""What a drill does to a cluster: faults of the lab, and what an administrator does. All of it is undone."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace

from labctl.drills.cleanup import Undo, undo_on_failure
from labctl.drills.members import STOP_SECONDS, Members
from labctl.drills.plan import FAULTS
from labctl.drills.power_restorer import PowerRestorer
from labctl.drills.trace import NodeTrace, quorate, recovered
from labctl.drills.trace_reader import TraceReader
from labctl.errors import ActionFailed, TimedOut, UsageError
from labctl.faults import client
from labctl.faults.base import LabConnection
from labctl.faults.record import Fault, active
from labctl.faults.registry import KINDS
from labctl.paths import LabPaths
from labctl.storage.base import NONE
from labctl.text import Text
from labctl.wait import wait_until

REJOIN_SECONDS = 240.0  # a node's boot after it was fenced
MAX_SECONDS = 300.0  # of a fault
BEGIN_SECONDS = 3.0  # until the lab's daemon has written down a fault that it was asked for
# As `pcs cluster start`: systemd stops corosync-qdevice with corosync, and does not start it again.
QDEVICE = "systemctl --quiet is-enabled corosync-qdevice && systemctl start corosync-qdevice"
START = ("sh", "-c", f"systemctl start corosync pacemaker && {{ {QDEVICE}; :; }}")
STOP = ("systemctl", "stop", "pacemaker", "corosync")
MAINTENANCE = ("crm_attribute", "--type", "crm_config", "--name", "maintenance-mode")


@dataclass
class ClusterActions:
    """service: the resource that the drill is about.  runner: who ran it when the fault began, at `began`.

    switched_on: nodes that fencing had left off.
    """

    members: Members
    paths: LabPaths
    reader: TraceReader
    service: str
    service_node: str = ""
    began: float = 0.0
    switched_on: list[str] = field(default_factory=list)

    @property
    def nodes(self) -> tuple[str, ...]:
        return self.members.names

    def find_service_node(self) -> str:
        """The node that runs the service, as a node with quorum sees it; the first one for nobody."""
        where = [node for view in quorate(self.reader.look()) for node in view.started.get(self.service, ())]
        return where[0] if where else self.nodes[0]

    # -- faults of the lab ------------------------------------------------------------------

    @property
    def _connection(self) -> LabConnection:
        return LabConnection(self.paths, self.members.lab, self.members.engine)

    def possible(self) -> list[str]:
        """Of the faults that a drill has a use for, those that this lab and its kernel can have."""
        nodes = self.members.lab.nodes
        able = [name for name in FAULTS if KINDS[name].unsupported(self._connection, nodes) is None]
        without = {"target-gone"} if self.members.lab.storage.driver == NONE else set()
        return [name for name in able if name not in without]

    @contextlib.contextmanager
    def fault(self, fault: Fault) -> Iterator[None]:
        """The lab has this fault while the block runs; it ends by itself if we are killed."""
        if KINDS[fault.kind].lasts:
            fault = replace(fault, seconds=MAX_SECONDS * self.members.engine.pace)
        try:
            self.began = client.inject(self._connection, fault).since  # what went before takes its time, too
            yield
        except KeyboardInterrupt:
            # The lab's daemon brings the fault, whether anybody waits for the answer or not.
            with contextlib.suppress(TimedOut):
                wait_until(Text("the fault"), lambda: self._ids_of(fault), timeout=BEGIN_SECONDS)
            raise
        finally:
            self._end(fault)

    def _end(self, fault: Fault) -> None:
        """Raises TimedOut when the lab cannot undo it, not even on a node that was fenced and boots again."""
        power_restorer, pace = self.power_restorer(), self.members.engine.pace

        def is_over() -> bool:
            power_restorer()
            return not self._ids_of(fault)

        if ids := self._ids_of(fault):
            # It has just ended by itself, or cannot be ended yet, and the lab keeps trying.
            with contextlib.suppress(UsageError, ActionFailed):
                client.heal(self.paths, ids, pace=pace)
            wait_until(Text("the fault to end"), is_over, timeout=REJOIN_SECONDS * pace, every=0.5)

    def _ids_of(self, fault: Fault) -> list[str]:
        return [one.id for one in active(self.paths) if one.fault == fault]

    def await_recovery(self, *, timeout: float) -> None:
        """Wait until the cluster has got on without a node; at most for so many seconds: it may miss none."""
        self.reader.await_(
            Text("the cluster to recover"),
            lambda traces: recovered(traces, self.service, self.began),
            timeout=timeout,
        )

    def await_leaving(self, node: str, *, timeout: float) -> None:
        """Wait until the service runs, and not on this node; at most for so many seconds."""

        def elsewhere(traces: Sequence[NodeTrace]) -> bool:
            return any(
                view.started.get(self.service, (node,)) not in ((), (node,)) for view in quorate(traces)
            )

        self.reader.await_(Text("the service to run elsewhere"), elsewhere, timeout=timeout)

    # -- what an administrator does -----------------------------------------------------------

    def stop(self, *nodes: str) -> None:
        """Stop the cluster's daemons on these nodes, all together. One that is off has none."""
        running = [node for node in self.members.running() if node in nodes]
        self.members.each(running, lambda node: self.members.on(node, *STOP, timeout=STOP_SECONDS))

    def start(self, *nodes: str) -> None:
        """Start them, all together. A node that the others fence meanwhile starts them when it boots."""
        what = Text("the cluster's daemons to start on {nodes}", nodes=", ".join(nodes))
        self.members.until_done(what, nodes, START, timeout=REJOIN_SECONDS, on_poll=self.power_restorer())

    def power_restorer(self) -> PowerRestorer:
        """To be called during a wait for all nodes."""
        return PowerRestorer(self.members, self.paths, self.switched_on)

    def stopping(self, *nodes: str) -> contextlib.AbstractContextManager[None]:
        """For a block that stops the cluster's daemons on these nodes and starts them again."""
        return undo_on_failure(self.paths, *(Undo(node, START) for node in nodes))

    @contextlib.contextmanager
    def setting(self, change: Sequence[str], undo: Sequence[str]) -> Iterator[None]:
        """The cluster has this setting while the block runs."""
        with undo_on_failure(self.paths, Undo("", tuple(undo))):
            self.members.run(*change)
            yield
            self.members.run(*undo)

    def maintenance(self) -> contextlib.AbstractContextManager[None]:
        """The cluster leaves all resources as they are."""
        return self.setting((*MAINTENANCE, "--update", "true"), (*MAINTENANCE, "--delete"))

    def standby(self, node: str) -> contextlib.AbstractContextManager[None]:
        where = ("crm_standby", "--node", self.members.hostname(node))
        return self.setting((*where, "--update", "on"), (*where, "--delete"))

    def fail(self, resource: str, node: str) -> None:
        """Let the cluster believe that a resource has failed there."""
        host = self.members.hostname(node)
        self.members.run("crm_resource", "--fail", "--resource", resource, "--node", host)
