"""The clones in a CIB, and how many instances each may have.

Defaults and former option names are those of clone_unpack() in Pacemaker's lib/pengine/clone.c.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.probe.facts.configuration import YES, score
from labctl.probe.facts.elements import parse


@dataclass(frozen=True)
class Clone:
    """A clone of a primitive or of a group.

    members: its primitives, in their order.  group: the id of the cloned group, or "".
    unique: instances have their own ids, NAME:NUMBER, and several may share a node.
    most: clone-max; None for one instance per node of the cluster.
    most_promoted, most_promoted_per_node: promoted-max and promoted-node-max.
    """

    id: str
    members: tuple[str, ...]
    group: str = ""
    promotable: bool = False
    unique: bool = False
    most: int | None = None
    most_promoted: int = 1
    most_promoted_per_node: int = 1


def parse_clones(text: str) -> tuple[Clone, ...]:
    """From a CIB's configuration section."""
    configuration = parse(text) if "<clone" in text or "<master" in text else None
    return () if configuration is None else tuple(_clones(configuration))


def _clones(configuration: ET.Element) -> Iterator[Clone]:
    for item in configuration.iterfind("resources/*"):
        members = tuple(each.get("id", "") for each in item.iter("primitive"))
        if item.tag not in ("clone", "master") or not members:
            continue
        meta, group = _Meta(item, configuration), item.find("group")
        yield Clone(
            id=item.get("id", ""),
            members=members,
            group=group.get("id", "") if group is not None else "",
            promotable=item.tag == "master" or meta.is_true("promotable"),
            unique=meta.is_true("globally-unique"),
            most=max(meta.numbers("clone-max"), default=None),
            most_promoted=max(meta.numbers("promoted-max", "master-max"), default=1),
            most_promoted_per_node=max(meta.numbers("promoted-node-max", "master-node-max"), default=1),
        )


def primitive_of(instance: str) -> str:
    """The primitive's id from that of an instance, which may be NAME:NUMBER."""
    return instance.partition(":")[0]


class _Meta:
    """A resource's meta-attributes: its own sets by score, then the defaults (get_meta_attributes()).

    Rules are not evaluated, so an option can have several possible values.
    """

    def __init__(self, resource: ET.Element, configuration: ET.Element) -> None:
        self._configuration = configuration
        self._sets = [
            each
            for sets in (resource.findall("meta_attributes"), configuration.findall("rsc_defaults/*"))
            for each in sorted(map(self._resolved, sets), key=lambda one: -score(one.get("score", "0")))
        ]

    def is_true(self, name: str) -> bool:
        return any(value.lower() in YES for value in self._values(name))

    def numbers(self, name: str, former: str = "") -> list[int]:
        """Like pcmk__scan_min_int(): text after the digits is ignored, and anything invalid is 0."""
        found = (
            re.match(r"\s*\+?([0-9]{1,10})", each) for each in self._values(name) or self._values(former)
        )
        return [int(each[1]) if each else 0 for each in found]

    def _values(self, name: str) -> list[str]:
        values = []
        for each in self._sets:
            given = [one for one in map(self._resolved, each.iterfind("nvpair")) if one.get("name") == name]
            if given and (value := given[0].get("value", "#default")) != "#default":
                values.append(value)
                if each.find("rule") is None:
                    break
        return values

    def _resolved(self, item: ET.Element) -> ET.Element:
        if not (wanted := item.get("id-ref")):
            return item
        return next((each for each in self._configuration.iter(item.tag) if each.get("id") == wanted), item)
