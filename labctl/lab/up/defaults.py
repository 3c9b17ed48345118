"""Default options of `up` for one lab name. They outlast `down`, so a class's lab is recreated as it was."""

from __future__ import annotations

import contextlib
from pathlib import Path
from typing import Literal

from pydantic import ValidationError

from labctl.base import files
from labctl.base.errors import BadFile
from labctl.base.paths import state_root
from labctl.base.text import Text
from labctl.lab.up.options import LabOptions
from labctl.labfile.sections import Frozen


class _Stored(Frozen):
    format: Literal[1] = 1
    options: LabOptions


def load(lab: str) -> LabOptions:
    """Return the lab's default options, which are empty if none were saved. Raises BadFile."""
    path = _path(lab)
    try:
        return _Stored.model_validate_json(path.read_bytes()).options
    except FileNotFoundError:
        return LabOptions()
    except ValidationError:
        raise BadFile(
            Text("{path} is damaged, or was written by a newer version of labctl.", path=path),
            fix="labctl class up",
            code="class.damaged",
        ) from None


def save(lab: str, options: LabOptions) -> None:
    """Save the lab's default options.

    Unchanged options are not written again, so that the call succeeds on a full disk.
    """
    with contextlib.suppress(BadFile):
        if load(lab) == options:
            return
    _path(lab).parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    files.write(_path(lab), _Stored(options=options).model_dump_json(indent=1, exclude_none=True) + "\n")


def exist(lab: str) -> bool:
    """Return whether the lab has default options, as only the labs of a class do."""
    return _path(lab).exists()


def remove(lab: str) -> None:
    _path(lab).unlink(missing_ok=True)


def _path(lab: str) -> Path:
    return state_root() / "defaults" / f"{lab}.json"
