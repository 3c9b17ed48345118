"""Brings a running tgtd to a configuration, in a safe order.

Additions do not disturb sessions. What a session may be using is only removed by force.
"""

from __future__ import annotations

import secrets
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from labctl.guest.initiator.loop_devices import NoLoopDevice
from labctl.guest.target import configuration, disconnect, loops, tgtadm
from labctl.guest.target.configuration import ServedDisk, WantedConfiguration, WantedTarget

FIRST_PORTAL = "127.0.0.2:3261"  # tgtd needs one from its start; only this machine can reach it
LEFT_OUT = "; the LUN is left out"
BARRIER = "labctl-barrier"  # an account whose password nobody knows
ORGANISATION = "6001405"  # NAA 6 and LIO's company id: a disk has the same identifier with both drivers


def configure(config: Mapping[str, Any], *, force: bool = False) -> list[str]:
    """Bring tgtd to a configuration and save it as the running one; the problems.

    force: close the sessions of targets and disks that are to be removed. Raises BadDocument, TgtError.
    """
    goal = configuration.wanted(config)
    with configuration.locked():
        try:
            before = configuration.wanted(configuration.running())
        except configuration.BadDocument:
            before = configuration.wanted(configuration.empty())
        problems = apply(goal, before, force=force)
        configuration.store(configuration.RUNNING, config)
        configuration.sweep(config)
    return problems


def apply(wanted: WantedConfiguration, before: WantedConfiguration, *, force: bool = False) -> list[str]:
    """Make tgtd serve what is wanted; the problems.

    before: what it served until now, for the passwords, which tgtd does not show.
    force: see configure(). Raises TgtError if tgtd refuses a step.
    """
    problems = list(wanted.problems)
    for portal in tgtadm.portals():
        if portal != FIRST_PORTAL and portal not in wanted.portals:
            tgtadm.delete_portal(portal)
    there = {target.iqn: target for target in tgtadm.targets()}
    names = {target.iqn for target in wanted.targets}
    for target in there.values():
        if target.iqn not in names:
            problems += _remove_target(target, force)
    known = _accounts(wanted, before)
    there = {target.iqn: target for target in tgtadm.targets()}
    tids = {target.tid for target in there.values()}
    for goal in wanted.targets:
        found = there.get(goal.iqn)
        if found is None:
            tid = next(number for number in range(1, len(tids) + 2) if number not in tids)
            tids.add(tid)
            tgtadm.new_target(tid, goal.iqn)
            found = tgtadm.TgtdTarget(tid, goal.iqn, (), (), (), "", (), ())
        problems += _bring_to(found, goal, known, force)
    listening = tgtadm.portals()
    for portal in wanted.portals:
        if portal not in listening:
            problems += _open(portal)
    return problems


def refusals(wanted: WantedConfiguration) -> list[str]:
    """What cannot be removed because an initiator is logged in. Changes nothing."""
    goals = {goal.iqn: goal for goal in wanted.targets}
    found = []
    for target in tgtadm.targets():
        if not target.sessions:
            continue
        goal = goals.get(target.iqn)
        if goal is None:
            found.append(f"target {target.iqn} is in use: {_users(target)}")
            continue
        leaving = [lun for lun in target.luns if not any(_same(lun, disk) for disk in goal.disks)]
        found += [f"lun{lun.lun} of {target.iqn} is in use: {_users(target)}" for lun in leaving]
    return found


def identifier(wwn: str) -> str:
    """32 hex digits for VPD page 0x83, derived from a storage object's wwn (a uuid) as in LIO."""
    digits = "".join(digit for digit in wwn.lower() if digit in "0123456789abcdef")
    return (ORGANISATION + digits + "0" * 25)[:32]


def _remove_target(target: tgtadm.TgtdTarget, force: bool) -> list[str]:
    for who in (*target.initiators, *target.addresses):
        tgtadm.disallow(target.tid, who)
    if target.sessions:
        if not force:
            for who in (*target.initiators, *target.addresses):
                tgtadm.allow(target.tid, who)
            return [f"target {target.iqn} stays, it is in use: {_users(target)}"]
        disconnect.sessions(target.tid)
    for lun in target.luns:
        tgtadm.delete_lun(target.tid, lun.lun)
    tgtadm.delete_target(target.tid)
    return []


def _users(target: tgtadm.TgtdTarget) -> str:
    names = ", ".join(sorted({session.initiator for session in target.sessions}))
    return f"{names} logged in to it. Log out there first (iscsiadm -m node -T {target.iqn} --logout)"


def _accounts(wanted: WantedConfiguration, before: WantedConfiguration) -> set[str]:
    """Create the wanted accounts, after deleting unwanted ones and those with an old password; their users.

    tgtd 1.0.85 crashes when an account is removed from a target that has another one bound later (target.c
    leaves a hole in its list). So such a target loses all its accounts, the last one first, and lets no one
    log in for that moment.
    """
    goal, last = _passwords(wanted), _passwords(before)
    goals = {target.iqn: target for target in wanted.targets}
    targets = tgtadm.targets()
    staying = {
        user for target in targets if target.iqn not in goals for user in (*target.users, target.outgoing)
    }
    there = set(tgtadm.accounts())
    stale = (
        {user for user in there if last.get(user) != goal.get(user) or user not in goal} - {BARRIER} - staying
    )
    for target in targets:
        if target.iqn not in goals:
            continue
        users, back = _users_of(goals[target.iqn])
        gone = [user for user in target.users if user in stale or user not in users]
        if gone or (target.outgoing and (target.outgoing in stale or target.outgoing != back)):
            for who in (*target.initiators, *target.addresses):
                tgtadm.disallow(target.tid, who)
            for user in reversed(target.users):
                tgtadm.unbind_account(target.tid, user)
            if target.outgoing:
                tgtadm.unbind_account(target.tid, target.outgoing, outgoing=True)
    for user in sorted(stale):
        tgtadm.delete_account(user)
    for user in sorted(set(goal) - (there - stale)):
        tgtadm.new_account(user, goal[user])
    return (there - stale) | set(goal)


def _users_of(goal: WantedTarget) -> tuple[list[str], str]:
    """The users that may log in by CHAP, and the one by which the target authenticates itself."""
    users = [BARRIER] if goal.locked else [account.user for account in goal.accounts]
    return users, goal.outgoing.user if goal.outgoing else ""


def _passwords(wanted: WantedConfiguration) -> Mapping[str, str]:
    found: dict[str, str] = {}
    for target in wanted.targets:
        for account in (*target.accounts, *([target.outgoing] if target.outgoing else [])):
            found.setdefault(account.user, account.password)
    return found


def _bring_to(found: tgtadm.TgtdTarget, goal: WantedTarget, known: set[str], force: bool) -> list[str]:
    """Update one target. Initiators are only allowed once its disks and its CHAP accounts are in place."""
    tid = found.tid
    now = tgtadm.parameters(tid)
    for name, value in goal.parameters.items():
        if now.get(name) != value:
            tgtadm.set_parameter(tid, name, value)
    allowed = {*goal.initiators, *(("ALL",) if goal.open_to_all else ())}
    present = {*found.initiators, *found.addresses}
    for who in sorted(present - allowed):
        tgtadm.disallow(tid, who)
    _chap(found, goal, known)
    problems = _disks(found, goal, force)
    for who in sorted(allowed - present):
        tgtadm.allow(tid, who)
    return problems


def _chap(found: tgtadm.TgtdTarget, goal: WantedTarget, known: set[str]) -> None:
    users, back = _users_of(goal)
    if goal.locked and BARRIER not in known:
        tgtadm.new_account(BARRIER, secrets.token_hex(16))
        known.add(BARRIER)
    for user in users:
        if user not in found.users:
            tgtadm.bind_account(found.tid, user)
    if back and found.outgoing != back:
        tgtadm.bind_account(found.tid, back, outgoing=True)


def _disks(found: tgtadm.TgtdTarget, goal: WantedTarget, force: bool) -> list[str]:
    problems = []
    for lun in found.luns:
        if any(_same(lun, disk) for disk in goal.disks):
            continue
        if found.sessions and not force:
            problems.append(f"lun{lun.lun} of {goal.iqn} stays, it is in use: {_users(found)}")
            continue
        if found.sessions:
            disconnect.sessions(found.tid)
        tgtadm.delete_lun(found.tid, lun.lun)
    taken = {lun.lun: lun for target in tgtadm.targets() if target.tid == found.tid for lun in target.luns}
    for disk in goal.disks:
        if disk.lun not in taken:
            problems += _add(found.tid, disk)
        elif taken[disk.lun].readonly != disk.readonly:
            tgtadm.update_lun(found.tid, disk.lun, {"readonly": str(int(disk.readonly))})
    return problems


def _same(lun: tgtadm.TgtdLun, disk: ServedDisk) -> bool:
    return (lun.lun, lun.path, lun.serial) == (disk.lun, disk.path, disk.wwn)


def _add(tid: int, disk: ServedDisk) -> list[str]:
    if disk.plugin == "ramdisk":
        _ramdisk(disk)
    if fault := configuration.fault(disk):
        return [f"{fault}{LEFT_OUT}"]
    try:
        _new_lun(tid, disk)
        about = {
            "vendor_id": "TGT",
            "product_id": disk.name[:16],
            "scsi_sn": disk.wwn[:36],
            "scsi_id": identifier(disk.wwn),
            "readonly": str(int(disk.readonly)),
        }
        tgtadm.update_lun(tid, disk.lun, about)
    except tgtadm.TgtError as error:
        return [f"{disk.name}: tgtd does not take its image {disk.path}: {error}"]
    except (NoLoopDevice, OSError) as error:
        return [f"{disk.name}: {error}{LEFT_OUT}"]
    return []


def _new_lun(tid: int, disk: ServedDisk) -> None:
    open_flags = [] if disk.write_back else ["sync"]
    if loops.are_used():
        # Without the device's cache, a write is in the image when it is acknowledged.
        with loops.device_of(disk.path) as device:
            tgtadm.new_lun(tid, disk.lun, device, [*open_flags, "direct"])
    else:
        tgtadm.new_lun(tid, disk.lun, disk.path, open_flags)


def _ramdisk(disk: ServedDisk) -> None:
    """A file in /run, which is in memory like LIO's ramdisk."""
    path = Path(disk.path)
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    with path.open("ab") as file:
        if file.tell() < disk.size:
            file.truncate(disk.size)


def _open(portal: str) -> list[str]:
    try:
        tgtadm.new_portal(portal)
    except tgtadm.TgtError as error:
        return [f"the portal {portal} cannot be opened (is the address there, the port free?): {error}"]
    return []
