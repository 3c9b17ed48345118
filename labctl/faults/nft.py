"""The rules that break links, in the lab's own network: a table for each fault, so that it goes in one step.

Frames are told apart by the hardware address of a machine's card, which stays when the machine starts again
(labctl.engine.container.mac). Only what goes to all machines of a network needs the port of the bridge, which
does not stay: the rules note it from the frames that arrive there (nft(8), set statement).

A kernel without the bridge family (WSL2) gets the same rules in the netdev family, on the bridges' ports.
"""

from __future__ import annotations

import functools
import json
from collections.abc import Sequence
from dataclasses import dataclass

from labctl.errors import HostLacks
from labctl.run import run
from labctl.text import Text

SECONDS = 15.0
MULTICAST = "ether daddr & 01:00:00:00:00:00 == 01:00:00:00:00:00"  # broadcast and multicast, IEEE 802
DROP = "drop"
NETDEV_HOOKS = {"prerouting": "ingress", "forward": "egress", "postrouting": "egress"}


@dataclass(frozen=True)
class Flow:
    """What goes from some cards to others, by their hardware addresses; none: whoever is not named."""

    senders: tuple[str, ...]
    receivers: tuple[str, ...]


@functools.cache
def link_family() -> str:
    """The family of the rules for links: bridge, or netdev if the kernel lacks CONFIG_NF_TABLES_BRIDGE."""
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
    """Raises HostLacks when the kernel does not take one of the rules; none is in force then."""
    done = run(["nft", "-f", "-"], stdin=ruleset, timeout=SECONDS, check=False)
    if not done.ok:
        raise HostLacks(
            Text("The kernel does not accept the rules of nft that this takes."), details=done.describe()
        )


def remove(family: str, name: str) -> None:
    """Remove a fault's table. No error when there is none."""
    run(["nft", "-f", "-"], stdin=_deletion(family, name), timeout=SECONDS)


def _deletion(family: str, name: str) -> str:
    table = f"table {family} {_table(name)}"
    return f"add {table}\ndelete {table}\n"


def closed_ports(name: str, ports: Sequence[int]) -> str:
    """Nothing that is sent to these UDP ports of the lab's bridges arrives."""
    rule = f"udp dport {{ {', '.join(map(str, ports))} }} drop"
    return f"table inet {_table(name)} {{\n{_hook('input', [rule])}}}\n"


def links(name: str, flows: Sequence[Flow], action: str = DROP, devices: Sequence[str] = ()) -> str:
    """action: what happens to the frames of each flow; a statement, or several, of nft(8).

    devices: the ports, for the netdev family; none for the bridge family.
    """
    parts: list[str] = []
    learn: list[str] = []
    dropped: list[str] = []  # what is not to reach the bridge at all, once its port is noted
    hooks: dict[str, list[str]] = {"prerouting": learn, "forward": [], "postrouting": []}
    for number, flow in enumerate(flows):
        own, ports = f"flow{number}", f"ports{number}"
        parts.append(f"chain {own} {{\n{action}\n}}\n")
        sent = f"ether saddr {_set(flow.senders)} " if flow.senders else ""
        if not flow.receivers:
            dropped.append(f"{sent}jump {own}")
            continue
        parts.append(f"set {ports} {{\ntype iface_index\nsize 4096\nflags dynamic\n}}\n")
        learn.append(f"ether saddr {_set(flow.receivers)} add @{ports} {{ iif }}")
        # What the bridge itself sends passes the last hook alone.
        hook = hooks["forward" if flow.senders else "postrouting"]
        hook += [
            f"{sent}ether daddr {_set(flow.receivers)} jump {own}",
            f"{sent}{MULTICAST} oif @{ports} jump {own}",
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
