"""Manages the kernel initiator's sessions through the host's iscsid: one for each node's initiator name.

The initiator's netlink socket exists only in the initial network namespace, so iscsiadm runs there.
iscsiadm(8) identifies a session by its interface record ("iface"); labctl names these labctl.LAB.NODE. The
records are in the distribution's usual directory, so the host's own iscsiadm shows them, too.
"""

from __future__ import annotations

import contextlib
import logging
import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, LabError
from labctl.base.run import RunResult, run
from labctl.base.text import Joined, Text
from labctl.base.wait import wait_until
from labctl.nodes.storage import lio_kernel
from labctl.nodes.storage.lio_kernel import IscsiSession

log = logging.getLogger(__name__)

PREFIX = "labctl"
LOOPBACK = "127.0.0.1"
# Where distributions keep open-iscsi's records: Debian, SUSE; Red Hat.
RECORD_ROOTS = (Path("/etc/iscsi"), Path("/var/lib/iscsi"))
LOGIN_SECONDS = 40.0
LOGOUT_SECONDS = 10.0
GONE_SECONDS = 15.0
RECOVERY_SECONDS = 120  # I/O waits this long for a target that is away; open-iscsi's default
ALREADY = 15  # ISCSI_ERR_SESS_EXISTS
_ANY_EXIT_CODE = range(1, 256)


@dataclass(frozen=True)
class ChapCredentials:
    """The initiator's CHAP credentials, and for mutual CHAP those with which the target answers."""

    user: str
    password: str = field(repr=False)
    mutual_user: str = ""
    mutual_password: str = field(default="", repr=False)


@dataclass(frozen=True)
class Initiator:
    """Runs iscsiadm in the host's network namespace.

    enter: the command prefix that enters that namespace, if the caller is outside it (labd uses nsenter).
    fds: the file descriptors that the prefix refers to.
    """

    enter: tuple[str, ...] = ()
    fds: tuple[int, ...] = ()
    sys: Path = lio_kernel.SYS
    roots: tuple[Path, ...] = RECORD_ROOTS

    def iscsiadm(self, *words: str, timeout: float = 15.0, accept: Sequence[int] = ()) -> RunResult:
        """Run iscsiadm. Raises ActionFailed unless the exit code is 0 or in `accept`; HostLacks, TimedOut."""
        # self.enter is the command prefix, if any, that enters the host's network namespace using self.fds.
        result = run([*self.enter, "iscsiadm", *words], timeout=timeout, check=False, pass_fds=self.fds)
        if not result.ok and result.rc not in accept:
            raise ActionFailed(
                Text("iscsiadm failed on the host."),
                details=result.describe(),
                fix=Text("systemctl status iscsid.service   (on the host)"),
                code="storage.session_failed",
            )
        return result

    def session(self, iface: str) -> IscsiSession | None:
        """The session that was made through this iface."""
        return next((session for session in lio_kernel.sessions(self.sys) if session.iface == iface), None)

    def log_in(
        self, iface: str, initiator: str, target: str, port: int, chap: ChapCredentials | None
    ) -> IscsiSession:
        """Create open-iscsi's iface and node records, log in to the target, and return the session.

        Raises ActionFailed if the target refuses the login or does not answer in time.
        The records have node.startup = manual, so the host never logs in by itself.
        """
        # Without the portal group's tag, all ifaces would share one record file.
        portal = f"{LOOPBACK}:{port},1"
        # Remove the records of any earlier login.
        self.forget(iface)
        iface_record = ("-m", "iface", "-I", iface)
        self.iscsiadm(*iface_record, "-o", "new")
        self.iscsiadm(*iface_record, "-o", "update", "-n", "iface.initiatorname", "-v", initiator)
        node_record = ("-m", "node", "-T", target, "-p", portal, "-I", iface)
        self.iscsiadm(*node_record, "-o", "new")
        self._edit_node_record(iface, _settings(chap))
        result = self.iscsiadm(*node_record, "--login", timeout=LOGIN_SECONDS, accept=_ANY_EXIT_CODE)
        # iscsiadm exits with ALREADY if the session exists.
        if not result.ok and result.rc != ALREADY:
            self.forget(iface)
            raise ActionFailed(
                Text("{node} could not log in to the iSCSI target {target}.", node=initiator, target=target),
                details=Joined("\n", [explain(result.rc), result.describe()]),
                code="storage.session_failed",
            )
        session = self.session(iface)
        if session is None:
            raise ActionFailed(
                Text(
                    "The iSCSI session of initiator {initiator} closed immediately after login.",
                    initiator=initiator,
                ),
                details=result.describe(),
                code="storage.session_failed",
            )
        return session

    def end(self, session: IscsiSession) -> None:
        """Set a session's disks offline, which discards pending writes, and log out. Raises ActionFailed."""
        try:
            lio_kernel.set_offline(session, self.sys)
        except ActionFailed as error:
            # The kernel refuses this for a disk that is blocked because its connection is down. No I/O passes
            # in that state, and any that passes before the logout does so before this method returns.
            log.info("%s", error)
        self.log_out(session)

    def end_all(self, iface: str) -> list[str]:
        """End every session of an open-iscsi iface, discarding pending writes. Returns the error messages."""
        problems = []
        for session in lio_kernel.sessions(self.sys):
            if session.iface == iface:
                try:
                    self.end(session)
                except LabError as error:
                    problems.append(str(error))
        return problems

    def log_out(self, session: IscsiSession) -> None:
        """End a session; its record stays. Raises ActionFailed when it is still there after the deadline."""
        result = None
        # iscsiadm's result only explains a timeout; sysfs shows whether the session has ended.
        with contextlib.suppress(LabError):
            result = self.iscsiadm(
                "-m", "session", "-r", str(session.sid), "-u", timeout=LOGOUT_SECONDS, accept=_ANY_EXIT_CODE
            )
        wait_until(
            Text(
                "the iSCSI session (id {sid}) of initiator {initiator} to be closed",
                sid=session.sid,
                initiator=session.initiator,
            ),
            lambda: all(other.sid != session.sid for other in lio_kernel.sessions(self.sys)),
            timeout=Deadline.fixed(GONE_SECONDS),
            every=0.05,
            last_seen=lambda: result.describe() if result else Text("iscsiadm did not exit"),
        )

    def forget(self, iface: str) -> None:
        """Delete open-iscsi's files for an iface: its own record, and the node records that use it."""
        for path in self._records(iface):
            path.unlink(missing_ok=True)
            # Remove the directories of the portal and the target if they are now empty.
            for folder in (path.parent, path.parent.parent):
                with contextlib.suppress(OSError):
                    folder.rmdir()
        for root in self.roots:  # open-iscsi's record directories
            (root / "ifaces" / iface).unlink(missing_ok=True)
            for link in root.glob(f"static/*,{iface}"):
                link.unlink()

    def missing_folders(self) -> tuple[str, ...]:
        """Return the record directories that do not exist yet and iscsiadm may create, innermost first."""
        folders = (root / name for root in self.roots for name in ("ifaces", "nodes", "static", ""))
        return tuple(str(folder) for folder in folders if not folder.exists())

    def ifaces(self, lab: str) -> list[str]:
        """Return the names of the lab's ifaces that have a record or a session."""
        lab_prefix = f"{PREFIX}.{lab}."
        names = {session.iface for session in lio_kernel.sessions(self.sys)}
        for root in self.roots:
            names.update(path.name for path in root.glob("ifaces/*"))
            names.update(path.name for path in root.glob("nodes/*/*/*"))
        return sorted(name for name in names if name.startswith(lab_prefix))

    def _records(self, iface: str) -> list[Path]:
        """Node records: nodes/TARGET/ADDRESS,PORT,TPGT/IFACE."""
        return [path for root in self.roots for path in root.glob(f"nodes/*/*/{iface}")]

    def _edit_node_record(self, iface: str, settings: dict[str, str]) -> None:
        """Store these settings in the iface's node record. iscsiadm would show passwords in its arguments."""
        records = self._records(iface)
        if not records:
            raise ActionFailed(
                Text("iscsiadm did not create a node record for the interface {iface}.", iface=iface),
                details=", ".join(str(root) for root in self.roots),
                code="storage.session_failed",
            )
        for path in records:
            path.chmod(0o600)
            path.write_text(changed(path.read_text(), settings))


def iface_name(lab: str, node: str) -> str:
    return f"{PREFIX}.{lab}.{node}"


def _settings(chap: ChapCredentials | None) -> dict[str, str]:
    """Return the settings of a node record, with the names of iscsid.conf."""
    settings = {
        "node.startup": "manual",
        "node.conn[0].startup": "manual",
        # A login is answered or refused immediately: both ends are this kernel.
        "node.session.initial_login_retry_max": "2",
        "node.conn[0].timeo.login_timeout": "5",
        "node.session.timeo.replacement_timeout": str(RECOVERY_SECONDS),
        "node.session.reopen_max": "0",  # no limit
        "node.session.auth.authmethod": "CHAP" if chap else "None",
    }
    if chap:
        settings["node.session.auth.username"] = chap.user
        settings["node.session.auth.password"] = chap.password
        if chap.mutual_user:
            settings["node.session.auth.username_in"] = chap.mutual_user
            settings["node.session.auth.password_in"] = chap.mutual_password
    return settings


def changed(record: str, settings: dict[str, str]) -> str:
    """Return a record with these settings. Its lines are "name = value", and precede "# END RECORD"."""
    names = "|".join(re.escape(name) for name in settings)
    kept = [line for line in record.splitlines() if not re.match(rf"(?:{names}) *=", line)]
    end = next((at for at, line in enumerate(kept) if line.startswith("# END RECORD")), len(kept))
    kept[end:end] = [f"{name} = {value}" for name, value in settings.items()]
    return "\n".join(kept) + "\n"


def explain(code: int) -> str:
    """Return the meaning of an exit code of iscsiadm (iscsiadm(8), EXIT STATUS)."""
    return {
        6: Text("the host's iscsid cannot be reached, or failed"),
        8: Text("the connection timed out"),
        11: Text("iscsid cannot be reached"),
        12: Text("the iSCSI portal cannot be reached"),
        18: Text("iscsid did not respond in time"),
        19: Text("the iSCSI target rejected the login because of an internal error"),
        20: Text("iscsid is not running"),
        22: Text("the iSCSI target rejected the initiator"),
        24: Text("the iSCSI target rejected the login: no ACL for this initiator, or wrong CHAP credentials"),
    }.get(code, f"exit code {code}")
