"""Writes a twin's directory: completely, or not at all."""

from __future__ import annotations

import contextlib
import errno
import os
import shlex
import shutil
import tempfile
from collections.abc import Mapping
from pathlib import Path

from labctl.base.errors import LabError, NotPermitted, UsageError
from labctl.base.output_file import INVALID_PATH, cannot_write
from labctl.base.text import Text


def require_free(directory: Path) -> None:
    """Raise UsageError unless the output directory is empty, or is missing but has an existing parent.

    The files of an earlier import are never overwritten, because the user may have edited them.
    """
    try:
        used = any(directory.iterdir())
    except FileNotFoundError:
        used = directory.is_symlink()  # a dangling link
    except OSError:  # e.g. a file, or a directory that cannot be read
        used = True
    if used:
        raise _exists_error(directory)
    if not directory.absolute().parent.is_dir():
        raise UsageError(
            Text("Directory {path} does not exist.", path=directory.parent),
            fix=shlex.join(["mkdir", "-p", str(directory.parent)]),
            code=INVALID_PATH,
        )


def write(directory: Path, files: Mapping[str, str], owner: tuple[int, int]) -> None:
    """Write these files into the directory, all or none. Raises UsageError, HostLacks.

    owner: the user id and group id. Only the owner may read the files, which describe a production cluster.
    """
    target = directory.resolve()
    # An existing directory is filled in place: it may be a mount point or somebody's working directory.
    in_place = target.is_dir()
    # The files are written to a temporary directory, and moved into place once all are complete.
    staging, to_roll_back = None, []
    try:
        staging = Path(tempfile.mkdtemp(prefix=".labctl-import-", dir=target if in_place else target.parent))
        for name, text in files.items():
            with (staging / name).open("x", encoding="utf-8") as file:
                file.write(text)
                os.fchmod(file.fileno(), 0o600)
                _set_owner(file.fileno(), owner)
        if in_place:
            for name in files:
                (target / name).touch(0o600, exist_ok=False)  # fails if another import was faster
                to_roll_back.append(target / name)
                (staging / name).replace(target / name)
        else:
            _set_owner(staging, owner)
            staging.rename(target)
        to_roll_back = []  # success: keep the files
    except OSError as error:
        raise _write_error(directory, error) from None
    finally:
        for path in to_roll_back:
            path.unlink(missing_ok=True)
        if staging is not None:
            shutil.rmtree(staging, ignore_errors=True)


def _set_owner(file: int | Path, owner: tuple[int, int]) -> None:
    with contextlib.suppress(PermissionError):  # a file system without owners
        if isinstance(file, int):
            os.fchown(file, *owner)
        else:
            os.lchown(file, *owner)


def _exists_error(directory: Path) -> UsageError:
    return UsageError(
        Text("{path} exists, and is not an empty directory.", path=directory),
        fix=Text("Choose another --output, or remove it."),
        code="import.output_exists",
    )


def _write_error(directory: Path, error: OSError) -> LabError:
    if error.errno in (errno.EEXIST, errno.ENOTEMPTY):
        return _exists_error(directory)
    failure = cannot_write(directory, error)
    if isinstance(failure, NotPermitted):  # the exit code of `import` is stable
        return UsageError(failure.message, fix=failure.fix, code=INVALID_PATH)
    return failure
