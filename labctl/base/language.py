"""The languages that labctl speaks, and their message catalogues in labctl/locale."""

from __future__ import annotations

import functools
import os
from collections.abc import Mapping
from pathlib import Path
from typing import Final, Literal

from labctl.base.text import ENGLISH, Language

Code = Literal["en", "ko"]
CODES: Final[tuple[Code, ...]] = ("en", "ko")
LOCALE: Final = Path(__file__).parents[1] / "locale"


@functools.cache
def load(code: Code) -> Language:
    if code == "en":
        return ENGLISH
    from gettext import GNUTranslations

    with (LOCALE / code / "LC_MESSAGES/labctl.mo").open("rb") as compiled:
        return Language(code, GNUTranslations(compiled).gettext)


def known(name: str | None) -> Code | None:
    """The language with this code, or None."""
    return next((code for code in CODES if code == name), None)


def from_locale(environment: Mapping[str, str] | None = None) -> Code:
    """The language that the locale asks for: LC_ALL before LC_MESSAGES before LANG (locale(7))."""
    given = os.environ if environment is None else environment
    chosen = next((given[name] for name in ("LC_ALL", "LC_MESSAGES", "LANG") if given.get(name)), "")
    return "ko" if chosen.partition("_")[0].partition(".")[0] == "ko" else "en"
