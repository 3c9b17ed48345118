"""Errors that a user sees, and the one table that turns them into exit codes.

An error says what happened, why, and the command that fixes it.  Library
exceptions become one of these inside the module that calls the library.
"""

from __future__ import annotations

import contextlib
import difflib
import errno
import os
import re
import shlex
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from labctl.base.text import Joined, Text

OK = 0
FAILED = 1
USAGE = 2
BAD_FILE = 65
HOST_LACKS = 69
BUG = 70
BUSY = 75
NOT_PERMITTED = 77
INTERRUPTED = 130


class LabError(Exception):
    """An error that the user can understand and usually fix.

    message: one sentence that says what happened.
    details: additional information, such as a program's output; may be long.
    fix: a command line (a plain string; join several with &&), or advice in words (a Text).
    commands: the fix as argv lists. Needed only if `fix` is a Text that names a command.
    code: stable identifier such as "lab.not_found". The default is that of the class.
    """

    exit_code = FAILED
    code = "failed"

    def __init__(
        self,
        message: str,
        *,
        details: str = "",
        fix: str = "",
        commands: Sequence[Sequence[str]] = (),
        code: str = "",
    ) -> None:
        super().__init__(message)
        self.message = message
        self.details = details
        self.fix = fix or " && ".join(map(shlex.join, commands))
        self.code = code or self.code
        self._commands = [list(argv) for argv in commands]

    @property
    def fix(self) -> str:
        return self._fix

    @fix.setter
    def fix(self, fix: str) -> None:
        self._fix = fix
        self._commands = []  # they belong to the replaced fix

    @property
    def commands(self) -> list[list[str]]:
        """The fix as argv lists to run in order; empty if it is only advice."""
        return self._commands or ([] if isinstance(self.fix, Text) else _split_commands(self.fix))

    @property
    def text(self) -> Text:
        """Message, details and fix as one text."""
        fix = Text("Fix: {command}", command=self.fix) if self.fix else ""
        return Joined("\n", filter(None, (self.message, self.details, fix)))

    def __str__(self) -> str:
        return str(self.text)


def _split_commands(line: str) -> list[list[str]]:
    if re.search(r"[|;<>$*`]|^\w+=", line):  # needs a shell
        return [["sh", "-c", line]]
    try:
        return [shlex.split(part) for part in line.split(" && ") if part]
    except ValueError:
        return []


class ActionFailed(LabError):
    """An operation on the lab failed."""


class CommandFailed(ActionFailed):
    """An external command failed; the details hold argv, exit code and stderr."""

    code = "command_failed"


class TimedOut(ActionFailed):
    """A deadline passed. The details hold the last observed state."""

    code = "timed_out"


class Cancelled(LabError):
    """The operation was cancelled through its context."""

    exit_code = INTERRUPTED
    code = "cancelled"


class UsageError(LabError):
    """An argument is invalid or names something that does not exist."""

    exit_code = USAGE
    code = "usage"


class BadFile(LabError):
    """A lab or course file is invalid; the details name file, line and key."""

    exit_code = BAD_FILE
    code = "bad_file"


class HostLacks(LabError):
    """The host lacks a requirement: a program, a kernel feature, disk space, a free port."""

    exit_code = HOST_LACKS
    code = "host_lacks"


class Busy(LabError):
    """Another labctl holds this lab."""

    exit_code = BUSY
    code = "busy"


class NotPermitted(LabError):
    """The caller lacks the required privileges."""

    exit_code = NOT_PERMITTED
    code = "not_permitted"


def exit_code(error: BaseException) -> int:
    """The exit code of any exception: the documented table, in one place."""
    if isinstance(error, LabError):
        return error.exit_code
    if isinstance(error, KeyboardInterrupt):
        return INTERRUPTED
    return BUG


def add_details(error: LabError, *paragraphs: str) -> None:
    """Append to an error's details, each paragraph on a new line. Empty ones are omitted."""
    error.details = Joined("\n", filter(None, [error.details, *paragraphs]))


def summary(error: LabError) -> Text:
    """The message and the last line of the details, where a traceback or a program names the cause."""
    last_line = [line for line in error.details.strip().splitlines()[-1:] if line not in error.message]
    return Joined(" ", [error.message, *last_line])


FREE_DISK_SPACE = Text("free up disk space, or set LABCTL_STATE to a directory on a larger disk")
# The English texts of strerror(3); Go's syscall package has the same in lower case.
_FULL_DISK_TEXTS = {errno.ENOSPC: "no space left on device", errno.EDQUOT: "disk quota exceeded"}


def is_full(error: BaseException) -> bool:
    """Whether a write failed because the disk or the quota is full."""
    return isinstance(error, OSError) and error.errno in _FULL_DISK_TEXTS


@contextlib.contextmanager
def suppress_full_disk() -> Iterator[None]:
    """As contextlib.suppress(), for a write that fails because the disk or the quota is full."""
    try:
        yield
    except OSError as error:
        if not is_full(error):
            raise


def reported_full_disk(output: str, path: Path | None = None) -> OSError | None:
    """The error of a full disk or quota that a program's output reports. path: where it was writing."""
    for number, text in _FULL_DISK_TEXTS.items():
        if text in output.lower():
            return OSError(number, os.strerror(number), path and str(path))
    return None


def full_disk_details(error: OSError, details: str = "") -> str:
    """The details of a full disk's error, with a note if the limit is a quota."""
    if error.errno != errno.EDQUOT:
        return details
    note = Text("A disk quota is exceeded, so df may still show free space.")
    return Joined("\n", filter(None, (note, details)))


def from_os(error: OSError) -> LabError | None:
    """The LabError for an operating system error that the user can fix."""
    where = error.filename or "?"
    if is_full(error):
        return HostLacks(
            Text("No space left on the disk ({path}).", path=where),
            details=full_disk_details(error),
            fix=FREE_DISK_SPACE,
            code="host.disk_full",
        )
    if error.errno == errno.EROFS:
        return HostLacks(
            Text("The file system is read-only ({path}).", path=where),
            fix=Text("set LABCTL_STATE to a writable directory"),
            code="host.read_only",
        )
    if error.errno in (errno.EACCES, errno.EPERM):
        return NotPermitted(
            Text("Permission denied ({path}).", path=where),
            fix=Text("check the permissions, or run labctl with sudo"),
        )
    if error.errno == errno.ENOENT and error.filename is None and _is_cwd_deleted():
        return UsageError(
            Text("The current directory has been deleted."),
            fix=Text("change to a directory that exists"),
            code="host.cwd_deleted",
        )
    return None


def raise_if_unreadable(path: Path, error: Exception) -> None:
    """Raise HostLacks if the error says nothing about a stored file's content, e.g. an I/O error.

    Such a file must not count as missing or damaged: that leads to its replacement.
    """
    is_damage = isinstance(error, FileNotFoundError | IsADirectoryError | NotADirectoryError)
    if isinstance(error, OSError) and not is_damage:
        raise HostLacks(
            Text("The file {path} cannot be read.", path=path),
            details=str(error),
            fix=Text("check the disk and the file's permissions, then run the command again"),
            code="state.unreadable",
        ) from None


def _is_cwd_deleted() -> bool:
    try:
        Path.cwd()
    except FileNotFoundError:
        return True
    return False


def nearest(word: str, known: Iterable[str], similarity: float = 0.6) -> str:
    """The most similar known word, or an empty string. similarity: the least that counts, from 0 to 1."""
    return next(iter(difflib.get_close_matches(word[:200], list(known), n=1, cutoff=similarity)), "")


def did_you_mean(word: str, known: Iterable[str]) -> str:
    """A suggestion to append to a message, or an empty string if no known word is similar."""
    near = nearest(word, known)
    return Text(" (did you mean {near}?)", near=near) if near else ""


def unknown(
    kind: Text,
    name: str,
    known: Iterable[str],
    *,
    also: Iterable[str] = (),
    fix: str = "",
    code: str = "not_found",
) -> UsageError:
    """The error for a name that does not exist.

    kind: e.g. "node".  known: the valid names.  also: further candidates for the suggestion.
    """
    listed = list(known)
    near = did_you_mean(name, [*listed, *also])
    return UsageError(
        Text("There is no {kind} {name!r}{nearest}.", kind=kind, name=name, nearest=near),
        details=Text("Available: {names}", names=", ".join(listed)) if listed else "",
        fix=fix,
        code=code,
    )
