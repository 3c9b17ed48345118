"""The clones in a CIB, and how many instances each may have.

Defaults and former option names are those of clone_unpack() in Pacemaker's lib/pengine/clone.c.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.cibfile.elements import Configuration, is_true
from labctl.probe.facts.elements import read_configuration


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
    configuration = read_configuration(text) if "<clone" in text or "<master" in text else None
    return () if configuration is None else tuple(_clones(configuration))


def _clones(configuration: Configuration) -> Iterator[Clone]:
    for item in configuration.element.iterfind("resources/*"):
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

    def __init__(self, resource: ET.Element, configuration: Configuration) -> None:
        self._configuration = configuration
        owners = (resource, configuration.element.find("rsc_defaults"))
        self._sets = [block for owner in owners for block in configuration.sets(owner, "meta_attributes")]

    def is_true(self, name: str) -> bool:
        return any(map(is_true, self._values(name)))

    def numbers(self, name: str, former: str = "") -> list[int]:
        """Like pcmk__scan_min_int(): text after the digits is ignored, and anything invalid is 0."""
        found = (
            re.match(r"\s*\+?([0-9]{1,10})", each) for each in self._values(name) or self._values(former)
        )
        return [int(each[1]) if each else 0 for each in found]

    def _values(self, name: str) -> list[str]:
        values = []
        for each in self._sets:
            given = [value for key, value in self._configuration.pairs_in(each) if key == name]
            if given and given[0] not in ("", "#default"):
                values.append(given[0])
                if each.find("rule") is None:
                    break
        return values
