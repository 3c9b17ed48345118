"""The file systems that container nodes get from the host's kernel. They cannot load a module themselves."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from labctl.base.run import succeeds
from labctl.base.text import Text

if TYPE_CHECKING:
    from labctl.host.needs import HostFinding

REGISTERED = Path("/proc/filesystems")
# Those of the course, and of most clusters.
NAMES = ("xfs", "ext4")


def load() -> None:
    """Load the modules that the host has.

    A mount would load them, but ocf:heartbeat:Filesystem first looks in /proc/filesystems, and reports
    "not installed" (resource-agents, heartbeat/Filesystem, fstype_supported).
    """
    for name in NAMES:
        if not _is_registered(name):
            _modprobe(name)


def finding() -> HostFinding:
    """For `doctor`. Loads nothing."""
    from labctl.host.needs import HostFinding  # a lab's PID 1 imports this module, and needs no pydantic

    missing = [name for name in NAMES if not _is_registered(name) and not _modprobe("--dry-run", name)]
    if not missing:
        message = Text("container nodes can mount these file systems: {names}", names=", ".join(NAMES))
        return HostFinding.of("filesystems", True, message, required=False)
    return HostFinding.of(
        "filesystems",
        None,
        Text("container nodes cannot mount these file systems: {names}", names=", ".join(missing)),
        Text("install the kernel's modules, then run {command}", command=f"modprobe -a {' '.join(missing)}"),
        required=False,
    )


def _is_registered(name: str) -> bool:
    return name in REGISTERED.read_text().split()


def _modprobe(*arguments: str) -> bool:
    return succeeds(["modprobe", *arguments], timeout=20)  # a container has no modprobe
