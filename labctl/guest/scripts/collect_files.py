"""Prints a node's files for the evidence of a failure, within a limit of size.

collect_files.py BYTES [PATTERN]...

A pattern is a file, a directory or a glob. The files that they name share BYTES; the journal and Pacemaker's
files have the same limit each. Each line of output is JSON: {"path", "data", "cut"} with the file's end,
compressed and in base64, or {"path", "missing": REASON}. The paths are those that labctl's reader of reports
knows from sos.
"""

from __future__ import annotations

import base64
import contextlib
import glob
import json
import os
import socket
import stat
import subprocess
import sys
import zlib
from collections.abc import Iterator, Sequence
from itertools import islice
from pathlib import Path

MAX_FILES = 200  # of the patterns
MAX_INPUTS = 100
COMMAND_SECONDS = 30
CIB = "/var/lib/pacemaker/cib/cib.xml"
INPUTS = "/var/lib/pacemaker/pengine"
COROSYNC_CONF = "/etc/corosync/corosync.conf"
JOURNAL = 'journalctl --no-pager --quiet --output=short-iso-precise | tail -c "$0"'


def send(path: str, content: bytes, *, is_cut: bool = False) -> None:
    data = base64.b64encode(zlib.compress(content, 1)).decode()
    sys.stdout.write(json.dumps({"path": path, "data": data, "cut": is_cut}) + "\n")


def send_missing(path: str, reason: str) -> None:
    sys.stdout.write(json.dumps({"path": path, "missing": reason}) + "\n")


def send_end(path: str, limit: int) -> int:
    """Send at most the last `limit` bytes of a file, and return their number."""
    try:
        with Path(path).open("rb") as file:
            start = max(0, os.fstat(file.fileno()).st_size - limit)
            file.seek(start)
            content = file.read(limit)
    except OSError as error:
        send_missing(path, error.strerror or "")
        return 0
    send(path, content, is_cut=start > 0)
    return len(content)


def output_of(*argv: str) -> bytes:
    """A command's output; empty if it fails."""
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        return subprocess.run(argv, capture_output=True, timeout=COMMAND_SECONDS, check=True).stdout
    return b""


def send_cluster_files(limit: int) -> None:
    """Send the CIB, corosync.conf and the newest scheduler inputs. None is of use if it is cut."""
    if cib := output_of("cibadmin", "--query"):
        send(CIB, cib)
    inputs = sorted(Path(INPUTS).glob("pe-*.bz2"), key=lambda path: -path.stat().st_mtime)
    for path in (Path(COROSYNC_CONF), *([] if cib else [Path(CIB)]), *inputs[:MAX_INPUTS]):
        if path.is_file() and path.stat().st_size <= limit:
            limit -= send_end(str(path), limit)


def regular_files(pattern: str) -> Iterator[tuple[int, str]]:
    """Yield the size and the path of each file. Devices and pipes would never end."""
    for match in sorted(glob.iglob(pattern)):  # noqa: PTH207 - Path.glob() takes no absolute pattern
        for path in Path(match).rglob("*") if Path(match).is_dir() else [Path(match)]:
            with contextlib.suppress(OSError):
                if stat.S_ISREG((status := path.stat()).st_mode):
                    yield status.st_size, os.path.normpath(path)


def send_named_files(patterns: Sequence[str], limit: int) -> None:
    """The small files are sent whole, and the large ones share the rest."""
    files: set[tuple[int, str]] = set()
    for pattern in patterns:
        room = MAX_FILES - len(files)
        found = list(islice(regular_files(pattern), room + 1))
        if not found or len(found) > room:
            send_missing(pattern, f"more than {MAX_FILES} files" if found else "no such file")
        files.update(found[:room])
    for index, (_, path) in enumerate(sorted(files)):
        limit -= send_end(path, limit // (len(files) - index))


def main(limit: int, patterns: Sequence[str]) -> None:
    send("/etc/hostname", f"{socket.gethostname()}\n".encode())
    if journal := output_of("sh", "-c", JOURNAL, str(limit)):
        send("/var/log/journal.log", journal, is_cut=len(journal) == limit)
    else:
        send_missing("/var/log/journal.log", "journalctl printed nothing")
    send_cluster_files(limit)
    send_named_files(patterns, limit)


if __name__ == "__main__":
    main(int(sys.argv[1]), sys.argv[2:])
