"""Faults of a node's operating system: full-disk, clock."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from labctl.base.errors import ActionFailed
from labctl.base.text import Text
from labctl.bubble.faults import amount
from labctl.bubble.faults.base import DaemonAccess, FaultType, LabConnection, Unsupported
from labctl.bubble.faults.record import ActiveFault, Fault
from labctl.guest import scripts

if TYPE_CHECKING:
    from labctl.labfile.model import NodeSpec

SECONDS = 60.0
DIRECTORIES = ("/etc", "/home", "/opt", "/root", "/srv", "/usr/local", "/var")
FILE = "/var/labctl-full"
# Fills the disk of a VM with unwritten blocks, which use no space on the host (fallocate(1)).
FILL = """\
at=0
for step in 1073741824 16777216 262144 4096; do
    while fallocate -o $at -l $step "$1" 2>/dev/null; do at=$((at + step)); done
done
[ $at -gt 0 ]
"""


class FullDisk(FaultType):
    name = "full-disk"
    description = Text("Fill the node's local disk.")
    example = "full-disk node2"
    fails = ("disk.room",)
    drill_target = "node"

    def plan(self, connection: LabConnection, fault: Fault) -> Mapping[str, Any]:
        return {"machines": [name for name in fault.nodes if connection.lab.node(name).mode == "vm"]}

    def cleared_by_reboot(self, fault: ActiveFault) -> bool:
        return not fault.plan["machines"]

    def survives_lab_restart(self, fault: ActiveFault) -> bool:
        return bool(fault.plan["machines"])

    def inject(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        for name in fault.fault.nodes:
            if name in fault.plan["machines"]:
                program, given = FILL, [FILE]
            else:
                program, given = scripts.source("fill_disk.sh"), list(DIRECTORIES)
            lab.engine.node(name).run(["sh", "-s", "--", *given], stdin=program, timeout=SECONDS)

    def heal(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        for name in fault.fault.nodes:
            machine, is_on = name in fault.plan["machines"], lab.is_running(name)
            if is_on:
                program = f"rm -f {FILE}" if machine else scripts.source("free_disk.sh")
                lab.engine.node(name).run(["sh", "-s"], stdin=program, timeout=SECONDS)
            elif machine and name in lab.engine.observe():
                raise ActionFailed(
                    Text("The disk of {node} cannot be freed until the node is running.", node=name),
                    code="fault.node_not_running",
                )


class Clock(FaultType):
    name = "clock"
    description = Text("Shift the node's clock.")
    example = "clock node2 --amount +5m"
    fails = ("time.agree",)
    options = frozenset({"nodes", "amount"})

    def unsupported(self, connection: LabConnection, nodes: Sequence[NodeSpec]) -> Unsupported | None:
        if all(node.mode == "vm" for node in nodes):
            return None
        return connection.needs_vm(Text("containers share the host's clock"))

    def plan(self, connection: LabConnection, fault: Fault) -> Mapping[str, Any]:  # noqa: ARG002
        return {"step": amount.shift(fault.amount or "+5m")}

    def cleared_by_reboot(self, fault: ActiveFault) -> bool:  # noqa: ARG002
        return True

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
