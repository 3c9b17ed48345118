"""The arguments of @pytest.mark.lab."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final, NoReturn

import pytest

from labctl.api.lab import Lab
from labctl.errors import did_you_mean

Setup = Callable[[Lab], object]

_PATH: Final = (str, os.PathLike)
_TYPES: Final[Mapping[str, tuple[Any, str]]] = {
    "nodes": (int, "an integer"),
    "scenario": (str, "a string"),
    "file": (_PATH, "a path"),
    "overrides": ((list, tuple), "a list of paths"),
    "family": (str, "a string"),
    "mode": (str, "a string"),
    "storage": (str, "a string"),
    "until": (str, "a string"),
    "setup": (Callable, "a function that takes the lab"),
    "readonly": (bool, "True or False"),
}


@dataclass(frozen=True)
class LabRequest:
    """The lab that one test asks for.

    options: keyword arguments of Lab.up. Tests with equal options share a lab.
    setup: prepares the lab once; the test starts from its result.
    readonly: the test changes nothing, so the next one needs no restore.
    """

    options: Mapping[str, Any]
    setup: Setup | None = None
    readonly: bool = False


def read_markers(item: pytest.Item) -> LabRequest:
    """Merge the markers of a test, its class and its module; the closest wins, and None unsets a key."""
    merged: dict[str, Any] = {}
    for marker in reversed(list(item.iter_markers("lab"))):
        if marker.args:
            _fail("takes keyword arguments only, e.g. nodes=3")
        for key, value in marker.kwargs.items():
            _check(key, value)
        merged |= marker.kwargs
    options = {key: value for key, value in merged.items() if value is not None}
    if family := item.config.getoption("lab_family"):
        options.setdefault("family", family)
    if "file" in options:
        options["file"] = _resolve(item, options["file"])
    if "overrides" in options:
        options["overrides"] = [_resolve(item, path) for path in options["overrides"]]
    setup, readonly = options.pop("setup", None), options.pop("readonly", False)
    return LabRequest(options, setup, readonly)


def _check(key: str, value: object) -> None:
    if key not in _TYPES:
        _fail(f"has no argument {key!r}{did_you_mean(key, _TYPES)}. Its arguments: {', '.join(_TYPES)}")
    kind, expected = _TYPES[key]
    if value is not None and not isinstance(value, kind):
        _fail(f"expects {expected} for {key}, not {value!r}")


def _resolve(item: pytest.Item, path: Any) -> Path:
    """Relative paths start at the test file, so that the working directory does not matter."""
    if not isinstance(path, _PATH):
        _fail(f"expects a path, not {path!r}")
    return Path(os.path.normpath(item.path.parent / path))


def _fail(problem: str) -> NoReturn:
    pytest.fail(f"@pytest.mark.lab {problem}.", pytrace=False)
