"""Disconnects a powered-off node from the shared disks. Runs in the lab's daemon.

A killed initiator leaves commands in flight: in the network, in the target's socket, in its queue.
Fencing may report success only when none of them can reach a disk any more.
"""

from __future__ import annotations

import logging
from collections.abc import Sequence
from pathlib import Path

from labctl.base.errors import ActionFailed, LabError
from labctl.base.run import run
from labctl.base.text import Text
from labctl.base.threads import in_parallel
from labctl.host import processes
from labctl.nodes.engine.base import Engine
from labctl.nodes.storage.base import PROGRAM, TARGET

log = logging.getLogger(__name__)

CUT_SECONDS = 15.0  # labctl-target itself gives up after 3 s for each address


def cut(addresses: Sequence[str], *, proc: Path = Path("/proc")) -> None:
    """Close all connections from these addresses to the lab's iSCSI targets, and wait until they are gone.

    Every tgtd of the lab is queried in its own namespaces: the lab's target, and those that learners run on
    nodes. Raises ActionFailed if a target does not confirm the disconnection.
    """
    servers = targets(proc)
    if not servers or not addresses:
        return
    errors = in_parallel(lambda pid: _disconnect_at(pid, addresses), servers)
    problems = [error for error in errors if error]
    if problems:
        raise _unconfirmed(addresses, "\n".join(problems))


def cut_at_vm_target(engine: Engine, addresses: Sequence[str]) -> None:
    """Make the iSCSI target's VM close all connections from these addresses, and wait until they are gone.

    Raises ActionFailed if the target is on, but does not confirm the disconnection.
    """
    if not addresses or not engine.is_on(TARGET):
        return
    done = engine.node(TARGET).run([PROGRAM, "cut", *addresses], timeout=CUT_SECONDS, check=False)
    if not done.ok:
        raise _unconfirmed(addresses, done.describe())


def _unconfirmed(addresses: Sequence[str], details: str) -> ActionFailed:
    """Return the error for a failed disconnection. The addresses are one node's, so the first is named."""
    return ActionFailed(
        Text(
            "The iSCSI target did not confirm that {address} is disconnected from the shared disks.",
            address=addresses[0],
        ),
        details=details,
        code="storage.disconnect_unconfirmed",
    )


def targets(proc: Path = Path("/proc")) -> list[int]:
    """Return the process id of each tgtd in this PID namespace, without helpers and frozen processes."""
    return sorted(
        int(process.name) for process in processes.named("tgtd", proc) if not _is_frozen_or_gone(process)
    )


def _is_frozen_or_gone(process: Path) -> bool:
    """Whether the process is in a frozen cgroup, or has exited.

    A target on a frozen node can neither answer nor write, and its node is fenced separately.
    """
    try:
        # The line for cgroup v2 reads "0::/PATH".
        cgroup_name = (process / "cgroup").read_text().rpartition("::")[2].strip().lstrip("/")
        cgroup = Path("/sys/fs/cgroup", cgroup_name)
        for directory in (cgroup, *cgroup.parents):
            events = directory / "cgroup.events"
            if events.exists() and "frozen 1" in events.read_text():
                return True
        return False
    except OSError:  # it has exited meanwhile, so it cannot write
        return True


def _disconnect_at(pid: int, addresses: Sequence[str]) -> str:
    """Make the tgtd with this process id close the connections from these addresses.

    Returns the error message; empty if the target confirms.
    """
    enter = ["nsenter", "--target", str(pid), "--mount", "--net", "--uts", "--ipc", "--pid", "--"]
    try:
        done = run([*enter, PROGRAM, "cut", *addresses], timeout=CUT_SECONDS, check=False)
    except LabError as error:
        return error.message
    if done.ok or not Path(f"/proc/{pid}").exists():
        return ""  # a target that has exited has no connections
    log.info("cut of %s at %d: %s", ", ".join(addresses), pid, done.describe())
    return (done.stderr or done.stdout).strip() or f"exit code {done.rc}"
