"""Keeps network faults from missing the iSCSI sessions of the lio driver.

The host logs in for the containers, so that traffic bypasses the lab's network.
"""

from __future__ import annotations

from labctl.base.errors import HostLacks
from labctl.base.text import Text
from labctl.bubble.faults.base import LabConnection
from labctl.bubble.faults.record import Fault
from labctl.nodes.storage.base import LIO, USERSPACE


def are_used(connection: LabConnection) -> bool:
    return connection.lab.storage.driver == LIO and not connection.lab.has_vms


def are_missed(connection: LabConnection, fault: Fault) -> bool:
    """Whether the fault would affect a session on a server. A split between nodes leaves them alone."""
    lab = connection.lab
    covers_storage = not fault.networks or lab.storage.network in fault.networks
    return are_used(connection) and covers_storage and any(lab.node(name).is_member for name in fault.nodes)


def require_unaffected(connection: LabConnection, fault: Fault) -> None:
    """Raise HostLacks if the fault would miss a session."""
    if not are_missed(connection, fault):
        return
    lab = connection.lab
    other_lab = f"labctl up --lab {connection.paths.lab}-{USERSPACE} --storage {USERSPACE}"
    networks = [interface.network for interface in lab.node(fault.nodes[0]).interfaces]
    options = " ".join(f"--network {name}" for name in networks if name != lab.storage.network)
    without_storage = connection.command(f"inject {fault.kind} {' '.join(fault.nodes)} {options}")
    raise HostLacks(
        Text(
            "Fault {kind} cannot affect the shared disks: the lio driver bypasses the network {network}.",
            kind=fault.kind,
            network=lab.storage.network,
        ),
        fix=Text(
            "leave that network out: {without_storage}; or use another lab: {other_lab}",
            without_storage=without_storage,
            other_lab=other_lab,
        )
        if options
        else other_lab,
        code="fault.unsupported",
    )


def warning(connection: LabConnection, fault: Fault) -> str:
    """Return a note if the fault misses a session; otherwise ""."""
    if not are_missed(connection, fault):
        return ""
    return Text("The shared disks are not affected, because the lio driver bypasses the lab's network.")
