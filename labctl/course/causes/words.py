"""Splits commands, files and tasks into names."""

from __future__ import annotations

import re
from itertools import pairwise

# A name, path, address or option; not a shell variable.
TOKEN = re.compile(r"(?<![\w$/.:@#+-])(?:~?/|-{0,2}|#)[\w.][\w./:@+-]*", re.ASCII)
SEPARATOR = re.compile(r"[/:@]")


def tokens(text: str) -> list[str]:
    """Return the names in a text in order, without the punctuation after them or the dashes of an option."""
    stripped = (token.lstrip("-").rstrip("./:-") for token in TOKEN.findall(text))
    return [token for token in stripped if token]


def names_with_values(text: str) -> list[tuple[str, str]]:
    """Return each name in a text with the word after it, unless that word is an option such as `-v`."""
    pairs = [
        (tokens(name), tokens(value)) for name, value in pairwise(TOKEN.findall(text)) if value[0] != "-"
    ]
    return [(name[0], value[0]) for name, value in pairs if name and value]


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
