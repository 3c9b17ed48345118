"""labctl-iscsi: the commands that a node's systemd units call.

keep SID     run the keeper of a session
sweep SID    remove what a killed keeper left behind
login-all    log in to every record with node.startup = automatic; for the boot
logout-all   unmount what is on iSCSI disks, then log out of all; for the shutdown
"""

from __future__ import annotations

import re
import sys
import time
from collections.abc import Collection
from pathlib import Path

from labctl.guest.output import complain

BOOT_WAITS = 15.0  # s; then the boot continues, and the logins in the background
NO_RECORDS = 21


def main(argv: list[str] | None = None) -> int:
    """The exit code: 0, 2 for wrong usage, or one of iscsiadm(8)."""
    words = sys.argv[1:] if argv is None else argv
    if len(words) == 2 and words[0] in ("keep", "sweep") and words[1].isdigit():
        from labctl.guest.initiator import keeper

        if words[0] == "keep":
            return keeper.keep(int(words[1]))
        keeper.clear(int(words[1]))
        return 0
    if words == ["login-all"]:
        return login_all()
    if words == ["logout-all"]:
        return logout_all()
    complain("usage: labctl-iscsi keep SID | sweep SID | login-all | logout-all")
    return 2


def login_all() -> int:
    """Start all automatic sessions together and wait a while; the rest continue in the background.

    The exit code: 0, also if some are still logging in; 21 without records; else that of the first failure.
    """
    from labctl.guest.initiator import database, login, sysfs
    from labctl.guest.initiator.records import starts_as

    sysfs.refresh()
    records = [record for record in database.nodes() if starts_as(record, "automatic")]
    if not records:
        return NO_RECORDS
    began: list[tuple[int, str]] = []
    code = 0
    for record in records:
        what = f"{record['node.name']} at {record['node.conn[0].address']}"
        sids, known = login.ask_for(record)
        if known and known.code != login.SESSION_EXISTS:
            complain(f"cannot log in to {what}: {known.words}")
            code = code or known.code
        began += [(sid, what) for sid in sids]
    login.start([sid for sid, _ in began])
    deadline = time.monotonic() + BOOT_WAITS
    for sid, what in began:
        outcome = login.await_outcome(sid, deadline)
        if outcome.trying:
            complain(f"no session with {what} yet ({outcome.words}); retrying in the background")
        elif outcome.code:
            complain(f"cannot log in to {what}: {outcome.words}")
            code = code or outcome.code
    return code


def logout_all() -> int:
    """Unmount the disks, and log out of each session that is no longer in use."""
    from labctl.guest.command import run
    from labctl.guest.initiator import disk_users, login, state

    sessions = state.listed("sessions")
    disks = {f"/dev/{disk['name']}" for session in sessions for disk in session["disks"]}
    for place in mounted_from(disks, Path("/proc/self/mounts").read_text(encoding="utf-8")):
        done = run(["umount", place], timeout=30)
        if done.rc:
            complain(f"{place} stays mounted: {done.err.strip()}")
    trying = [outcome["sid"] for outcome in state.listed("outcome") if outcome["state"] == "TRYING"]
    unused = [session["sid"] for session in sessions if not disk_users.blocking_logout(session)]
    sids = sorted({*unused, *trying})
    return 1 if sids and login.end(sids) else 0


def mounted_from(disks: Collection[str], table: str) -> list[str]:
    """Mount points of these disks and their partitions, the latest first. table: /proc/self/mounts."""
    found = []
    for line in reversed(table.splitlines()):
        source, place, *_ = line.split(" ")
        if re.sub(r"\d+$", "", source) in disks:
            # Blanks and backslashes are written as octal numbers (proc(5)).
            found.append(re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), place))
    return found
