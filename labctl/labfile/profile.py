"""What a node's runtime can do, and which services labctl sets up on it (docs/adr/0091-node-profiles.md).

Code asks a node for the property that it needs, instead of comparing its mode or reading the lab's family.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from enum import StrEnum
from typing import Final, Literal


@dataclass(frozen=True)
class Runtime:
    """The properties of the technology that runs a node.

    engine: the program that creates and powers the node.
    transport: how a user's commands reach it.
    own_kernel: it has its own clock, modules and block devices.
    boots_slowly: its boot takes so long that its peers have noticed its absence.
    memory_snapshots: a snapshot includes its memory, so a restore does not reboot it.
    """

    engine: Literal["podman", "libvirt"]
    transport: Literal["podman", "ssh"]
    own_kernel: bool
    boots_slowly: bool
    memory_snapshots: bool


# By the value of x-lab.mode.
RUNTIMES: Final[Mapping[str, Runtime]] = {
    "container": Runtime("podman", "podman", own_kernel=False, boots_slowly=False, memory_snapshots=False),
    "vm": Runtime("libvirt", "ssh", own_kernel=True, boots_slowly=True, memory_snapshots=True),
}


class Service(StrEnum):
    """Something that labctl can set up on a node, because its image has the software."""

    CLUSTER = "cluster"
    PCSD = "pcsd"
    ISCSI = "iscsi"
    TIME = "time"


# The packages that each service needs. All families use these names.
_PACKAGES: Final = {
    Service.CLUSTER: ("corosync", "pacemaker"),
    Service.PCSD: ("pcs", "corosync", "pacemaker"),
    Service.ISCSI: (),
    Service.TIME: ("chrony",),
}


def services_after(packages: Collection[str]) -> frozenset[Service]:
    """Return the services of a family's image, once the -NAME entries among these packages are removed."""
    removed = {name.removeprefix("-") for name in packages if name.startswith("-")}
    return frozenset(service for service, needed in _PACKAGES.items() if removed.isdisjoint(needed))
