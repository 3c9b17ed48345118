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
PROGRAM = "/usr/local/sbin/labctl-target"  # the program that the target's machine runs
LIO, USERSPACE, NONE = "lio", "userspace", "none"
ASKED_FOR = Text("explicitly requested by an option or the lab file")


@dataclass(frozen=True)
class DriverChoice:
    """The name of a storage driver, and the reason why it was chosen."""

    driver: str
    reason: str


@dataclass(frozen=True)
class NodeDisks:
    """A node's access to the shared disks.

    configured: whether it is set up to log in.
    disks: the names of the disks that it has (sdb, …).
    """

    configured: bool = False
    disks: frozenset[str] = frozenset()
