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

CUT_SECONDS = 15.0  # s; labctl-target itself gives up after 3 for each address


def cut(addresses: Sequence[str], *, proc: Path = Path("/proc")) -> None:
    """Close all connections from these addresses to the lab's iSCSI targets, and wait until they are gone.

    Every tgtd of the lab is queried in its own namespaces: the lab's target, and those that learners run on
    nodes. Raises ActionFailed if a target does not confirm the disconnection.
    """
    servers = targets(proc)
    if not servers or not addresses:
        return
    if problems := list(filter(None, in_parallel(lambda pid: _ask(pid, addresses), servers))):
        raise _unconfirmed(addresses, "\n".join(problems))


def cut_by_machine(engine: Engine, addresses: Sequence[str]) -> None:
    """Like cut(), for a lab whose iSCSI target is a virtual machine.

    Raises ActionFailed when a target that is on does not confirm it.
    """
    if not addresses or not engine.is_on(TARGET):
        return
    done = engine.node(TARGET).run([PROGRAM, "cut", *addresses], timeout=CUT_SECONDS, check=False)
    if not done.ok:
        raise _unconfirmed(addresses, done.describe())


def _unconfirmed(addresses: Sequence[str], details: str) -> ActionFailed:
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
    return sorted(int(process.name) for process in processes.named("tgtd", proc) if not _frozen(process))


def _frozen(process: Path) -> bool:
    """Whether the process is in a frozen cgroup, or has exited.

    A target on a frozen node can neither answer nor write, and its node is fenced separately.
    """
    try:
        group = (process / "cgroup").read_text().rpartition("::")[2].strip().lstrip("/")
        folder = Path("/sys/fs/cgroup", group)
        return any(
            "frozen 1" in (above / "cgroup.events").read_text()
            for above in (folder, *folder.parents)
            if (above / "cgroup.events").exists()
        )
    except OSError:  # it has exited meanwhile, so it cannot write
        return True


def _ask(pid: int, addresses: Sequence[str]) -> str:
    """Ask one target to disconnect the addresses. Returns the error; empty if it confirms."""
    enter = ["nsenter", "--target", str(pid), "--mount", "--net", "--uts", "--ipc", "--pid", "--"]
    try:
        done = run([*enter, PROGRAM, "cut", *addresses], timeout=CUT_SECONDS, check=False)
    except LabError as error:
        return error.message
    if done.ok or not Path(f"/proc/{pid}").exists():
        return ""  # a target that has exited has no connections
    log.info("cut of %s at %d: %s", ", ".join(addresses), pid, done.describe())
    return (done.stderr or done.stdout).strip() or f"exit code {done.rc}"
