"""How much of a fault: the words of --amount and --for. Pure."""

from __future__ import annotations

import re

from labctl.errors import UsageError
from labctl.text import Text

NUMBER = r"(\d{1,9}(?:\.\d{1,6})?)"
TIMES = {"ms": 0.001, "s": 1.0, "": 1.0, "m": 60.0, "h": 3600.0}
BITS = {"kbit": 1000, "mbit": 1000**2, "gbit": 1000**3}


def seconds(text: str) -> float:
    """From 200ms, 30s, 30, 5m, 1h. Raises UsageError, also for no time at all."""
    match = re.fullmatch(f"{NUMBER}(ms|s|m|h|)", text)
    if match and (value := float(match[1]) * TIMES[match[2]]) > 0:
        return value
    raise _invalid(text, Text("a time"), "200ms, 30s, 5m, 1h")


def shift(text: str) -> float:
    """Seconds forward or back, from +5m or -1h. Raises UsageError."""
    if text[:1] in {"+", "-"}:
        return seconds(text[1:]) * (1 if text[0] == "+" else -1)
    raise _invalid(text, Text("a clock offset"), "+5m, -1h")


def percent(text: str) -> float:
    """From 20% or 0.5%. Raises UsageError outside of 0 to 100."""
    match = re.fullmatch(f"{NUMBER}%?", text)
    if match and 0 < float(match[1]) <= 100:
        return float(match[1])
    raise _invalid(text, Text("a percentage"), "5%, 20%")


def bytes_per_second(text: str) -> int:
    """From 100kbit, 1mbit, 1gbit. Raises UsageError."""
    match = re.fullmatch(f"{NUMBER}({'|'.join(BITS)})", text.lower())
    if match and (value := int(float(match[1]) * BITS[match[2]] / 8)) > 0:
        return value
    raise _invalid(text, Text("a rate"), "100kbit, 10mbit")


def _invalid(text: str, expected: str, examples: str) -> UsageError:
    return UsageError(
        Text("{text!r} is not {expected}.", text=text, expected=expected),
        details=Text("Examples: {examples}", examples=examples),
        fix="labctl fault list",
    )
