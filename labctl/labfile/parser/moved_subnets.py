"""Drops inherited addresses that an override has invalidated by changing a subnet.

labctl.labfile.parser.complete then assigns new ones.
"""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Address, IPv4Network

from labctl.base.yamlfile.edit import at, keys, put
from labctl.base.yamlfile.tree import Item


def without_stale_addresses(root: Item) -> Item:
    """Return the merged lab files without the addresses that an override has left outside their subnet.

    New addresses are allocated later. If one file defines both the address and the subnet, the address stays
    and is reported as an error.
    """
    subnets = {name: _subnet(root, name) for name in keys(root, "networks")}
    # selectors: the values that choose the address's network, such as x-lab.storage.network.
    for path, network, selectors in list(_address_paths(root)):
        address, subnet = at(root, *path), subnets.get(network)
        if address is None or subnet is None or subnet.value is None:  # the files do not set both
            continue
        deciding_files = {subnet.where.file, *(item.where.file for item in selectors)}
        involves_other_file = deciding_files != {address.where.file}
        if involves_other_file and _is_outside(address, subnet):
            root = put(root, path, None)  # removes the key
    return root


def _address_paths(root: Item) -> Iterator[tuple[tuple[str, ...], str, list[Item]]]:
    """Yield each address's key path, its network, and the YAML values that select that network.

    Those values are the first cluster link for a floating address, storage.network for the iSCSI target, and
    none for a node's interface, whose key names the network.
    """
    for service in keys(root, "services"):
        for network in keys(root, "services", service, "networks"):
            yield ("services", service, "networks", network, "ipv4_address"), network, []
    links = at(root, "x-lab", "cluster", "links")
    if links is not None and isinstance(links.value, tuple) and links.value:
        for vip in keys(root, "x-lab", "vips"):
            yield ("x-lab", "vips", vip), str(links.value[0].value), [links.value[0]]
    storage = at(root, "x-lab", "storage", "network")
    if storage is not None:
        yield ("x-lab", "storage", "address"), str(storage.value), [storage]


def _subnet(root: Item, network: str) -> Item | None:
    config = at(root, "networks", network, "ipam", "config")
    if config is None or not isinstance(config.value, tuple) or not config.value:
        return None
    return at(config.value[0], "subnet")


def _is_outside(address: Item, subnet: Item) -> bool:
    try:
        return IPv4Address(str(address.value)) not in IPv4Network(str(subnet.value))
    except ValueError:  # an error, which is reported later
        return False
