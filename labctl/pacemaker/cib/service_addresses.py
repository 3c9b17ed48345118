"""The IP addresses that a cluster manages, and the resources that must run on the same node."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from functools import lru_cache
from ipaddress import ip_address

from labctl.pacemaker.cib import constraints
from labctl.pacemaker.cib.configuration import read_configuration

ADDRESS_AGENTS = frozenset({"IPaddr", "IPaddr2"})


@dataclass(frozen=True)
class ManagedAddress:
    """companions: the primitives of its group, itself included, and of what is always colocated with that.

    names: the ids of these primitives, and of their groups and clones.
    """

    resource: str
    ip: str
    companions: frozenset[str]
    names: frozenset[str]


@lru_cache(maxsize=4)
def parse_addresses(text: str) -> tuple[ManagedAddress, ...]:
    """From a CIB's configuration section. An address that differs by node or time is left out."""
    cib = read_configuration(text) if "IPaddr" in text else None
    if cib is None:
        return ()
    outermost_of = {name: cib.lineage(resource)[-1] for name, resource in cib.resources().items()}
    colocations = [
        {outermost_of[name] for name in (*link.dependents, *link.primaries) if name in outermost_of}
        for link in constraints.links(cib)
        if link.kind == "with" and link.is_needed
    ]
    addresses = []
    for primitive in cib.primitives():
        if cib.agent(primitive).type in ADDRESS_AGENTS and (ip := _ip(cib.parameters(primitive))):
            outermost = cib.lineage(primitive)[-1]
            together = {outermost}.union(*(tied for tied in colocations if outermost in tied))
            companions = frozenset(name for resource in together for name in cib.members(resource))
            names = frozenset(name for name, resource in outermost_of.items() if resource in together)
            addresses.append(ManagedAddress(primitive.get("id", ""), ip, companions, names))
    return tuple(addresses)


def _ip(parameters: Mapping[str, str]) -> str:
    """The address in its shortest spelling; "" if the parameter is something else, such as a host name."""
    try:
        return str(ip_address(parameters.get("ip", "")))
    except ValueError:
        return ""
