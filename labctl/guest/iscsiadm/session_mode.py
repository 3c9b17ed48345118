"""Login, logout, rescan and statistics, for all modes of iscsiadm."""

from __future__ import annotations

import json
import socket
import time
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from labctl.guest.initiator import database, disk_users, login, records, state
from labctl.guest.initiator.records import Record
from labctl.guest.iscsiadm import printing
from labctl.guest.iscsiadm.options import INVALID, IscsiadmError, IscsiadmOptions
from labctl.guest.iscsiadm.printing import error
from labctl.guest.output import say

SESSION_EXISTS, NO_OBJECTS, INTERNAL, LOGOUT_FAILED, BUSY = 15, 21, 9, 10, 28
_KEEPER_WITHIN = 60.0  # s; a rescan logs in to the target for each new disk


class Pattern(NamedTuple):
    """Selects records and sessions; empty strings and -1 match all."""

    target: str = ""
    address: str = ""
    port: int = -1
    tpgt: int = -1
    iface: str = ""
    sid: int = -1

    def fits(self, record: Record) -> bool:
        return (
            self.target in ("", record["node.name"])
            and self.address in ("", record["node.conn[0].address"])
            and self.port in (-1, int(record["node.conn[0].port"]))
            and self.iface in ("", record["iface.iscsi_ifacename"])
        )

    def fits_session(self, session: state.Document) -> bool:
        address, port, _ = records.split_portal(str(session["portal"]))
        return (
            self.target in ("", session["target"])
            and self.address in ("", address)
            and self.port in (-1, port)
            and self.iface in ("", session["iface"])
            and self.sid in (-1, session["sid"])
        )


def _label(record: Record) -> str:
    return (
        f"[iface: {record['iface.iscsi_ifacename']}, target: {record['node.name']}, "
        f"portal: {printing.portal_of(record)}]"
    )


def log_in(found: Sequence[Record], *, wait: bool = True, more: bool = False, summary: bool = True) -> int:
    """Log in by these records, all together; the exit code of the first failure.

    wait: for the results. more: an additional session for each. summary: print a last line if any failed.
    """
    code = 0
    begun: list[tuple[int, Record]] = []
    for record in found:
        sids, known = login.ask_for(record, more=more)
        if known:
            code = code or known.code
            if known.code == SESSION_EXISTS:
                wanted = record["node.session.nr_sessions"]
                error(
                    f"{record['iface.iscsi_ifacename']}: {wanted} session{'' if wanted == '1' else 's'} "
                    f"requested, but {len(login.sessions_of(record))} already present."
                )
            else:
                _not_in(record, known)
        for sid in sids:
            multiple = " (multiple)" if more or record["node.session.nr_sessions"] != "1" else ""
            say(f"Logging in to {_label(record)}{multiple}")
            begun.append((sid, record))
    login.start([sid for sid, _ in begun])
    began = time.monotonic()
    for sid, record in begun if wait else ():
        outcome = login.await_outcome(sid, began + login.first_login_seconds(record))
        if outcome.code or outcome.trying:
            _not_in(record, outcome)
            code = code or outcome.code
        else:
            say(f"Login to {_label(record)} successful.")
    if code and summary:
        error("Could not log into all portals")
    return code


def _not_in(record: Record, outcome: login.LoginOutcome) -> None:
    if outcome.code in (INVALID, INTERNAL):
        error(outcome.words)  # not among open-iscsi's messages
    error(f"Could not login to {_label(record)}.")
    printing.reported(outcome.code)


def log_out(found: Sequence[state.Document]) -> int:
    """Log out of the sessions that are not in use; the exit code of the first failure."""
    if not found:
        raise IscsiadmError("No matching sessions found", code=NO_OBJECTS)
    failures: dict[int, tuple[int, str]] = {}  # the exit code and the reason, by session
    for session in found:
        say(f"Logging out of session {printing.target_label(session)}")
        if disks := disk_users.blocking_logout(session):
            failures[session["sid"]] = BUSY, f"{disks[0]} is in use; unmount it first"
    if unused := [session["sid"] for session in found if session["sid"] not in failures]:
        failures.update((sid, (LOGOUT_FAILED, reason)) for sid, reason in login.end(unused).items())
    for session in found:
        if session["sid"] in failures:
            code, reason = failures[session["sid"]]
            error(reason)  # not among open-iscsi's messages
            error(f"Could not logout of {printing.target_label(session)}.")
            printing.reported(code)
        else:
            say(f"Logout of {printing.target_label(session)} successful.")
    return next((code for code, _ in failures.values()), 0)


def login_all(options: IscsiadmOptions) -> int:
    mode = options.login_all
    if mode not in ("all", "manual", "automatic", "onboot"):
        raise IscsiadmError(f"Invalid loginall option {mode}.", hint=True)
    found = [record for record in database.nodes() if records.starts_as(record, mode)]
    if not found:
        raise IscsiadmError("No records found", code=NO_OBJECTS)
    return log_in(found, wait="W" not in options.flags)


def logout_all(mode: str) -> int:
    if mode not in ("all", "manual", "automatic"):
        raise IscsiadmError(f"Invalid logoutall option {mode}.", hint=True)
    # If a session's record has been deleted, the copy from its start counts.
    chosen = []
    for session in state.listed("sessions"):
        record = (state.load("request", int(session["sid"])) or {}).get("record", {})
        now = database.read(database.node_file(record)) if record else {}
        current = now or record
        if current.get("node.startup") != "onboot" and records.starts_as(current, mode):
            chosen.append(session)
    return log_out(chosen)


def for_sessions(which: Pattern, work: Callable[[state.Document], int]) -> int:
    """Call work for every matching session."""
    found = [session for session in state.listed("sessions") if which.fits_session(session)]
    if not found:
        raise IscsiadmError("No session found.", code=NO_OBJECTS)
    code = 0
    for session in found:
        code = work(session) or code
    if code:
        error(f"Could not execute operation on all sessions: {printing.ERRORS.get(code, 'unknown error')}")
    return code


def rescan(session: state.Document) -> int:
    say(f"Rescanning session {printing.target_label(session)}")
    answer = _ask_keeper(int(session["sid"]), "rescan")
    for line in str(answer["words"]).splitlines():
        error(line)
    return int(answer["code"])


def stats(session: state.Document) -> int:
    answer = _ask_keeper(int(session["sid"]), "stats")
    if answer["code"]:
        error(str(answer["words"]))
        return int(answer["code"])
    printing.stats(session, answer)
    return 0


def _ask_keeper(sid: int, what: str) -> dict[str, Any]:
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as end:
        end.settimeout(_KEEPER_WITHIN)
        try:
            end.connect(str(state.RUN / "control" / f"{sid}.sock"))
            with end.makefile("rw") as file:
                file.write(json.dumps({"do": what}) + "\n")
                file.flush()
                answer: dict[str, Any] = json.loads(file.readline())
        except (OSError, ValueError) as reason:
            return {"code": INTERNAL, "words": f"session {sid} does not answer ({reason})"}
    return answer
