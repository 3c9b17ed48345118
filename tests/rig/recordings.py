"""Sequences of the page's states from real labs; ci/generate/page_recordings.py records them.

A file has one JSON document per line: a string for what was done to the lab, or a state's changes as
[PATH, VALUE] pairs.
"""

from __future__ import annotations

import copy
import json
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

DIRECTORY = Path(__file__).parents[1] / "unit/recorded/page"


def write(name: str, entries: Iterable[str | dict[str, Any]]) -> None:
    lines, before = [], None
    for entry in entries:
        if isinstance(entry, str):
            lines.append(entry)
        elif entry != before:
            lines.append(list(_changes(before, entry, [])))
            before = entry
    DIRECTORY.mkdir(exist_ok=True)
    text = "".join(json.dumps(line, separators=(",", ":")) + "\n" for line in lines)
    (DIRECTORY / f"{name}.jsonl").write_text(text)


def read(name: str) -> list[tuple[str, dict[str, Any]]]:
    """Each state, with the last step before it."""
    states, step, holder = [], "", [None]
    for line in map(json.loads, (DIRECTORY / f"{name}.jsonl").read_text().splitlines()):
        if isinstance(line, str):
            step = line
            continue
        for path, value in line:
            *parents, last = [0, *path]
            parent = holder
            for key in parents:
                parent = parent[key]
            parent[last] = value
        states.append((step, copy.deepcopy(holder[0])))
    return states


def _changes(old: Any, new: Any, path: list[str | int]) -> Iterator[list[Any]]:
    if isinstance(old, dict) and isinstance(new, dict) and list(old) == list(new):
        for key in new:
            yield from _changes(old[key], new[key], [*path, key])
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, value in enumerate(new):
            yield from _changes(old[index], value, [*path, index])
    elif old != new:
        yield [path, new]
