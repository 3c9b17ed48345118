"""Detects that the whole kernel was flushed, which saves a node's unsynced writes from a power loss.

Any program of the host can do that with sync(2), and so can a node whose calls are not intercepted
(docs/adr/0097-node-sync.md).
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable, Iterator

from labctl.base import syscalls
from labctl.guest.initiator import loop_devices

MARK = b"unsynced"
DEVICE_BYTES = 4096


@contextlib.contextmanager
def watching() -> Iterator[Callable[[], bool]]:
    """Yield a function that tells whether the kernel has been flushed since. Raises NoLoopDevice.

    It watches an unsynced write to a disk that nothing else uses. Like the nodes' writes, that one is also
    flushed after vm.dirty_expire_centisecs, normally 30 s. So begin shortly before the power loss.
    """
    with contextlib.ExitStack() as descriptors:
        image = syscalls.memfd_create("labctl-sync-watch")
        descriptors.callback(os.close, image)
        os.ftruncate(image, DEVICE_BYTES)
        _, disk = loop_devices.attach(image, "labctl-sync-watch", loop_devices.AUTOCLEAR)
        descriptors.callback(os.close, disk)
        os.pwrite(disk, MARK, 0)
        yield lambda: os.pread(image, len(MARK), 0) == MARK
