"""The values that an option can have, and which of them labctl reads as Pacemaker does."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Literal

from labctl.pacemaker.cib.elements import is_true, milliseconds, score

BOOLEANS = ("true", "false", "on", "off", "yes", "no", "y", "n", "1", "0")


@dataclass(frozen=True)
class OptionValues:
    """A set of values.

    kind: "seconds" is a duration without any other unit; an "integer" can also be INFINITY.
    choices: those of the kind "choice".
    least: the lowest number, or the shortest duration in seconds.
    """

    kind: Literal["text", "boolean", "choice", "integer", "duration", "seconds"]
    choices: tuple[str, ...] = ()
    least: float | None = None

    def __contains__(self, text: str) -> bool:
        value = self.read(text)
        if self.least is not None and isinstance(value, int | float):
            return value >= self.least
        return value is not None

    def read(self, text: str) -> str | bool | float | None:
        """Return a value in a form in which all its spellings are equal; None if it is not of this kind."""
        if self.kind == "text":
            return text
        if self.kind == "boolean":
            return is_true(text) if text.lower() in BOOLEANS else None
        if self.kind == "choice":
            return next((choice for choice in self.choices if choice.lower() == text.lower()), None)
        if self.kind == "integer":
            return score(text) if re.fullmatch("[-+]?([0-9]{1,18}|INFINITY)", text) else None
        if self.kind == "seconds" and not re.fullmatch("[0-9]+ ?(s|sec)?", text):
            return None
        duration = milliseconds(text)
        return None if duration is None else duration / 1000


TEXT = OptionValues("text")
BOOLEAN = OptionValues("boolean")
INTEGER = OptionValues("integer")
COUNT = OptionValues("integer", least=0)
DURATION = OptionValues("duration")


def one_of(*choices: str) -> OptionValues:
    return OptionValues("choice", choices)
