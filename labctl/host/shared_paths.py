"""Asks the PID 1 of a running bubble to mount further paths of the host (labctl.bubble.root)."""

from __future__ import annotations

import json
import socket
from collections.abc import Sequence
from pathlib import Path

from labctl.base.errors import ActionFailed
from labctl.base.text import Text

SOCKET = Path("/run/labctl-paths.sock")
SECONDS = 60.0


def share(root: Path, paths: Sequence[str]) -> None:
    """Mount these paths of the host in a bubble until it ends, except missing ones. Raises ActionFailed.

    root: the bubble's root directory, as this process sees it.
    """
    address = root / SOCKET.relative_to("/")
    if not paths or not address.exists():  # without the socket, the bubble has all of the host's paths
        return
    with socket.socket(socket.AF_UNIX) as connection:
        connection.settimeout(SECONDS)
        try:
            connection.connect(str(address))
            connection.sendall(f"{json.dumps(list(paths))}\n".encode())
            failure = connection.recv(4096).decode(errors="replace")
        except OSError as error:
            failure = str(error)
    if failure:
        raise ActionFailed(
            Text("Cannot mount these paths of the host in the lab: {paths}", paths=", ".join(paths)),
            details=failure,
            fix=Text("name the files or subdirectories that you need, on a disk that is available"),
            code="lab.mount_failed",
        )
