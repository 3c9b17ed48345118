"""Finds out which fence devices acted during a fault."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Literal

from labctl.base.result_model import Result
from labctl.pacemaker.log_events import logged_events
from labctl.pacemaker.logs.events import FenceDeviceActed, FenceDeviceFailed


class DeviceAttempt(Result):
    """One device's attempts to fence a node that had the same result."""

    device: str
    target: str
    status: Literal["fenced", "failed"]
    error: str = ""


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
