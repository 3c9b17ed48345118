"""The keeper of one session: `labctl-iscsi keep SID`, run by labctl-iscsi-session@SID.service.

It logs in, provides the disks, and logs out on SIGTERM. If it is killed, clear() removes what is left.
"""

from __future__ import annotations

import contextlib
import json
import os
import select
import signal
import socket
import time
from typing import Any

from labctl.guest.initiator import device_nodes, inventory, protocol, state, sysfs
from labctl.guest.initiator.events import Uevents
from labctl.guest.initiator.loop_devices import NoLoopDevice, detach_orphans
from labctl.guest.initiator.qemu import QemuError, release
from labctl.guest.initiator.records import Record
from labctl.guest.initiator.session_disks import SessionDisks
from labctl.guest.output import complain, notify
from labctl.guest.sockets import connected_peers

RETRY = 1.0  # s between attempts to reach a target
LOOK = 5.0  # s between checks of the session's connections
INTERNAL = 9  # iscsiadm's exit code for a failure on this side


class Terminated(BaseException):
    """SIGTERM: log out."""


class Keeper:
    """One session. request: the content of request/SID.json (see state.py)."""

    def __init__(self, sid: int, request: state.Document) -> None:
        self._sid, self._request = sid, request
        self._record: Record = request["record"]
        self._target = self._record["node.name"]
        self._address, self._port = (
            self._record["node.conn[0].address"],
            int(self._record["node.conn[0].port"]),
        )
        self._login_timeout = float(self._record["node.conn[0].timeo.login_timeout"]) or 15
        self._initiator = str(request["initiator"])
        self._tpgt = 1
        self._state = "LOGGED_IN"
        self._disks = SessionDisks(self._record, self._initiator, state.RUN / "disks" / str(sid))

    def run(self) -> int:
        """Log in, keep the session, log out. Returns 0, or iscsiadm's exit code for a failed login."""
        clear(self._sid)
        notify("READY=1\nSTATUS=Logging in")  # lets the boot continue; iscsiadm waits for the outcome
        uevents = Uevents()
        try:
            self._begin()
            self._serve(uevents)
        except Terminated:
            self._say(f"logging out of {self._target}")
        except (protocol.IscsiError, QemuError, NoLoopDevice) as error:
            code = error.code if isinstance(error, protocol.IscsiError) else INTERNAL
            self._say(str(error))
            self._outcome("FAILED", code, str(error))
            return code
        finally:
            signal.signal(signal.SIGTERM, signal.SIG_IGN)
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            signal.set_wakeup_fd(-1)
            if not self._disks.end():
                self._say("the target did not accept all unwritten data; the rest is lost")
            (state.RUN / "control" / f"{self._sid}.sock").unlink(missing_ok=True)
            state.forget(self._sid, "sessions")
            sysfs.refresh()
        return 0

    # -- logging in -----------------------------------------------------------------------------

    def _begin(self) -> None:
        """Log in for the first time. Raises the reason if that fails for good."""
        limit = self._login_timeout * float(self._record["node.session.initial_login_retry_max"])
        deadline = time.monotonic() + limit
        told = ""
        while True:
            try:
                self._disks.attach(self._look())
                break
            except (protocol.IscsiError, QemuError, NoLoopDevice) as error:
                self._disks.detach()
                # Like iscsid, never give up a session that was established before the keeper was killed.
                if not self._request.get("established"):
                    if not isinstance(error, protocol.IscsiError) or error.final:
                        raise
                    if time.monotonic() + RETRY > deadline:
                        raise protocol.IscsiError(protocol.TIMEOUT, str(error), final=True) from None
                if str(error) != told:
                    told = str(error)
                    self._say(f"{told}; retrying")
                    self._outcome("TRYING", protocol.TIMEOUT, told)
                time.sleep(RETRY)
        self._request["established"] = True
        state.save("request", self._sid, self._request)
        self._report()
        self._outcome("DONE", 0, "")
        self._say(f"logged in to {self._target}: {self._disks.names()}")
        notify(f"STATUS=Logged in to {self._target}: {self._disks.names()}")

    def _look(self) -> list[inventory.DiscoveredLun]:
        with protocol.IscsiConnection(
            self._address,
            self._port,
            initiator=self._initiator,
            target=self._target,
            chap=self._disks.chap,
            timeout=self._login_timeout,
        ) as connection:
            self._tpgt = connection.tpgt
            return inventory.disks(connection)

    # -- keeping --------------------------------------------------------------------------------

    def _serve(self, uevents: Uevents) -> None:
        listener = self._listen()
        read, write = socket.socketpair()
        for end in (read, write):
            end.setblocking(False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.set_wakeup_fd(write.fileno())
        fds = [listener.fileno(), read.fileno(), uevents.fileno()]
        while True:
            if self._disks.ended() is not None:
                self._revive()
            ready, _, _ = select.select(fds, [], [], LOOK if self._disks.pid else RETRY)
            self._reattach()
            if fds[1] in ready:
                read.recv(4096)
            if fds[2] in ready and self._disks.repartition(uevents.loops()):
                self._report()
            if fds[0] in ready:
                self._answer(listener)
            self._check()

    def _revive(self) -> None:
        """Replace a daemon that has ended; its disks get new loop devices under the old names."""
        if self._disks.pid:
            self._say(f"qemu-storage-daemon ended ({self._disks.ended()})")
            self._disks.detach()
            self._state = "FAILED"
            self._report()
        try:
            known = self._disks.numbers()
            self._disks.attach([lun for lun in self._look() if lun.number in known])
        except (protocol.IscsiError, QemuError, NoLoopDevice) as error:
            self._say(f"{error}; retrying")
            self._disks.detach()
            return
        self._state = "LOGGED_IN"
        self._report()
        self._say(f"{self._disks.names()} again")

    def _reattach(self) -> None:
        """Replace loop devices that were detached from outside, before another disk gets their numbers."""
        try:
            if self._disks.reattach():
                self._report()
        except NoLoopDevice as error:
            self._say(f"{error}; retrying")

    def _check(self) -> None:
        """Update the session's state, which the kernel's initiator would show in /sys/class/iscsi_session."""
        if not self._disks.pid or not self._disks.numbers():
            return
        now = (
            "LOGGED_IN"
            if any(peer.established and peer.port == self._port for peer in connected_peers(self._disks.pid))
            else "FAILED"
        )
        if now != self._state:
            self._state = now
            self._report()
            self._say("logged in again" if now == "LOGGED_IN" else "the target is unreachable; I/O waits")

    # -- requests -------------------------------------------------------------------------------

    def _listen(self) -> socket.socket:
        path = state.RUN / "control" / f"{self._sid}.sock"
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        path.unlink(missing_ok=True)
        listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        listener.bind(str(path))
        listener.listen()
        return listener

    def _answer(self, listener: socket.socket) -> None:
        with contextlib.suppress(OSError, ValueError):
            asker, _ = listener.accept()
            asker.settimeout(5)
            with asker, asker.makefile("rw") as file:
                wish = json.loads(file.readline()).get("do")
                answer = self._rescan() if wish == "rescan" else {"code": 0, **self._disks.counters()}
                file.write(json.dumps(answer) + "\n")

    def _rescan(self) -> dict[str, Any]:
        try:
            words = self._disks.rescan(self._look())
        except (protocol.IscsiError, QemuError, NoLoopDevice) as error:
            return {"code": getattr(error, "code", INTERNAL), "words": str(error)}
        finally:
            self._report()
        return {"code": 0, "words": "\n".join(words)}

    # -- reports --------------------------------------------------------------------------------

    def _report(self) -> None:
        document = {
            "sid": self._sid,
            "state": self._state,
            "target": self._target,
            "portal": self._disks.portal,
            "tpgt": self._tpgt,
            "initiator": self._initiator,
            "iface": self._record["iface.iscsi_ifacename"],
            "disks": self._disks.describe(),
            "keeper": os.getpid(),
            "daemon": self._disks.pid,
        }
        state.save("sessions", self._sid, document)
        sysfs.refresh()

    def _outcome(self, how: str, code: int, words: str) -> None:
        state.save("outcome", self._sid, {"state": how, "code": code, "words": words})

    def _say(self, text: str) -> None:
        complain(f"session {self._sid}: {text}")


def clear(sid: int) -> None:
    """Remove what a killed keeper left behind: device nodes, links, mounts and loop devices."""
    before = state.load("sessions", sid)
    if before:
        device_nodes.clear(before["disks"])
        state.forget(sid, "sessions")
        sysfs.refresh()
    for mount in (state.RUN / "disks" / str(sid)).glob("lun*"):
        release(mount)
    detach_orphans()


def keep(sid: int) -> int:
    """Run the keeper of a requested session; its exit code."""
    request = state.load("request", sid)
    if request is None:
        complain(f"session {sid} was not requested; log in with iscsiadm -m node --login")
        return INTERNAL

    def ended(*_: object) -> None:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        raise Terminated

    signal.signal(signal.SIGTERM, ended)
    return Keeper(sid, request).run()
