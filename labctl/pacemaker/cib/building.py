"""Builds the elements of a CIB. The ids follow from the arguments, so `cibadmin --modify` can be repeated."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.elements import ResourceAgent


def child(parent: ET.Element, tag: str) -> ET.Element:
    """The first child with this tag; created if it is missing."""
    existing = parent.find(tag)
    return ET.SubElement(parent, tag) if existing is None else existing


def option_set(kind: str, set_id: str, values: Mapping[str, str], **attributes: str) -> ET.Element:
    block = ET.Element(kind, {"id": set_id, **attributes})
    for name, value in values.items():
        ET.SubElement(block, "nvpair", id=f"{set_id}-{name}", name=name, value=value)
    return block


def primitive(
    name: str, agent: ResourceAgent, parameters: Mapping[str, str], operations: Iterable[dict[str, str]]
) -> ET.Element:
    """operations: the attributes of each, with its id."""
    element = ET.Element("primitive", id=name)
    agent.assign(element)
    element.append(option_set("instance_attributes", f"{name}-instance_attributes", parameters))
    child(element, "operations").extend([ET.Element("op", attributes) for attributes in operations])
    return element


def rule_location(
    name: str, resource: str, condition: str, score: str = "0", discovery: str = ""
) -> ET.Element:
    """A location constraint with a rule. condition: e.g. "#kind eq cluster" or "#uname defined"."""
    location = ET.Element("rsc_location", id=name, rsc=resource)
    if discovery:
        location.set("resource-discovery", discovery)
    rule = ET.SubElement(location, "rule", id=f"{name}-rule", score=score)
    words = zip(("attribute", "operation", "value"), condition.split(), strict=False)
    ET.SubElement(rule, "expression", {"id": f"{name}-rule-expr", **dict(words)})
    return location
