"""Chooses the values that a lab file omits: names, subnets, addresses and the roles of networks.

Existing labs depend on these choices. The same file must give the same values in every release, and appending
a node or a network must not change the values of earlier ones.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from ipaddress import IPv4Address, IPv4Network
from itertools import chain, count
from typing import Any, TypeVar

from labctl.labfile.parser.form import AttachmentForm, ComposeForm, IpamForm, NetworkForm, ServiceForm
from labctl.labfile.sections import LabSections
from labctl.labfile.values import OPEN_ADDRESS, OPEN_SUBNET

F = TypeVar("F", bound=ComposeForm)

ALONE = "default"  # Compose's network for services that name none
JOINING = "cluster"  # the network that is added if no other has all nodes
# The preferred last byte of each address, as in the built-in lab. It is used if the subnet is large enough
# and the address is free.
VIPS = {"nfs": 250, "web": 210, "mariadb": 240, "web_exercise": 254}
TARGET = 100
FIRST_NODE, NEXT_NODE = 110, 10


def completed(form: F) -> F:
    """The form with all omitted values chosen. An address stays unset only if its subnet is full."""
    networks = dict(form.networks)
    # A service that names no network joins those that all other services share, or else Compose's default.
    named = {name: service for name, service in form.services.items() if service.networks}
    usual = _shared(named, networks) if named else []
    services = {name: _attached(service, usual or [ALONE]) for name, service in form.services.items()}
    if any(ALONE in service.networks for service in services.values()):
        networks.setdefault(ALONE, NetworkForm())
    shared = _shared(services, networks)
    if not shared and services:
        networks.setdefault(JOINING, NetworkForm(internal=True))
        services = {name: _joined(service) for name, service in services.items()}
        shared = [JOINING]
    networks = _with_subnets(networks)
    members = [name for name, service in services.items() if service.x_lab.role == "member"]
    lab = _with_roles(form.x_lab, form.name or "", members, shared, networks)
    addresses = _Addresses(networks, services, lab)
    vips = {
        name: addresses.chosen(getattr(lab.vips, name), next(iter(lab.cluster.links), ""), wanted)
        for name, wanted in VIPS.items()
    }
    target = addresses.chosen(lab.storage.address, lab.storage.network, TARGET)
    lab = _changed(lab, vips=_changed(lab.vips, **vips), storage=_changed(lab.storage, address=target))
    services = {
        name: _named(name, service, addresses, FIRST_NODE + NEXT_NODE * position)
        for position, (name, service) in enumerate(services.items())
    }
    return _changed(form, services=services, networks=networks, x_lab=lab)


M = TypeVar("M", bound=Any)


def _changed(model: M, **fields: object) -> M:
    changed: M = model.model_copy(update=fields)
    return changed


def _attached(service: ServiceForm, usual: list[str]) -> ServiceForm:
    nics = service.networks or {name: AttachmentForm() for name in usual}
    return _changed(service, networks=nics)


def _joined(service: ServiceForm) -> ServiceForm:
    return _changed(service, networks={JOINING: AttachmentForm(), **service.networks})


def _shared(services: Mapping[str, ServiceForm], networks: Mapping[str, NetworkForm]) -> list[str]:
    """The networks that every node is in, in the file's order."""
    return [name for name in networks if all(name in service.networks for service in services.values())]


def _with_subnets(networks: Mapping[str, NetworkForm]) -> dict[str, NetworkForm]:
    taken = [network.ipam.config[0].subnet for network in networks.values()]

    def free() -> IPv4Network:
        pool = (IPv4Network(f"10.{77 + at // 256}.{at % 256}.0/24") for at in count(1))
        found = next(subnet for subnet in pool if not any(subnet.overlaps(other) for other in taken))
        taken.append(found)
        return found

    def with_subnet(network: NetworkForm) -> NetworkForm:
        config = network.ipam.config[0]
        if config.subnet != OPEN_SUBNET:
            return network
        return _changed(network, ipam=IpamForm.model_construct(config=(_changed(config, subnet=free()),)))

    return {name: with_subnet(network) for name, network in networks.items()}


def _with_roles(
    lab: LabSections, project: str, nodes: list[str], shared: list[str], networks: Mapping[str, NetworkForm]
) -> LabSections:
    """Choose the networks' roles, the time server and the cluster name. project: Compose's project name."""
    external = [name for name in shared if not networks[name].internal]
    internal = [name for name in shared if networks[name].internal]
    links = lab.cluster.links or tuple((internal or shared)[:1])
    first_link = links[0] if links else ""
    default_fencing = external[0] if external else first_link
    default_storage = shared[-1] if shared else first_link
    default_time_server = nodes[-1] if nodes else ""
    default_name = re.sub(r"[^A-Za-z0-9_-]", "_", project)[:32] or "ha_cluster_lab"
    return _changed(
        lab,
        cluster=_changed(lab.cluster, links=links, name=lab.cluster.name or default_name),
        fencing=_changed(lab.fencing, network=lab.fencing.network or default_fencing),
        storage=_changed(lab.storage, network=lab.storage.network or default_storage),
        time=_changed(lab.time, server=lab.time.server or default_time_server),
    )


def _named(name: str, service: ServiceForm, addresses: _Addresses, wanted: int) -> ServiceForm:
    """Return the service with its hostname, and with a name and an address for each interface."""
    names = _interfaces(service)
    nics = {
        network: _changed(
            nic,
            interface_name=nic.interface_name or next(names),
            ipv4_address=addresses.chosen(nic.ipv4_address, network, wanted),
        )
        for network, nic in service.networks.items()
    }
    return _changed(service, hostname=service.hostname or f"{name}.{service.domainname}", networks=nics)


def _interfaces(service: ServiceForm) -> Iterator[str]:
    taken = {nic.interface_name for nic in service.networks.values()}
    return (name for name in (f"eth{number}" for number in count()) if name not in taken)


class _Addresses:
    """Allocates addresses in the lab's networks, avoiding those that the file assigns."""

    def __init__(
        self, networks: Mapping[str, NetworkForm], services: Mapping[str, ServiceForm], lab: LabSections
    ) -> None:
        self._subnets = {name: network.ipam.config[0].subnet for name, network in networks.items()}
        nics = [nic.ipv4_address for service in services.values() for nic in service.networks.values()]
        bridges = [network.ipam.config[0].gateway for network in networks.values()]
        firsts = [subnet[1] for subnet in self._subnets.values()]
        self._taken = {*nics, *bridges, *firsts, lab.storage.address, *(address for _, address in lab.vips)}

    def chosen(self, given: IPv4Address, network: str, last: int) -> IPv4Address:
        """Return the given address if the file sets it, or else allocate a free one in this network.

        last: the preferred last byte. Returns OPEN_ADDRESS if the network is full or undefined.
        """
        subnet = self._subnets.get(network)
        if given != OPEN_ADDRESS or subnet is None:
            return given
        usual = [subnet[last]] if last < subnet.num_addresses - 1 else []
        found = next(
            (address for address in chain(usual, subnet.hosts()) if address not in self._taken), OPEN_ADDRESS
        )
        self._taken.add(found)
        return found
