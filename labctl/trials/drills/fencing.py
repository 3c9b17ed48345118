"""Finds out which fence devices acted during a fault."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Sequence
from typing import Literal

from labctl.base.errors import LabError
from labctl.base.result_model import Result
from labctl.base.threads import in_parallel
from labctl.pacemaker.log_events import logged_events
from labctl.pacemaker.logs.events import FENCERS, FenceDeviceActed, FenceDeviceFailed
from labctl.trials.drills.members import Members

JOURNAL_SECONDS = 10.0


class DeviceAttempt(Result):
    """One device's attempts to fence a node that had the same result."""

    device: str
    target: str
    status: Literal["fenced", "failed"]
    error: str = ""


def read_attempts(members: Members, since: float) -> tuple[DeviceAttempt, ...]:
    """Read the fencers' journals. Only they name the device; Pacemaker's fencing history does not."""
    programs = [f"--identifier={program}" for program in FENCERS]
    command = [
        "journalctl",
        "--no-pager",
        "--quiet",
        "--output=short-unix",
        f"--since=@{since:.0f}",
        *programs,
    ]

    def journal(node: str) -> list[str]:
        with contextlib.suppress(LabError):  # it may be fenced again right now
            return members.on(node, *command, timeout=JOURNAL_SECONDS).stdout.splitlines()
        return []

    journals = in_parallel(journal, [node for node in members.running() if node in members.names])
    machines = {members.node_name(machine): machine for machine in members.machines}
    attempts = parse_attempts(line for lines in journals for line in lines)
    return tuple(
        attempt.model_copy(update={"target": machines.get(attempt.target, attempt.target)})
        for attempt in attempts
    )


def parse_attempts(lines: Iterable[str]) -> Sequence[DeviceAttempt]:
    """Return the attempts in the order of their first occurrence."""
    attempts = []
    for entry in sorted(logged_events(lines), key=lambda entry: entry.at):
        match entry.event:
            case FenceDeviceActed(target=target, device=device):
                attempts.append(DeviceAttempt(device=device, target=target, status="fenced"))
            case FenceDeviceFailed(target=target, device=device, action=action, error=error) if (
                action != "on"
            ):
                attempts.append(DeviceAttempt(device=device, target=target, status="failed", error=error))
    return list(dict.fromkeys(attempts))
