"""Writes the file that a user names in an output option, such as --junit or --html.

labctl usually runs as root, so replacing the path could turn /dev/null into a regular file. Only a regular
file is replaced, and only by a complete one. Devices, pipes and links are written through, as by a shell.
"""

from __future__ import annotations

import contextlib
import errno
import os
import re
import shutil
import stat
import sys
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import IO

from labctl.base import run
from labctl.base.callers import caller_account
from labctl.base.errors import HostLacks, LabError, NotPermitted, UsageError, is_full
from labctl.base.text import Text

INVALID_PATH = "output.invalid_path"
STANDARD_INPUT = "-"
OWNER_ONLY = stat.S_IRWXU
MAX_LINKS = 40  # path_resolution(7)
# The beginning of labctl's pages and JUnit files, which no command reads.
REPORT_START = re.compile(rb"<!doctype html|<\?xml[^>]*>\s*<testsuites", re.IGNORECASE)


def require_paths(*outputs: Path | str | None, inputs: Iterable[Path | str | None] = ()) -> None:
    """Check a command's output paths before it starts its work. Raises UsageError, NotPermitted.

    inputs: the files and directories that it reads; "-" is the standard input.
    """
    sources = [Path("/dev/stdin" if str(name) == STANDARD_INPUT else name) for name in inputs if name]
    targets: set[Path] = set()
    for path in map(Path, filter(None, outputs)):
        try:
            status = _status(path)
        except OSError as error:
            raise cannot_write(path, error) from None
        target = path.resolve()
        if status is None and not target.parent.is_dir():
            raise UsageError(Text("Directory {path} does not exist.", path=target.parent), code=INVALID_PATH)
        if path.is_dir():
            message = Text("{path} is a directory; a file name is required.", path=path)
            raise UsageError(message, code=INVALID_PATH)
        if status is not None and not stat.S_ISREG(status.st_mode):
            continue
        fix = Text("choose another name for the output")
        if status is not None and any(_is_read_from(target, source) for source in sources):
            message = Text("The output would overwrite the input {path}.", path=path)
            raise UsageError(message, fix=fix, code="output.is_input")
        if target in targets and _descriptor(path) is None:
            message = Text("Two outputs would be written to {path}.", path=path)
            raise UsageError(message, fix=fix, code=INVALID_PATH)
        targets.add(target)


def write(path: Path | str, content: str | bytes, *, private: bool = False) -> None:
    """See writing(). Text is encoded as UTF-8."""
    with writing(path, private=private) as file:
        file.write(content.encode(errors="replace") if isinstance(content, str) else content)


@contextlib.contextmanager
def writing(path: Path | str, *, private: bool = False) -> Iterator[IO[bytes]]:
    """The open output. An existing file keeps its owner and mode, and its content if the block fails.

    A new file belongs to the user who called sudo.
    private: the content may have passwords, so only the owner may access a file, also one that existed.
    Raises UsageError, NotPermitted, HostLacks (the disk is full), BrokenPipeError.
    """
    require_paths(path := Path(path))
    try:
        with _open(path, private=private) as file:
            yield file
    except OSError as error:
        if isinstance(error, BrokenPipeError) and is_standard_output(path):
            raise  # as for any other output to `| head`
        raise cannot_write(path, error) from None


def is_standard_output(path: Path) -> bool:
    return _descriptor(path) == 1


def _open(path: Path, *, private: bool) -> contextlib.AbstractContextManager[IO[bytes]]:
    if (descriptor := _descriptor(path)) is not None:
        # Opening it by name would truncate the file of `>> log`, and fails for a socket.
        sys.stdout.flush()
        if private:
            _make_private(descriptor, path)
        return os.fdopen(os.dup(descriptor), "wb")
    status, target = _status(path), path.resolve()
    if status is not None:
        is_replaceable = os.access(target, os.W_OK) and os.access(target.parent, os.W_OK)
        if not (stat.S_ISREG(status.st_mode) and is_replaceable):
            return _in_place(path, private=private)
    return _replacing(target, status, private=private)


@contextlib.contextmanager
def _in_place(path: Path, *, private: bool) -> Iterator[IO[bytes]]:
    """Open an existing file, pipe or device. A file is emptied only when it is as private as required."""
    with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
        if private:
            _make_private(file.fileno(), path)
        if stat.S_ISREG(os.fstat(file.fileno()).st_mode):
            file.truncate(0)
        yield file


def _make_private(descriptor: int, path: Path) -> None:
    """Take all access to a regular file from its group and others. Raises NotPermitted."""
    status = os.fstat(descriptor)
    if not stat.S_ISREG(status.st_mode) or not status.st_mode & (stat.S_IRWXG | stat.S_IRWXO):
        return
    try:
        os.fchmod(descriptor, status.st_mode & OWNER_ONLY)
    except PermissionError:
        if os.geteuid() not in (0, status.st_uid):  # otherwise the file system has no modes
            raise NotPermitted(
                Text("{path} would contain passwords, but only its owner can make it private.", path=path),
                fix=Text("choose another name for the output"),
            ) from None


@contextlib.contextmanager
def _replacing(target: Path, old: os.stat_result | None, *, private: bool) -> Iterator[IO[bytes]]:
    """A temporary file that replaces the target after the block. old: None if the target is new."""
    descriptor, name = tempfile.mkstemp(dir=target.parent, prefix=".labctl-output-")
    with run.cleanup_on_exit(["rm", "-f", "--", name]), os.fdopen(descriptor, "w+b") as file:
        with contextlib.suppress(PermissionError):  # FAT has neither modes nor owners
            _set_mode_and_owner(descriptor, old, private=private)
        yield file
        file.flush()
        os.fsync(descriptor)
        has_hard_links = old is not None and old.st_nlink > 1  # they would keep the old content
        if has_hard_links or not _rename(Path(name), target):
            file.seek(0)
            with _in_place(target, private=private) as original:
                shutil.copyfileobj(file, original)
            Path(name).unlink()


def _set_mode_and_owner(descriptor: int, old: os.stat_result | None, *, private: bool) -> None:
    """Those of the replaced file, or else those of a new file of the calling user."""
    mode = old.st_mode & 0o777 if old else 0o644 & ~_umask()
    os.fchmod(descriptor, mode & OWNER_ONLY if private else mode)
    if old:
        os.fchown(descriptor, old.st_uid, old.st_gid)
    elif user := caller_account():
        os.fchown(descriptor, user.pw_uid, user.pw_gid)


def _rename(source: Path, target: Path) -> bool:
    """False if the target is a mount point, or another user's in a sticky directory (rename(2))."""
    try:
        source.replace(target)
    except OSError as error:
        if error.errno not in (errno.EBUSY, errno.EPERM):
            raise
        return False
    return True


def _umask() -> int:
    """os.umask() reads it only by changing it, for all threads."""
    field = re.search(r"^Umask:\s*(\d+)", Path("/proc/self/status").read_text(), re.MULTILINE)
    return int(field[1], 8) if field else 0o022


def _status(path: Path) -> os.stat_result | None:
    """None for a new file. The kernel follows the links, so fs.protected_symlinks applies."""
    try:
        return path.stat()
    except FileNotFoundError:
        return None


def _descriptor(path: Path) -> int | None:
    """The file descriptor of this process that a path such as /dev/stdout or /dev/fd/3 names."""
    for _ in range(MAX_LINKS):
        if path.name.isdecimal() and path.parent.resolve() == Path("/proc/self/fd").resolve():
            return int(path.name)
        if not path.is_symlink():
            break
        path = path.parent / path.readlink()
    return None


def _is_read_from(target: Path, source: Path) -> bool:
    try:
        if not source.is_dir():
            return target.samefile(source)
        with target.open("rb") as file:
            start = file.read(200)
    except OSError:
        return False  # the command reports a missing input when it reads it
    return target.is_relative_to(source.resolve()) and bool(start) and not REPORT_START.match(start)


def cannot_write(path: Path, error: OSError) -> LabError:
    message = Text("Cannot write {path}: {reason}.", path=path, reason=error.strerror)
    fix = Text("choose a writable directory with enough free space")
    if is_full(error):
        return HostLacks(message, fix=fix, code="host.disk_full")
    if isinstance(error, PermissionError):
        return NotPermitted(message, fix=fix)
    return UsageError(message, fix=fix, code=INVALID_PATH)
