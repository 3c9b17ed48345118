"""The operations that a drill performs on a cluster: faults and administrative actions, all reversible."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace

from labctl.base.deadline import Deadline, scaled
from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.bubble.faults import client
from labctl.bubble.faults.base import LabConnection
from labctl.bubble.faults.record import Fault
from labctl.bubble.faults.registry import KINDS
from labctl.nodes.cluster.query import ClusterQuery
from labctl.nodes.storage.base import NONE
from labctl.pacemaker.cib.clones import primitive_of
from labctl.trials.drills.cleanup import Undo, undo_on_failure
from labctl.trials.drills.members import STOP_SECONDS, Members
from labctl.trials.drills.plan import FAULTS
from labctl.trials.drills.power_restorer import PowerRestorer
from labctl.trials.drills.takeover import Takeover, serving_nodes
from labctl.trials.drills.trace import NodeTrace, quorate, recovered
from labctl.trials.drills.trace_reader import TraceReader
from labctl.trials.drills.watchlist import Watchlist, resource_of

REJOIN_SECONDS = 240.0  # for a fenced node to boot and rejoin
MAX_SECONDS = 300.0  # the longest duration of a fault
FENCING_POLL_SECONDS = 15.0
SETTLE_SECONDS = 5.0  # for the traces to show the state in which the recovery has ended
# Like `pcs cluster start`: systemd stops corosync-qdevice with corosync, but does not restart it.
QDEVICE = "systemctl --quiet is-enabled corosync-qdevice && systemctl start corosync-qdevice"
START = ("sh", "-c", f"systemctl start corosync pacemaker && {{ {QDEVICE}; :; }}")
STOP = ("systemctl", "stop", "pacemaker", "corosync")
MAINTENANCE = ("crm_attribute", "--type", "crm_config", "--name", "maintenance-mode")


@dataclass
class ClusterActions:
    """The operations available to the steps of a drill.

    service: the key of the resource under test (labctl.trials.drills.watchlist).
    service_nodes: where it ran before the current fault, once per instance.
    began: the start time of that fault.
    switched_on: the nodes that the drill powered on because fencing left them off.
    is_answered: waits for a reply of the service to its client; True if there is no client.
    takeover: the result of observe_takeover() for the current fault.
    """

    members: Members
    paths: LabPaths
    reader: TraceReader
    service: str
    watchlist: Watchlist = field(default_factory=Watchlist)
    service_nodes: tuple[str, ...] = ()
    began: float = 0.0
    switched_on: list[str] = field(default_factory=list)
    is_answered: Callable[[], bool] = lambda: True
    takeover: Takeover | None = None

    @property
    def nodes(self) -> tuple[str, ...]:
        return self.members.names

    @property
    def service_node(self) -> str:
        """The first node that ran the service, or the first member if it was stopped."""
        return (self.service_nodes or self.nodes)[0]

    def locate_service(self) -> None:
        """Update service_nodes, in the order of the lab's machines."""
        views = quorate(self.reader.look())
        where = views[0].started.get(self.service, ()) if views else ()
        self.service_nodes = tuple(name for name in self.members.traced for node in where if node == name)

    # Faults.

    @property
    def _connection(self) -> LabConnection:
        return LabConnection(self.paths, self.members.full_lab, self.members.engine)

    def possible(self) -> list[str]:
        """Return the drill's fault kinds that this lab and its kernel support."""
        nodes = self.members.lab.nodes
        able = [name for name in FAULTS if KINDS[name].unsupported(self._connection, nodes) is None]
        has_disks = self.members.lab.storage.driver != NONE
        return [name for name in able if has_disks or not KINDS[name].needs_disks]

    @contextlib.contextmanager
    def fault(self, fault: Fault) -> Iterator[None]:
        """Keep a fault active during the block. It expires by itself if this process is killed."""
        if KINDS[fault.kind].lasts:
            fault = replace(fault, seconds=scaled(MAX_SECONDS, self.members.engine))
        injected = client.inject(self._connection, fault)
        self.began = injected.since  # excludes the validation time
        try:
            yield
        finally:
            timeout_factor = self.members.engine.timeout_factor
            client.ensure_healed(
                self.paths, [injected.id], timeout_factor=timeout_factor, on_poll=self.power_restorer()
            )

    def await_recovery(self, *, timeout: float) -> None:
        """Wait until the cluster has recovered from losing a node. A timeout is not an error.

        It waits longer while a fencing or an operation is pending, because a node that returned would
        shorten the outage.
        """
        deadline, grace = Deadline(MAX_SECONDS - timeout, self.members.engine), False
        while not self.reader.await_(
            Text("the cluster to recover"),
            lambda traces: recovered(traces, self.service, self.began, len(self.service_nodes)),
            timeout=timeout,
        ):
            is_busy = self._is_busy()
            if deadline.expired or not (is_busy or grace):
                return
            timeout, grace = FENCING_POLL_SECONDS, is_busy  # one more wait, for the recovery

    def _is_busy(self) -> bool:
        return any(
            view.being_fenced
            or any(resource.pending not in ("", "Monitoring") for resource in view.resources)
            for _, view in ClusterQuery(self.members.engine, self.nodes).views()
        )

    def observe_takeover(self, *, may_stay: bool) -> None:
        """Record where the service runs and whether it replies. Call this while the fault lasts.

        may_stay: see serving_nodes().
        """
        victim = self.service_node

        def serving(traces: Sequence[NodeTrace]) -> tuple[str, ...]:
            return serving_nodes(traces, self.service, victim, may_stay=may_stay)

        traces = self.reader.await_(
            Text("the service to run"), lambda now: bool(serving(now)), timeout=SETTLE_SECONDS
        )
        nodes = serving(traces or ())
        responded = not nodes or self.is_answered()
        views = [view for trace in self.reader.look() for view in trace.views]
        earlier = {name for view in views if view.at < self.began for name in view.failed}
        failures = {name for view in views for name in view.failed} - earlier
        self.takeover = Takeover(victim, nodes, responded, tuple(sorted(failures)))

    def await_leaving(self, node: str, *, timeout: float) -> None:
        """Wait until the service runs on other nodes only. A timeout is not an error."""

        def elsewhere(traces: Sequence[NodeTrace]) -> bool:
            return any(node not in (view.started.get(self.service) or (node,)) for view in quorate(traces))

        self.reader.await_(Text("the service to move to another node"), elsewhere, timeout=timeout)

    # Administrative actions.

    def stop(self, *nodes: str) -> None:
        """Stop the cluster services on these nodes in parallel, skipping nodes that are off."""
        running = [node for node in self.members.running() if node in nodes]
        in_parallel(lambda node: self.members.on(node, *STOP, timeout=STOP_SECONDS), running)

    def start(self, *nodes: str) -> None:
        """Start the cluster services in parallel. A node that is fenced meanwhile starts them at boot."""
        what = Text("the cluster services to start on {nodes}", nodes=", ".join(nodes))
        self.members.until_done(what, nodes, START, timeout=REJOIN_SECONDS, on_poll=self.power_restorer())

    def power_restorer(self) -> PowerRestorer:
        """Return a callback for a wait that needs all nodes to be running."""
        return PowerRestorer(self.members, self.paths, self.switched_on)

    def stopping(self, *nodes: str) -> contextlib.AbstractContextManager[None]:
        """Restart the cluster services on these nodes if the block, which stops them, is interrupted."""
        return undo_on_failure(self.paths, *(Undo(node, START) for node in nodes))

    @contextlib.contextmanager
    def setting(self, change: Sequence[str], undo: Sequence[str]) -> Iterator[None]:
        """Apply a cluster setting during the block."""
        with undo_on_failure(self.paths, Undo("", tuple(undo))):
            self.members.run(*change)
            yield
            self.members.run(*undo)

    def maintenance(self) -> contextlib.AbstractContextManager[None]:
        """Keep the cluster in maintenance mode during the block."""
        return self.setting((*MAINTENANCE, "--update", "true"), (*MAINTENANCE, "--delete"))

    def standby(self, node: str) -> contextlib.AbstractContextManager[None]:
        """Keep a node in standby during the block. One that is already in standby stays so."""
        name, view = self.members.node_name(node), self.members.roster.view
        if view and any(member.name == name and member.standby for member in view.nodes):
            return contextlib.nullcontext()
        where = ("crm_standby", "--node", name)
        return self.setting((*where, "--update", "on"), (*where, "--delete"))

    def fail_service(self) -> None:
        """Report the service as failed on its node."""
        resource, host = resource_of(self.service), self.members.node_name(self.service_node)
        clone = self.watchlist.clone_of(resource)
        if clone and clone.unique and (view := self.members.view()):  # its instances have their own ids
            instances = [
                instance
                for instance in view.resources
                if primitive_of(instance.id) == resource and host in instance.nodes
            ]
            resource = max(instances, key=lambda instance: instance.is_promoted).id if instances else resource
        self.members.run("crm_resource", "--fail", "--resource", resource, "--node", host)
