"""Observes whether the service runs, and where, while a fault lasts."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from labctl.trials.drills.trace import NodeTrace, quorate


@dataclass(frozen=True)
class Takeover:
    """The state of the service just before a fault was healed.

    victim: the node that ran the service, and that the fault hit.
    nodes: the nodes that ran it then; empty if none did.
    responded: whether it replied to its client there; True if there is no client.
    failures: the resource operations that failed during the fault.
    """

    victim: str
    nodes: tuple[str, ...]
    responded: bool = True
    failures: tuple[str, ...] = ()

    @property
    def succeeded(self) -> bool:
        return bool(self.nodes) and self.responded


def serving_nodes(
    traces: Sequence[NodeTrace], service: str, victim: str, *, may_stay: bool
) -> tuple[str, ...]:
    """Return the nodes that run the service in a quorate partition that has lost a node.

    may_stay: whether the victim counts, because the fault lets it win the quorum or the race to fence.
    """
    everyone = frozenset(trace.node for trace in traces)
    nodes = {
        node
        for view in quorate(traces)
        if view.healthy != everyone and (may_stay or victim not in view.healthy)
        for node in view.working(service)
    }
    return tuple(sorted(nodes))
