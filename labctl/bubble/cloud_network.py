"""Runs a cloud image's first boot in a network that reaches only what a lab's nodes reach.

QEMU's user-mode network leads to the loopback interface of its network namespace. So QEMU gets a namespace of
its own, with a lab's outbound access (labctl.bubble.outside) and relay to the host's proxy.
Run as: python -m labctl.bubble.cloud_network COMMAND …, as PID 1 of a new PID namespace.
"""

from __future__ import annotations

import asyncio
import os
import socket
import sys
import tempfile
import threading
from pathlib import Path

from labctl.base import files, syscalls
from labctl.base.deadline import Deadline
from labctl.base.errors import HostLacks, LabError
from labctl.base.resolver import RESOLVER
from labctl.base.run import python_module, run, spawn
from labctl.base.text import Text
from labctl.base.threads import ThreadPool
from labctl.base.wait import wait_until
from labctl.bubble import code, outside, proxy
from labctl.host.namespaces import OWN_MOUNTS, OWN_PROCESSES, unshare
from labctl.host.proxy import host_proxy
from labctl.image.first_boot import PROXY_PORT

CONNECT_SECONDS = 30.0
# QEMU forwards DNS queries to the server in /etc/resolv.conf. The host's may be on its loopback interface.
# The replacement is written to a tmpfs of this mount namespace, so even `kill -9` leaves no file.
WITH_RESOLVER = """set -e
if [ -e /etc/resolv.conf ]; then
    mount --no-mtab -t tmpfs labctl /tmp
    echo "$0" >/tmp/resolv.conf
    mount --no-mtab --bind /tmp/resolv.conf /etc/resolv.conf
    umount --no-mtab /tmp
fi
exec "$@"
"""


def command() -> list[str]:
    """Return the argv prefix that runs QEMU there. All of it ends with the starting thread.

    Raises HostLacks.
    """
    if not outside.command():
        raise HostLacks(
            Text("The program {program} is not installed.", program="slirp4netns"),
            fix="labctl doctor --fix",
            code="host.program_missing",
        )
    python = ["env", f"PYTHONPATH={code.PACKAGE.parent}", *python_module("labctl.bubble.cloud_network")]
    return ["setpriv", "--pdeathsig", "KILL", "--", *unshare(*OWN_PROCESSES), *python]


def main(argv: list[str]) -> int:
    """Run the command in a new network, and return its exit code. Raises LabError, OSError."""
    # Only this pool's thread enters the network. The others stay in the host's.
    with ThreadPool(1) as inside:
        network = inside.submit(_create_network).result()
        _connect_outside(network, inside)
        if upstream := host_proxy():
            settings = proxy.RelaySettings(upstream, subnets=[], clients=["127.0.0.0/8"])
            relay = proxy.RelayNetwork(lambda: settings, lambda: inside.submit(socket.socket).result())
            listener = inside.submit(socket.create_server, ("127.0.0.1", PROXY_PORT)).result()
            threading.Thread(target=asyncio.run, args=(proxy.serve(relay, listener),), daemon=True).start()
        argv = [*unshare(*OWN_MOUNTS), "sh", "-c", WITH_RESOLVER, f"nameserver {RESOLVER}", *argv]
        qemu = inside.submit(spawn, argv, log_file=Path("/dev/stderr")).result()
        return qemu.wait()


def _create_network() -> int:
    """Move this thread into a new network namespace, and return a descriptor of that."""
    syscalls.unshare(syscalls.CLONE_NEWNET)
    run(["ip", "link", "set", "lo", "up"], timeout=10)
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


def _connect_outside(network: int, inside: ThreadPool) -> None:
    """Start slirp4netns or pasta, and wait for its default route. Raises TimedOut with its output."""
    argv = [word.replace(outside.LAB_NETWORK, str(network)) for word in outside.command()]
    with tempfile.TemporaryFile() as output:
        log = Path(f"/proc/self/fd/{output.fileno()}")
        spawn(argv, log_file=log, pass_fds=[network])
        wait_until(
            Text("the network of the cloud image"),
            lambda: inside.submit(run, ["ip", "route", "show", "default"], timeout=10).result().stdout,
            timeout=Deadline.fixed(CONNECT_SECONDS),
            every=0.05,
            last_seen=lambda: files.read(log),
        )


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except LabError as error:
        sys.exit(f"{error.message}\n{error.details}")
