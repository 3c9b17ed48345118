"""Unmounts the file systems of an exited container that podman still holds. Call this in the bubble.

Until then, the container's disks cannot be mounted again.
"""

from __future__ import annotations

import contextlib
import logging
from collections.abc import Sequence
from pathlib import Path

from labctl.base import syscalls
from labctl.base.run import succeeds
from labctl.base.threads import ThreadPool
from labctl.host.processes import PROC, server_pid

log = logging.getLogger("labctl.labd")

PODMAN_SECONDS = 20.0


def release_layer(podman: Sequence[str], name: str) -> None:
    """Have podman unmount a container's root directory. It refuses that for one that runs.

    podman tries its cleanup only once, at the exit, and keeps a layer whose mount count is above one
    (Cleanup() and Unmount() in libpod/container_api.go, podman 4.3).
    """
    for command in (("cleanup",), ("unmount", "--force")):
        succeeds([*podman, "container", *command, name], timeout=PODMAN_SECONDS)


def release(podman_socket: Path) -> None:
    """Empty the mount namespace of podman's main thread, if it is alone in it.

    To copy a file, a thread of podman enters the container's mount namespace and then ends
    (joinMountAndExec() in libpod/container_copy_linux.go). If that happens to be the main thread, Go parks it
    instead (mexit() in runtime/proc.go). The namespace then outlives the container.
    """
    try:
        process = PROC / str(server_pid(podman_socket))
        if _holds_stale_mounts(process):
            with ThreadPool(1) as thread:  # a new thread, because it does not return from there
                thread.submit(_unmount_all, f"{process}/ns/mnt").result()
            log.info("released the mounts of an exited container from podman")
    except OSError as error:
        log.warning("podman may still hold the mounts of an exited container: %s", error)


def _holds_stale_mounts(process: Path) -> bool:
    """Whether no other thread shares the mount namespace of this main thread, and it is not yet empty."""
    namespace = (process / "ns/mnt").readlink()
    for other in [*PROC.glob("[0-9]*"), *(process / "task").iterdir()]:
        with contextlib.suppress(OSError):  # it has exited
            if other.name != process.name and (other / "ns/mnt").readlink() == namespace:
                return False
    return len((process / "mounts").read_bytes().splitlines()) > 1


def _unmount_all(namespace: str) -> None:
    """Enter a mount namespace, and replace all its mounts by an empty tmpfs. Raises OSError.

    Unmounting alone would not do, because the parked thread has its root directory there.
    """
    syscalls.unshare(syscalls.CLONE_FS)
    syscalls.setns(namespace, syscalls.CLONE_NEWNS)
    syscalls.replace_root()
