"""Tells cheaply whether a part of the node's state can have changed.

Each part has a version: a value that differs after every change, or None if that cannot be guaranteed. A
version takes in all pending notifications first, so it covers every change that is complete by then.
"""

from __future__ import annotations

import contextlib
import os
import socket
import struct

from labctl.guest.scripts import probe

DETAIL_LOG = "/var/log/pacemaker/pacemaker.log"  # the default of PCMK_logfile; it has the level "info"
COROSYNC_LOGS = ("/var/log/corosync/corosync.log", "/var/log/cluster/corosync.log")  # Debian; CentOS
CIB_FILE = "/var/lib/pacemaker/cib/cib.xml"
OWN_LOG_LINE = b"Current ping state"  # caused by `crmadmin --status` (handle_ping() in controld_messages.c)
MAX_LOG_BYTES = 65536
# The kernel shortens a process's name to 15 characters.
PACEMAKER_DAEMONS = ("pacemaker-based", "pacemaker-contr", "pacemaker-fence")
# What decides whether a name resolves, and whether pcsd accepts a token.
ACCESS_FILES = (
    "/etc/hosts", "/etc/resolv.conf", "/etc/nsswitch.conf", "/etc/passwd", "/etc/group",
    "/var/lib/pcsd/known-hosts", "/var/lib/pcsd/pcs_users.conf", "/var/lib/pcsd/pcs_settings.conf",
)  # fmt: skip
# netlink(7); the groups are those of linux/rtnetlink.h and linux/netfilter/nfnetlink.h.
ROUTE, ROUTE_GROUPS = 0, 0x1 | 0x8 | 0x10 | 0x40 | 0x80 | 0x100  # link, tc, IPv4 address, route, rule; IPv6
NETFILTER, NFTABLES_GROUP = 12, 0x40
MAX_MESSAGES = 10_000
# The D-Bus specification: "Authentication Protocol", "Message Format" and org.freedesktop.DBus.Peer.
BUS_LOGIN = b"\0AUTH EXTERNAL 30\r\nBEGIN\r\n"
BUS_PING = (
    b"l\1\0\1\0\0\0\0\1\0\0\0\x45\0\0\0"
    b"\1\1o\0\1\0\0\0/\0\0\0\0\0\0\0"
    b"\2\1s\0\x19\0\0\0org.freedesktop.DBus.Peer\0\0\0\0\0\0\0"
    b"\3\1s\0\4\0\0\0Ping\0\0\0\0"
)
BUS_HEADER_BYTES, BUS_SIGNAL, BUS_SECONDS = 16, 4, 0.5


class NetlinkEvents:
    """Counts the kernel's notifications to some multicast groups."""

    def __init__(self, protocol: int, groups: int) -> None:
        self._count = 0
        self._socket: socket.socket | None = None
        with contextlib.suppress(OSError):
            listener = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_NONBLOCK, protocol)
            listener.bind((0, groups))
            self._socket = listener

    def version(self) -> int | None:
        if self._socket is None:
            return None
        for _ in range(MAX_MESSAGES):
            try:
                self._socket.recv(1)
            except BlockingIOError:
                return self._count
            except OSError:  # ENOBUFS: more notifications than the socket holds
                pass
            self._count += 1
        return None


class SystemdEvents:
    """Counts the signals of systemd, which sends them all to each client of its private socket.

    See bus_foreach_bus() in its src/core/dbus.c. The connection ends at the first job and returns with the
    next question, so a busy systemd has no extra work.
    """

    def __init__(self, path: str = "/run/systemd/private") -> None:
        self._path, self._count, self._unread = path, 0, b""
        self._seen: set[int] = set()
        self.socket: socket.socket | None = None

    def version(self) -> int | None:
        """systemd answers a ping after it has sent the signals about all earlier events (manager_loop())."""
        for _ in range(2):
            try:
                bus = self.socket or self._connect()
                bus.sendall(BUS_PING)
            except OSError:
                self._disconnect()
                continue
            while self.socket:
                if self.read():
                    return self._count
        return None

    def read(self) -> bool:
        """Take in what has arrived; whether that includes the answer to a ping."""
        data, answered = b"", False
        with contextlib.suppress(OSError):
            data = self.socket.recv(65536) if self.socket else b""
        self._unread += data
        while len(self._unread) >= BUS_HEADER_BYTES:
            kind, body, _, fields = struct.unpack_from("=xBxxIII", self._unread)
            start = BUS_HEADER_BYTES + (fields + 7) // 8 * 8
            if len(self._unread) < start + body:
                break
            message, self._unread = self._unread[: start + body], self._unread[start + body :]
            answered |= kind != BUS_SIGNAL
            if kind == BUS_SIGNAL and not self._note_signal(message[BUS_HEADER_BYTES:start], message[start:]):
                data = b""
        if not data:
            self._disconnect()
        return answered and bool(data)

    def _note_signal(self, header: bytes, body: bytes) -> bool:
        """Whether to keep listening.

        A question about a unit that is not in memory loads and drops it, and repeats the properties of its
        dependencies. These include the time of the last change, so a repetition is never news.
        """
        if b"PropertiesChanged" not in header:
            return b"UnitNew" in header or b"UnitRemoved" in header
        if (digest := hash((header, body))) not in self._seen or b"/unit/" not in header:
            self._count += 1
        if len(self._seen) >= MAX_MESSAGES:
            self._seen.clear()
        self._seen.add(digest)
        return True

    def _connect(self) -> socket.socket:
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(BUS_SECONDS)
        self.socket.connect(self._path)
        self.socket.sendall(BUS_LOGIN)
        if not self.socket.recv(256).startswith(b"OK "):
            raise ConnectionRefusedError
        return self.socket

    def _disconnect(self) -> None:
        if self.socket:
            self.socket.close()
        self.socket, self._unread = None, b""
        self._count += 1


class DaemonLog:
    """Counts the additions to a daemon's log file.

    Pacemaker's gets the diff of every CIB update (cib_perform_op() in lib/cib/cib_utils.c), and a line
    whenever the controller stops being idle (do_state_transition() in controld_fsa.c). Corosync's gets a line
    for each reload, membership and change of a link.
    """

    def __init__(self, path: str) -> None:
        self._path, self._count, self._end = path, 0, (0, 0)

    def version(self) -> int | None:
        try:
            with open(self._path, "rb") as file:  # noqa: PTH123 - pathlib is slow to import
                status = os.fstat(file.fileno())
                (inode, start), self._end = self._end, (status.st_ino, status.st_size)
                if inode != status.st_ino or not start <= status.st_size < start + MAX_LOG_BYTES:
                    self._count += 1
                else:
                    lines = os.pread(file.fileno(), status.st_size - start, start).splitlines()
                    self._count += not all(OWN_LOG_LINE in line for line in lines)
                return self._count if os.fstatvfs(file.fileno()).f_bavail else None
        except OSError:
            return None

    def is_open_in(self, pid: str) -> bool:
        """A user may have turned the log off, or moved it."""
        with contextlib.suppress(OSError):
            files = os.listdir(f"/proc/{pid}/fd")  # noqa: PTH208
            return any(os.readlink(f"/proc/{pid}/fd/{fd}") == self._path for fd in files)  # noqa: PTH115
        return False


class NodeChanges:
    """The versions of all parts."""

    def __init__(self) -> None:
        self.systemd = SystemdEvents()
        self._network = NetlinkEvents(ROUTE, ROUTE_GROUPS)
        self._log = DaemonLog(DETAIL_LOG)
        self._corosync_logs = [DaemonLog(path) for path in COROSYNC_LOGS]
        self._filter = NetlinkEvents(NETFILTER, NFTABLES_GROUP)

    def versions(self) -> dict[str, object]:
        """By part. "access" is this node's share in whether the nodes can reach each other's services."""
        processes = _processes()
        signals, network, rules = self.systemd.version(), self._network.version(), self._filter.version()
        stopped = [pid for pid, _, state in processes if state == "T"]
        access = [os.getpid(), signals, network, rules, stopped, *map(_file_version, ACCESS_FILES)]
        return {
            "systemd": None if signals is None else (signals, probe.at_boot()),
            "network": network,
            "filter": rules,
            "corosync": self._corosync(processes),
            "pacemaker": self._pacemaker(processes),
            "access": None if None in access else access,
        }

    def _corosync(self, processes: list[tuple[str, str, str]]) -> object:
        for pid in (pid for pid, name, state in processes if name == "corosync" and state in "RS"):
            for log in self._corosync_logs:
                if log.is_open_in(pid) and (additions := log.version()) is not None:
                    return pid, additions, _file_version(probe.COROSYNC_CONF)
        return None

    def _pacemaker(self, processes: list[tuple[str, str, str]]) -> object:
        daemons = {name: (pid, state) for pid, name, state in processes if name in PACEMAKER_DAEMONS}
        # A daemon that is not asleep may be working on a change that it has yet to log.
        if [state for _, state in daemons.values()] != ["S"] * len(PACEMAKER_DAEMONS):
            return None
        additions, based = self._log.version(), daemons["pacemaker-based"][0]
        if additions is None or not self._log.is_open_in(based) or "<date_expression" in probe.text(CIB_FILE):
            return None
        return additions, daemons


def _processes() -> list[tuple[str, str, str]]:
    """The id, name and state of each process (proc_pid_stat(5))."""
    processes = []
    for pid in filter(str.isdecimal, os.listdir("/proc")):  # noqa: PTH208
        name, _, fields = probe.text(f"/proc/{pid}/stat").partition("(")[2].rpartition(") ")
        processes.append((pid, name, fields[:1]))
    return processes


def _file_version(path: str) -> tuple[int, ...]:
    try:
        status = os.stat(path)  # noqa: PTH116
    except OSError:
        return ()
    return status.st_ino, status.st_size, status.st_ctime_ns
