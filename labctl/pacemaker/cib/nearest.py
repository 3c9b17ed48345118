"""Describes what a CIB has instead of the entries that an XPath asks for."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple
from xml.etree import ElementTree as ET

from labctl.base.text import Joined, Text
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.settings import OWNER_TAGS, RESOURCE_TAGS

MAX_ENTRIES: Final = 2
MAX_DETAILS: Final = 5
MAX_NAMES: Final = 8
LITERAL: Final = re.compile(r"""(["'])(.*?)\1""")
ELEMENT_NAME: Final = re.compile(r"(?<![@\w-])[\w-]+")
ATTRIBUTE_NAME: Final = re.compile(r"@([\w-]+)")
OPTION_NAME: Final = re.compile(r"""nvpair\[@name=["']([\w-]+)["']""")
RESOURCE_ID: Final = re.compile(r"""(?:primitive|group|clone)\[@id=["']([\w.-]+)["']\]""")
# Many entries have such values, so they do not tell which entry a query means.
COMMONPLACE: Final = re.compile(r"-?\d*|true|false|ocf")
# Every cluster has elements of these types, so one is only shown if it shares a name with the query.
UBIQUITOUS: Final = ("primitive", "rsc_location", "node", "crm_config", "rsc_defaults", "op_defaults")


class XPathTerms(NamedTuple):
    """The quoted values of an XPath, and the names of the elements and attributes that it tests."""

    values: set[str]
    elements: set[str]
    attributes: set[str]

    @classmethod
    def of(cls, xpath: str) -> XPathTerms:
        structure = LITERAL.sub("", xpath)
        return cls(
            values={value for _, value in LITERAL.findall(xpath) if not COMMONPLACE.fullmatch(value)},
            elements=set(ELEMENT_NAME.findall(structure)),
            attributes=set(ATTRIBUTE_NAME.findall(structure)) - {"id", "uname"},
        )


def nearest_entries(cib: CibConfiguration, xpath: str) -> list[str]:
    """Describe the resources, constraints, nodes or alerts that have the most of the XPath's values."""
    terms = XPathTerms.of(xpath)
    wanted_tags = OWNER_TAGS & terms.elements or OWNER_TAGS
    if "group" in wanted_tags & terms.elements:
        wanted_tags = frozenset({"group"})  # its members are part of its description
    unrelated = {
        device.get("id", "")
        for device in cib.element.iter("primitive")
        if _is_unrelated_fence_device(device, terms)
    }
    ranked: list[tuple[int, str]] = []
    for entry in cib.element.iter():
        subject = entry.get("rsc") or entry.get("id")  # of a constraint, its resource
        if entry.tag not in wanted_tags or subject in unrelated:
            continue
        shared = terms.values & {value for element in entry.iter() for value in element.attrib.values()}
        is_related = shared or (entry.tag in terms.elements and entry.tag not in UBIQUITOUS)
        if is_related and (details := list(dict.fromkeys(_details(entry, terms)))):
            name = entry.get("uname") or entry.get("id", "")
            text = Text(
                "{entry} has {details}",
                entry=f"{entry.tag} {name}".strip(),
                details=Joined(", ", details[:MAX_DETAILS]),
            )
            ranked.append((len(shared), text))
    most_shared = max((shared_count for shared_count, _ in ranked), default=0)
    return [text for shared_count, text in ranked if shared_count == most_shared][:MAX_ENTRIES]


def missing_resource(cib: CibConfiguration, xpath: str) -> str:
    """Say that a resource which the XPath requires by its id does not exist; "" if there is no such one."""
    existing = {entry.get("id") for entry in cib.element.iter() if entry.tag in RESOURCE_TAGS}
    missing = [name for name in RESOURCE_ID.findall(xpath) if name not in existing]
    return Text("the cluster has no resource {name}", name=missing[0]) if missing else ""


def absent_entries(cib: CibConfiguration, xpath: str) -> list[str]:
    """For an XPath that no entry comes close to, list the resources or nodes, or the unset options."""
    terms = XPathTerms.of(xpath)
    if terms.elements.intersection(RESOURCE_TAGS):
        resources = [
            entry.get("id", "")
            for entry in cib.element.iter("primitive")
            if not _is_unrelated_fence_device(entry, terms)
        ]
        if not resources:
            return [Text("the cluster has no resources, not counting fence devices")]
        return [Text("the cluster's resources are: {names}", names=_listed(resources))]
    if names := OPTION_NAME.findall(xpath):
        set_names = {pair.get("name") for pair in cib.element.iter("nvpair")}
        unset = [name for name in dict.fromkeys(names) if name not in set_names]
        return [Text("`{name}` is not set anywhere", name=name) for name in unset]
    if "node" in terms.elements:
        nodes = [node.get("uname", "") for node in cib.element.iterfind("nodes/node")]
        return [Text("the configuration has the nodes {names}", names=_listed(nodes))]
    return []


def surplus_entries(matches: Sequence[ET.Element], xpath: str) -> str:
    """Describe the elements of which an XPath has found too many."""
    tested_attributes = XPathTerms.of(xpath).attributes - {"type"}

    def describe(element: ET.Element) -> str:
        if element.tag == "nvpair":
            return f"`{element.get('name')}={element.get('value')}`"
        name = element.get("uname") or element.get("id", "")
        values = [f"{key}={value}" for key, value in element.items() if key in tested_attributes]
        return f"`{' '.join(filter(None, [element.tag, name, *values]))}`"

    return Text("the configuration has {entries}", entries=_listed([describe(match) for match in matches]))


def _listed(names: Sequence[str]) -> str:
    return ", ".join([*names[:MAX_NAMES], "…"] if len(names) > MAX_NAMES else names)


def _is_unrelated_fence_device(entry: ET.Element, terms: XPathTerms) -> bool:
    """Whether an entry is a fence device that the query names neither by class or type, nor by id.

    Its options have the names of other agents' options, such as `ip`.
    """
    identity = {entry.get("class"), entry.get("type"), entry.get("id")}
    return entry.get("class") == "stonith" and identity.isdisjoint(terms.values)


def _details(entry: ET.Element, terms: XPathTerms) -> Iterator[str]:
    """Yield the attributes, members and settings of an entry that the query tests."""
    yield from (f"`{name}={value}`" for name, value in entry.items() if name in terms.attributes)
    if members := [child.get("id", "") for child in entry if child.tag in RESOURCE_TAGS]:
        yield Text("the members {names}", names=", ".join(members))
    for child in entry:
        if child.tag == "recipient":
            yield Text("the recipient `{value}`", value=child.get("value"))
        elif child.tag not in RESOURCE_TAGS:
            for pair in child.iter("nvpair"):
                name, value = pair.get("name", ""), pair.get("value", "")
                if not terms.values.isdisjoint({name, value}):
                    yield _kind_of_setting(entry, child).with_values(setting=f"{name}={value}")


def _kind_of_setting(entry: ET.Element, settings: ET.Element) -> Text:
    """Name a setting as pcs does. A common mistake is a correct value of the wrong kind."""
    if settings.tag == "meta_attributes":
        return Text("the meta attribute `{setting}`")
    if settings.tag == "utilization":
        return Text("the utilization `{setting}`")
    if entry.tag == "node":
        return Text("the node attribute `{setting}`")
    return Text("the option `{setting}`")
