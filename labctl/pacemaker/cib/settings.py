"""A CIB's configuration as a flat list of settings, so that two of them can be compared."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import milliseconds

RESOURCE_TAGS = ("primitive", "group", "clone", "bundle")
CONSTRAINT_TAGS = ("rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket")
# The elements that a user creates and names. Those inside them have generated ids.
OWNER_TAGS = frozenset({
    *RESOURCE_TAGS, *CONSTRAINT_TAGS, "alert", "acl_role", "acl_target", "acl_group", "fencing-level", "node",
    "crm_config", "rsc_defaults", "op_defaults",
})  # fmt: skip
RULE_ATTRIBUTE = "attribute"


class CibSetting(NamedTuple):
    """A name and its value. owner, tag: the id and type of its resource, constraint or section."""

    owner: str
    tag: str
    name: str
    value: str


def settings_of(cib: CibConfiguration) -> list[CibSetting]:
    return list(dict.fromkeys(_settings_in(cib.element, "", "")))


def members_of(cib: CibConfiguration) -> dict[str, list[str]]:
    """Return the ids of the resources inside each group and clone, at any depth."""
    members = {}
    for parent in cib.element.iter():
        if parent.tag in ("group", "clone"):
            inside = [element for element in parent.iterfind(".//*") if element.tag in RESOURCE_TAGS]
            members[parent.get("id", "")] = [element.get("id", "") for element in inside]
    return members


def _settings_in(element: ET.Element, owner: str, tag: str) -> Iterator[CibSetting]:
    attributes = {name: value for name, value in element.items() if name != "id"}
    if element.tag in OWNER_TAGS:
        owner, tag = element.get("uname") or element.get("id") or element.tag, element.tag
        attributes = {"id": owner, **attributes}
    elif element.tag == "nvpair":
        attributes = {element.get("name", ""): element.get("value", "")}
    elif element.tag == "op":  # pcs adds every operation of the agent, each with a timeout
        is_recurring = bool(milliseconds(element.get("interval", "")))
        attributes = {name: attributes[name] for name in attributes if is_recurring and name != "timeout"}
    for name, value in attributes.items():
        yield CibSetting(owner, tag, name, value)
    for child in element:
        yield from _settings_in(child, owner, tag)
