"""Flushes a running lab that a restore is about to stop, so that its saved state has the last writes."""

from __future__ import annotations

import contextlib
import logging
from collections.abc import Callable, Iterator
from concurrent import futures

from labctl.base.deadline import Deadline
from labctl.base.errors import LabError
from labctl.base.paths import LabPaths
from labctl.base.text import ProgressCallback, Text
from labctl.base.threads import ThreadPool
from labctl.bubble.faults import client
from labctl.bubble.faults.operating_system import FullDisk
from labctl.bubble.faults.record import active
from labctl.lab import resolved
from labctl.lab.engine import engine_of
from labctl.lab.flush import flush_caches, sync_vms
from labctl.lab.snapshots import capture
from labctl.lab.up import vms

log = logging.getLogger(__name__)

FLUSH_SECONDS = 10.0  # a lab is often restored because it hangs


@contextlib.contextmanager
def flushing(
    paths: LabPaths, lab_record: resolved.ResolvedLab, say: ProgressCallback
) -> Iterator[Callable[[], None]]:
    """Flush the lab's caches in a thread, and yield a function that waits for that. It never raises LabError.

    Stop the lab inside the block: that releases a thread which is blocked by a hung node or engine.
    lab_record: describes the lab if its own lab.json cannot be read.
    """
    with contextlib.suppress(LabError):
        lab_record = resolved.load(paths) or lab_record

    def flush() -> None:
        capture.resume_if_frozen(paths, log.info)
        with contextlib.closing(engine_of(paths, lab_record)) as engine, ThreadPool(1) as helper:
            # flush_caches() comes to the VMs' own disks last, which is too late if a shared disk hangs.
            helper.submit(sync_vms, engine, vms.names(lab_record.lab), log.info)
            flush_caches(engine, lab_record.lab, log.info)

    with ThreadPool(2) as pool:
        flushed = pool.submit(flush)

        def wait() -> None:
            if not flushed.done():
                say(Text("waiting for the nodes to write their cached data"))
            healed = pool.submit(_heal_full_disks, paths)  # only now is it certain that the lab is replaced
            try:
                futures.wait([flushed, healed], Deadline(FLUSH_SECONDS, lab_record).remaining)
                flushed.result(0)
            except (TimeoutError, LabError, OSError) as error:
                log.info("cannot flush the lab: %r", error)
                say(Text("the lab does not respond, so it is saved as after a power loss"))
                pool.cancel()

        try:
            yield wait
        finally:
            pool.cancel()


def _heal_full_disks(paths: LabPaths) -> None:
    """Heal the faults that have filled a node's disk. A snapshot has their files, but not their records."""
    if ids := [injected.id for injected in active(paths) if injected.fault.kind == FullDisk.name]:
        client.heal(paths, ids)
