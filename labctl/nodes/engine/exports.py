"""Exports VM disks to a remote host over NBD, so that they remain files on this host.

The bubble runs one qemu-storage-daemon(1) per lab, which is configured over QMP. Snapshots, restores and
`down` therefore work as they do for local VMs.
"""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
from collections.abc import AsyncIterator, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

from labctl.base import files
from labctl.base.errors import ActionFailed, HostLacks, TimedOut
from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.host.packages import find_program
from labctl.host.trial_guest import option_value

if TYPE_CHECKING:
    from qemu.qmp import QMPClient

PROGRAM = "qemu-storage-daemon"
SYSTEM, FILES = "system", "files"
ANSWER_SECONDS = 60.0
GONE_SECONDS = 10.0
POLL_SECONDS = 0.05  # the interval in seconds between checks whether an export is gone

Disks = Mapping[str, Mapping[str, Any]]


def command(program: Path, paths: LabPaths) -> list[str]:
    """Return the argv of qemu-storage-daemon, with one Unix socket for QMP and one for the NBD exports."""
    qmp, nbd = option_value(paths.remote / "qmp"), option_value(paths.remote / "nbd")
    # fmt: off
    return [
        str(program),
        "--chardev", f"socket,id=qmp,path={qmp},server=on,wait=off", "--monitor", "chardev=qmp",
        "--nbd-server", f"addr.type=unix,addr.path={nbd}",
    ]
    # fmt: on


def program() -> Path:
    """Return the path of qemu-storage-daemon. Raises HostLacks if it is not installed."""
    found = find_program(PROGRAM)
    if found is None:
        raise HostLacks(
            Text(
                "{program} is not installed; it is required to serve disks to VMs on a remote host.",
                program=PROGRAM,
            ),
            fix=Text("install the QEMU tools: qemu-system-common (Debian, Ubuntu), qemu-img, or qemu-tools"),
            code="host.program_missing",
        )
    return found


def export_name(vm: str, disk: str) -> str:
    """The NBD export name of a VM's disk. disk: SYSTEM or FILES."""
    return f"{disk}-{vm}"


def serve(paths: LabPaths, vm: str, *, careful: bool) -> None:
    """Export the disk files of a VM that is off over NBD, for a remote host. Raises ActionFailed.

    careful: pass the guest's flushes on to the host's disk.
    SYSTEM is the VM's root disk, and FILES the read-only disk with the files that it unpacks at boot.
    """
    folder = paths.vms / vm
    # Even with no-flush, a flush writes the daemon's own cache, so killing it leaves a consistent file.
    cache = {"direct": False, "no-flush": not careful}
    disk = {"driver": "file", "filename": str(folder / "disk.qcow2"), "cache": cache, "discard": "unmap"}
    files = {"driver": "file", "filename": str(folder / "files.tar"), "read-only": True}
    _replace_exports(paths, vm, {
        SYSTEM: {"driver": "qcow2", "file": disk, "cache": cache, "discard": "unmap"},
        FILES: {"driver": "raw", "file": files, "read-only": True},
    })  # fmt: skip


def forget(paths: LabPaths, vm: str) -> None:
    """Remove the exports of a VM that is off, and close their files. Raises ActionFailed."""
    _replace_exports(paths, vm, {})


def served(paths: LabPaths) -> set[str]:
    """Return the names of the storage daemon's NBD exports; none if it has restarted or does not answer."""
    from qemu.qmp import QMPError

    async def ask() -> set[str]:
        async with _connected(paths.remote / "qmp") as client:
            return await _ids(client, "query-block-exports", "id")

    try:
        with locked(paths.remote):
            return asyncio.run(asyncio.wait_for(ask(), ANSWER_SECONDS))
    except (QMPError, OSError, TimeoutError, TimedOut):
        return set()


def _replace_exports(paths: LabPaths, vm: str, disks: Disks) -> None:
    """Make the daemon replace the exports of a VM with these disks. Raises ActionFailed."""
    from qemu.qmp import QMPError

    try:
        with locked(paths.remote):
            asyncio.run(asyncio.wait_for(_serve(paths.remote / "qmp", vm, disks), ANSWER_SECONDS))
    except (QMPError, OSError, TimeoutError, TimedOut) as error:
        raise ActionFailed(
            Text("Cannot share the disks of {machine} with the remote host that runs its VM.", machine=vm),
            details=str(error) or type(error).__name__,
            fix=Text(
                "labctl up --lab {lab}; for details, see the log {value}",
                lab=paths.lab,
                value=paths.logs / "exports.log",
            ),
            commands=[["labctl", "up", "--lab", paths.lab]],
            code="vm.disk_export_failed",
        ) from None


async def _serve(socket: Path, vm: str, disks: Disks) -> None:
    """Replace the exports of one VM with these disks. The exports of other VMs are not affected.

    socket: the QMP socket of qemu-storage-daemon.
    disks: the blockdev-add options of each disk, by its kind (SYSTEM or FILES).
    """
    async with _connected(socket) as client:
        await _close(client, [export_name(vm, kind) for kind in (SYSTEM, FILES)])
        for kind, options in disks.items():
            name = export_name(vm, kind)
            await client.execute("blockdev-add", {"node-name": _block_node_name(name), **options})
            writable = not options.get("read-only", False)
            await client.execute(
                "block-export-add",
                {
                    "type": "nbd",
                    "id": name,
                    "name": name,
                    "node-name": _block_node_name(name),
                    "writable": writable,
                },
            )


def locked(folder: Path) -> contextlib.AbstractContextManager[object]:
    """Lock a directory against other callers. Raises TimedOut.

    The daemon serves one QMP connection at a time, and refuses connections when too many are waiting.
    """
    return files.locked(
        folder, Text("exclusive access to the daemon that serves the VM disks"), timeout=ANSWER_SECONDS
    )


@contextlib.asynccontextmanager
async def _connected(socket: Path) -> AsyncIterator[QMPClient]:
    """Yield a QMP client that is connected to this socket, and disconnect it afterwards."""
    from qemu.qmp import QMPClient

    client = QMPClient("labctl")
    await client.connect(str(socket))
    try:
        yield client
    finally:
        await client.disconnect()


async def _close(client: QMPClient, names: list[str]) -> None:
    """Make qemu-storage-daemon delete these NBD exports, and then close their disks (QEMU's block nodes)."""
    served = await _ids(client, "query-block-exports", "id")
    for name in served.intersection(names):
        await client.execute("block-export-del", {"id": name, "mode": "hard"})
    # An export disappears some time after the command, and its disk is in use until then.
    deadline = asyncio.get_running_loop().time() + GONE_SECONDS
    while (await _ids(client, "query-block-exports", "id")).intersection(names):
        if asyncio.get_running_loop().time() > deadline:
            raise TimeoutError(f"{', '.join(names)} are still in use")
        await asyncio.sleep(POLL_SECONDS)
    known = await _ids(client, "query-named-block-nodes", "node-name")
    for name in names:
        if _block_node_name(name) in known:
            await client.execute("blockdev-del", {"node-name": _block_node_name(name)})


async def _ids(client: QMPClient, query: str, field: str) -> set[str]:
    """Run a QMP query, and return the values of one field in its results."""
    found = await client.execute(query)
    return {str(entry[field]) for entry in found} if isinstance(found, list) else set()


def _block_node_name(name: str) -> str:
    """Return an export's block node name. It is a hash, because such names have at most 31 characters."""
    return f"d{hashlib.sha256(name.encode()).hexdigest()[:24]}"
