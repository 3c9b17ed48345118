"""Faults of a whole machine: power-off, crash, freeze, bmc-gone."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from labctl.base.text import Text
from labctl.bubble.faults import nft
from labctl.bubble.faults.base import DaemonAccess, FaultType, LabConnection
from labctl.bubble.faults.record import ActiveFault, Fault
from labctl.nodes.engine.base import State


class PowerOff(FaultType):
    name = "power-off"
    description = Text("Cut the node's power and keep it off.")
    example = "power-off node2"

    def inject(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        self.resume(fault, lab)
        for node in fault.fault.nodes:
            lab.power.power_off(node)

    def resume(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        for node in fault.fault.nodes:
            lab.power.hold(node)

    def heal(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        for node in fault.fault.nodes:
            lab.power.release(node)
            lab.power.power_on(node)


class Crash(FaultType):
    name = "crash"
    description = Text("Crash the node; it then reboots.")
    example = "crash node2"
    lasts = False

    def inject(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        for node in fault.fault.nodes:
            lab.power.power_off(node)
            lab.power.power_on(node)

    def heal(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        for node in fault.fault.nodes:
            lab.power.power_on(node)


class Freeze(FaultType):
    name = "freeze"
    description = Text("Freeze the node; its power stays on.")
    example = "freeze node2"

    def cleared_by_reboot(self, fault: ActiveFault) -> bool:  # noqa: ARG002
        return True

    def inject(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        for node in fault.fault.nodes:
            lab.engine.freeze(node)

    def heal(self, fault: ActiveFault, lab: DaemonAccess) -> None:
        for node in fault.fault.nodes:
            machine = lab.engine.observe().get(node)
            if machine is not None and machine.state is State.FROZEN:  # it may have been fenced
                lab.engine.thaw(node)


class BmcGone(FaultType):
    name = "bmc-gone"
    description = Text("Make the node's BMC unreachable, so that fencing the node fails.")
    example = "bmc-gone node2"
    needs_running = False

    def plan(self, connection: LabConnection, fault: Fault) -> Mapping[str, Any]:
        return {"ports": [connection.lab.node(node).bmc_port for node in fault.nodes]}

    def inject(self, fault: ActiveFault, lab: DaemonAccess) -> None:  # noqa: ARG002
        nft.put(nft.closed_ports(fault.id, fault.plan["ports"]))

    def heal(self, fault: ActiveFault, lab: DaemonAccess) -> None:  # noqa: ARG002
        nft.remove("inet", fault.id)
