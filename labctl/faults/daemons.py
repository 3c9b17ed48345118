"""Faults of one program in a node: kill-daemon, hang-daemon."""

from __future__ import annotations

import signal
from collections.abc import Mapping
from typing import Any

from labctl.engine.base import Node
from labctl.errors import UsageError
from labctl.faults.kind import Inside, Kind, Place
from labctl.faults.record import Active, Fault
from labctl.guest import scripts
from labctl.run import Result
from labctl.text import Text

SECONDS = 15.0
START_SECONDS = 90.0
# pacemakerd starts the others (https://clusterlabs.org/projects/pacemaker/doc/).
DAEMONS = (
    "corosync", "pacemakerd", "pacemaker-based", "pacemaker-fenced", "pacemaker-execd", "pacemaker-attrd",
    "pacemaker-schedulerd", "pacemaker-controld",
)  # fmt: skip


class KillDaemon(Kind):
    name = "kill-daemon"
    about = Text("A program on the node is killed (SIGKILL).")
    example = "kill-daemon node2 --daemon corosync"
    takes = frozenset({"nodes", "daemon"})

    def plan(self, place: Place, fault: Fault) -> Mapping[str, Any]:
        """The units to start again: the daemon's, and those that systemd stops with it."""
        if not fault.daemon:
            raise UsageError(
                Text("{kind} needs the name of a daemon.", kind=self.name),
                details=Text(
                    "Any program on the node can be named, for example: {names}",
                    names=", ".join((*DAEMONS, "pcsd")),
                ),
                fix=place.command(f"inject {self.example}"),
            )
        units = {}
        for name in fault.nodes:
            node = place.engine.node(name)
            found = _signal(node, 0, fault.daemon)
            if not found.ok:
                raise UsageError(
                    Text("{daemon} is not running on {node}.", daemon=fault.daemon, node=name),
                    fix=f"labctl exec {name} --lab {place.paths.lab} -- ps -e",
                )
            own = [unit for unit in found.stdout.split() if unit != "-"]
            units[name] = [*_need(node, own), *own]
        return {"units": units}

    def clashes(self, fault: Fault, other: Fault) -> bool:
        return super().clashes(fault, other) and fault.daemon == other.daemon

    def ends_with_boot(self, fault: Active) -> bool:  # noqa: ARG002
        return True

    def inject(self, fault: Active, lab: Inside) -> None:
        for name in fault.fault.nodes:
            _signal(lab.engine.node(name), signal.SIGKILL, fault.fault.daemon)

    def heal(self, fault: Active, lab: Inside) -> None:
        for name, units in fault.plan["units"].items():
            if units and lab.is_running(name):
                lab.engine.node(name).run(["systemctl", "start", *units], timeout=START_SECONDS)


class HangDaemon(KillDaemon):
    name = "hang-daemon"
    about = Text("A program on the node hangs (SIGSTOP).")
    example = "hang-daemon node2 --daemon corosync"

    def inject(self, fault: Active, lab: Inside) -> None:
        for name in fault.fault.nodes:
            _signal(lab.engine.node(name), signal.SIGSTOP, fault.fault.daemon)

    def heal(self, fault: Active, lab: Inside) -> None:
        for name in fault.fault.nodes:
            if lab.is_running(name):
                _signal(lab.engine.node(name), signal.SIGCONT, fault.fault.daemon)


def _signal(node: Node, number: int, daemon: str) -> Result:
    argv = ["python3", "-IS", "-", str(int(number)), daemon]
    return node.run(argv, stdin=scripts.source("signal_daemon.py"), timeout=SECONDS, check=False)


def _need(node: Node, units: list[str]) -> list[str]:
    """The active units that need these: when corosync ends, Pacemaker does, too."""
    if not units:
        return []
    asked = ["systemctl", "show", "--property=RequiredBy", "--value", *units]
    needing = node.run(asked, timeout=SECONDS).stdout.split()
    return [
        unit
        for unit in needing
        if node.run(["systemctl", "is-active", "-q", unit], timeout=SECONDS, check=False).ok
    ]
