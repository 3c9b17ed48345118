"""A quick test of whether a line can hold any of several hundred phrases."""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import groupby

_ALL = bytes(range(256)).lower()
TO_WORDS = re.sub(rb"[0-9]", b"0", re.sub(rb"[^a-z0-9]", b" ", _ALL))


class KeywordFilter:
    """Searches a line for many phrases at once.

    Each phrase must begin at the start of a word. All digits match each other, and so do all signs.
    """

    def __init__(self, phrases: Iterable[str]) -> None:
        keys = {phrase.encode().translate(TO_WORDS).lstrip().decode() for phrase in phrases}
        self._search = re.compile(f" (?=[a-z]){_tree(sorted(keys))}".encode()).search

    def admits(self, line: bytes) -> bool:
        """Whether the line may have one of the phrases."""
        return self._search(line.translate(TO_WORDS)) is not None


def _tree(keys: list[str]) -> str:
    """Build a pattern for any of these sorted keys, e.g. "f(?:ail|ull)" for "fail" and "full".

    The module re tries alternatives in turn, so those with a common beginning are merged.
    """
    if len(keys) == 1:
        return keys[0]
    if not keys[0]:  # a key ends here, so the longer ones add no match
        return ""
    branches = []
    for first_character, group in groupby(keys, lambda key: key[0]):
        rests = [key[1:] for key in group]
        branches.append(first_character + _tree(rests))
    return f"(?:{'|'.join(branches)})"
