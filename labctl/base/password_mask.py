"""Masks passwords in everything that labctl writes for others: evidence, reports, pages and twins.

The action `report` imports this module without an installation, so it needs only the standard library.
"""

from __future__ import annotations

import functools
import html
import json
import re
import shlex
from collections.abc import Callable, Iterable, Iterator
from typing import Any
from urllib.parse import quote, quote_plus

from labctl.base.password_forms import Span, secret_spans
from labctl.base.text import Joined, Text

REMOVED = "REMOVED"
# A known password of another length is masked only where the text around it shows what it is.
MIN_KNOWN_LENGTH, MAX_KNOWN_LENGTH = 4, 1024
DISTINCTIVE_LENGTH = 8
# Logs and results would be unreadable without these words, and each gap would give the password away.
ORDINARY_WORDS = frozenset({
    "true", "false", "none", "null", "root", "cluster", "hacluster", "corosync", "pacemaker", "start", "stop",
    "monitor", "notice", "warning", "error", "passed", "failed", "skipped",
})  # fmt: skip
WORD_CHARACTER = re.compile(r"[\w-]", re.ASCII)


class PasswordMask:
    """Replaces the known passwords, and anything that looks like one, with REMOVED, in linear time.

    known: passwords to find wherever they occur, also quoted or escaped.
    names: those of nodes and resources. A known password that equals one, or a short number, is masked only
    where it is used as a password.
    """

    def __init__(self, known: Iterable[str] = (), names: Iterable[str] = ()) -> None:
        lines = {line.strip() for password in known for line in password.splitlines()}
        self._known = {
            spelling
            for line in lines.difference(ORDINARY_WORDS, names)
            if _is_searchable(line)
            for spelling in _spellings(line)
        }
        # An index by their first characters keeps the cost independent of their number.
        self._lengths: dict[str, set[int]] = {}
        for password in self._known:
            self._lengths.setdefault(password[:MIN_KNOWN_LENGTH], set()).add(len(password))
        columns = ("".join(set(column)) for column in zip(*self._lengths, strict=True))
        self._possible_start = re.compile(f"(?={''.join(f'[{re.escape(column)}]' for column in columns)})")
        self._cached = functools.lru_cache(maxsize=4096)(self.in_file)

    def __call__(self, text: str) -> str:
        """Mask a message. A Text keeps its template, and only its values are masked, for its translation."""
        if isinstance(text, Joined):
            return Joined(text.between, [self(part) for part in text.parts], text.end)
        if type(text) is Text:  # its other subclasses have no template, and are masked like plain strings
            values = {name: v if isinstance(v, str) else str(v) for name, v in text.values.items()}
            changed = {name: new for name, value in values.items() if (new := self(value)) is not value}
            return text.with_values(**changed) if changed else text
        masked = self._cached(text)
        return text if masked == text else masked  # an unchanged text keeps its type

    def in_document(self, document: Any) -> Any:
        """Mask the strings of a JSON document, but not its keys."""
        if isinstance(document, dict):
            return {key: self.in_document(value) for key, value in document.items()}
        if isinstance(document, list):
            return [self.in_document(value) for value in document]
        return self._cached(document) if isinstance(document, str) else document

    def in_file(self, text: str, replacement: Callable[[str], str] = lambda _: REMOVED) -> str:
        """Mask a plain text of any size. replacement: returns the substitute for a password."""
        # All are found in the original, because masking one could hide the name in front of another.
        spans = _merged([*secret_spans(text), *self._known_spans(text)])
        pieces, position = [], 0
        for start, end in spans:
            pieces += [text[position:start], replacement(text[start:end])]
            position = end
        return "".join([*pieces, text[position:]])

    def _known_spans(self, text: str) -> Iterator[Span]:
        for candidate in self._possible_start.finditer(text) if self._known else ():
            start = candidate.start()
            for length in self._lengths.get(text[start : start + MIN_KNOWN_LENGTH], ()):
                found = text[start : start + length]
                if found in self._known and (_is_distinctive(found) or _is_word(text, start, len(found))):
                    yield start, start + len(found)


def _is_searchable(password: str) -> bool:
    may_be_an_id = password.isdecimal() and len(password) < DISTINCTIVE_LENGTH  # of a process, or a port
    return MIN_KNOWN_LENGTH <= len(password) <= MAX_KNOWN_LENGTH and not may_be_an_id


def _spellings(password: str) -> set[str]:
    """Return a password as it appears in JSON, XML, a URL and a shell's command."""
    in_url = password.encode(errors="replace")
    return {
        password,
        json.dumps(password)[1:-1],
        html.escape(password, quote=False).replace('"', "&quot;"),
        quote(in_url, safe=""),
        quote_plus(in_url),
        shlex.quote(password) if "'" in password else password,
    }


def _is_distinctive(password: str) -> bool:
    """Whether a password is unlikely to be a part of a name, as "postgres" is of "postgresql"."""
    return len(password) >= DISTINCTIVE_LENGTH and not re.fullmatch("[a-z_-]+|[0-9]+", password)


def _is_word(text: str, start: int, length: int) -> bool:
    """Whether a part of a text stands alone, or directly after the option -p."""
    before = text[max(0, start - 2) : start]
    begins = before in ("-p", "-P") or not WORD_CHARACTER.match(before[-1:])
    return begins and not WORD_CHARACTER.match(text, start + length)


def _merged(spans: Iterable[Span]) -> list[Span]:
    merged: list[Span] = []
    for start, end in sorted(spans):
        if merged and start <= merged[-1][1]:
            merged[-1] = merged[-1][0], max(end, merged[-1][1])
        else:
            merged.append((start, end))
    return merged
