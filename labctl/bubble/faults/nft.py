"""nftables rules for network faults. Each fault has its own table, so it can be removed atomically.

Frames are matched by MAC address, which survives a restart of the machine (see container.mac()).
Broadcast and multicast frames must be matched by bridge port, which changes on restart, so the rules learn
the ports from incoming frames (nft(8), set statement).

A kernel without the bridge family (WSL2) gets the same rules in the netdev family, on the bridge ports.
"""

from __future__ import annotations

import functools
import json
from collections.abc import Sequence
from dataclasses import dataclass

from labctl.base.errors import HostLacks
from labctl.base.run import run
from labctl.base.text import Text

SECONDS = 15.0
MULTICAST = "ether daddr & 01:00:00:00:00:00 == 01:00:00:00:00:00"  # broadcast and multicast, IEEE 802
DROP = "drop"
NETDEV_HOOKS = {"prerouting": "ingress", "forward": "egress", "postrouting": "egress"}


@dataclass(frozen=True)
class Flow:
    """Traffic between two sets of MAC addresses. An empty set matches every address."""

    senders: tuple[str, ...]
    receivers: tuple[str, ...]


@functools.cache
def link_family() -> str:
    """Return bridge, or netdev if the kernel lacks CONFIG_NF_TABLES_BRIDGE."""
    trial = f"table bridge {_table('trial')} {{\n{_hook('forward', [])}}}\n"
    accepted = run(["nft", "--check", "-f", "-"], stdin=trial, timeout=SECONDS, check=False).ok
    return "bridge" if accepted else "netdev"


def break_links(name: str, flows: Sequence[Flow], action: str) -> None:
    """Install or replace a fault's rules in one step. Raises HostLacks."""
    family = link_family()
    put(_deletion(family, name) + links(name, flows, action, _ports() if family == "netdev" else ()))


def _ports() -> list[str]:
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
    table = f"table {family} {_table(name)}"
    return f"add {table}\ndelete {table}\n"


def closed_ports(name: str, ports: Sequence[int]) -> str:
    """Build a ruleset that drops all packets to these UDP ports of the lab's bridges."""
    rule = f"udp dport {{ {', '.join(map(str, ports))} }} drop"
    return f"table inet {_table(name)} {{\n{_hook('input', [rule])}}}\n"


def links(name: str, flows: Sequence[Flow], action: str = DROP, devices: Sequence[str] = ()) -> str:
    """Build the ruleset of a network fault.

    action: the nft(8) statements to apply to each flow.
    devices: the bridge ports for the netdev family; empty for the bridge family.
    """
    parts: list[str] = []
    learn: list[str] = []
    dropped: list[str] = []  # applied on ingress, after the port has been learned
    hooks: dict[str, list[str]] = {"prerouting": learn, "forward": [], "postrouting": []}
    for number, flow in enumerate(flows):
        chain, ports = f"flow{number}", f"ports{number}"
        parts.append(f"chain {chain} {{\n{action}\n}}\n")
        sent = f"ether saddr {_set(flow.senders)} " if flow.senders else ""
        if not flow.receivers:
            dropped.append(f"{sent}jump {chain}")
            continue
        parts.append(f"set {ports} {{\ntype iface_index\nsize 4096\nflags dynamic\n}}\n")
        learn.append(f"ether saddr {_set(flow.receivers)} add @{ports} {{ iif }}")
        # Frames sent by the bridge itself only pass postrouting.
        hook = hooks["forward" if flow.senders else "postrouting"]
        hook += [
            f"{sent}ether daddr {_set(flow.receivers)} jump {chain}",
            f"{sent}{MULTICAST} oif @{ports} jump {chain}",
        ]
    learn += dropped
    parts += [_hook(hook, rules, devices) for hook, rules in hooks.items() if rules]
    return f"table {'netdev' if devices else 'bridge'} {_table(name)} {{\n{''.join(parts)}}}\n"


def _hook(hook: str, rules: Sequence[str], devices: Sequence[str] = ()) -> str:
    where = (
        f"{NETDEV_HOOKS[hook]} devices = {_set([json.dumps(name) for name in devices])}" if devices else hook
    )
    return "\n".join([f"chain {hook} {{", f"type filter hook {where} priority 0;", *rules, "}", ""])


def _set(words: Sequence[str]) -> str:
    return f"{{ {', '.join(words)} }}"


def _table(name: str) -> str:
    return f"labctl-{name}"
