"""The bubble's network: its namespace, the bridges of the lab's networks, NAT and routing."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from ipaddress import ip_address, ip_interface
from pathlib import Path

from labctl.base import syscalls
from labctl.base.run import run
from labctl.bubble.settings import Bridge

MULTICAST = "224.0.0.0/4"
LOWEST_PRIORITY = "4294967295"  # the highest route metric, so that a bridge's route takes precedence


def enter_network_namespace(subnets: list[str]) -> None:
    """Enter a new network namespace, in which the lab's subnets are unreachable until their bridges exist.

    A packet for a node would otherwise follow the default route, and reach whoever has that address on the
    host's network.
    """
    syscalls.unshare(syscalls.CLONE_NEWNET)
    run(["ip", "link", "set", "lo", "up"], timeout=10)
    for subnet in subnets:
        run(["ip", "route", "add", "unreachable", subnet, "metric", LOWEST_PRIORITY], timeout=10)
    for name, value in {
        "net/ipv4/ip_forward": "1",
        # BMCs bind the bridge's address before the first node makes the bridge.
        "net/ipv4/ip_nonlocal_bind": "1",
    }.items():
        Path("/proc/sys", name).write_text(value)


def make_bridge(bridge: Bridge) -> None:
    """Create a bridge with a fixed MAC address and without STP, which would block a new port for 30 s.

    By default a bridge takes the MAC address of one of its ports. If that node lost power, the other nodes
    could not reach its BMC until their ARP entries expired (arp(7)).
    """
    argv = ["ip", "link", "add", bridge.name, "address", bridge.mac, "type", "bridge", "stp_state", "0"]
    run(argv, timeout=10)
    run(["ip", "address", "add", bridge.address, "dev", bridge.name], timeout=10)
    # An MTU that is set after the bridge's creation no longer follows its ports (br_change_mtu()).
    mtu = ["mtu", str(bridge.mtu)] if bridge.mtu else []
    run(["ip", "link", "set", bridge.name, *mtu, "up"], timeout=10)
    # `shared` means that containers use the bridge, so podman's netavark manages its ports.
    if bridge.shared:
        # netavark removes a bridge with its last port, so add a port that stays. It is named after the MAC
        # address, because shortened network names may collide.
        last_mac_bytes = bridge.mac[9:].replace(":", "")
        port = f"keep-{last_mac_bytes}"
        run(["ip", "link", "add", port, "type", "veth", "peer", "name", f"{port}-p"], timeout=10)
        run(["ip", "link", "set", port, "master", bridge.name, "up"], timeout=10)


def enable_nat(bridges: Iterable[Bridge]) -> None:
    """Enable outbound NAT for the networks that are not internal."""
    rules = ruleset(bridge.address for bridge in bridges if bridge.outside)
    if rules:
        run(["nft", "-f", "-"], stdin=rules, timeout=10)


def isolate_internal_networks(bridges: Sequence[Bridge], addresses: Mapping[str, Sequence[str]]) -> None:
    """Allow routing into an internal network only from the nodes that are not attached to it.

    An attached node that loses its address there, e.g. when NetworkManager sees no carrier, would otherwise
    still reach the network through its default route.
    addresses: the IP addresses of each node. A network is internal unless its bridge has `outside` set.
    """
    external_bridges = [bridge.name for bridge in bridges if bridge.outside]
    rules = []
    for internal in (bridge for bridge in bridges if not bridge.outside):
        subnet = ip_interface(internal.address).network
        for node_addresses in addresses.values():
            is_attached = any(ip_address(address) in subnet for address in node_addresses)
            if not is_attached:
                rules.append(f'oifname "{internal.name}" ip saddr {{ {", ".join(node_addresses)} }} accept')
        # Everything else that is routed here from the other, external networks is dropped.
        rules += [f'iifname "{name}" oifname "{internal.name}" drop' for name in external_bridges]
    if external_bridges and rules:
        chain = "\n".join(["type filter hook forward priority 0;", *rules])
        run(["nft", "-f", "-"], stdin=f"table ip labctl {{\nchain routed {{\n{chain}\n}}\n}}\n", timeout=10)


def ruleset(addresses: Iterable[str]) -> str:
    """Return the nftables ruleset that masquerades packets leaving the networks of these bridge addresses.

    It covers all nodes, because netavark is configured to create no rules (labctl.lab.bubble).
    """
    networks = [str(ip_interface(address).network) for address in addresses]
    rules = [
        f"ip saddr {network} ip daddr != {{ {network}, {MULTICAST} }} masquerade" for network in networks
    ]
    if not rules:
        return ""
    chain = "\n".join(["type nat hook postrouting priority 100;", *rules])
    return f"table ip labctl {{\nchain out {{\n{chain}\n}}\n}}\n"
