"""Recognizes a host whose 127.0.0.1 is relayed to another computer, where every account can connect to it.

The relay runs as root or as the lab's owner, so a connection's user says nothing about who has made it.
"""

from __future__ import annotations

import os
from pathlib import Path

from labctl.host import wsl

# A relay does not choose its source address, and so connects from 127.0.0.1 (WSL's localhost.cpp, Lima's
# pkg/portfwdserver). A program of this host can prove that it is local by connecting from another one.
LOCAL_SOURCE = "127.0.0.2"
LIMA = Path("/mnt/lima-cidata")  # Lima's "Internal data structure", LIMA_CIDATA_MNT
DEV_CONTAINER_VARIABLES = ("REMOTE_CONTAINERS", "CODESPACES")
WORKSPACES = Path("/workspaces")  # where a dev container mounts the project; sudo drops the variables
CONTAINER_MARKERS = (Path("/.dockerenv"), Path("/run/.containerenv"))


def is_loopback_relayed() -> bool:
    """Whether this is WSL with NAT, Lima, or a dev container."""
    return (wsl.version() == 2 and not wsl.shares_loopback()) or LIMA.exists() or _is_dev_container()


def _is_dev_container() -> bool:
    has_workspace = WORKSPACES.is_dir() and any(marker.exists() for marker in CONTAINER_MARKERS)
    return has_workspace or any(map(os.environ.get, DEV_CONTAINER_VARIABLES))
