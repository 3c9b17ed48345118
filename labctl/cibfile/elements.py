"""Reading and changing the elements of a CIB's configuration (Pacemaker Explained, "Reusing Parts")."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cached_property
from typing import NamedTuple
from xml.etree import ElementTree as ET


class Agent(NamedTuple):
    """A resource agent. Only the standard ocf has providers."""

    standard: str
    provider: str
    type: str

    def __str__(self) -> str:
        return ":".join(filter(None, self))

    @classmethod
    def of(cls, element: ET.Element) -> Agent:
        return cls(element.get("class", ""), element.get("provider", ""), element.get("type", ""))

    def assign(self, element: ET.Element) -> None:
        for name, value in zip(("class", "provider", "type"), self, strict=True):
            element.attrib.pop(name, None)
            if value:
                element.set(name, value)


INFINITY = 1_000_000
STUB_PROVIDER = "stub"
REMOTE_AGENT = Agent("ocf", "pacemaker", "remote")
FENCE_AGENT = Agent("stonith", "", "fence_labctl")
ONLINE = {"in_ccm": "true", "crmd": "online", "join": "member", "expected": "member"}  # of a node_state
# Cluster properties. Newer Pacemakers accept both names, the families' only the old (lib/common/options.c).
OLD_NAMES = {
    "fencing-enabled": "stonith-enabled",
    "fencing-action": "stonith-action",
    "fencing-timeout": "stonith-timeout",
    "fencing-max-attempts": "stonith-max-attempts",
    "fencing-watchdog-timeout": "stonith-watchdog-timeout",
    "fencing-reaction": "fence-reaction",
    "stop-removed-resources": "stop-orphan-resources",
    "cancel-removed-actions": "stop-orphan-actions",
}
# Milliseconds, by the first letters of a unit.
UNITS = {"ms": 1, "us": 0.001, "s": 1000, "m": 60_000, "h": 3_600_000}
ISO_DURATION = re.compile(r"P(?:(\d{1,9})D)?(?:T(?:(\d{1,9})H)?(?:(\d{1,9})M)?(?:(\d{1,9})S)?)?", re.ASCII)


def milliseconds(text: str) -> int | None:
    """A duration such as 90, 90s, 2min or PT1M30S; None if it is invalid.

    As crm_parse_interval_spec() in Pacemaker's lib/common/utils.c, without years, months and weeks.
    """
    if iso := ISO_DURATION.fullmatch(text):
        days, hours, minutes, seconds = map(int, iso.groups("0"))
        return 1000 * (seconds + 60 * (minutes + 60 * (hours + 24 * days)))
    found = re.match(rf"\s*([0-9]{{1,12}})\s*({'|'.join(UNITS)}|$)", text.lower())
    return int(int(found[1]) * UNITS[found[2] or "s"]) if found else None


def is_true(value: str | None) -> bool:
    """As crm_str_to_boolean() in Pacemaker's lib/common/strings.c."""
    return (value or "").lower() in ("true", "on", "yes", "y", "1")


def score(text: str) -> int:
    """Pacemaker's infinity is a million, and nothing is beyond it."""
    if text.lstrip("+-") == "INFINITY":
        return -INFINITY if text.startswith("-") else INFINITY
    try:
        return max(-INFINITY, min(INFINITY, int(text)))
    except ValueError:
        return 0


class Configuration:
    """A <configuration> element with an index of its ids, so that a pass over it takes linear time.

    Every reader of a CIB uses it, so that templates, tags, id-ref and the order of sets have one meaning.
    """

    def __init__(self, element: ET.Element) -> None:
        self.element = element
        # A node's id is no XML id, and may equal that of a resource.
        self._by_id = {one.get("id", ""): one for one in element.iter() if one.tag != "node"}

    def section(self, name: str) -> ET.Element:
        """A child of the configuration; created if it is missing."""
        found = self.element.find(name)
        return ET.SubElement(self.element, name) if found is None else found

    def primitives(self) -> list[ET.Element]:
        return self.element.findall("resources//primitive")

    def referred(self, name: str) -> list[str]:
        """The resources that a constraint means by an id, which can be that of a tag or a template."""
        element = self._by_id.get(name)
        if element is not None and element.tag == "tag":
            return [reference.get("id", "") for reference in element.iterfind("obj_ref")]
        if element is not None and element.tag == "template":
            return self._template_users.get(name, [])
        return [name]

    @cached_property
    def _template_users(self) -> dict[str, list[str]]:
        users: dict[str, list[str]] = {}
        for primitive in self.primitives():
            users.setdefault(primitive.get("template", ""), []).append(primitive.get("id", ""))
        return users

    def agent(self, primitive: ET.Element) -> Agent:
        return Agent.of(self.definitions(primitive)[-1])

    def definitions(self, resource: ET.Element) -> list[ET.Element]:
        """The resource, followed by its template if it has one."""
        template = self._by_id.get(resource.get("template", ""))
        return [resource] if template is None or "template" not in resource.attrib else [resource, template]

    def resolved(self, element: ET.Element) -> ET.Element:
        """The element that an id-ref stands for; any other element itself."""
        return self._by_id.get(element.attrib["id-ref"], element) if "id-ref" in element.attrib else element

    def sets(self, owner: ET.Element | None, kind: str) -> Iterator[ET.Element]:
        """The owner's sets of this kind, then its template's, each by precedence. Rules are not evaluated.

        cib-bootstrap-options comes first, then the highest score (sort_pairs() in Pacemaker's
        lib/pengine/rules.c).
        """
        for definition in () if owner is None else self.definitions(owner):
            yield from sorted(
                map(self.resolved, definition.iterfind(kind)),
                key=lambda block: (
                    block.get("id") != "cib-bootstrap-options",
                    -score(block.get("score", "0")),
                ),
            )

    def pairs(self, owner: ET.Element | None, kind: str) -> Iterator[tuple[str, str]]:
        """The names and values in the owner's sets of this kind, by precedence."""
        for block in self.sets(owner, kind):
            yield from self.pairs_in(block)

    def pairs_in(self, block: ET.Element) -> Iterator[tuple[str, str]]:
        for pair in block.iterfind("nvpair"):
            target = self.resolved(pair)
            yield pair.get("name") or target.get("name", ""), target.get("value", "")

    def values(self, owner: ET.Element | None, kind: str) -> dict[str, str]:
        """The value of each name that takes precedence."""
        values: dict[str, str] = {}
        for name, value in self.pairs(owner, kind):
            values.setdefault(name, value)
        return values

    def properties(self) -> dict[str, str]:
        return self.values(self.element.find("crm_config"), "cluster_property_set")

    def add(self, parent: ET.Element, tag: str, wanted_id: str, **attributes: str) -> ET.Element:
        """Append an element with this id, or with a number after it if the id is taken."""
        name, number = wanted_id, 1
        while name in self._by_id:
            number += 1
            name = f"{wanted_id}-{number}"
        self._by_id[name] = ET.SubElement(parent, tag, {"id": name, **attributes})
        return self._by_id[name]

    def add_set(self, parent: ET.Element, kind: str, wanted_id: str, values: Mapping[str, str]) -> ET.Element:
        """Append a set of name-value pairs."""
        block = self.add(parent, kind, wanted_id)
        for name, value in values.items():
            suffix = "".join(letter if letter.isascii() and letter.isalnum() else "-" for letter in name)
            self.add(block, "nvpair", f"{block.get('id')}-{suffix}", name=name, value=value)
        return block

    def replace_parameters(self, parameters: Mapping[ET.Element, Mapping[str, str]]) -> None:
        """Give each resource exactly these instance attributes; its template loses its own."""
        owners = (owner for resource in parameters for owner in self.definitions(resource))
        self.remove({block for owner in owners for block in owner.iterfind("instance_attributes")})
        for resource, values in parameters.items():
            self.add_set(resource, "instance_attributes", f"{resource.get('id')}-instance_attributes", values)

    def remove(self, unwanted: set[ET.Element]) -> None:
        """Remove elements, and the references to them and to their descendants."""
        ids = {one.get("id") for top in unwanted for one in top.iter() if one.tag != "node"} - {None}
        for parent in self.element.iter() if unwanted else ():
            kept = [
                child
                for child in parent
                if child not in unwanted and child.get("id-ref", child.get("reference")) not in ids
            ]
            if len(kept) < len(parent):
                parent[:] = kept
        for name in ids:
            self._by_id.pop(name or "", None)
