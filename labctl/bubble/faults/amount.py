"""Parses the values of --amount and --for. Every parser raises UsageError for an invalid value."""

from __future__ import annotations

import re

from labctl.base.errors import UsageError
from labctl.base.text import Text

NUMBER = r"(\d{1,9}(?:\.\d{1,6})?)"
TIMES = {"ms": 0.001, "s": 1.0, "": 1.0, "m": 60.0, "h": 3600.0}
BITS = {"kbit": 1000, "mbit": 1000**2, "gbit": 1000**3}


def seconds(text: str) -> float:
    """Parse a positive duration, e.g. 200ms, 30s, 30, 5m or 1h."""
    match = re.fullmatch(f"{NUMBER}(ms|s|m|h|)", text)
    if match and (value := float(match[1]) * TIMES[match[2]]) > 0:
        return value
    raise _invalid(text, Text("a valid duration"), "200ms, 30s, 5m, 1h")


def shift(text: str) -> float:
    """Parse a signed duration, e.g. +5m or -1h, into seconds."""
    if text[:1] in {"+", "-"}:
        return seconds(text[1:]) * (1 if text[0] == "+" else -1)
    raise _invalid(text, Text("a valid clock offset"), "+5m, -1h")


def percent(text: str) -> float:
    """Parse a percentage above 0 and up to 100, e.g. 20% or 0.5%."""
    match = re.fullmatch(f"{NUMBER}%?", text)
    if match and 0 < float(match[1]) <= 100:
        return float(match[1])
    raise _invalid(text, Text("a valid percentage"), "5%, 20%")


def bytes_per_second(text: str) -> int:
    """Parse a bit rate, e.g. 100kbit, 1mbit or 1gbit."""
    match = re.fullmatch(f"{NUMBER}({'|'.join(BITS)})", text.lower())
    if match and (value := int(float(match[1]) * BITS[match[2]] / 8)) > 0:
        return value
    raise _invalid(text, Text("a valid bit rate"), "100kbit, 10mbit")


def _invalid(text: str, expected: str, examples: str) -> UsageError:
    return UsageError(
        Text("{text!r} is not {expected}.", text=text, expected=expected),
        details=Text("Examples: {examples}", examples=examples),
        fix="labctl fault list",
        code="fault.invalid_amount",
    )
