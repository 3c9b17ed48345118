"""Attaches nodes to their disks under the lio driver, and disconnects them.

Used by `up` on the host, and by the lab's daemon, which can enter the host's network namespace.
"""

from __future__ import annotations

import contextlib
import json
import logging
from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path

from pydantic import Field

from labctl.base import files
from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, LabError, TimedOut
from labctl.base.run import run
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.labfile.sections import Frozen
from labctl.nodes.engine.base import Engine
from labctl.nodes.storage import lio_kernel, lio_node
from labctl.nodes.storage.base import CONFIG, TARGET
from labctl.nodes.storage.lio_kernel import IscsiSession
from labctl.nodes.storage.lio_session import (
    LOOPBACK,
    RECOVERY_SECONDS,
    ChapCredentials,
    Initiator,
    iface_name,
)

log = logging.getLogger(__name__)

FILE = "lio.json"
SERVING_SECONDS = 60.0
PROBED_SECONDS = 30.0
RECONNECT_SECONDS = 30.0
OUTAGE_SECONDS = 24 * 3600  # I/O waits this long during the fault target-gone
HELD_SECONDS = 180.0  # a login and a cut of the other one, each in its longest time


class AccessPlan(Frozen):
    """The settings for attaching a lab's nodes to its disks.

    conf: the lab's directory for such files.  port: of the portal on 127.0.0.1.  names: of LUN 1, LUN 2, …
    initiators: node → name.  portal: what the nodes take for the target's address.
    """

    lab: str
    conf: str
    target: str
    portal: str
    port: int
    names: tuple[str, ...]
    initiators: dict[str, str]
    chap: ChapCredentials | None = Field(default=None, repr=False)

    def save(self) -> None:
        files.write(Path(self.conf) / FILE, self.model_dump_json(indent=1), mode=0o600)

    @classmethod
    def load(cls, conf: Path) -> AccessPlan | None:
        """The plan of a lab with this driver; None where there is none."""
        file = conf / FILE
        return cls.model_validate_json(file.read_text()) if file.exists() else None


@dataclass(frozen=True)
class DiskAccess:
    """Logs nodes in and out. host: runs iscsiadm in the host's network. cut_timeout: in seconds."""

    plan: AccessPlan
    host: Initiator
    cut_timeout: float = 10.0

    def attach(self, engine: Engine, node: str) -> None:
        """Give a running node its disks; does nothing when it has them. After every start of the node.

        A session from before the node's boot is cut first: what was written there and not synced is as
        lost as in a machine without power.  Raises ActionFailed, TimedOut.
        """
        iface, initiator = iface_name(self.plan.lab, node), self.plan.initiators[node]
        self._await_target(engine)
        session = self.host.session(iface)
        known = session is not None and self._known(engine, node, session)
        if known:
            self._open_portal()
            self._await_reconnection(iface)
        # A cut must never wait for what a node or the target takes its time for: only this is one step.
        with self._held(node, "session"):
            self._open_portal()
            if not lio_kernel.has_acl(
                self.plan.target, initiator, self.host.sys
            ):  # a cut by force took it away
                engine.node(TARGET).run(["labctl-target", "apply", CONFIG], timeout=60)
            session = self.host.session(iface)
            if session is not None and not (known and session.state == "LOGGED_IN"):
                self._cut(node)
                session = None
            if session is None:
                session = self.host.log_in(iface, initiator, self.plan.target, self.plan.port, self.plan.chap)
        self._place(engine, node, self._probed(session))

    def refresh(self, engine: Engine, node: str) -> None:
        """Bring the node's devices to what its session shows: partitions come and go. Raises ActionFailed."""
        session = self.host.session(iface_name(self.plan.lab, node))
        if session is not None and self._known(engine, node, session):
            self._place(engine, node, session)

    def rescan(self, engine: Engine, node: str) -> None:
        """Look for LUNs that were added to the target. Raises ActionFailed."""
        session = self.host.session(iface_name(self.plan.lab, node))
        if session is not None:
            self.host.iscsiadm("-m", "session", "-r", str(session.sid), "--rescan", timeout=30)
            self.refresh(engine, node)

    def detach(self, engine: Engine, node: str) -> None:
        """Log a node out in order; the caller has made sure that it uses no disk. Raises ActionFailed."""
        iface = iface_name(self.plan.lab, node)
        session = self.host.session(iface)
        if session is not None and engine.is_on(node):
            engine.node(node).run(lio_node.argv(), stdin=lio_node.nothing(), timeout=lio_node.SECONDS)
        with self._held(node, "session"):
            if session is not None:
                self.host.log_out(session)
            self.host.forget(iface)

    def suspend(self) -> None:
        """Make the target unreachable. The sessions stay, and their I/O waits. Raises OSError."""
        plan, sys = self.plan, self.host.sys
        self._let_wait(OUTAGE_SECONDS)
        lio_kernel.set_serving(plan.target, sys, enabled=False)
        # Without the portal it stays unreachable even if the target's machine enables it again.
        with contextlib.suppress(FileNotFoundError):
            lio_kernel.portal_folder(plan.target, LOOPBACK, plan.port, sys).rmdir()

    def resume(self, engine: Engine) -> None:
        """Undo suspend(); iscsid reconnects by itself. Raises OSError, ActionFailed."""
        self._open_portal()
        is_on = engine.is_on(TARGET)
        lio_kernel.set_serving(self.plan.target, self.host.sys, enabled=is_on)
        if is_on:
            for node in self.plan.initiators:
                self._await_reconnection(iface_name(self.plan.lab, node))
        self._let_wait(RECOVERY_SECONDS)  # last, because only a connected session accepts it

    def _let_wait(self, seconds: int) -> None:
        for node in self.plan.initiators:
            if session := self.host.session(iface_name(self.plan.lab, node)):
                lio_kernel.set_recovery_timeout(session, seconds, self.host.sys)

    def cut(self, node: str) -> None:
        """End a node's access to the disks permanently, whatever state it is in. Before its power goes off.

        First the kernel refuses all that the node, or memory that it left dirty, would still write; so
        nothing is flushed when its mounts go.  Then its session ends, and the target confirms that no
        command of it is left.  Raises ActionFailed, TimedOut when that is not certain.
        """
        with self._held(node, "session"):
            self._cut(node)

    def _cut(self, node: str) -> None:
        initiator = self.plan.initiators[node]
        problems = self.host.end_all(iface_name(self.plan.lab, node))
        for problem in problems:
            log.warning("%s: %s", node, problem)
        if problems or not self._idle(initiator):
            # iscsid may be gone; the target itself can still shut this initiator out.
            with contextlib.suppress(OSError):
                lio_kernel.deny(self.plan.target, initiator, self.host.sys)
        try:
            wait_until(
                Text("the iSCSI target to close the session of initiator {initiator}", initiator=initiator),
                lambda: self._idle(initiator),
                timeout=Deadline.fixed(self.cut_timeout),
                every=0.05,
            )
        except LabError as error:
            raise ActionFailed(
                Text("Cannot confirm that {node} is disconnected from the shared disks.", node=node),
                details="\n".join([*problems, str(error)]),
                fix=f"labctl down --keep --lab {self.plan.lab}",
                code="storage.disconnect_unconfirmed",
            ) from None

    def _idle(self, initiator: str) -> bool:
        return not lio_kernel.acl_in_use(self.plan.target, initiator, self.host.sys)

    def _known(self, engine: Engine, node: str, session: IscsiSession) -> bool:
        """Whether the session belongs to the node's present boot: it says so in the node's /run."""
        found = engine.node(node).run(["cat", lio_node.STATE_FILE], timeout=lio_node.SECONDS, check=False)
        with contextlib.suppress(ValueError, TypeError, KeyError):
            return found.ok and int(json.loads(found.stdout)["sid"]) == session.sid
        return False

    def _await_target(self, engine: Engine) -> None:
        wait_until(
            Text("the iSCSI target to accept connections"),
            lambda: lio_kernel.is_serving(self.plan.target, self.host.sys),
            timeout=Deadline(SERVING_SECONDS, engine),
            every=0.1,
            last_seen=lambda: engine.console(TARGET),
        )

    def _await_reconnection(self, iface: str) -> None:
        """Give iscsid time to recover a session: a new one would leave the node's mounts dead."""
        with contextlib.suppress(TimedOut):
            wait_until(
                Text("iSCSI session {session} to reconnect", session=iface),
                lambda: (session := self.host.session(iface)) is None or session.state == "LOGGED_IN",
                timeout=Deadline.fixed(RECONNECT_SECONDS),
            )

    def _open_portal(self) -> None:
        """The portal on the host's loopback."""
        plan, sys = self.plan, self.host.sys
        portal = lio_kernel.portal_folder(plan.target, LOOPBACK, plan.port, sys)
        if not portal.is_dir():
            # By a program, so that the socket is the host's: it is bound where its maker is.
            made = run([*self.host.enter, "mkdir", portal], timeout=15, check=False, pass_fds=self.host.fds)
            if not made.ok and not portal.is_dir():
                raise ActionFailed(
                    Text(
                        "The iSCSI target cannot listen on {address}:{port}.",
                        address=LOOPBACK,
                        port=plan.port,
                    ),
                    details=made.describe(),
                    fix=Text(
                        "run labctl down --keep --lab {lab}, then labctl up, which picks another port",
                        lab=plan.lab,
                    ),
                    code="storage.cannot_listen",
                )

    def _probed(self, session: IscsiSession) -> IscsiSession:
        """The session once its disks are all there."""
        wanted = len(self.plan.names)
        seen = session

        def complete() -> IscsiSession | None:
            nonlocal seen
            seen = self.host.session(session.iface) or seen
            return seen if len(seen.luns) >= wanted and all(lun.size for lun in seen.luns) else None

        return wait_until(
            Text(
                "the shared disks to become available to iSCSI initiator {initiator}",
                initiator=session.initiator,
            ),
            complete,
            timeout=Deadline.fixed(PROBED_SECONDS),
            every=0.05,
            last_seen=lambda: f"{seen.state}, LUNs {[lun.lun for lun in seen.luns]}",
        )

    def _place(self, engine: Engine, node: str, session: IscsiSession) -> None:
        text = lio_node.placed(session, self.plan.names, self.plan.portal)
        with self._held(node, "devices"):
            engine.node(node).run(lio_node.argv(), stdin=text, timeout=lio_node.SECONDS)

    def _held(self, node: str, what: str) -> AbstractContextManager[object]:
        """Lock a node's session or devices, which `up` and the lab's daemon may change concurrently."""
        lock = Path(self.plan.conf) / f"lio-{node}.{what}.lock"
        return files.locked(
            lock,
            Text("the shared disks to become available to iSCSI initiator {initiator}", initiator=node),
            timeout=HELD_SECONDS,
        )


def through(plan: AccessPlan, network: int) -> DiskAccess:
    """A DiskAccess for a process outside the host's network namespace that holds a descriptor of it."""
    return DiskAccess(plan, Initiator(("nsenter", f"--net=/proc/self/fd/{network}", "--"), (network,)))
