"""Faults of links: cut, loss, rate, delay.

All but the last work outside of the nodes, whose own firewalls stay as they are.
"""

from __future__ import annotations

import socket
from collections.abc import Mapping, Sequence
from dataclasses import asdict, replace
from typing import TYPE_CHECKING, Any

from labctl.engine.container import mac
from labctl.errors import UsageError
from labctl.faults import amount, nft
from labctl.faults.kind import Inside, Kind, Lack, Place
from labctl.faults.nft import Flow
from labctl.faults.record import Active, Fault
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.description.model import Interface, NodeSpec

SECONDS = 15.0
# In a network of its own, so that nothing is delayed by the attempt, which also loads the module.
TRY_NETEM = """\
command -v tc >/dev/null || exit 127
ip netns add labctl-try || exit
ip netns exec labctl-try tc qdisc add dev lo root netem delay 1ms
tried=$?
ip netns delete labctl-try
exit $tried
"""
NO_NETEM = Text("the kernel cannot delay packets (netem)")
TAKES = frozenset({"nodes", "between", "one_way", "networks"})


class Cut(Kind):
    name = "cut"
    about = Text("Nothing gets through, to and from a node or between two groups.")
    example = "cut --between node1,node2/node3"
    takes = TAKES

    def __init__(self) -> None:
        self._interfaces: dict[str, list[tuple[int, str]]] = {}  # when each fault's rules were installed

    def plan(self, place: Place, fault: Fault) -> Mapping[str, Any]:
        return {
            "flows": [asdict(flow) for flow in flows(place, fault)],
            "action": self.action(fault),
        }

    def action(self, fault: Fault) -> str:
        """What happens to the frames, in nft's words.

        One way only, addresses are still resolved: without ARP (RFC 826) the other way fails within a minute.
        """
        return f"ether type arp return\n{nft.DROP}" if fault.one_way else nft.DROP

    def clashes(self, fault: Fault, other: Fault) -> bool:
        """Links may be broken in several ways together, though not twice in the same."""
        return replace(other, seconds=fault.seconds) == fault

    def inject(self, fault: Active, lab: Inside) -> None:  # noqa: ARG002 (the daemon is in the lab's network)
        broken = [Flow(tuple(flow["senders"]), tuple(flow["receivers"])) for flow in fault.plan["flows"]]
        interfaces = socket.if_nameindex()
        nft.break_links(fault.id, broken, fault.plan["action"])
        self._interfaces[fault.id] = interfaces

    def maintain(self, fault: Active, lab: Inside) -> None:
        """Rules of the netdev family are bound to ports, and a node gets new ones when it starts."""
        on_ports = "flows" in fault.plan and nft.link_family() == "netdev"
        if on_ports and self._interfaces.get(fault.id) != socket.if_nameindex():
            self.inject(fault, lab)

    def heal(self, fault: Active, lab: Inside) -> None:  # noqa: ARG002
        nft.remove(nft.link_family(), fault.id)
        self._interfaces.pop(fault.id, None)


class Loss(Cut):
    name = "loss"
    about = Text("Packets get lost.")
    example = "loss node2 --amount 20%"
    takes = TAKES | {"amount"}

    def action(self, fault: Fault) -> str:
        share = amount.percent(fault.amount or "20%")
        return f"numgen random mod 10000 < {max(1, round(share * 100))} drop"


class Rate(Cut):
    name = "rate"
    about = Text("The link is slow; what is too much for it gets lost.")
    example = "rate node2 --amount 1mbit"
    takes = TAKES | {"amount"}

    def action(self, fault: Fault) -> str:
        size = amount.bytes_a_second(fault.amount or "1mbit")
        # Between containers a frame can have 64 KiB, which the kernel cuts later (segmentation-offloads.rst).
        return f"limit rate over {size} bytes/second burst {max(size // 10, 2**17)} bytes drop"


class Delay(Kind):
    name = "delay"
    about = Text("What the node sends arrives late.")
    example = "delay node2 --amount 100ms"
    takes = frozenset({"nodes", "networks", "amount"})

    def lacks(self, place: Place, nodes: Sequence[NodeSpec]) -> Lack | None:
        """CentOS has tc and the module in packages of their own, iproute-tc and kernel-modules-extra."""
        for node in nodes:
            done = place.engine.node(node.name).run(["sh", "-c", TRY_NETEM], timeout=SECONDS, check=False)
            install = f"labctl exec {node.name} --lab {place.paths.lab} -- dnf install -y"
            if done.rc == 127:
                return Lack(Text("{node} lacks the program tc", node=node.name), f"{install} iproute-tc")
            if not done.ok and node.mode == "vm":
                return Lack(NO_NETEM, f"{install} kernel-modules-extra")
            if not done.ok:
                return place.only_machines(NO_NETEM)
        return None

    def plan(self, place: Place, fault: Fault) -> Mapping[str, Any]:
        late = amount.seconds(fault.amount or "100ms")
        legs = {node: [leg.name for leg in _legs(place, fault, node)] for node in fault.nodes}
        return {"legs": legs, "milliseconds": max(1, round(late * 1000))}

    def ends_with_boot(self, fault: Active) -> bool:  # noqa: ARG002
        return True

    def inject(self, fault: Active, lab: Inside) -> None:
        late = ["netem", "delay", f"{fault.plan['milliseconds']}ms"]
        for node, legs in fault.plan["legs"].items():
            for leg in legs:
                argv = ["tc", "qdisc", "replace", "dev", leg, "root", *late]
                lab.engine.node(node).run(argv, timeout=SECONDS)

    def heal(self, fault: Active, lab: Inside) -> None:
        for node, legs in fault.plan["legs"].items():
            for leg in legs if lab.is_running(node) else ():
                argv = ["tc", "qdisc", "delete", "dev", leg, "root"]
                lab.engine.node(node).run(argv, timeout=SECONDS, check=False)  # there may be none


def flows(place: Place, fault: Fault) -> list[Flow]:
    """What the fault concerns. Raises UsageError."""
    if fault.between:
        left, right = (_cards(place, fault, side) for side in sides(place, fault))
        there = Flow(left, right)
        return [there] if fault.one_way else [there, Flow(right, left)]
    own = _cards(place, fault, fault.nodes)
    return [Flow(own, ())] if fault.one_way else [Flow(own, ()), Flow((), own)]


def sides(place: Place, fault: Fault) -> list[list[str]]:
    """The two groups of nodes of `between`, none without it. Raises UsageError."""
    if not fault.between:
        return []
    found = [
        [place.lab.node(name.strip()).name for name in side.split(",") if name.strip()]
        for side in fault.between.split("/")
    ]
    if len(found) != 2 or not all(found) or set(found[0]) & set(found[1]):
        raise UsageError(
            Text("{between!r} does not name two groups of nodes.", between=fault.between),
            fix=place.command(f"inject {fault.kind} --between node1,node2/node3"),
        )
    return found


def _cards(place: Place, fault: Fault, nodes: Sequence[str]) -> tuple[str, ...]:
    """The hardware addresses of these nodes in the fault's networks. Raises UsageError."""
    return tuple(mac(node, leg.name) for node in nodes for leg in _legs(place, fault, node))


def _legs(place: Place, fault: Fault, node: str) -> list[Interface]:
    """A node's interfaces in the fault's networks. Raises UsageError when it has none there."""
    own = place.lab.node(node)
    for name in fault.networks:
        own.address(place.lab.network(name).name)
    return [leg for leg in own.interfaces if not fault.networks or leg.network in fault.networks]
