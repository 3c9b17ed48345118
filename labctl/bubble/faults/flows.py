"""The traffic that a network fault affects: as its plan stores it, and on the bridge ports of the moment."""

from __future__ import annotations

import contextlib
import socket
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from labctl.bubble.faults.nft import PortFlow, PortGroup
from labctl.nodes.engine.base import Engine
from labctl.nodes.engine.container import mac


class Cable(NamedTuple):
    """The connection of a machine's interface to a network."""

    machine: str
    interface: str
    network: str

    @property
    def address(self) -> str:
        return mac(self.machine, self.interface)


class Flow(NamedTuple):
    """Traffic between two groups of cables. An empty group stands for everything."""

    senders: tuple[Cable, ...]
    receivers: tuple[Cable, ...]


def to_plan(flows: Sequence[Flow]) -> dict[str, Any]:
    """The keys `flows` and `ports` of a fault's plan. The daemon of an older lab reads only the first."""
    planned = [
        {"senders": [cable.address for cable in senders], "receivers": [cable.address for cable in receivers]}
        for senders, receivers in flows
    ]
    return {
        "flows": planned,
        "ports": {cable.address: cable for flow in flows for side in flow for cable in side},
    }


def machines(plan: Mapping[str, Any]) -> set[str]:
    """The machines on whose ports the plan acts."""
    return {Cable(*cable).machine for cable in plan.get("ports", {}).values()}


def on_ports(plan: Mapping[str, Any], engine: Engine) -> list[PortFlow]:
    """The plan's flows between the current ports. Raises LabError."""
    indexes: dict[str, int] = {}
    for address, cable in plan["ports"].items():
        if name := engine.port(*cable):
            with contextlib.suppress(OSError):  # the machine is off
                indexes[address] = socket.if_nametoindex(name)

    def group(addresses: Sequence[str]) -> PortGroup:
        ports = tuple(indexes[address] for address in addresses if address in indexes)
        return PortGroup(ports, tuple(address for address in addresses if address not in indexes))

    return [PortFlow(group(flow["senders"]), group(flow["receivers"])) for flow in plan["flows"]]
