"""Keeps output from failing on characters that the encoding of the standard output lacks.

This is not part of streams.py, because most short commands never import rich.
"""

from __future__ import annotations

import codecs
import io
import sys

HANDLER = "labctl-substitute"
# Of the same width, so that columns stay aligned.
SUBSTITUTES = {
    "✔": "+", "✘": "x", "→": ">", "▶": ">", "…": "~", "·": "-", "•": "*", "─": "-", "│": "|", "░": "#",
}  # fmt: skip


def substitute_unencodable() -> None:
    """Make the standard output write a substitute instead of raising UnicodeEncodeError.

    Python already writes escapes to the standard error.
    """
    if isinstance(sys.stdout, io.TextIOWrapper):  # None if it is closed
        codecs.register_error(HANDLER, _substitute)
        sys.stdout.reconfigure(errors=HANDLER)


def _substitute(error: UnicodeError) -> tuple[str | bytes, int]:
    """Return the replacement for one character, and the position at which encoding continues."""
    if not isinstance(error, UnicodeEncodeError):
        raise error
    character, next_position = error.object[error.start], error.start + 1
    # Python reads an invalid byte of a file name or an argument as such a surrogate (PEP 383).
    is_escaped_byte = "\udc80" <= character <= "\udcff"
    if is_escaped_byte and error.encoding in ("utf-8", "ascii"):
        return character.encode(errors="surrogateescape"), next_position
    return SUBSTITUTES.get(character, "?"), next_position
