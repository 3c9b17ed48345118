"""An entry of a listing, and the notations in its text."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from labctl.pacemaker.cibfile.line_report import InputLine

# pcs quotes a value only if it has a space or an equals sign (pcs/common/str_tools.py, quote).
QUOTED = r""""(?:\\"|[^"])*"(?!\S)|'[^']*'(?!\S)"""
NAME = r"[A-Za-z_][A-Za-z0-9_.-]*"  # also valid for an XML attribute
PAIR = re.compile(rf"\s*(?P<name>{NAME})=(?P<value>{QUOTED}|\S*)")
ANNOTATION = re.compile(rf"\((?P<name>{NAME})(?:[:=] ?(?P<value>[^()]*))?\)")
# What pcs prints in an empty section.
NOTHING = ("No defaults set", "No tags defined")


@dataclass
class ListingEntry:
    """A line of a listing without its indentation, and the more indented lines below it."""

    line: InputLine
    children: list[ListingEntry] = field(default_factory=list)

    @property
    def text(self) -> str:
        return self.line.text

    @property
    def label(self) -> str:
        """The text before the first colon, without a remark such as `(expired)`."""
        return self.text.partition(":")[0].partition(" (")[0]

    @property
    def value(self) -> str:
        """The text after the first colon."""
        return self.text.partition(":")[2].strip()

    def walk(self) -> Iterator[ListingEntry]:
        """This entry, and all below it."""
        yield self
        for child in self.children:
            yield from child.walk()

    def require_leaf(self) -> None:
        """Raise UnreadableEntry if there are lines below this one, which would otherwise be lost."""
        if self.children:
            raise UnreadableEntry(self.children[0])

    def match(self, pattern: re.Pattern[str], text: str) -> re.Match[str]:
        """Match a part of this entry's text completely. Raises UnreadableEntry."""
        if match := pattern.fullmatch(text):
            return match
        raise UnreadableEntry(self)

    def pairs(self, text: str) -> dict[str, str]:
        """Read a part of this entry's text as NAME=VALUE pairs. Raises UnreadableEntry."""
        values = {}
        position = 0
        while position < len(text):
            pair = PAIR.match(text, position)
            if not pair:
                raise UnreadableEntry(self)
            values[pair["name"]] = unquoted(pair["value"])
            position = pair.end()
        return values

    def pairs_below(self) -> dict[str, str]:
        """Read the lines below this one as NAME=VALUE pairs. Raises UnreadableEntry."""
        values: dict[str, str] = {}
        for child in self.children:
            child.require_leaf()
            values |= child.pairs(without_id(child.text))
        return values


class UnreadableEntry(Exception):
    """An entry is not one that pcs prints at its place."""

    def __init__(self, entry: ListingEntry) -> None:
        super().__init__(entry.line.number)
        self.entry = entry


def split_annotations(text: str) -> tuple[str, dict[str, str]]:
    """Split the remarks in parentheses, such as `(score:50) (id:near)`, off the end of a text."""
    annotations = {}
    while text.endswith(")"):
        start = text.rfind("(")
        annotation = ANNOTATION.fullmatch(text, max(start, 0))
        is_attached_to_word = bool(text[:start][-1:].strip())
        if not annotation or is_attached_to_word:
            break  # the parentheses belong to a value
        annotations[annotation["name"]] = annotation["value"] or ""
        text = text[:start].rstrip()
    return text, annotations


def without_id(text: str) -> str:
    """Remove `(id: NAME)` from the end of a text."""
    return re.sub(r"\(id: ?[^\s()]*\)$", "", text).rstrip()


def unquoted(value: str) -> str:
    """Remove the quotes that pcs has put around a value."""
    is_quoted = re.fullmatch(QUOTED, value) and re.search("[ =]", value)
    return value[1:-1].replace('\\"', '"') if is_quoted else value
