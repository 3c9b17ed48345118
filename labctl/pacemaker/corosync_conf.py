"""Reads and writes the syntax of corosync.conf(5), as parse_section() in corosync's exec/coroparse.c has it.

Corosync 2 skips stray text that corosync 3 refuses. The reader skips it, because it reads the files of both.
"""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

COROSYNC_CONF = "/etc/corosync/corosync.conf"


@dataclass(frozen=True)
class NodelistEntry:
    """A node of corosync's nodelist. name: "" and id: 0 if it has none. addresses: or names, by link."""

    name: str
    id: int
    addresses: tuple[str, ...]
    votes: int = 1

    @property
    def node_name(self) -> str:
        """Its name, or else its first address (Pacemaker Explained, "Where Pacemaker Gets the Node Name")."""
        return self.name or next(iter(self.addresses), "")


@dataclass(frozen=True)
class CorosyncConf:
    """sections: each one's dotted path and own values, in the order of their closing braces.

    is_complete: all braces match. Otherwise a section that is never closed is missing.
    """

    sections: tuple[tuple[str, Mapping[str, str]], ...]
    is_complete: bool

    def has(self, path: str) -> bool:
        return any(section_path == path for section_path, _ in self.sections)

    def value(self, path: str, key: str) -> str:
        """The last value of the key, also in a repeated section; "" if it has none."""
        given = [
            values[key] for section_path, values in self.sections if section_path == path and key in values
        ]
        return given[-1] if given else ""

    @property
    def nodelist(self) -> tuple[NodelistEntry, ...]:
        return tuple(nodelist_entry(values) for path, values in self.sections if path == "nodelist.node")

    @property
    def has_several_links(self) -> bool:
        return any(len(entry.addresses) > 1 for entry in self.nodelist)


def significant_lines(text: str) -> list[str]:
    """The stripped lines, without empty ones and comments. A comment is always a whole line."""
    return [line for line in map(str.strip, text.split("\n")) if line and not line.startswith("#")]


def parse_corosync_conf(text: str) -> CorosyncConf:
    """A line is one brace or one value. An opening brace counts anywhere, even in a value."""
    opened: list[tuple[str, dict[str, str]]] = []
    closed, has_extra_brace = [], False
    for line in significant_lines(text):
        if "{" in line:
            name = line.partition("{")[0].rstrip(" \t:")
            opened.append((f"{opened[-1][0]}.{name}" if opened else name, {}))
        elif ":" in line:
            key, _, value = map(str.strip, line.partition(":"))
            if opened:
                opened[-1][1][key] = value
        elif "}" in line and opened:
            closed.append(opened.pop())
        elif "}" in line:
            has_extra_brace = True
    return CorosyncConf(tuple(closed), is_complete=not (opened or has_extra_brace))


def nodelist_entry(values: Mapping[str, str]) -> NodelistEntry:
    """From the values of a `node` section."""
    votes = unsigned(values.get("quorum_votes", ""))
    return NodelistEntry(
        name=values.get("name", ""),
        id=max(unsigned(values.get("nodeid", "")), 0),
        addresses=tuple(values[key] for key in sorted(values) if re.fullmatch("ring[0-9]_addr", key)),
        votes=votes if votes >= 0 else 1,
    )


def unsigned(value: str) -> int:
    """An unsigned number of 32 bits; -1 for anything else."""
    return int(value) if re.fullmatch("[0-9]{1,10}", value) and int(value) < 2**32 else -1


def section(name: str, values: Iterable[tuple[str, object]] = (), children: Iterable[str] = ()) -> str:
    """A section's text in the layout of pcs. children: the texts of the sections inside it."""
    blocks = ["".join(f"{key}: {value}\n" for key, value in values), *children]
    body = textwrap.indent("\n".join(filter(None, blocks)), "    ")
    return f"{name} {{\n{body}}}\n"
