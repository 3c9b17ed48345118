"""A writer on a node that knows what was acknowledged, and what is on a disk in the end."""

from __future__ import annotations

import errno
import hashlib
import os
from pathlib import Path

from labctl.base.errors import LabError
from labctl.base.wait import wait_until
from tests.rig.driver import TIMEOUT, Driver

RECORD = 4096  # bytes of one write
# Writes numbered records with O_SYNC|O_DIRECT and tells each number once the write has returned.
WRITER = """\
import mmap, os, sys
disk, start = os.open(sys.argv[1], os.O_RDWR | os.O_SYNC | os.O_DIRECT), int(sys.argv[2])
page = mmap.mmap(-1, 4096)
told = os.open("/var/tmp/acknowledged", os.O_RDWR | os.O_CREAT | os.O_SYNC)  # it outlasts a power loss
for number in range(int(sys.argv[3])):
    page[:16] = b"%16d" % number
    os.pwrite(disk, page, start + number * 4096)
    os.pwrite(told, page[:16], 0)
"""
COUNT = """\
import mmap, os, sys
disk, start = os.open(sys.argv[1], os.O_RDONLY | os.O_DIRECT), int(sys.argv[2])
page, number = mmap.mmap(-1, 4096), 0
while os.preadv(disk, [page], start + number * 4096) == 4096 and page[:16] == b"%16d" % number:
    number += 1
print(number)
"""


class Writer:
    """A writer on a node, from byte `start` of a disk on."""

    def __init__(self, lab: Driver, node: str, disk: str, start: int) -> None:
        self._lab, self._node, self._disk, self._start = lab, node, disk, start
        words = ["python3", "-c", WRITER, f"/dev/{disk}", str(start), "100000"]
        lab.on(node, "rm", "-f", "/var/tmp/acknowledged")  # noqa: S108
        lab.on(node, "systemd-run", "--quiet", "--collect", "--unit=t-writer", *words)

    def await_records(self, more: int) -> int:
        """Wait for so many more acknowledged records; the number of the last."""
        first = self.acknowledged()
        wait_until(
            f"{self._node} to write {more} records",
            lambda: self.acknowledged() >= first + more,
            timeout=TIMEOUT,
            last_seen=lambda: str(self.acknowledged()),
        )
        return self.acknowledged()

    def acknowledged(self) -> int:
        """The last number that the writer was told is on the disk; -1 for none. Works on a dead node, too."""
        try:
            text = self._lab.engine.node(self._node).get("/var/tmp/acknowledged").decode()  # noqa: S108
        except LabError:
            return -1
        return int(text) if text else -1

    def on_disk(self, seen_by: str) -> int:
        """How many records another node reads without a gap."""
        words = ["python3", "-c", COUNT, f"/dev/{self._disk}", str(self._start)]
        return int(self._lab.on(seen_by, *words).stdout)

    def stop(self) -> None:
        self._lab.on(self._node, "systemctl", "stop", "t-writer", check=False)


def digest(image: Path) -> str:
    """Of everything that a disk's image holds, and where; what is a hole, most of it, is not read."""
    found = hashlib.sha256()
    at, size = 0, 1 << 20
    with image.open("rb") as file:
        while (at := data_from(file.fileno(), at) // size * size) >= 0:
            part = os.pread(file.fileno(), size, at)
            if part.strip(b"\0"):  # zeros that were written are no more than a hole
                found.update(b"%d " % at + part)
            at += size
    return found.hexdigest()


def data_from(file: int, at: int) -> int:
    """Where in a sparse file the next data begin; -1 for nowhere."""
    try:
        return os.lseek(file, at, os.SEEK_DATA)
    except OSError as error:
        if error.errno != errno.ENXIO:
            raise
        return -1
