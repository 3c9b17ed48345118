"""The names that storage drivers and their users share."""

from __future__ import annotations

from dataclasses import dataclass

from labctl.base.text import Text

TARGET = "target"  # the machine's name
PORT = 3260  # RFC 7143
DISKS_INSIDE = "/var/lib/iscsi_disks"
CONFIG_INSIDE = "/etc/target"
CONFIG_NAME = "saveconfig.json"
CONFIG = f"{CONFIG_INSIDE}/{CONFIG_NAME}"
PROGRAM = "/usr/local/sbin/labctl-target"  # what the target's machine runs
LIO, USERSPACE, NONE = "lio", "userspace", "none"
ASKED_FOR = Text("explicitly requested by an option or the lab file")


@dataclass(frozen=True)
class DriverChoice:
    """The driver's name and why it is that one."""

    driver: str
    reason: str


@dataclass(frozen=True)
class NodeDisks:
    """A node's state regarding the shared disks.

    configured: it is set up to log in.  disks: names of those that it has (sdb, …).
    """

    configured: bool = False
    disks: frozenset[str] = frozenset()
