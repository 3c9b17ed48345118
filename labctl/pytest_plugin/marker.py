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

ARGUMENTS: Final = (*LabOptions.keywords(), "until", "setup", "ready", "readonly", "reset")


@dataclass(frozen=True)
class LabRequest:
    """The lab that one test asks for.

    options: keyword arguments of Lab.up. Tests with equal options share a lab.
    setup: prepares the lab once; the test starts from its result.
    ready: runs after each restore, e.g. to wait for a service.
    readonly: the test changes nothing, so the next one needs no restore.
    resets_cib: a reset of the CIB undoes what the test changes.
    """

    options: Mapping[str, Any]
    setup: Setup | None = None
    readonly: bool = False
    resets_cib: bool = False
    ready: Setup | None = None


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
    setup, ready, readonly = (merged.pop(key, None) for key in ("setup", "ready", "readonly"))
    for key, function in (("setup", setup), ("ready", ready)):
        if function is not None and not callable(function):
            _fail(f"expects a function that takes the lab for {key}, not {function!r}")
    if not isinstance(readonly, bool | None):
        _fail(f"expects True or False for readonly, not {readonly!r}")
    if (reset := merged.pop("reset", None)) not in ("cib", None):
        _fail(f'expects "cib" or None for reset, not {reset!r}')
    merged["family"] = merged.get("family") or item.config.getoption("lab_family")
    try:
        options = UpOptions.checked(lambda path: Path(os.path.normpath(item.path.parent / path)), **merged)
    except TypeError as error:
        _fail(f"is invalid: {error}")
    return LabRequest(options.model_dump(exclude_defaults=True), setup, bool(readonly), reset == "cib", ready)


def _fail(problem: str) -> NoReturn:
    pytest.fail(f"@pytest.mark.lab {problem}.", pytrace=False)
