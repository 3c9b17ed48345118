"""Faults of a node's operating system: full-disk, stall-disk, clock."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from labctl.base.errors import ActionFailed
from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.bubble.faults import amount
from labctl.bubble.faults.base import DaemonAccess, FaultType, LabConnection, ServiceDuty, Unsupported
from labctl.bubble.faults.record import ActiveFault, Fault

if TYPE_CHECKING:
    from labctl.labfile.model import NodeSpec

SECONDS = 60.0
FILE = "/var/labctl-full"
# Fills the disk with unwritten blocks, which use no space on the host (fallocate(1)). The sync frees the
# blocks of deleted files and the reservations for pending writes, which would otherwise make room later.
FILL = """\
touch "$1" && sync --file-system "$1" || exit
at=0
for step in 1073741824 16777216 262144 4096; do
    while fallocate -o $at -l $step "$1" 2>/dev/null; do at=$((at + step)); done
done
sync --file-system "$1"
"""
# When journald archives its file, it cuts off the unused part (systemd 252, managed_journal_file_truncate()).
# rsyslog's errors about the full disk can cause that within a minute. This script takes the freed blocks.
# It ends if the file "$1" is deleted, and with --keep-size, fallocate does not create that file again.
TAKE_JOURNALS_BLOCKS = """\
exec <"/var/log/journal/$(cat /etc/machine-id)/system.journal" || exit
blocks() { stat --dereference --format=%b /dev/stdin; }
before=$(blocks)
while [ -e "$1" ] && [ "$(blocks)" -ge "$before" ]; do sleep 0.5; done
sync --file-system "$1" &&
    fallocate --keep-size -o "$(stat --format=%s "$1")" -l $(((before - $(blocks)) * 512)) "$1"
"""
# `why` would quote this unit's messages and its failure as if they were the node's.
IN_BACKGROUND = (
    "systemd-run", "--quiet", "--description=labctl full-disk", "--property=StandardError=null",
    "--property=SuccessExitStatus=1 2",
)  # fmt: skip
FREE = 'rm -f "$0" && sync --file-system /var'


class LocalDiskFault(FaultType):
    """A fault that needs nodes with disks of their own."""

    def unsupported(self, connection: LabConnection, nodes: Sequence[NodeSpec]) -> Unsupported | None:
        """Return why the fault is impossible if any node lacks a disk of its own, or else None."""
        lacking = [node.name for node in nodes if not connection.engine.has_disk(node.name)]
        if not lacking:
            return None
        return Unsupported(
            Text("the files of {nodes} are on the host's file system", nodes=", ".join(lacking)),
            Text("create the lab again, without `{line}` in its lab file", line="disk: host"),
        )


class FullDisk(LocalDiskFault):
    name = "full-disk"
    description = Text("Fill the node's local disk.")
    example = "full-disk node2"
    title = Text("{who} has a full disk")
    duty = ServiceDuty.MAY_RESTART
    fails = ("disk.room",)
    drill_target = "node"

    def plan(self, connection: LabConnection, fault: Fault) -> Mapping[str, Any]:  # noqa: ARG002
        return {"machines": list(fault.nodes)}

    def survives_lab_restart(self, fault: ActiveFault) -> bool:
        return bool(fault.plan["machines"])

    def inject(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        for name in fault.plan["machines"]:
            node = lab.engine.node(name)
            node.run(["sh", "-s", "--", FILE], stdin=FILL, timeout=SECONDS)
            node.run([*IN_BACKGROUND, "sh", "-c", TAKE_JOURNALS_BLOCKS, "sh", FILE], timeout=SECONDS)

    def heal(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        """Delete the file that fills each node's disk. Raises ActionFailed for a stopped node."""
        for name in fault.plan["machines"]:  # the nodes whose disks inject() has filled
            if lab.is_running(name):
                lab.engine.node(name).run(["sh", "-c", FREE, FILE], timeout=SECONDS)
            elif lab.engine.observe_power([name]):  # otherwise it was removed, together with its disk
                raise ActionFailed(
                    Text("The disk of {node} cannot be freed until the node is running.", node=name),
                    code="fault.node_not_running",
                )


class StallDisk(LocalDiskFault):
    name = "stall-disk"
    description = Text("Stall the node's local disk, so that fsync hangs.")
    example = "stall-disk node2"
    title = Text("{who} has a stalled disk")
    duty = ServiceDuty.MAY_RESTART
    cleared_by_reboot = True
    blocks_commands = True
    fails = ("node.running", "daemons", "pcs.reach")
    drill_target = "node"

    def effect_on_host(self, connection: LabConnection, fault: Fault) -> str:
        """The kernel's freezer cannot stop a container's process that waits for a frozen file system."""
        if all(connection.lab.node(name).runtime.own_kernel for name in fault.nodes):
            return ""
        return Text(
            "The host cannot sleep while the disk is stalled. Before you suspend it, run: {command}",
            command=connection.command("heal"),
        )

    def inject(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        in_parallel(lambda name: lab.engine.set_disk_stalled(name, stalled=True), fault.fault.nodes)

    def heal(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        for name in fault.fault.nodes:
            lab.engine.set_disk_stalled(name, stalled=False)


class Clock(FaultType):
    name = "clock"
    description = Text("Shift the node's clock.")
    example = "clock node2 --amount +5m"
    title = Text("{who} has a wrong clock")
    duty = ServiceDuty.MAY_STOP
    cleared_by_reboot = True
    fails = ("time.agree",)
    options = frozenset({"nodes", "amount"})

    def unsupported(self, connection: LabConnection, nodes: Sequence[NodeSpec]) -> Unsupported | None:
        if all(node.runtime.own_kernel for node in nodes):
            return None
        return connection.needs_vm(Text("containers share the host's clock"))

    def plan(self, connection: LabConnection, fault: Fault) -> Mapping[str, Any]:  # noqa: ARG002
        return {"step": amount.shift(fault.amount or "+5m")}

    def inject(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        """Stop chrony first, or it would correct the clock."""
        for name in fault.fault.nodes:
            node = lab.engine.node(name)
            node.run(["systemctl", "stop", "chronyd.service"], timeout=SECONDS)
            node.run(["date", "--set", f"@{time.time() + fault.plan['step']:.3f}"], timeout=SECONDS)

    def heal(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        for name in fault.fault.nodes:
            if lab.is_running(name):  # a booting node gets the host's time
                node = lab.engine.node(name)
                node.run(["date", "--set", f"@{time.time():.3f}"], timeout=SECONDS)
                node.run(["systemctl", "start", "chronyd.service"], timeout=SECONDS)
