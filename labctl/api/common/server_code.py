"""The copy of labctl from which the web server and the gateway run, so that `git pull` does not reach them.

A copy is in the state directory, because the labs that a server starts cannot see the host's /run. All
servers of one version share it, and hold a shared lock on it. The next start of a server removes the copies
that have no lock.
"""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import os
import re
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path

from labctl.api.common.handle import operation, require_root
from labctl.base import files, packaged, revision, run
from labctl.base.context import Context
from labctl.base.errors import CommandFailed, TimedOut
from labctl.base.paths import state_root
from labctl.base.text import Text
from labctl.bubble import code
from labctl.host.boot import boot_id
from labctl.image import origin

DIRECTORY = "server-code"
COPY_NAME = re.compile(r"[0-9a-f]{12}(\.partial|\.unused)?")


@operation
def restart_from_copy(context: Context, arguments: Sequence[str]) -> None:
    """Replace this process by `labctl ARGUMENTS`, run from a copy of labctl's code that no update changes.

    It returns if this process runs from a copy already, or with a warning if none can be made, e.g. on a
    full disk. Raises NotPermitted.
    """
    require_root()
    copies = state_root() / DIRECTORY
    if code.PACKAGE.is_relative_to(copies.resolve()):
        return
    try:
        copy = _provide_copy(copies)
    except (OSError, CommandFailed, TimedOut) as error:
        reason = error.strerror if isinstance(error, OSError) else error.details or error.message
        context.warn(_no_copy_warning(copies, str(reason).splitlines()[-1]))
        return
    inherited = os.environ.get("PYTHONPATH", "")
    # This process is the result of a restart already, yet does not run from the copy, e.g. because the path
    # has a colon. Another restart would loop for ever.
    if inherited.startswith(str(copy)):
        context.warn(_no_copy_warning(copies, f"PYTHONPATH={inherited}"))
        return
    search_path = os.pathsep.join(filter(None, (str(copy), inherited)))
    argv = run.python_module("labctl", *arguments)
    sys.stdout.flush()
    sys.stderr.flush()
    os.execve(argv[0], argv, {**os.environ, "PYTHONPATH": search_path})  # noqa: S606 (no shell is wanted)


def _no_copy_warning(copies: Path, reason: str) -> Text:
    """Return the warning for a server that cannot run from a copy in the directory `copies`."""
    return Text(
        "Cannot run from a copy of labctl in {path}, so restart this server after an update: {reason}",
        path=copies,
        reason=reason,
    )


def _provide_copy(copies: Path) -> Path:
    """Return the directory with a copy of this labctl, after making it if necessary.

    The copy stays locked until this process ends. Other copies that no server uses are removed.
    """
    copies.mkdir(mode=0o700, parents=True, exist_ok=True)
    with files.locked(copies, Text("exclusive access to {path}", path=copies), timeout=2 * code.COPY_SECONDS):
        # A copy records its commit and its origin in two stamp files. This maps their names to their content.
        stamps = {revision.STAMP: revision.commit(), origin.STAMP: origin.public_url()}
        copy = copies / _copy_name(repr(stamps))
        for other in list(copies.iterdir()):
            if other != copy and COPY_NAME.fullmatch(other.name):
                _remove_if_unused(other)
        if not copy.exists():
            _create_copy(copy, stamps)
        # The descriptor is never closed, and survives the exec of restart_from_copy().
        lock = os.open(copy, os.O_RDONLY)
        fcntl.flock(lock, fcntl.LOCK_SH)
        os.set_inheritable(lock, True)
    return copy


def _copy_name(stamps: str) -> str:
    """Return the directory name for a copy: a hash of the paths, sizes and times of labctl's files.

    The name also changes with a reboot, because a crash may have left a copy with empty files.
    stamps: labctl's commit and origin, as text.
    """
    digest = hashlib.sha256(f"{boot_id()} {stamps}".encode())
    data_files = [packaged.data_file(name) for name in packaged.NAMES]  # e.g. compose.yaml and images/
    for source in (code.PACKAGE, *data_files):
        for path in sorted((source, *source.rglob("*"))):
            if "__pycache__" not in path.parts and path.is_file():
                status = path.stat()
                digest.update(os.fsencode(f"{path} {status.st_size} {status.st_mtime_ns}\n"))
    return digest.hexdigest()[:12]


def _create_copy(copy: Path, stamps: dict[str, str | None]) -> None:
    """Copy this labctl to a new directory, which appears complete or not at all.

    stamps: the names and contents of the files in which a wheel records its commit and origin.
    """
    partial = copy.with_suffix(".partial")
    try:
        code.copy_all(partial)
        for name, value in stamps.items():
            if value:
                (partial / "labctl" / name).write_text(f"{value}\n")
        for library in _libraries_beside():
            (partial / library.name).symlink_to(library)
        partial.rename(copy)
    finally:
        shutil.rmtree(partial, ignore_errors=True)


def _libraries_beside() -> list[Path]:
    """Return the libraries that are installed next to labctl's package, as after `pip install --target`.

    A lab's services look for them next to the package, so a copy of the package needs them, too.
    """
    directory = code.PACKAGE.parent
    is_in_python_environment = code.PACKAGE.is_relative_to(sys.prefix)
    is_source_checkout = (directory / "pyproject.toml").exists()
    if is_in_python_environment or is_source_checkout:
        return []
    return [path for path in directory.iterdir() if path != code.PACKAGE]


def _remove_if_unused(copy: Path) -> None:
    """Delete a copy of labctl, unless a running server holds a lock on it."""
    with (
        contextlib.suppress(TimedOut),
        files.locked(copy, Text("exclusive access to {path}", path=copy), timeout=0),
    ):
        # A complete copy has no suffix. It gets one first, so that a half-deleted copy is never used.
        leftover = copy if copy.suffix else copy.rename(copy.with_suffix(".unused"))
        shutil.rmtree(leftover)
