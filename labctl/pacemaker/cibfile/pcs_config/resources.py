"""Reads the resources and fence devices of a listing (pcs/cli/resource/output.py).

Up to pcs 0.10.13 and 0.11.2, options follow their label on the same line. Later versions print the id of
their set there, and the options below it.
"""

from __future__ import annotations

import re
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.building import child
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cibfile.pcs_config import rules
from labctl.pacemaker.cibfile.pcs_config.entries import (
    ListingEntry,
    UnreadableEntry,
)

TAGS = {"Resource": "primitive", "Group": "group", "Clone": "clone", "Master": "clone", "Bundle": "bundle"}
AGENT_CLASSES = ("ocf", "lsb", "heartbeat", "stonith", "upstart", "service", "systemd", "nagios")
MEMBER_TAGS = {
    "resources": ("primitive", "group", "clone", "bundle"),
    "clone": ("primitive", "group"),
    "group": ("primitive",),
    "bundle": ("primitive",),
}
OPTION_SETS = {
    "Attributes": "instance_attributes",
    "Meta Attrs": "meta_attributes",
    "Meta Attributes": "meta_attributes",
    "Utilization": "utilization",
}
BUNDLE_PARTS = {"Docker": "docker", "Podman": "podman", "Rkt": "rkt", "Network": "network"}
# The parent element of a bundle's mappings, and their tag.
MAPPINGS = {"Port Mapping": ("network", "port-mapping"), "Storage Mapping": ("storage", "storage-mapping")}
# The other options of an operation are in sets below it (Pacemaker Explained, "Operation Properties").
OPERATION_ATTRIBUTES = (
    "interval", "timeout", "role", "on-fail", "enabled", "record-pending", "start-delay", "interval-origin",
    "description",
)  # fmt: skip
HEADER = re.compile(r"(?P<name>\S+)(?: \((?P<attributes>.*)\))?")
SET_HEADER = re.compile(r"(?:(?P<id>[^\s=]+)(?: |$))?(?P<options>.*)")
OLD_OPERATION = re.compile(r"(?P<name>[^\s=:]+) (?P<options>.*?) ?\((?P<id>[^\s()]+)\)")


def add_resource(configuration: CibConfiguration, entry: ListingEntry) -> None:
    """Add a top-level resource or fence device, with its members. Raises UnreadableEntry."""
    _add_member(configuration, configuration.section("resources"), entry)


def add_option_set(
    configuration: CibConfiguration, parent: ET.Element, tag: str, entry: ListingEntry
) -> None:
    """Add a set of nvpairs, such as <meta_attributes>. Raises UnreadableEntry.

    Older versions of pcs print `LABEL: OPTIONS`. Later ones print `LABEL: ID`, followed by the set's
    own attributes such as its score, with the options and a rule below it.
    """
    header = entry.match(SET_HEADER, entry.value)
    set_id = header["id"] or f"{parent.get('id', parent.tag)}-{tag}"
    if not entry.children and not header["id"]:
        configuration.add_set(parent, tag, set_id, entry.pairs(header["options"]))
        return
    rule_entries = [item for item in entry.children if item.label == "Rule"]
    option_entries = [item for item in entry.children if item.label != "Rule"]
    block = configuration.add_set(parent, tag, set_id, ListingEntry(entry.line, option_entries).pairs_below())
    block.attrib.update(entry.pairs(header["options"]))
    for item in rule_entries:
        rules.add_rule(configuration, block, item)
    block[:] = block.findall("rule") + block.findall("nvpair")  # the order that the schema requires


def remove_utilization(configuration: CibConfiguration) -> bool:
    """Remove what resources require of their nodes' capacity. Returns whether any did."""
    primitives = [item for item in configuration.primitives() if item.find("utilization") is not None]
    for primitive in primitives:
        primitive[:] = [item for item in primitive if item.tag != "utilization"]
    return bool(primitives)


def _add_member(configuration: CibConfiguration, parent: ET.Element, entry: ListingEntry) -> None:
    """Add a resource of any kind to its group, clone, bundle or section. Raises UnreadableEntry."""
    tag = TAGS.get(entry.label, "")
    if tag not in MEMBER_TAGS.get(parent.tag, ()):
        raise UnreadableEntry(entry)
    header = entry.match(HEADER, entry.value)
    attributes = entry.pairs(header["attributes"] or "")
    if configuration.has_id(header["name"]):
        if attributes.get("class") == "stonith":
            return  # a device in a group or clone is listed both there and among the devices
        raise UnreadableEntry(entry)

    resource = configuration.add(parent, tag, header["name"])
    resource.attrib.update(attributes)
    for item in entry.children:
        _add_part(configuration, resource, item)
    if entry.label == "Master":
        _make_promotable(configuration, resource)
    if not _is_complete(resource):
        raise UnreadableEntry(entry)


def _add_part(configuration: CibConfiguration, resource: ET.Element, entry: ListingEntry) -> None:
    """Add what a line below a resource's header describes. Raises UnreadableEntry."""
    if entry.label in OPTION_SETS:
        add_option_set(configuration, resource, OPTION_SETS[entry.label], entry)
    elif entry.label == "Description":
        entry.require_leaf()
        resource.set("description", entry.value)
    elif entry.label == "Operations":
        _add_operations(configuration, child(resource, "operations"), entry)
    elif entry.label in BUNDLE_PARTS:
        entry.require_leaf()
        child(resource, BUNDLE_PARTS[entry.label]).attrib.update(entry.pairs(entry.value))
    elif entry.label in MAPPINGS:
        _add_mappings(configuration, resource, entry)
    else:
        _add_member(configuration, resource, entry)


def _add_operations(configuration: CibConfiguration, parent: ET.Element, entry: ListingEntry) -> None:
    """Add the operations of a primitive. Raises UnreadableEntry."""
    if entry.value:  # the old layout: NAME OPTIONS (ID), with the first one after the label
        for item in entry.walk():
            operation = item.match(OLD_OPERATION, entry.value if item is entry else item.text)
            options = item.pairs(operation["options"])
            _add_operation(configuration, parent, operation["name"], operation["id"], options)
        return
    for item in entry.children:  # the new layout: `NAME: ID`, with the options below it
        if not item.value or not item.children:
            raise UnreadableEntry(item)
        _add_operation(configuration, parent, item.label, item.value, item.pairs_below())


def _add_operation(
    configuration: CibConfiguration, parent: ET.Element, name: str, operation_id: str, options: dict[str, str]
) -> None:
    """Add an <op>. pcs prints its attributes and the options of its sets alike."""
    operation = configuration.add(parent, "op", operation_id, name=name)
    for option, value in options.items():
        if option in OPERATION_ATTRIBUTES:
            operation.set(option, value)
        else:
            tag = "instance_attributes" if option == "OCF_CHECK_LEVEL" else "meta_attributes"
            configuration.add_set(operation, tag, f"{operation_id}-{tag}", {option: value})


def _add_mappings(configuration: CibConfiguration, bundle: ET.Element, entry: ListingEntry) -> None:
    """Add a bundle's ports or volumes, each of which is printed as `OPTIONS (ID)`."""
    parent_tag, tag = MAPPINGS[entry.label]
    for item in entry.children:
        item.require_leaf()
        options = re.sub(r" \([^\s()]+\)$", "", item.text)
        mapping = configuration.add(child(bundle, parent_tag), tag, f"{bundle.get('id')}-{tag}")
        mapping.attrib.update(item.pairs(options))


def _make_promotable(configuration: CibConfiguration, clone: ET.Element) -> None:
    """Give a master resource of pcs 0.9 the option that has replaced its element."""
    configuration.add_set(clone, "meta_attributes", f"{clone.get('id')}-promotable", {"promotable": "true"})


def _is_complete(resource: ET.Element) -> bool:
    """Whether a primitive has an agent of a known class, and a group or clone its members."""
    if resource.tag == "primitive":
        return resource.get("class") in AGENT_CLASSES and "type" in resource.attrib
    return resource.tag == "bundle" or resource.find(".//primitive") is not None
