"""The probe as a resident process, which runs a tool again only if its output can have changed.

Argument: JSON, {"socket": where to listen, "request": the first one}. It prints the answer to that request
and stays in the background. On each connection it sends GREETING, reads a request up to the end of the input,
and sends the probe's document as one line. A request with "access" gets only the node's share in "lab".
"""

from __future__ import annotations

import contextlib
import json
import os
import select
import socket
import sys
import time

from labctl.guest.scripts import probe
from labctl.guest.scripts.changes import NodeChanges

TYPE_CHECKING = False  # importing typing would add a megabyte to every node
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping
    from typing import Any

GREETING = b"\n"
IDLE_SECONDS = 3600.0
CLIENT_SECONDS = 5.0
# The part of the node that each result depends on. Any other result is never reused. The version of "lab"
# comes with the request, because the host derives it from all nodes; it includes that of "votes".
PARTS = {
    "units": "systemd", "jobs": "systemd", "failed": "systemd", "boot": "systemd",
    "addresses": "network", "routes": "network", "filter": "filter",
    "crm_mon": "pacemaker", "cib": "pacemaker", "controller": "pacemaker",
    "links": "corosync", "cmap": "corosync", "quorum": "votes",
    "names": "lab", "pcsd": "lab", "qnetd": "lab", "bmc": "lab",
}  # fmt: skip


def is_lasting(name: str, result: Any) -> bool:
    """Whether a result holds until its part has a new version. A failure may end without a notification."""
    if name == "names":
        return all(result.values())
    if name in probe.NETWORK_TESTS:
        return not any(result.values())
    if name == "controller":
        return "S_IDLE" in result["out"] or "S_NOT_DC" in result["out"]
    # Failures expire by the clock, and the fencing history is not in the CIB.
    if name == "crm_mon" and ("<failure " in result["out"] or "<fence_event " in result["out"]):
        return False
    return bool(result["rc"] == 0 or (name == "boot" and result["out"]))


class KeptResults:
    """Runs the probe, and reuses the results of earlier runs."""

    def __init__(self, keeps: Callable[[str, Any], bool] = is_lasting) -> None:
        self._keeps = keeps
        self._kept: dict[tuple[str, str, bool], tuple[object, Any]] = {}

    def collect(self, request: Mapping[str, Any], versions: Mapping[str, object]) -> dict[str, Any]:
        """versions: by part. They are older than the results, so a change during the run is not lost."""
        wanted = {**probe.commands(request), **{name: request[name] for name in probe.NETWORK_TESTS}}
        keys = {
            name: ((name, repr(arguments), "cib" in wanted), version)
            for name, arguments in wanted.items()
            if (version := versions.get(PARTS.get(name.partition(":")[0], ""))) is not None
        }
        known = {
            name: self._kept[key][1]
            for name, (key, version) in keys.items()
            if key in self._kept and self._kept[key][0] == version
        }
        document = probe.collect(request, known)
        for name, (key, version) in keys.items():
            result = document[name] if name in probe.NETWORK_TESTS else document["commands"].get(name)
            if result and self._keeps(name, result):
                self._kept[key] = version, result
        return document


class VoteWatch:
    """Nothing announces a change of votes, and corosync-quorumtool is the most expensive tool.

    corosync sends changed votes to all members (exec/votequorum.c), so the first one looks for them all. Only
    the vote of a quorum device can differ between members.
    """

    def __init__(self) -> None:
        self._corosync: object = None
        self._looks = True

    def version(self, request: Mapping[str, Any], corosync: object) -> str:
        """corosync: the version of that part, which changes with the membership."""
        if not self._looks and corosync is not None and corosync == self._corosync:
            return ""
        tool, seconds = (
            {"quorum": request["corosync_tools"]["quorum"]},
            probe.COMMAND_TIMEOUT * request["pace"],
        )
        output = probe.CLOCKS.sub("", probe.run_all(tool, probe.ENVIRONMENT, seconds)["quorum"]["out"])
        members = output.partition(" Name\n")[2].splitlines()
        self._corosync, self._looks = corosync, not members or "(local)" in members[0] or "Qdevice" in output
        return output if self._looks else ""


class NodeMonitor:
    def __init__(self) -> None:
        self._changes, self._votes, self._results = NodeChanges(), VoteWatch(), KeptResults()

    def answer(self, request: Mapping[str, Any]) -> bytes:
        versions, lab = self._changes.versions(), request.get("lab")
        if request.get("access"):
            answer = versions["access"] and [
                versions["access"],
                self._votes.version(request, versions["corosync"]),
            ]
        else:
            votes = lab and versions["corosync"] and (lab, versions["corosync"])
            answer = self._results.collect(request, {**versions, "lab": lab, "votes": votes})
        return f"{json.dumps(answer)}\n".encode()

    def serve(self, listener: socket.socket, path: str) -> None:
        """Answer one client at a time, until none has come for long or the socket's file is gone."""
        inode, end = os.stat(path).st_ino, time.monotonic() + IDLE_SECONDS  # noqa: PTH116
        while (seconds := end - time.monotonic()) > 0 and os.stat(path).st_ino == inode:  # noqa: PTH116
            bus = self._changes.systemd.socket
            ready = select.select([listener, *([bus] if bus else [])], [], [], seconds)[0]
            if bus in ready:
                self._changes.systemd.read()
            if listener in ready:
                with listener.accept()[0] as client, contextlib.suppress(OSError, ValueError):
                    client.settimeout(CLIENT_SECONDS)
                    client.sendall(GREETING)
                    client.sendall(self.answer(json.loads(receive(client))))
                end = time.monotonic() + IDLE_SECONDS


def receive(peer: socket.socket) -> bytes:
    return b"".join(iter(lambda: peer.recv(1 << 18), b""))


def listen(path: str) -> socket.socket | None:
    """None if another monitor has the socket, even a busy or stopped one, or if there is no room for it."""
    listener = socket.socket(socket.AF_UNIX)
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as client:
        try:
            client.connect(path)
        except (FileNotFoundError, ConnectionRefusedError):
            with contextlib.suppress(OSError):
                listener.bind(own := f"{path}.{os.getpid()}")
                listener.listen()
                os.replace(own, path)  # noqa: PTH105
                return listener
        except OSError:
            pass
    listener.close()
    return None


def main(argument: Mapping[str, Any]) -> None:
    os.umask(0o077)
    os.chdir("/")
    monitor = NodeMonitor()
    sys.stdout.buffer.write(monitor.answer(argument["request"]))
    sys.stdout.flush()
    listener = listen(argument["socket"])
    if listener and not os.fork():
        os.setsid()
        for descriptor in range(3):
            os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
        # In the container's top cgroup, a process would keep systemd from enabling controllers (cgroups(7)).
        with contextlib.suppress(OSError):
            os.write(os.open("/sys/fs/cgroup/init.scope/cgroup.procs", os.O_WRONLY), b"0")
        with contextlib.suppress(OSError):
            monitor.serve(listener, argument["socket"])
    os._exit(0)  # without waiting for the probe's threads
