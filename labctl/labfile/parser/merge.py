"""Compose's rules for merging an override file into a base file.

Mappings are merged, sequences are appended, and single values are replaced. `!reset` removes a key, and
`!override` replaces its value without merging (compose-spec, 13-merge.md). The exceptions are those of that
page and of Compose itself (compose-go, override/merge.go and uncity.go): shell commands are replaced, some
lists have unique entries or are another notation for a mapping, and a new subnet replaces the old one.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Final

from labctl.base.text import Text
from labctl.base.yamlfile.mistake import KeyPath, Mistake
from labctl.base.yamlfile.tree import Data, Item, MappingEntry
from labctl.labfile.parser.ports import LOCAL, as_long

# The keys with special rules, in the notation of _rule().
REPLACED: Final = ("services.command", "services.entrypoint", "services.healthcheck.test")
ONE_OR_MORE: Final = tuple(
    f"services.{key}" for key in ("dns", "dns_opt", "dns_search", "env_file", "label_file", "tmpfs")
)
PAIRS: Final = (
    *(f"services.{key}" for key in ("annotations", "environment", "labels", "sysctls", "deploy.labels")),
    *(f"services.build.{key}" for key in ("additional_contexts", "args", "labels")),
    "networks.labels",
    "volumes.labels",
)
SUBNETS: Final = "networks.ipam.config"


def without_resets(item: Item) -> Item:
    """The item without the keys that are tagged `!reset`."""
    return merge(replace(item, value={}), item, []) if isinstance(item.value, Mapping) else item


def merge(base: Item, over: Item, mistakes: list[Mistake], path: KeyPath = ()) -> Item:
    """Return `over` merged into `base`. If their types conflict, add a mistake and keep the base."""
    rule = _rule(path)
    if over.mark == "override":
        return without_resets(replace(over, mark=""))
    if over.value is None and _is_collection(base):
        return base
    if base.value is None or rule in REPLACED or not (_is_collection(base) or _is_collection(over)):
        return without_resets(over)
    if rule == "services.build":  # a path is short for its context
        base, over = _in_mapping(base, "context"), _in_mapping(over, "context")
    if rule in ONE_OR_MORE:
        base, over = _listed(base), _listed(over)
    if isinstance(base.value, tuple) and isinstance(over.value, tuple) and rule not in PAIRS:
        return _with_subnet(base, over, mistakes, path) if rule == SUBNETS else _appended(base, over, rule)
    named_base, named_over = _named(base), _named(over)
    if named_base is not None and named_over is not None:
        return replace(base, value=_mappings(named_base, named_over, mistakes, path))
    clash = Text(
        "a {kind} cannot be merged with the {other} defined at {place}",
        kind=_kind(over),
        other=_kind(base),
        place=f"{base.where.file}:{base.where.line}",
    )
    mistakes.append(Mistake(over.where, path, "merge", clash))
    return base


def _rule(path: KeyPath) -> str:
    """Return the path without the name of the service or network: services.node1.ports is services.ports."""
    return ".".join(str(part) for at, part in enumerate(path) if at != 1 or path[0] == "x-lab")


def _port(entry: Data) -> object:
    long = as_long(entry)
    defaults = {"host_ip": LOCAL, "published": None, "target": None, "protocol": "tcp"}
    return [long.get(key, default) for key, default in defaults.items()] if isinstance(long, dict) else entry


def _target(entry: Data) -> object:
    """The mount target of a volume entry."""
    if isinstance(entry, dict):
        return entry.get("target")
    parts = str(entry).split(":")
    return parts[1] if len(parts) > 1 else parts[0]


def _name(entry: Data) -> object:
    return entry.get("name") if isinstance(entry, dict) else entry


UNIQUE: Final[Mapping[str, Callable[[Data], object]]] = {
    "services.ports": _port,
    "services.volumes": _target,
    "x-lab.storage.disks": _name,
}


def _appended(base: Item, over: Item, rule: str) -> Item:
    """Concatenate two sequences; an entry with the same identity replaces the earlier one."""
    key_of = UNIQUE.get(rule, lambda entry: entry)
    entries: dict[str, Item] = {}
    for part in (base, over):
        for child in part.value if isinstance(part.value, tuple) else ():
            try:
                key = key_of(child.plain())
            except ValueError:  # not a port at all, which is reported later
                key = child.plain()
            entries[repr(key)] = child
    return replace(base, value=tuple(entries.values()))


def _with_subnet(base: Item, over: Item, mistakes: list[Mistake], path: KeyPath) -> Item:
    """Another subnet replaces the base's entry; the same subnet, or none, changes only the given keys."""
    match base.value, over.value:
        case (Item(value=Mapping() as keys) as had, *_), (Item(value=Mapping() as changes) as new,):
            old, wanted = keys.get("subnet"), changes.get("subnet")
            if wanted is None or (old is not None and old.item.value == wanted.item.value):
                return replace(base, value=(merge(had, new, mistakes, (*path, 0)),))
    return without_resets(over)


def _mappings(
    base: Mapping[str, MappingEntry], over: Mapping[str, MappingEntry], mistakes: list[Mistake], path: KeyPath
) -> dict[str, MappingEntry]:
    merged = dict(base)
    for key, entry in over.items():
        if entry.item.mark == "reset":
            merged.pop(key, None)
        elif key in merged:
            merged[key] = MappingEntry(
                entry.where, merge(merged[key].item, entry.item, mistakes, (*path, key))
            )
        elif entry.item.mark == "override" or isinstance(entry.item.value, Mapping):
            merged[key] = MappingEntry(entry.where, without_resets(replace(entry.item, mark="")))
        else:
            merged[key] = entry
    return merged


def _is_collection(item: Item) -> bool:
    return isinstance(item.value, Mapping | tuple)


def _in_mapping(item: Item, key: str) -> Item:
    return item if _is_collection(item) else Item(item.where, {key: MappingEntry(item.where, item)})


def _listed(item: Item) -> Item:
    return item if _is_collection(item) else Item(item.where, (item,))


def _named(item: Item) -> Mapping[str, MappingEntry] | None:
    """Return the item as a mapping, or None. Lists such as `[a, b]` and `[A=1]` are short for mappings."""
    if isinstance(item.value, Mapping):
        return item.value
    if not isinstance(item.value, tuple) or not all(isinstance(child.value, str) for child in item.value):
        return None
    pairs = {}
    for child in item.value:
        name, given, value = str(child.value).partition("=")
        pairs[name] = MappingEntry(child.where, Item(child.where, value if given else None))
    return pairs


def _kind(item: Item) -> str:
    if isinstance(item.value, Mapping):
        return Text("mapping")
    return Text("list") if isinstance(item.value, tuple) else Text("single value")
