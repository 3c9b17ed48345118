"""The identity of the host's current boot, for stored state that is valid only until the next one."""

from __future__ import annotations

from pathlib import Path

BOOT_ID = Path("/proc/sys/kernel/random/boot_id")


def boot_id() -> str:
    """The UUID that the kernel generates once per boot (random(4))."""
    return BOOT_ID.read_text().strip()
