"""Edits YAML trees without losing the file and line of any value."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from labctl.base.yamlfile.tree import Item, MappingEntry


def at(item: Item, *path: str) -> Item | None:
    """The value at a key path, None where there is none."""
    for key in path:
        if not isinstance(item.value, Mapping) or key not in item.value:
            return None
        item = item.value[key].item
    return item


def keys(item: Item, *path: str) -> tuple[str, ...]:
    """The keys of the mapping at a path."""
    found = at(item, *path)
    return tuple(found.value) if found is not None and isinstance(found.value, Mapping) else ()


def put(item: Item, path: tuple[str, ...], value: Item | None) -> Item:
    """A copy with the value at a key path replaced, or removed if None. Missing parents are created."""
    if not path:
        return value or item
    entries = dict(item.value) if isinstance(item.value, Mapping) else {}
    if value is None and len(path) == 1:
        entries.pop(path[0], None)
        return replace(item, value=entries)
    below = entries.get(path[0]) or MappingEntry(item.where, Item(item.where, {}))
    return replace(
        item, value=entries | {path[0]: MappingEntry(below.where, put(below.item, path[1:], value))}
    )
