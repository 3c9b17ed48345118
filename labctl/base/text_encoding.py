"""Finds the encoding of a user's text file, with charset-normalizer."""

from __future__ import annotations

import re
from collections.abc import Sequence

UNICODE = ("utf_8", "utf_16", "utf_16_le", "utf_16_be", "utf_32")
HEAD_BYTES = 400  # enough to recognize UTF-16 and UTF-32
# A byte order mark, or the zeros of spaces and line ends. The library would take some UTF-8 for UTF-16.
MAY_BE_WIDE = re.compile(rb"^\xff\xfe|^\xfe\xff|\0[^\0]*\0")
# The library rejects the right codec for colours, many backticks, or a surrogate pair that the head cuts.
MISLEADING = re.compile(rb"[\x1b`\xd8-\xdf]")


def unicode_encoding(data: bytes) -> str:
    """Return the codec of a file that begins with this data: UTF-8, unless it is text in UTF-16 or UTF-32."""
    head = data[: min(len(data) // 2 * 2, HEAD_BYTES)]  # a truncated file may end within a character
    return best_encoding(MISLEADING.sub(b" ", head), UNICODE) if MAY_BE_WIDE.search(head) else "utf_8"


def best_encoding(data: bytes, candidates: Sequence[str]) -> str:
    """Return the codec in which the data reads best, or UTF-8 if it is text in none of them."""
    from charset_normalizer import from_bytes

    # The default threshold rejects lines that mix Korean and commands. An editor that converts a file
    # leaves its XML declaration unchanged, so that must not count (preemptive_behaviour).
    match = from_bytes(data, cp_isolation=list(candidates), threshold=1, preemptive_behaviour=False).best()
    return match.encoding if match and (match.bom or "\0" not in str(match)) else "utf_8"
