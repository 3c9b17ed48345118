"""The probe as a resident process, which runs a tool again only if its output can have changed.

Argument: JSON, {"socket": where to listen}. It prints the answer to the request on stdin, and stays in the
background. On each connection it sends GREETING, reads a request up to the end of the input, and sends the
probe's document as one line. A request with "access" gets only the node's share in "lab",
and one with "argv" the result of that command.
"""

from __future__ import annotations

import contextlib
import errno
import json
import os
import socket
import subprocess
import sys

from labctl.guest.scripts import probe
from labctl.guest.scripts.changes import NodeChanges, systemd_version

TYPE_CHECKING = False  # importing typing would add a megabyte to every node
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping
    from typing import Any

GREETING = b"\n"
CRASHED = "!"  # precedes the exception, which replaces the document
IDLE_SECONDS = 3600.0
CLIENT_SECONDS = 5.0
# The part of the node that each result depends on. Any other result is never reused. The version of "lab"
# comes with the request, because the host derives it from all nodes; it includes that of "votes".
PARTS = {
    "units": "systemd", "jobs": "systemd", "failed": "systemd", "boot": "systemd",
    "addresses": "network", "routes": "network", "filter": "filter",
    "crm_mon": "pacemaker", "cib": "pacemaker", "controller": "pacemaker",
    "links": "corosync", "cmap": "corosync", "quorum": "votes", "listeners": "sockets",
    "names": "lab", "pcsd": "lab", "qnetd": "lab", "bmc": "lab",
}  # fmt: skip
# With these properties, systemctl need not be asked for the jobs, the failed units and the state of the boot.
SYSTEMD_AT_REST = {"NJobs=0", "NFailedUnits=0", "SystemState=running"}
RESULTS_AT_REST = {
    "jobs": {"rc": 0, "out": "", "err": ""},
    "failed": {"rc": 0, "out": "", "err": ""},
    "boot": {"rc": 0, "out": "running\n", "err": ""},
}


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

    def collect(
        self,
        request: Mapping[str, Any],
        versions: Mapping[str, object],
        implied: Mapping[str, Any] | None = None,
    ) -> dict[str, Any]:
        """versions: by part. They are older than the results, so a change during the run is not lost.

        implied: the results that finding the versions has already given.
        """
        wanted = {**probe.commands(request), **{name: request[name] for name in probe.NETWORK_TESTS}}
        parts = {name: versions.get(PARTS.get(name.partition(":")[0], "")) for name in wanted}
        keys = {name: (name, repr(wanted[name]), "cib" in wanted) for name in wanted}
        kept = {name: self._kept[key] for name, key in keys.items() if key in self._kept}
        known = {name: result for name, (version, result) in kept.items() if version == parts[name]}
        document = probe.collect(request, {**known, **(implied or {})})
        for name, key in keys.items():
            result = document[name] if name in probe.NETWORK_TESTS else document["commands"].get(name)
            if result and parts[name] is not None and self._keeps(name, result):
                self._kept[key] = parts[name], result
        return document


class VoteWatch:
    """Nothing announces a change of votes, and corosync-quorumtool is the most expensive tool.

    corosync sends changed votes to all members (exec/votequorum.c), so the first one looks for them all. Only
    the vote of a quorum device can differ between members.
    """

    def __init__(self) -> None:
        self._corosync: object = None
        self._looks = True
        self._result: dict[str, Any] | None = None

    def version(self, corosync: object, pace: float) -> str:
        """corosync: the version of that part, which changes with the membership."""
        self._result = None
        if not self._looks and corosync is not None and corosync == self._corosync:
            return ""
        result = probe.run_all({"quorum": probe.TOOLS["quorum"]}, pace)["quorum"]
        output = probe.CLOCKS.sub("", result["out"])
        self._result = {**result, "out": output}
        members = output.partition(" Name\n")[2].splitlines()
        self._corosync, self._looks = corosync, not members or "(local)" in members[0] or "Qdevice" in output
        return output if self._looks else ""

    def implied(self, corosync: object) -> dict[str, Any]:
        """The probe's result that the last version() has seen, if corosync has not changed since."""
        return {"quorum": self._result} if self._result and corosync == self._corosync else {}


def run_command(request: Mapping[str, Any]) -> dict[str, Any] | None:
    """None if the command cannot run here, or takes too long; other clients are waiting."""
    try:
        done = subprocess.run(
            request["argv"],
            input=request["stdin"].encode(),
            capture_output=True,
            timeout=probe.COMMAND_TIMEOUT * request["pace"],
            env=probe.ENVIRONMENT,
            check=False,
        )
    except (OSError, subprocess.TimeoutExpired):
        return None
    out, err = (output.decode(errors="replace") for output in (done.stdout, done.stderr))
    return {"rc": done.returncode, "out": out, "err": err}


class NodeMonitor:
    def __init__(self) -> None:
        self._changes, self._votes, self._results = NodeChanges(), VoteWatch(), KeptResults()

    def answer(self, request: Mapping[str, Any]) -> object:
        if "argv" in request:
            return run_command(request)
        versions, lab, pace = self._changes.versions(), request.get("lab"), request["pace"]
        if request.get("access"):
            return (access := versions["access"]) and [
                access,
                self._votes.version(versions["corosync"], pace),
            ]
        votes = lab and versions["corosync"] and (lab, versions["corosync"])
        implied = self._votes.implied(versions["corosync"]) if votes else {}
        if "units" in probe.commands(request):
            versions["systemd"] = systemd = systemd_version(pace)
            if systemd and set(systemd[0].split()) >= SYSTEMD_AT_REST:
                implied |= RESULTS_AT_REST
        return self._results.collect(request, {**versions, "lab": lab, "votes": votes}, implied)

    def serve(self, listener: socket.socket, path: str) -> None:
        """Answer one client at a time. Raises OSError if none comes for long or the socket is removed."""
        listener.settimeout(IDLE_SECONDS)
        inode = os.stat(path).st_ino
        while os.stat(path).st_ino == inode:
            with listener.accept()[0] as client, contextlib.suppress(OSError, ValueError):
                client.settimeout(CLIENT_SECONDS)
                client.sendall(GREETING)
                with client.makefile("rb") as stream:
                    request = json.load(stream)
                try:
                    answer = self.answer(request)
                except Exception as error:  # noqa: BLE001 (only the client can report it)
                    client.sendall(f"{CRASHED}{type(error).__name__}: {error}\n".encode())
                    return
                client.sendall(f"{json.dumps(answer)}\n".encode())


def listen(path: str) -> socket.socket | None:
    """None if another monitor has the socket, even a busy or stopped one, or if there is no room for it."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as client:
        is_free = client.connect_ex(path) in (errno.ENOENT, errno.ECONNREFUSED)
    with contextlib.suppress(OSError):
        if is_free:
            listener = socket.socket(socket.AF_UNIX)
            listener.bind(temporary := f"{path}.{os.getpid()}")
            listener.listen()
            os.replace(temporary, path)
            return listener
    return None


def main(argument: Mapping[str, Any]) -> None:
    os.umask(0o077)
    os.chdir("/")
    monitor = NodeMonitor()
    request = json.load(sys.stdin)  # as the probe gets it
    print(json.dumps(monitor.answer(request)), flush=True)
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
