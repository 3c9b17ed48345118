"""Quotes a line of a node's log in a sentence."""

from __future__ import annotations

import textwrap

from labctl.base.text import printable


def quote_log(message: str, limit: int = 300) -> str:
    """Return the message's first words on one line, without a full stop, and with control characters escaped.

    Mask its passwords first, because a part of one would not be recognized.
    """
    return printable(textwrap.shorten(message, limit, placeholder=" …", break_on_hyphens=False).rstrip("."))
