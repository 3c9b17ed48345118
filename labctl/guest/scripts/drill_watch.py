"""Writes down what a node runs during a drill, and how it sees the cluster; the drill reads the file later.

drill_watch.py CONFIGURATION FILE    JSON: {"until", "pace", "crm_mon", "evidence": {resource: [kind, value]}}
                                     pace: how many times slower than others this node is; crm_mon: its argv

The file begins with the time when we last looked, rewritten at each look: a node that dies leaves its last
moment.  A line of JSON follows for each change: {"at", "before", "runs": [resource]}, where before is the
last look without it, or {"at", "before", "view": …}, null for a Pacemaker that does not answer.  Times are in
seconds since 1970.  A SIGUSR1 empties the file, and all begins again.

What runs is judged by the node itself, its processes, addresses, mounts, units and files, not by what the
cluster believes.  The promoted instances of a resource count as a resource NAME/promoted.
"""

from __future__ import annotations

import contextlib
import glob
import json
import os
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any
from xml.etree import ElementTree as ET

HEAD = 32  # bytes
CGROUPS = ("/sys/fs/cgroup", "/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified")
# All seconds at pace 1.
LOOK_SECONDS = 0.2
BLIND_SECONDS = 1.0  # longer between two looks: we were frozen, and nobody knows what ran
VIEW_SECONDS, VIEW_TIMEOUT = 1.0, 10.0
# An agent at work is below these; the controller asks it for meta-data. The kernel cuts names to 15 bytes.
DAEMONS = (b"pacemaker-execd", b"pacemaker-remot", b"pacemaker-contr", b"lrmd", b"crmd")
PROMOTED = ("Promoted", "Master")
ACTIVE = ("Started", "Unpromoted", "Slave", *PROMOTED)
PROMOTED_SUFFIX = "/promoted"  # no id contains a slash


def running(evidence: Mapping[str, Sequence[str]]) -> list[str]:
    """The resources that this node runs."""
    kinds = {kind for kind, _ in evidence.values()}
    found = {
        "process": instances() if "process" in kinds else set(),
        "address": addresses() if "address" in kinds else set(),
        "mount": mounts() if "mount" in kinds else set(),
    }
    tests: dict[str, Callable[[str], bool]] = {
        "unit": unit_runs,
        "file": os.path.exists,
        "promoted-file": says_promoted,
        "postgresql-primary": is_primary,
    }
    return sorted(
        name
        for name, (kind, value) in evidence.items()
        if (value in found[kind] if kind in found else tests[kind](value))
    )


def instances() -> set[str]:
    """Resources with a process: agents have their id in the environment, and what they start inherits it."""
    found = set()
    for folder in glob.glob("/proc/[0-9]*"):  # noqa: PTH207 - pathlib takes several times as long
        with contextlib.suppress(OSError):
            for word in _read(f"{folder}/environ").split(b"\0"):
                if word.startswith(b"OCF_RESOURCE_INSTANCE=") and not is_action(folder):
                    found.add(word.partition(b"=")[2].decode(errors="replace").partition(":")[0])
    return found


def is_action(folder: str) -> bool:
    """Whether one of Pacemaker's daemons is above this process: an agent at work, no service."""
    for _ in range(20):
        name, _, rest = _read(f"{folder}/stat").rpartition(b")")
        if name.partition(b"(")[2] in DAEMONS:
            return True
        parent = rest.split()[1].decode()
        if parent in ("0", "1"):
            return False
        folder = f"/proc/{parent}"
    return False


def addresses() -> set[str]:
    """This node's own IPv4 addresses: a line "|-- ADDRESS" before one that ends in "host LOCAL"."""
    found, last = set(), ""
    for line in _read("/proc/net/fib_trie").decode().splitlines():
        words = line.split()
        if words[:1] == ["|--"]:
            last = words[1]
        elif words[-2:] == ["host", "LOCAL"]:
            found.add(last)
    return found


def mounts() -> set[str]:
    return {line.split()[1] for line in _read("/proc/self/mounts").decode(errors="replace").splitlines()}


def unit_runs(unit: str, roots: Sequence[str] = CGROUPS) -> bool:
    """Whether a systemd service has processes, in any slice.

    Instances of a template have a slice of their own, and Slice= may name any (systemd.resource-control(5)).
    """
    for root in roots:
        with contextlib.suppress(OSError):
            if _read(f"{root}/{unit}.service/cgroup.procs").strip():
                return True
        if unit_runs(unit, glob.glob(f"{root}/*.slice")):  # noqa: PTH207
            return True
    return False


def says_promoted(path: str) -> bool:
    """Whether an agent's state file begins with the promoted role."""
    try:
        return _read(path).decode(errors="replace").capitalize().startswith(PROMOTED)
    except OSError:
        return False


def is_primary(directory: str) -> bool:
    """Whether PostgreSQL runs on this data directory, and not as a standby.

    A promotion removes standby.signal, before version 12 recovery.conf (PostgreSQL manual, "Log-Shipping
    Standby Servers"). It is tested before and after the process, because a demotion restarts the server.
    """

    def is_standby() -> bool:
        return any(os.access(f"{directory}/{name}", os.F_OK) for name in ("standby.signal", "recovery.conf"))

    try:
        if is_standby():
            return False
        pid = int(_read(f"{directory}/postmaster.pid").partition(b"\n")[0])
        return _read(f"/proc/{pid}/comm").startswith((b"postgres", b"postmaster")) and not is_standby()
    except (OSError, ValueError):
        return False


def view(xml: bytes) -> dict[str, Any] | None:
    """What crm_mon(8) says, in short; None when Pacemaker does not answer."""
    try:
        root = ET.fromstring(xml)  # noqa: S314 (crm_mon's own)
    except ET.ParseError:
        return None
    dc = root.find("summary/current_dc")
    if dc is None:
        return None
    healthy = [
        node.get("name")
        for node in root.iterfind("nodes/node")
        if node.get("online") == "true" and "true" not in (node.get("unclean"), node.get("pending"))
    ]
    started: dict[str, list[str]] = {}
    failing: dict[str, list[str]] = {}  # a failed instance keeps its role until it has been stopped
    for item in root.iterfind("resources//resource"):
        if item.get("role") in ACTIVE and item.get("pending", "Monitoring") in ("Monitoring", "Notifying"):
            name = item.get("id", "").partition(":")[0]  # an instance of a unique clone is NAME:NUMBER
            nodes = [str(node.get("name")) for node in item.iterfind("node")]
            for key in (name, name + PROMOTED_SUFFIX) if item.get("role") in PROMOTED else (name,):
                started.setdefault(key, []).extend(nodes)
            if item.get("failed") == "true":
                failing.setdefault(name, []).extend(nodes)
    return {
        "dc": dc.get("name", "") if dc.get("present") == "true" else "",
        "quorate": dc.get("with_quorum") == "true",
        "healthy": healthy,
        "unclean": [
            node.get("name") for node in root.iterfind("nodes/node") if node.get("unclean") == "true"
        ],
        "started": started,
        "failing": failing,
        "failed": sorted({str(item.get("op_key")) for item in root.iterfind("failures/failure")}),
        "fenced": [
            [item.get("target"), item.get("completed", "")]
            for item in root.iterfind("fence_history/fence_event")
            if item.get("status") == "success" and item.get("action") != "on"
        ],
    }


class StatusPoller:
    """crm_mon, asked again and again, and never waited for. since: when its last call began."""

    def __init__(self, argv: Sequence[str], pace: float) -> None:
        self._argv = argv
        self._every, self._longest = VIEW_SECONDS * pace, VIEW_TIMEOUT * pace
        self._began = self.since = 0.0
        self._process: subprocess.Popen[bytes] | None = None
        self._out = os.memfd_create("out")

    def answer(self) -> bytes | None:
        """Its output when it has ended since the last call, b"" after a failure; else None."""
        now = time.monotonic()
        if self._process is None:
            if now >= self._began + self._every:
                os.ftruncate(self._out, 0)
                os.lseek(self._out, 0, os.SEEK_SET)
                self._began, self.since = now, time.time()
                with contextlib.suppress(OSError):
                    self._process = subprocess.Popen(
                        self._argv, stdin=subprocess.DEVNULL, stdout=self._out, stderr=subprocess.DEVNULL
                    )
            return None
        if self._process.poll() is None:
            if now < self._began + self._longest:
                return None
            self._process.kill()
            self._process.wait()
        good, self._process = self._process.returncode == 0, None
        return os.pread(self._out, os.fstat(self._out).st_size, 0) if good else b""


class TraceFile:
    """The file. What a full disk does not take is written later."""

    def __init__(self, path: str) -> None:
        self._file = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
        # A power loss can leave an incomplete line, or zeros in place of the last writes.
        intact = _read(path).partition(b"\0")[0]
        self.last = float(intact[:HEAD]) if len(intact) >= HEAD else 0.0
        self._end = max(HEAD, intact.rfind(b"\n") + 1)
        os.ftruncate(self._file, min(self._end, len(intact)))
        self._waiting = b""

    def keep_on_disk(self, every: float) -> None:
        """Flush the file again and again, so that a power loss discards at most its last look."""
        while True:
            with contextlib.suppress(OSError):
                os.fdatasync(self._file)
            time.sleep(every)

    def clear(self) -> None:
        os.ftruncate(self._file, HEAD)
        self._end, self._waiting = HEAD, b""

    def looked(self, at: float) -> None:
        self.last = at
        with contextlib.suppress(OSError):
            os.pwrite(self._file, b"%*.3f\n" % (HEAD - 1, at), 0)
            self._waiting = self._waiting[os.pwrite(self._file, self._waiting, self._end) :]
            self._end = os.lseek(self._file, 0, os.SEEK_END)

    def add(self, at: float, **change: Any) -> None:
        self._waiting += json.dumps({"at": round(at, 3), **change}).encode() + b"\n"


def watch(configuration: Mapping[str, Any], path: str) -> None:
    pace = configuration["pace"]
    record, asked = TraceFile(path), StatusPoller(configuration["crm_mon"], pace)
    # In a thread, because a slow disk must not delay a look.
    threading.Thread(target=record.keep_on_disk, args=(LOOK_SECONDS * pace,), daemon=True).start()
    afresh: list[bool] = []
    signal.signal(signal.SIGUSR1, lambda *_: afresh.append(True))
    runs: list[str] | None = None
    seen: dict[str, Any] | None = None
    confirmed = record.last  # the cluster was as `seen` at this time or later
    while (now := time.time()) < configuration["until"]:
        if runs is None or now > record.last + BLIND_SECONDS * pace:  # runs is None: another life began
            record.add(record.last, before=record.last, runs=[])
            record.add(record.last, before=confirmed, view=None)
            runs = seen = None
        if afresh:
            record.clear()
            afresh.clear()
            runs, seen = [], None
        if (found := running(configuration["evidence"])) != runs:
            # A look takes time: what it found may have begun after `now`, and ended elsewhere until then.
            record.add(time.time(), before=record.last, runs=found)
            runs = found
        answer = asked.answer()
        if answer is not None:
            if (told := view(answer)) != seen:
                record.add(time.time(), before=confirmed, view=told)
            seen, confirmed = told, asked.since
        record.looked(now)
        time.sleep(LOOK_SECONDS * pace)


def _read(path: str) -> bytes:
    with open(path, "rb") as file:  # noqa: PTH123 - pathlib takes several times as long
        return file.read()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    os.environ.update(LC_ALL="C.UTF-8", HOSTNAME=socket.gethostname())
    with open(sys.argv[1], encoding="utf-8") as given:  # noqa: PTH123
        watch(json.load(given), sys.argv[2])
