"""The arguments of @pytest.mark.lab."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final, NoReturn

import pytest

from labctl.api.lab import Lab
from labctl.api.up import LabOptions, UpOptions
from labctl.base.errors import did_you_mean

Setup = Callable[[Lab], object]

ARGUMENTS: Final = (*LabOptions.keywords(), "until", "setup", "readonly", "reset")


@dataclass(frozen=True)
class LabRequest:
    """The lab that one test asks for.

    options: keyword arguments of Lab.up. Tests with equal options share a lab.
    setup: prepares the lab once; the test starts from its result.
    readonly: the test changes nothing, so the next one needs no restore.
    resets_cib: a reset of the CIB undoes what the test changes.
    """

    options: Mapping[str, Any]
    setup: Setup | None = None
    readonly: bool = False
    resets_cib: bool = False


def read_markers(item: pytest.Item) -> LabRequest:
    """Merge the markers of a test, its class and its module; the closest wins, and None unsets a key.

    Relative paths start at the test file, so that the working directory does not matter. Raises UsageError.
    """
    merged: dict[str, Any] = {}
    for marker in reversed(list(item.iter_markers("lab"))):
        if marker.args:
            _fail("takes keyword arguments only, e.g. nodes=3")
        merged |= marker.kwargs
    for key in merged.keys() - ARGUMENTS:
        _fail(f"has no argument {key!r}{did_you_mean(key, ARGUMENTS)}. Its arguments: {', '.join(ARGUMENTS)}")
    setup, readonly = merged.pop("setup", None), merged.pop("readonly", None)
    if setup is not None and not callable(setup):
        _fail(f"expects a function that takes the lab for setup, not {setup!r}")
    if not isinstance(readonly, bool | None):
        _fail(f"expects True or False for readonly, not {readonly!r}")
    if (reset := merged.pop("reset", None)) not in ("cib", None):
        _fail(f'expects "cib" or None for reset, not {reset!r}')
    merged["family"] = merged.get("family") or item.config.getoption("lab_family")
    try:
        options = UpOptions.checked(lambda path: Path(os.path.normpath(item.path.parent / path)), **merged)
    except TypeError as error:
        _fail(f"is invalid: {error}")
    return LabRequest(options.model_dump(exclude_defaults=True), setup, bool(readonly), reset == "cib")


def _fail(problem: str) -> NoReturn:
    pytest.fail(f"@pytest.mark.lab {problem}.", pytrace=False)
