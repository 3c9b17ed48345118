"""`labctl down`: end everything of a lab, from whatever state it is in."""

from __future__ import annotations

import contextlib
from pathlib import Path

from labctl.base.errors import ActionFailed, LabError
from labctl.base.paths import GONE, LabPaths, lab_paths, labs_root
from labctl.base.text import ProgressCallback, Text
from labctl.bubble import loops
from labctl.bubble import start as bubble
from labctl.bubble.settings import made_for_libvirt
from labctl.host import processes
from labctl.lab import images, lent_key, lock
from labctl.lab.snapshots.copying import force_remove
from labctl.nodes.engine.hypervisors import hypervisor_of
from labctl.nodes.storage.lio_host import CLAIMS


def labs() -> list[str]:
    """Names of all labs that have a directory, whole or half removed, or run, sorted."""
    root = labs_root()
    directories = [path.name for path in root.iterdir() if path.is_dir()] if root.is_dir() else []
    names = {name.removeprefix(".").removesuffix(GONE) for name in directories}
    return sorted(names.union(bubble.running(root)))


def take_down(name: str, *, say: ProgressCallback, lock_timeout: float = 0.0) -> bool:
    """End the lab's processes and remove its directory. True when there was anything.

    Works on a damaged lab, too. Only an external libvirtd that runs its VMs must be
    reachable. Raises Busy, ActionFailed, HostLacks.
    """
    paths = lab_paths(name)
    with lock.held(name, f"labctl down --lab {name}", lock_timeout=lock_timeout, on_wait=say):
        ran = end_processes(paths)
        existed = paths.root.exists() or paths.gone.exists()
        hypervisor_of(paths).forget_logs()
        _forget_libvirt(paths.root.parent)
        lent_key.take_back(paths)
        _remove(paths)
    images.remove_custom()
    loops.tidy(labs_root(), last=not labs())
    with contextlib.suppress(OSError):  # it is empty only after the last lab
        labs_root().rmdir()
    return ran or existed


def end_processes(paths: LabPaths) -> bool:
    """End all that runs of a lab, and what the kernel holds for it. True when something ran.

    Raises ActionFailed when something of it cannot be taken out of the kernel, HostLacks when the libvirtd
    that has its machines does not answer.
    """
    if CLAIMS.exists():  # a lab of this host has the kernel's own target
        from labctl.nodes.storage import lio

        with contextlib.suppress(LabError):  # cleanup() below ends what hangs on
            lio.cut_all(paths.lab, paths)
        ran = bubble.stop(paths)
        lio.cleanup(paths.lab, paths)
    else:
        ran = bubble.stop(paths)
    # After the lab's daemon, which would switch a machine on again.
    return hypervisor_of(paths).end() or ran


def _forget_libvirt(labs: Path) -> None:
    """With the last lab, remove the empty directories that were created as libvirt's mount points."""
    made = made_for_libvirt(labs)
    if not made.exists() or bubble.running(labs):
        return
    names = made.read_text().splitlines()
    # Removing a directory unmounts what other namespaces have mounted on it (mount_namespaces(7)), such as
    # a lab of another state directory. A later `down` tries again.
    if not processes.mount_points().isdisjoint(names):
        return
    for name in names:
        with contextlib.suppress(OSError):
            Path(name).rmdir()
    made.unlink()


def _remove(paths: LabPaths) -> None:
    try:
        if paths.gone.exists():  # by a labctl that was killed
            force_remove(paths.gone)
        # Under another name first: a `check` that ends now would write its result into it.
        with contextlib.suppress(FileNotFoundError):
            paths.root.rename(paths.gone)
            force_remove(paths.gone)
    except OSError as error:
        raise ActionFailed(
            Text("The directory of lab {lab} could not be removed.", lab=paths.lab),
            details=str(error),
            fix=f"labctl down --lab {paths.lab}",
            code="down.not_removed",
        ) from None
