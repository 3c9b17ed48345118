"""Splits commands, files and tasks into names."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import pairwise

# A name, path, address or option; not a shell variable.
TOKEN = re.compile(r"(?<![\w$/.:@#+-])(?:~?/|-{0,2}|#)[\w.][\w./:@+-]*", re.ASCII)
SEPARATOR = re.compile(r"[/:@]")


def tokens(text: str) -> list[str]:
    """Return the names in a text in order, without the punctuation after them or the dashes of an option."""
    stripped = (token.lstrip("-").rstrip("./:-") for token in TOKEN.findall(text))
    return [token for token in stripped if token]


def names_with_values(text: str) -> Iterator[tuple[str, str]]:
    """Yield each word of a text with the next one, if the two could be a name and its value."""
    for first, second in pairwise(TOKEN.finditer(text)):
        is_value_itself = text[: first.start()].endswith("=")
        is_before_option = second[0].startswith("-")
        if is_value_itself or is_before_option:
            continue
        # For a single word, tokens() returns that word without its dashes and punctuation, or nothing.
        names, values = tokens(first[0]), tokens(second[0])
        if names and values:
            yield names[0], values[0]


def parts(token: str) -> list[str]:
    """Split a name such as /etc/hosts, root@node1 or ocf:heartbeat:apache into its components."""
    return [part for part in SEPARATOR.split(token) if part]


def words(*texts: str) -> set[str]:
    """Return all names in the texts, together with their components."""
    found: set[str] = set()
    for text in texts:
        for token in tokens(text):
            found.update((token, *parts(token)))
    return found
