"""Reports a node's state whenever it changes, until standard input closes or falls silent.

Argument: JSON, {"pace", "history": seconds of journal to begin with, "refresh": seconds, "once": bool,
"markers": of the journal lines to report}, and the commands of labctl.pacemaker.commands.FOR_GUEST.
Input: "L" asks for Pacemaker's status at every change, "F" at most every few seconds. One node of a partition
is enough for the former.
Output: a JSON line at each change and at least every second, with "time" and the keys that changed.

Tools run only after an event: a line in the daemons' journal, a CIB update in Pacemaker's detail log, or a
change in /proc. crm_mon's own daemon mode delays updates by 2 s (refresh_after_event() in tools/crm_mon.c).
"""

from __future__ import annotations

import contextlib
import ctypes
import glob
import json
import os
import re
import select
import subprocess
import sys
import time

TYPE_CHECKING = False  # importing typing would add a megabyte to every node
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from typing import Any

DETAIL_LOG = "/var/log/pacemaker/pacemaker.log"  # the default of PCMK_logfile; it has the level "info"
CIB_FILE = "/var/lib/pacemaker/cib/cib.xml"
IN_MODIFY = 2  # inotify(7)
# Every CIB update logs its diff (cib_perform_op() in lib/cib/cib_utils.c). Fencing history is not in the CIB.
CHANGE = re.compile(rb"Diff: |pacemaker-fenced.*(?:notice|warning|error):")
DAEMON_SOCKET = re.compile(r"[@/](cmap|cib_ro)\b")
# What a server of labctl 0.2.0 or older omits. If its clone is updated while it runs, it sends this file.
OMITTED = {
    "crm_mon": ("crm_mon", "--output-as=xml", "--inactive"),
    "corosync_tools": {
        "links": ("corosync-cfgtool", "-s"),
        "quorum": ("corosync-quorumtool", "-s"),
        "cmap": ("corosync-cmapctl", "nodelist.", "totem.cluster", "quorum."),
    },
    "journalctl": ("journalctl", "-q", "-o", "short-unix", "-t", "corosync", "-t", "pacemaker-controld"),
    "markers": ("",),
}
CLOCKS = re.compile(r"^Date: .*$|<last_update [^>]*>", re.MULTILINE)  # they differ in every call
ENVIRONMENT = {"LC_ALL": "C.UTF-8", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}
MAX_JOURNAL_LINES = 500
TICK_SECONDS = 1.0
# These are multiplied by the pace.
GATHER_SECONDS = 0.05  # updates come in bursts
LEADER_SECONDS, FOLLOWER_SECONDS = 0.2, 3.0  # between two calls of crm_mon
NO_LOG_SECONDS = 2.0
TOOL_SECONDS = 5.0
SILENCE_SECONDS = 60.0


def run_tools(tools: Mapping[str, Sequence[str]], timeout: float) -> dict[str, str]:
    """Run the tools together. One that is missing or hangs has no output."""
    deadline, found = time.monotonic() + timeout, dict.fromkeys(tools, "")
    running = {}
    for name, argv in tools.items():
        with contextlib.suppress(OSError):
            running[name] = _start(argv)
    for name, process in running.items():
        try:
            output = process.communicate(timeout=max(0.1, deadline - time.monotonic()))[0]
            found[name] = CLOCKS.sub("", output.decode(errors="replace"))
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
    return found


def disks(mountinfo: str) -> dict[str, list[str]]:
    """The mount points on each disk that has a world-wide name, also through partitions and LVM."""
    mounts = [(fields[4], _devices_below(fields[2])) for fields in map(str.split, mountinfo.splitlines())]
    found = {}
    for link in glob.glob("/dev/disk/by-id/wwn-*"):  # noqa: PTH207 - pathlib is slow to import
        with contextlib.suppress(OSError):
            device = os.stat(link).st_rdev  # noqa: PTH116
            number = f"{os.major(device)}:{os.minor(device)}"
            found[link] = [point for point, devices in mounts if number in devices]
    return found


def _devices_below(number: str) -> set[str]:
    """A block device and those that it is built on, as MAJOR:MINOR (sysfs(5))."""
    if number.startswith("0:"):  # a file system without a device
        return set()
    here = f"/sys/dev/block/{number}"
    below = glob.glob(f"{here}/slaves/*/dev")  # noqa: PTH207
    if _read(f"{here}/partition"):
        below.append(f"{here}/../dev")
    return {number}.union(*(_devices_below(found) for path in below if (found := _read(path).strip())))


class DetailLog:
    """Follows Pacemaker's detail log, across rotation."""

    def __init__(self) -> None:
        self._libc = ctypes.CDLL(None)
        self.events: int = self._libc.inotify_init1(os.O_NONBLOCK | os.O_CLOEXEC)
        self._position = _stat(DETAIL_LOG).st_size

    def watch(self) -> bool:
        """Watch the file that has the log's name; whether it will announce changes."""
        if self._libc.inotify_add_watch(self.events, DETAIL_LOG.encode(), IN_MODIFY) < 0:
            return False
        with contextlib.suppress(OSError):
            return os.statvfs(DETAIL_LOG).f_bavail > 0
        return False

    def reports_change(self) -> bool:
        with contextlib.suppress(OSError):
            os.read(self.events, 65536)
        size = _stat(DETAIL_LOG).st_size
        start, self._position = self._position, size
        if not start <= size < start + 1_000_000:
            return True
        with contextlib.suppress(OSError), open(DETAIL_LOG, "rb") as file:  # noqa: PTH123
            return bool(CHANGE.search(os.pread(file.fileno(), size - start, start)))
        return False


class Watcher:
    """Decides which tools are due, and prints what has changed."""

    def __init__(self, request: Mapping[str, Any]) -> None:
        self._pace, self._refresh = request["pace"], request["refresh"]
        self._markers = request["markers"]
        self._tools = {
            "corosync": request["corosync_tools"],
            "pacemaker": {"crm_mon": request["crm_mon"]},
            "network": {"addresses": ("ip", "-j", "-4", "address")},
        }
        self._due = dict.fromkeys(self._tools, 0.0)  # monotonic time, by group of tools
        self._ran = dict.fromkeys(self._tools, 0.0)
        self._signs: dict[str, object] = {}
        self._state: dict[str, Any] = {}
        self._sent: dict[str, object] = {}
        self._leads = False
        self._stale = False  # the CIB changed after the last crm_mon

    def report(self, journal: Sequence[str], *, heartbeat: bool = False) -> None:
        changed = {key: value for key, value in self._state.items() if self._sent.get(key) != value}
        self._sent.update(changed)
        if events := [line for line in journal if any(marker in line for marker in self._markers)]:
            changed["journal"] = events[-MAX_JOURNAL_LINES:]
        if changed or heartbeat:
            sys.stdout.write(json.dumps({"time": time.time(), **changed}) + "\n")
            sys.stdout.flush()

    def read_files(self) -> None:
        """Collect what needs no tool, and schedule the tools whose output has probably changed."""
        if self._differs("daemons", set(DAEMON_SOCKET.findall(_read("/proc/net/unix")))):
            self._soon("corosync", "pacemaker")
        carriers = [_read(path) for path in sorted(glob.glob("/sys/class/net/*/operstate"))]  # noqa: PTH207
        if self._differs("network", (_read("/proc/net/fib_trie"), carriers)):
            self._soon("network")
        mountinfo = _read("/proc/self/mountinfo")
        if self._differs("disks", (mountinfo, _stat("/dev/disk/by-id").st_mtime)):
            self._state["disks"] = disks(mountinfo)
        if self._differs("cib", _stat(CIB_FILE).st_mtime):
            cib = _read(CIB_FILE)
            self._state["cib"] = cib if "remote" in cib else ""  # only remote nodes are looked up in it
        self._state["conf"] = _read("/etc/corosync/corosync.conf")
        self._state["hosts"] = _read("/etc/hosts")
        # Signs that a user works here. Input updates a terminal's access time.
        typed = [_stat(path).st_atime for path in glob.glob("/dev/pts/[0-9]*")]  # noqa: PTH207
        self._state["used"] = max(_stat("/etc").st_mtime, _stat("/root").st_mtime, *typed)

    def run_due_tools(self) -> None:
        now = time.monotonic()
        groups = [group for group, due in self._due.items() if due <= now]
        tools = {name: argv for group in groups for name, argv in self._tools[group].items()}
        self._state.update(run_tools(tools, TOOL_SECONDS * self._pace))
        self._stale &= "pacemaker" not in groups
        for group in groups:
            self._ran[group] = time.monotonic()
            self._due[group] = self._ran[group] + self._refresh

    def follow(self, journal: int) -> None:
        """Run until the host has gone. journal: the output of `journalctl --follow`."""
        log, unfinished = DetailLog(), b""
        sources = [0, journal, *([log.events] if log.events >= 0 else [])]
        heard = tick = time.monotonic()
        while time.monotonic() < heard + SILENCE_SECONDS * self._pace:
            wait = min(tick, *self._due.values()) - time.monotonic()
            ready = select.select(sources, [], [], max(0.0, wait))[0]
            lines: list[str] = []
            if 0 in ready:
                if not self._obey(os.read(0, 4096)):
                    return
                heard = time.monotonic()
            if journal in ready:
                if not (data := os.read(journal, 65536)):
                    sources.remove(journal)
                complete, _, unfinished = (unfinished + data).rpartition(b"\n")
                lines = complete.decode(errors="replace").splitlines()
            if any(" corosync[" in line for line in lines):
                self._soon("corosync", "pacemaker")
            if log.events in ready and log.reports_change():
                self._cib_changed()
            if is_tick := time.monotonic() >= tick:
                tick = time.monotonic() + TICK_SECONDS
                self.read_files()
                if not log.watch() and "<summary" in str(self._state.get("crm_mon")):
                    self._schedule("pacemaker", NO_LOG_SECONDS)
            self.report(lines)
            self.run_due_tools()
            self.report((), heartbeat=is_tick)

    def _obey(self, orders: bytes) -> bool:
        self._leads = orders.endswith(b"L")
        if self._stale:
            self._cib_changed()
        return bool(orders)

    def _cib_changed(self) -> None:
        self._stale = True
        self._schedule("pacemaker", LEADER_SECONDS if self._leads else FOLLOWER_SECONDS)

    def _soon(self, *groups: str) -> None:
        for group in groups:
            self._schedule(group, LEADER_SECONDS)

    def _schedule(self, group: str, pause: float) -> None:
        earliest = max(time.monotonic() + GATHER_SECONDS, self._ran[group] + pause * self._pace)
        self._due[group] = min(self._due[group], earliest)

    def _differs(self, name: str, sign: object) -> bool:
        before, self._signs[name] = self._signs.get(name), sign
        return before != sign


def main(request: Mapping[str, Any]) -> None:
    watcher, journalctl, began = Watcher(request), request["journalctl"], time.time()
    watcher.read_files()
    watcher.run_due_tools()
    past = (*journalctl, f"--since=-{request['history']:.0f}s", f"--lines={20 * MAX_JOURNAL_LINES}")
    watcher.report(run_tools({"past": past}, TOOL_SECONDS * request["pace"])["past"].splitlines())
    if request["once"]:
        return
    # The host drops the lines that it gets twice.
    with _start((*journalctl, "--follow", "--lines=all", f"--since=@{began:.0f}")) as journal:
        try:
            watcher.follow(journal.stdout.fileno() if journal.stdout else -1)
        finally:
            journal.kill()


def _start(argv: Sequence[str]) -> subprocess.Popen[bytes]:
    quiet = subprocess.DEVNULL
    return subprocess.Popen(argv, stdin=quiet, stdout=subprocess.PIPE, stderr=quiet, env=ENVIRONMENT, cwd="/")


def _stat(path: str) -> os.stat_result:
    try:
        return os.stat(path)  # noqa: PTH116
    except OSError:
        return os.stat_result((0,) * 10)


def _read(path: str) -> str:
    try:
        with open(path, encoding="utf-8", errors="replace") as file:  # noqa: PTH123
            return file.read()
    except OSError:
        return ""


if __name__ == "__main__":
    with contextlib.suppress(BrokenPipeError):
        main(OMITTED | json.loads(sys.argv[1]))
