"""Keeps pasta running while the host changes networks. slirp4netns needs no such help.

pasta reads /etc/resolv.conf only when it starts, and older versions exit if the host has no route (passt(1)).
Run as: python -m labctl.bubble.pasta DESCRIPTOR COMMAND …, in the host's mount and network namespaces.
The command inherits the descriptor.
"""

from __future__ import annotations

import sys
import time
from pathlib import Path

from labctl.base import files
from labctl.base.run import spawn

POLL_SECONDS = 0.5
RETRY_SECONDS = 60.0  # after a failure on an unchanged host


def name_servers() -> list[str]:
    return [
        line for line in files.read(Path("/etc/resolv.conf")).splitlines() if line.startswith("nameserver")
    ]


def routes() -> str:
    return files.read(Path("/proc/net/route"))


def run_once(descriptor: int, command: list[str]) -> None:
    """Run pasta, and return when it should be started again.

    A running pasta is killed only if the name servers change, because a restart ends its connections. If it
    exits by itself, this waits until the name servers or the routes change, for at most RETRY_SECONDS.
    """
    servers, known_routes = name_servers(), routes()
    pasta = spawn(command, log_file=Path("/dev/stderr"), pass_fds=[descriptor])
    while pasta.poll() is None:
        if name_servers() != servers:
            pasta.kill()
            pasta.wait(RETRY_SECONDS)
            return
        time.sleep(POLL_SECONDS)
    retry = time.monotonic() + RETRY_SECONDS
    while (name_servers(), routes()) == (servers, known_routes) and time.monotonic() < retry:
        time.sleep(POLL_SECONDS)


if __name__ == "__main__":
    while True:
        run_once(int(sys.argv[1]), sys.argv[2:])
