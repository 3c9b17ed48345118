"""Closes initiators' connections to tgtd, and waits until they have ended for certain.

A connection stays in tgtd's list, even when closed, until all writes that it had started are finished
(usr/iscsi/conn.c: each task holds a reference, and the session ends with the last one). A connection that is
being closed does not execute anything else that it has received (usr/iscsi/iscsid.c, iscsi_rx_handler).

It is not enough to request this from tgtd, which acts on the next event of the socket: there is none while
the peer is frozen with a full window, or has disappeared. What is more, tgtd 1.0.85 loops in do_send() while
such a peer accepts nothing (fixed in 1.0.86), and answers no one. So this module also shuts the sockets down,
through pidfd_getfd(2): that is an event, it ends the loop, and it works for connections that are not logged
in.
"""

from __future__ import annotations

import contextlib
import socket
import time
from pathlib import Path

from labctl.guest.sockets import Peer, connected_peers, duplicate, peers
from labctl.guest.target import tgtadm

POLL = 0.01  # s
HELD_UP = 0.3  # s without an answer, then a peer is blocking tgtd


def daemon() -> int:
    """The process id of the tgtd in this network namespace; 0 if there is none."""
    ours = Path("/proc/self/ns/net").stat().st_ino
    for entry in Path("/proc").iterdir():
        if entry.name.isdigit():
            with contextlib.suppress(OSError):
                comm = Path(entry, "comm").read_text().strip()
                if comm == "tgtd" and Path(entry, "ns/net").stat().st_ino == ours:
                    return int(entry.name)
    return 0


def shut(pid: int, fd: int) -> bool:
    """Shut down a socket of another process in both directions; whether that was possible."""
    try:
        taken = duplicate(pid, fd)
    except OSError:
        return False
    with taken, contextlib.suppress(OSError):
        taken.shutdown(socket.SHUT_RDWR)
    return True


def address(wanted: str, *, timeout: float) -> list[str]:
    """Close all connections of an address; the initiators that are still connected after timeout seconds.

    If there are none, no data that the address has sent can reach a disk any more. A running peer can log in
    again; fencing calls this when the peer is off. Also closes connections whose address tgtd does not know,
    because their peer has disappeared.
    """
    deadline = time.monotonic() + timeout
    asked: set[tuple[int, int, int]] = set()
    watch = Watch(HELD_UP)
    while True:
        pid = daemon()
        if not pid:
            return []
        held = [peer for peer in peers(pid) if peer.address == wanted]
        try:
            # This comes first, so that tgtd drops requests that it has received but not started.
            left = _ask(wanted, asked, HELD_UP)
        except tgtadm.TgtError as error:
            left = [str(error)]
            watch.look(pid)  # another peer may be blocking tgtd
        for peer in held:
            shut(pid, peer.fd)
        if not left and not held:
            return []
        if time.monotonic() >= deadline:
            return left or [f"{wanted}, not logged in"]
        time.sleep(POLL)


def _ask(wanted: str, asked: set[tuple[int, int, int]], timeout: float) -> list[str]:
    """Request tgtd to close the connections of an address, each once; the initiators still connected."""
    left = []
    for target in tgtadm.targets(timeout):
        for session in target.sessions:
            for connection in session.connections:
                if connection.address not in (wanted, ""):
                    continue
                left.append(session.initiator)
                key = (target.tid, session.sid, connection.cid)
                if key not in asked:
                    asked.add(key)
                    tgtadm.close_connection(*key, timeout=timeout)
    return left


def sessions(tid: int, *, timeout: float = 5.0) -> None:
    """Close all sessions of a target. Raises TgtError if some remain."""
    began = time.monotonic()
    while True:
        left = [session for target in tgtadm.targets() if target.tid == tid for session in target.sessions]
        if not left:
            return
        spent = time.monotonic() - began
        if spent >= timeout:
            raise tgtadm.TgtError(f"target {tid} keeps sessions of {', '.join(s.initiator for s in left)}")
        for session in left:
            for connection in session.connections:
                tgtadm.close_connection(tid, session.sid, connection.cid)
        if spent > HELD_UP:
            # The peer accepts nothing. This interrupts its sessions with other targets; they log in again.
            stuck = {connection.address for session in left for connection in session.connections}
            for peer in peers(daemon()):
                if peer.address in stuck:
                    shut(daemon(), peer.fd)
        time.sleep(POLL)


class Watch:
    """Finds peers that block tgtd and closes their connections; look() must be called regularly."""

    def __init__(self, timeout: float) -> None:
        self._timeout = timeout
        self._seen: dict[Peer, float] = {}

    def look(self, pid: int) -> list[str]:
        """The addresses disconnected: they accepted no data for `timeout` s, and tgtd does not answer."""
        now = time.monotonic()
        waiting = [peer for peer in connected_peers(pid) if peer.unsent]
        self._seen = {peer: self._seen.get(peer, now) for peer in waiting}
        due = [peer for peer, since in self._seen.items() if now - since >= self._timeout]
        if not due or tgtadm.answers():
            return []
        return [peer.address for peer in due if shut(pid, peer.fd)]
