"""Selecting the language of a command."""

from __future__ import annotations

import functools
import json
import os
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from labctl.base.errors import LabError
from labctl.base.language import Code, from_locale, known, load
from labctl.base.paths import LabPaths, lab_paths
from labctl.cli.output import console

ENVIRONMENT = "LABCTL_LANG"


def select_language(lab: str | None = None, chosen: str | None = None) -> Code:
    """Select the language: --lang (`chosen`), LABCTL_LANG, the lab's last --lang, or else the locale."""
    remembered = None
    if lab:
        with suppress(LabError):
            remembered = last_asked(lab_paths(lab))
    code = known(chosen or os.environ.get(ENVIRONMENT)) or remembered or from_locale()
    if code != console.language().code:
        console.set_language(load(code))
    return code


def last_asked(paths: LabPaths) -> Code | None:
    """The language last asked for in a lab; None when none was, or its record cannot be read."""
    try:
        record = json.loads(paths.course.read_text(encoding="utf-8"))
        return known(record["lang"])
    except (OSError, ValueError, RecursionError, KeyError, TypeError):
        return None


def localized(command: Callable[..., int | None]) -> Callable[..., int | None]:
    """Wrap a command so that it selects the language first."""

    @functools.wraps(command)
    def wrapped(**given: Any) -> int | None:
        select_language(given.get("lab"), given.get("lang"))
        return command(**given)

    return wrapped
