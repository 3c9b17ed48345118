"""tar archives for copying files into and out of nodes."""

from __future__ import annotations

import io
import tarfile
import time
from collections.abc import Sequence

from labctl.base.errors import ActionFailed
from labctl.base.text import Text
from labctl.nodes.engine.base import File


def pack(files: Sequence[File]) -> bytes:
    """Return a tar archive of the files, as libpod's archive call expects it.

    The archive stops after its end marker, two blocks of zeros (tar(5)). podman closes its end after reading
    that, so writing the usual padding to a whole record would fail with EPIPE.
    """
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w", format=tarfile.PAX_FORMAT) as archive:
        for file in files:
            entry = tarfile.TarInfo(file.path.lstrip("/"))
            entry.mode, entry.uid, entry.gid, entry.mtime = file.mode, file.uid, file.gid, int(time.time())
            if file.directory:
                entry.type = tarfile.DIRTYPE
            elif file.link_to:
                entry.type, entry.linkname = tarfile.SYMTYPE, file.link_to
            else:
                entry.size = len(file.content)
            archive.addfile(entry, io.BytesIO(file.content) if entry.isreg() else None)
        end = archive.offset + 2 * tarfile.BLOCKSIZE
    return buffer.getvalue()[:end]


def first_file(archive: bytes) -> bytes | None:
    """Return the content of the first regular file of a tar archive, or None if it has none.

    Raises ActionFailed for a file that changed its size while podman read it.
    """
    try:
        with tarfile.open(fileobj=io.BytesIO(archive)) as opened:
            for member in opened:
                content = opened.extractfile(member)
                if content is not None:
                    return content.read()
    except tarfile.TarError as error:
        raise incomplete_read(str(error)) from None
    return None


def incomplete_read(details: str) -> ActionFailed:
    message = Text("A file could not be read completely from the node.")
    return ActionFailed(message, details=details, code="node.read_failed")
