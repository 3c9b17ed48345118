"""Default options of `up` for one lab name. They outlast `down`, so a class's lab is recreated as it was."""

from __future__ import annotations

import contextlib
from pathlib import Path
from typing import Literal

from labctl.base.paths import state_root
from labctl.base.stored_file import DamagedFile, StoredFile
from labctl.lab.up.options import LabOptions
from labctl.labfile.sections import Frozen


class _Stored(Frozen):
    format: Literal[1] = 1
    options: LabOptions


FILE = StoredFile(_Stored.model_validate, code="class.damaged")


def load(lab: str) -> LabOptions:
    """Return the lab's default options, which are empty if none were saved. Raises BadFile."""
    try:
        stored = FILE.read(_path(lab))
    except DamagedFile as error:
        error.fix = "labctl class up"
        raise
    return stored.options if stored else LabOptions()


def save(lab: str, options: LabOptions) -> None:
    """Save the lab's default options. Raises BadFile if a newer labctl has saved some.

    Unchanged options are not written again, so that the call succeeds on a full disk.
    """
    with contextlib.suppress(DamagedFile):
        if load(lab) == options:
            return
    _path(lab).parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    FILE.write(_path(lab), _Stored(options=options).model_dump(mode="json", exclude_none=True))


def exist(lab: str) -> bool:
    """Return whether the lab has default options, as only the labs of a class do."""
    return _path(lab).exists()


def remove(lab: str) -> None:
    _path(lab).unlink(missing_ok=True)


def _path(lab: str) -> Path:
    return state_root() / "defaults" / f"{lab}.json"
