"""Files for a virtual machine that is off: numbered archives on a second, read-only disk.

At each boot, the VM unpacks the archives that are new to it (images/vm, vm-init).
"""

from __future__ import annotations

import contextlib
import io
import posixpath
import tarfile
from collections.abc import Iterator, Sequence
from pathlib import Path

from labctl.base.files import replacing
from labctl.nodes.engine.archive import pack
from labctl.nodes.engine.base import File

NAME = "files.tar"
LINKS = 8  # the longest chain of symbolic links that is followed


def add(disk: Path, files: Sequence[File]) -> None:
    """Queue files for a VM's next boot, by atomically adding a numbered archive of them to `disk`.

    disk: a tar file of tar archives, which the VM sees as a read-only disk.
    """
    archives = [*_archives(disk), pack(files)]
    # replacing() keeps the file's owner, which is QEMU's own account in a lab with --libvirt-uri.
    with replacing(disk, mode=0o600) as new, tarfile.open(fileobj=new, mode="w") as outer:
        for number, content in enumerate(archives, 1):
            entry = tarfile.TarInfo(f"{number:04d}.tar")
            entry.size = len(content)
            outer.addfile(entry, io.BytesIO(content))


def find(disk: Path, path: str) -> bytes | None:
    """Return the newest content of a file queued for a VM, following links; None if there is none.

    disk: the tar file of tar archives that the VM unpacks at boot.
    """
    archives = list(_archives(disk))
    for _ in range(LINKS):  # each round follows one symbolic link; the limit ends a cycle
        entry, content = _newest(archives, path)
        if entry is None or not entry.issym():
            return content
        path = posixpath.normpath(posixpath.join("/", posixpath.dirname(path), entry.linkname))
    return None


def _newest(archives: Sequence[bytes], path: str) -> tuple[tarfile.TarInfo | None, bytes | None]:
    """Return the path's entry in the newest archive that has it, and its content if it is a regular file."""
    for archive in reversed(archives):
        with tarfile.open(fileobj=io.BytesIO(archive)) as inner, contextlib.suppress(KeyError):
            entry = inner.getmember(path.lstrip("/"))
            content = inner.extractfile(entry) if entry.isfile() else None
            return entry, content.read() if content else None
    return None, None


def _archives(disk: Path) -> Iterator[bytes]:
    """Yield the inner archives of `disk`, a tar file of tar archives, oldest first."""
    if disk.exists():
        with tarfile.open(disk) as outer:
            for member in outer:
                content = outer.extractfile(member)
                if content is not None:
                    yield content.read()
