"""Decides when a lost node may start again. `up` and the lab's power supply share this rule (ADR 8)."""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable, Sequence

from labctl.base.deadline import Deadline, monotonic, scaled
from labctl.base.errors import LabError
from labctl.nodes.boot_delay import BootDelay, DelayCause
from labctl.nodes.cluster import state
from labctl.nodes.engine.base import Engine, NodeAccess, State
from labctl.nodes.engine.emulated_boot import HEAD_START_DROP_IN, HEAD_START_SECONDS
from labctl.pacemaker.corosync_status import loss_detection_seconds, member_states
from labctl.pacemaker.idle import dc_is_busy

# These are multiplied by the lab's timeout factor. After them the node starts, whatever the cluster's state.
FENCING_SECONDS = 60.0
RECOVERY_SECONDS = 15.0
SHORT_POLL_SECONDS = 0.3
POLL_SECONDS = 1.0
# A lab's VMs are created alike, so the peer shows whether the node has the drop-in.
TIMEOUTS_IF_HEAD_START = f"[ -e {HEAD_START_DROP_IN} ] && corosync-cmapctl runtime.config.totem."


class BootGate:
    """Delays one start of a node, as the firmware of a real server does, until its cluster has

    - dropped it from the membership: otherwise it learns of its own fencing and leaves the cluster for good;
    - recovered its resources, because a node that joins interrupts the transition;
    - finished fencing it, because a fence agent fails if the node is on before the agent has seen it off.

    An emulated VM that its BMC powers on may boot during that time, if its corosync cannot start too early.
    """

    def __init__(
        self,
        engine: Engine,
        name: str,
        addresses: Iterable[str],
        *,
        timeout_factor: float,
        is_vm: bool,
        cycled_at: float | None = None,
        peers: Collection[str],
    ) -> None:
        """Prepare to delay one start of a node until its cluster is ready for it to rejoin.

        is_vm: the node is a VM. It does not wait for the recovery of its resources, because its boot takes
        longer than that.
        cycled_at: monotonic() when the node's BMC cut its power, if the BMC has also powered it on again. No
        fence agent is then still waiting to see it off.
        peers: the only nodes to ask.
        """
        self._engine, self._name, self._addresses = engine, name, frozenset(addresses)
        self._peers, self._timeout_factor = peers, timeout_factor
        self._fencing_deadline = Deadline(FENCING_SECONDS, timeout_factor)
        self._recovery_seconds = 0.0 if is_vm else RECOVERY_SECONDS
        self._recovery_deadline: Deadline | None = None
        self._cycled_at = cycled_at if is_vm else None
        self._earliest_start: float | None = None

    def delay(self) -> BootDelay | None:
        """Return why the stopped node must wait, or None if it may start. Ask again after poll_seconds().

        The node waits until its cluster has dropped it from the corosync membership, recovered its resources
        and finished fencing it. Each wait has a deadline. If the other nodes cannot be listed, it waits
        until the deadline.
        """
        is_overdue = self._fencing_deadline.expired
        try:
            machines = self._engine.observe_power([self._name, *self._peers])
        except LabError as error:
            return None if is_overdue else BootDelay.of_error(error)
        running = [name for name, machine in machines.items() if machine.state is State.ON]
        peer, is_member = _peer_to_ask(self._peers_among(running), self._addresses)
        # No other node runs corosync, so there is no cluster to wait for.
        if peer is None:
            return None
        if is_member and self._is_within_head_start(peer):
            return None
        # Corosync still lists the stopped node. If it returned now, it would learn of its own fencing.
        if is_member and not is_overdue and not self._runs_corosync(running):
            return BootDelay(DelayCause.MEMBERSHIP)
        # The cluster's leader (the DC) is busy while it recovers resources, which a joining node interrupts.
        if self._recovery_deadline is None:
            self._recovery_deadline = Deadline(self._recovery_seconds, self._timeout_factor)
        if not self._recovery_deadline.expired and dc_is_busy(peer):
            return BootDelay(DelayCause.RECOVERY)
        # A fence agent fails if the node is on again before the agent has seen it off.
        return None if is_overdue else self._own_fencing(peer)

    def _own_fencing(self, peer: NodeAccess) -> BootDelay | None:
        """Return a delay if a fence action against this node may be pending."""
        known = state.membership(peer)
        if known is None:  # it answered a moment ago; the next poll asks it again, or another peer
            return BootDelay(DelayCause.SILENT_PEER, peer.name)
        # The name of a Pacemaker Remote node need not resolve. Such a target may be any unlisted node.
        is_listed = any(self._addresses & known.addresses_of(entry.node_name) for entry in known.nodelist)
        for target in known.view.being_fenced if known.view else ():
            addresses = known.addresses_of(target)
            if self._addresses & addresses or not (addresses or is_listed):
                return BootDelay(DelayCause.FENCING)
        return None

    def _is_within_head_start(self, peer: NodeAccess) -> bool:
        """Whether the cluster will have dropped the node before its corosync starts, if it boots now."""
        if self._cycled_at is None:
            return False
        if self._earliest_start is None:
            head_start = scaled(HEAD_START_SECONDS, self._timeout_factor)
            self._earliest_start = self._cycled_at + _loss_detection_seconds(peer) - head_start
        return monotonic() >= self._earliest_start

    def _runs_corosync(self, running: Collection[str]) -> bool:
        """Whether the node is a live member, which its cluster will never drop.

        Its boot may have started corosync meanwhile, or only its Pacemaker may be stopped.
        """
        return self._name in running and _member_states(self._engine.node(self._name)) is not None

    def _peers_among(self, running: Iterable[str]) -> list[NodeAccess]:
        return [self._engine.node(name) for name in running if name != self._name]


def poll_seconds(delay: BootDelay) -> float:
    """Return the pause before the gate is asked again. It is short if the query is cheap."""
    return SHORT_POLL_SECONDS if delay.cause in (DelayCause.MEMBERSHIP, DelayCause.RECOVERY) else POLL_SECONDS


def _member_states(node: NodeAccess) -> dict[str, bool] | None:
    """Return whether each address that the node's corosync knows is a member, or None without an answer."""
    try:
        result = node.run(["corosync-cmapctl", "runtime.members."], timeout=5, check=False)
    except LabError:  # it is booting, or has lost power
        return None
    return member_states(result.stdout) if result.ok else None


def _peer_to_ask(peers: Sequence[NodeAccess], addresses: frozenset[str]) -> tuple[NodeAccess | None, bool]:
    """Return the peer to ask about the node's cluster, and whether it lists the node as a corosync member.

    That is the first peer that has ever known one of the node's addresses; nodes of other clusters have not.
    No peer knows a Pacemaker Remote node, so the fallback is the first peer that runs corosync.
    """
    fallback = None
    for peer in peers:
        is_member_by_address = _member_states(peer)  # has each past or present member
        if is_member_by_address is None:
            continue
        if known_addresses := addresses & is_member_by_address.keys():
            return peer, any(is_member_by_address[address] for address in known_addresses)
        if fallback is None:
            fallback = peer
    return fallback, False


def _loss_detection_seconds(peer: NodeAccess) -> float:
    """How long the peer needs to drop a lost node. It is infinite if unknown, or if VMs get no head start."""
    try:
        result = peer.run(["sh", "-c", TIMEOUTS_IF_HEAD_START], timeout=5, check=False)
    except LabError:
        return math.inf
    return loss_detection_seconds(result.stdout) or math.inf
