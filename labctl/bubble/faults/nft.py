"""nftables rules for network faults. Each fault has its own table, so it can be removed atomically.

Frames are matched by bridge port, as in a switch, so their addresses do not matter. A kernel without the
bridge family (WSL2) gets the same rules in the netdev family, on the ports.
"""

from __future__ import annotations

import functools
import json
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from labctl.base.errors import HostLacks
from labctl.base.run import run
from labctl.base.text import Text

SECONDS = 15.0
DROP = "drop"
NETDEV_HOOKS = {"prerouting": "ingress", "postrouting": "egress"}


class PortGroup(NamedTuple):
    """One end of a flow. An empty group stands for everything.

    ports: the indexes of bridge ports.  addresses: the MAC addresses of machines that have no port yet,
    because the kernel answers for a container as soon as its port exists.
    """

    ports: tuple[int, ...] = ()
    addresses: tuple[str, ...] = ()


class PortFlow(NamedTuple):
    senders: PortGroup
    receivers: PortGroup


@functools.cache
def link_family() -> str:
    """Return bridge, or netdev if the kernel lacks CONFIG_NF_TABLES_BRIDGE."""
    trial = f"table bridge {_table('trial')} {{\n{_hook('forward', [])}}}\n"
    accepted = run(["nft", "--check", "-f", "-"], stdin=trial, timeout=SECONDS, check=False).ok
    return "bridge" if accepted else "netdev"


def break_links(name: str, flows: Sequence[PortFlow], action: str) -> None:
    """Install or replace a fault's rules in one step. Raises HostLacks."""
    family = link_family()
    devices = _bridge_ports() if family == "netdev" else None
    put(_deletion(family, name) + links(name, flows, action, devices))


def _bridge_ports() -> list[str]:
    listed = json.loads(run(["ip", "-json", "link", "show"], timeout=SECONDS).stdout)
    return [link["ifname"] for link in listed if "master" in link]


def put(ruleset: str) -> None:
    """Load a ruleset atomically. Raises HostLacks if the kernel rejects any rule."""
    done = run(["nft", "-f", "-"], stdin=ruleset, timeout=SECONDS, check=False)
    if not done.ok:
        raise HostLacks(
            Text("The kernel rejected the nftables rules for this fault."),
            details=done.describe(),
            code="fault.unsupported",
        )


def remove(family: str, name: str) -> None:
    """Remove a fault's table, if it exists."""
    run(["nft", "-f", "-"], stdin=_deletion(family, name), timeout=SECONDS)


def _deletion(family: str, name: str) -> str:
    """Return commands that delete a fault's table. Adding it first avoids an error if it does not exist."""
    table = f"table {family} {_table(name)}"
    return f"add {table}\ndelete {table}\n"


def closed_ports(name: str, ports: Sequence[int]) -> str:
    """Build a ruleset that drops all packets to these UDP ports of the lab's bridges."""
    rule = f"udp dport {{ {', '.join(map(str, ports))} }} drop"
    return f"table inet {_table(name)} {{\n{_hook('input', [rule])}}}\n"


def links(name: str, flows: Sequence[PortFlow], action: str, devices: Sequence[str] | None = None) -> str:
    """Return the nftables table, named after the fault `name`, that applies a network fault to these flows.

    action: the nft(8) statements to apply to each flow, e.g. "drop".
    devices: None to use nftables' bridge family. If the kernel lacks it, the bridge ports to which the
    netdev family attaches the same rules.
    """
    family = "bridge" if devices is None else "netdev"
    # Each flow (the traffic from some senders to some receivers) has a chain that the hooks jump to.
    chains = [f"chain flow{number} {{\n{action}\n}}\n" for number in range(len(flows))]
    can_attach_hooks = family == "bridge" or bool(devices)  # a netdev hook needs a device
    if can_attach_hooks:
        for hook, rules in _rules_by_hook(flows).items():
            if rules:
                chains.append(_hook(hook, rules, devices or ()))
    return f"table {family} {_table(name)} {{\n{''.join(chains)}}}\n"


def _rules_by_hook(flows: Sequence[PortFlow]) -> dict[str, list[str]]:
    """Return, by nftables hook, the rules that send the frames of a network fault to the chains flowNUMBER.

    A flow is the traffic from a group of senders to a group of receivers. A group is matched by bridge port
    or by MAC address; an empty one gives the expression "", which matches every frame.
    Without the bridge family, prerouting and postrouting become the netdev family's ingress and egress, which
    exist only on the ports that were there when the rules were loaded.
    """
    # netdev's egress hook does not know the incoming port (nf_hook_egress() in netfilter_netdev.h), so each
    # frame is marked with that port when it arrives.
    sender_ports = sorted({port for flow in flows for port in flow.senders.ports})
    prerouting = [f"iif {port} meta mark set {port}" for port in sender_ports]
    postrouting: list[str] = []
    for number, flow in enumerate(flows):
        for sender in _matches(flow.senders, "meta mark", "ether saddr"):
            for receiver in _matches(flow.receivers, "oif", "ether daddr"):
                rule = f"{sender} {receiver} jump flow{number}".strip()
                needs_outgoing_port = receiver.startswith("oif")  # which is not known yet in prerouting
                if not needs_outgoing_port:
                    prerouting.append(rule)
                # A rule that names a receiver goes into postrouting. So does one with the sender's address:
                # a new port has no netdev hooks yet, so its frames are matched as they leave the other ports.
                matches_sender_address = sender.startswith("ether")
                if receiver or matches_sender_address:
                    postrouting.append(rule)
    return {"prerouting": prerouting, "postrouting": postrouting}


def _matches(group: PortGroup, port_key: str, address_key: str) -> list[str]:
    """Return the alternative nft expressions that match a group. For an empty group, "" matches any frame."""
    expressions = []
    if group.ports:
        expressions.append(f"{port_key} {_set(group.ports)}")
    if group.addresses:
        expressions.append(f"{address_key} {_set(group.addresses)}")
    return expressions or [""]


def _hook(hook: str, rules: Sequence[str], devices: Sequence[str] = ()) -> str:
    """Build a base chain with these rules. With devices, it uses the equivalent hook of the netdev family."""
    attachment = hook
    if devices:
        quoted = [json.dumps(name) for name in devices]
        attachment = f"{NETDEV_HOOKS[hook]} devices = {_set(quoted)}"
    return "\n".join([f"chain {hook} {{", f"type filter hook {attachment} priority 0;", *rules, "}", ""])


def _set(elements: Iterable[object]) -> str:
    return f"{{ {', '.join(map(str, elements))} }}"


def _table(name: str) -> str:
    return f"labctl-{name}"
