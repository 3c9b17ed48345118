"""Chooses a lab's storage driver from the request and the host's capabilities, with a reason."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from labctl.base.errors import HostLacks, UsageError
from labctl.base.run import succeeds
from labctl.base.text import Joined, Text
from labctl.host.needs import HostFinding
from labctl.nodes.storage.base import ASKED_FOR, LIO, NONE, USERSPACE, DriverChoice
from labctl.nodes.storage.lio_host import Lack


def choose(wanted: str, *, lio: str, userspace: str) -> DriverChoice:
    """Choose the storage driver of a lab of containers, without I/O.

    wanted: auto, lio, userspace or none.
    lio, userspace: why that driver cannot run; empty if it can.
    Raises HostLacks if a driver was requested by name and cannot run.
    """
    lacks = {LIO: lio, USERSPACE: userspace}
    if wanted == NONE:
        return DriverChoice(NONE, ASKED_FOR)
    if wanted in lacks:  # a driver is requested by name
        if lacks[wanted]:
            other_driver = USERSPACE if wanted == LIO else LIO
            alternative = NONE if lacks[other_driver] else other_driver
            raise HostLacks(
                Text(
                    "The storage driver {driver} cannot run on this host: {lack}.",
                    driver=wanted,
                    lack=lacks[wanted],
                ),
                fix=f"labctl up --storage {alternative}",
                code="storage.driver_unavailable",
            )
        return DriverChoice(wanted, ASKED_FOR)
    # "auto" takes the first driver that can run.
    can_run_userspace, can_run_lio = not userspace, not lio
    if can_run_userspace:
        return DriverChoice(
            USERSPACE, Text("the default driver, which needs no iSCSI support in the host kernel")
        )
    if can_run_lio:
        return DriverChoice(LIO, Text("the userspace driver is not available: {lack}", lack=userspace))
    return DriverChoice(
        NONE,
        Text(
            "neither storage driver can run on this host (lio: {lack}; userspace: {other})",
            lack=lio,
            other=userspace,
        ),
    )


def choose_for_vms(wanted: str, containers_lack: str = "") -> DriverChoice:
    """Choose the storage driver of a lab that has virtual machines.

    containers_lack: why the lab's container nodes, if it has any, cannot access shared disks.
    Raises UsageError if userspace is requested, and HostLacks if lio is but containers_lack is set.
    """
    if wanted == NONE:
        return DriverChoice(NONE, ASKED_FOR)
    if wanted == USERSPACE:
        raise UsageError(
            Text(
                "The userspace storage driver is only for containers; virtual machines use their own"
                " kernel's iSCSI support."
            ),
            fix="labctl up --mode vm --storage lio",
            code="storage.driver_unsupported",
        )
    if containers_lack and wanted == LIO:
        raise HostLacks(
            Text(
                "The container nodes of this lab cannot access the shared disks: {lack}.",
                lack=containers_lack,
            ),
            fix="labctl up --storage none",
            code="storage.driver_unavailable",
        )
    if containers_lack:  # with "auto", the lab then goes without shared disks
        return DriverChoice(
            NONE, Text("the container nodes cannot access shared disks: {lack}", lack=containers_lack)
        )
    return DriverChoice(LIO, Text("virtual machines use their own kernel's iSCSI target and initiator"))


def finding(lacks: Sequence[Lack]) -> HostFinding:
    """Return the finding of `labctl doctor` about the lio driver. It is optional: labs work without it.

    lacks: the driver's requirements that this host does not meet, each with its fix.
    """
    if not lacks:
        return HostFinding.of(
            "lio", ok=True, message=Text("the optional storage driver lio is available"), required=False
        )
    return HostFinding.of(
        "lio",
        ok=None,  # a warning
        message=Text(
            "the optional storage driver lio is not available: {lack}",
            lack=Joined("; ", [lack.what for lack in lacks]),
        ),
        mend=lacks[0].fix,
        required=False,
    )


def userspace_lacks(*, dev: Path = Path("/dev")) -> str:
    """Return the reason why the userspace driver cannot run on this host; "" if it can."""
    # The driver presents each disk as a FUSE file behind a loop device.
    for device, module in (("fuse", "fuse"), ("loop-control", "loop")):
        if not (dev / device).exists():
            succeeds(["modprobe", module], timeout=20)  # the module may be installed, but not loaded
            if not (dev / device).exists():
                return Text(
                    "{device} does not exist (run modprobe {module})", device=dev / device, module=module
                )
    return ""
