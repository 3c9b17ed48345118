"""Serves the images of the lab's own target through loop devices.

The kernel can trace the writes to a block device, but not those to a file. A snapshot needs that trace to
copy only the changed blocks while the lab is paused (docs/adr/0012-snapshots.md).
"""

from __future__ import annotations

import contextlib
import os
import stat
from collections.abc import Iterator
from pathlib import Path

from labctl.guest.initiator import loop_devices

# Only the target's machine has this file. A learner's images are on a node's disk, which is traced already.
SETTING = "/usr/local/lib/labctl/target-uses-loops"
DEVICES = "/dev/loop-of"  # the name of an image's device is this prefix and the image's path


def are_used() -> bool:
    return Path(SETTING).exists()


def image_of(backing_store: str) -> str:
    """Return the image behind a path that tgtd has opened."""
    return backing_store.removeprefix(DEVICES)


@contextlib.contextmanager
def device_of(image: str) -> Iterator[str]:
    """Yield the path of the image's loop device, for tgtd to open. Raises NoLoopDevice, OSError.

    The device lasts until tgtd closes it. The path is removed at once, because it would later lead to the
    disk of another lab.
    """
    path = Path(DEVICES + image)
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    with contextlib.ExitStack() as stack:
        # A program on the host may have kept the device of a previous tgtd open. With a second one, a
        # snapshot could trace the wrong device.
        if previous := loop_devices.open_attached(Path(image)):
            loop = stack.enter_context(previous).fileno()
        else:
            file = stack.enter_context(Path(image).open("r+b", buffering=0))
            _, loop = loop_devices.attach(file.fileno(), image, loop_devices.AUTOCLEAR)
            stack.callback(os.close, loop)
        os.mknod(path, stat.S_IFBLK | 0o600, os.fstat(loop).st_rdev)
        stack.callback(path.unlink)
        yield str(path)
