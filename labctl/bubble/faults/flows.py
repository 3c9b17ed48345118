"""Describes the traffic that a network fault affects.

A fault's plan identifies interfaces by MAC address. They are mapped to bridge ports only when the rules are
installed, because a machine gets new ports whenever it starts.
"""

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
    """Convert traffic flows to the JSON data from which the lab's daemon installs a network fault.

    `flows` has the MAC addresses of each flow's senders and receivers. `ports` maps each address to its
    machine, interface and network (a Cable).
    """
    planned = []
    cable_by_address = {}
    for senders, receivers in flows:
        planned.append(
            {
                "senders": [cable.address for cable in senders],
                "receivers": [cable.address for cable in receivers],
            }
        )
        for cable in (*senders, *receivers):
            cable_by_address[cable.address] = cable
    return {"flows": planned, "ports": cable_by_address}


def machines(plan: Mapping[str, Any]) -> set[str]:
    """The machines on whose ports the plan acts."""
    return {Cable(*cable).machine for cable in plan.get("ports", {}).values()}


def on_ports(plan: Mapping[str, Any], engine: Engine) -> list[PortFlow]:
    """Map the MAC addresses in a network fault's plan (see to_plan) to the current bridge ports.

    An interface that has no port, because its machine is off, is matched by its MAC address instead.
    Raises LabError.
    """
    indexes: dict[str, int] = {}
    for address, (machine, interface, network) in plan["ports"].items():
        if port_name := engine.port(machine, interface, network):
            with contextlib.suppress(OSError):  # the machine is off
                indexes[address] = socket.if_nametoindex(port_name)

    def group(addresses: Sequence[str]) -> PortGroup:
        ports = tuple(indexes[address] for address in addresses if address in indexes)
        without_port = tuple(address for address in addresses if address not in indexes)
        return PortGroup(ports, without_port)

    return [PortFlow(group(flow["senders"]), group(flow["receivers"])) for flow in plan["flows"]]
