"""Reads the sections of a listing that concern the whole cluster. The readers raise UnreadableEntry."""

from __future__ import annotations

import re
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.configuration import PARAMETERS, PROPERTIES, CibConfiguration
from labctl.pacemaker.cib.elements import is_true
from labctl.pacemaker.cibfile.pcs_config import resources
from labctl.pacemaker.cibfile.pcs_config.entries import NOTHING, ListingEntry, UnreadableEntry, without_id
from labctl.pacemaker.cibfile.pcs_config.outline import ConfigListing
from labctl.pacemaker.corosync_conf import section

PROPERTY_SET = "cib-bootstrap-options"
# Schema 3 forbids these notes of Pacemaker 1.1, which have no effect (options-3.9.rng).
OLD_NOTES = ("expected-quorum-votes", "cluster-infrastructure")
OLD_OPTION = re.compile(r"(?P<name>[^\s=:]+):(?: (?P<value>.*))?")
LEVEL = re.compile(r"Level (?P<index>[0-9]+)(?: -|:) (?P<devices>.+)")


def add_nodes(configuration: CibConfiguration, listing: ConfigListing) -> None:
    """Add the nodes. Corosync's list has their order and lacks removed ones, but may have other names."""
    corosync_names = listing.node_names("Corosync Nodes")
    names = listing.node_names("Pacemaker Nodes")
    if not names or (corosync_names and set(corosync_names) <= set(names)):
        names = corosync_names
    for number, name in enumerate(names, 1):
        ET.SubElement(configuration.section("nodes"), "node", id=str(number), uname=name)


def add_node_attributes(configuration: CibConfiguration, entry: ListingEntry) -> None:
    """Add `NODE: ATTRIBUTES`, which only pcs 0.9 prints. A node that is not listed is a remote node."""
    entry.require_leaf()
    node = configuration.nodes().get(entry.label)
    if node is None:
        attributes = {"id": entry.label, "uname": entry.label, "type": "remote"}
        node = ET.SubElement(configuration.section("nodes"), "node", attributes)
    configuration.add_set(node, PARAMETERS, f"nodes-{node.get('id')}", entry.pairs(entry.value))


def add_property(configuration: CibConfiguration, entry: ListingEntry) -> None:
    for name, value in _options(entry).items():
        if name not in OLD_NOTES:
            _add_option(configuration, configuration.section("crm_config"), PROPERTIES, name, value)


def add_resource_defaults(configuration: CibConfiguration, entry: ListingEntry) -> None:
    _add_defaults(configuration, "rsc_defaults", entry)


def add_operation_defaults(configuration: CibConfiguration, entry: ListingEntry) -> None:
    _add_defaults(configuration, "op_defaults", entry)


def add_fencing_levels(configuration: CibConfiguration, entry: ListingEntry) -> None:
    """Add the levels below `Target: …`."""
    target = _fencing_target(entry)
    for item in entry.children:
        item.require_leaf()
        level = item.match(LEVEL, item.text)
        devices = ",".join(re.split("[ ,]+", level["devices"]))
        topology = configuration.section("fencing-topology")
        configuration.add(topology, "fencing-level", "level", index=level["index"], devices=devices, **target)


def add_tag(configuration: CibConfiguration, entry: ListingEntry) -> None:
    """Add a tag's name, with the resources below it."""
    if entry.text in NOTHING:
        return
    if " " in entry.text or not entry.children:
        raise UnreadableEntry(entry)
    tag = configuration.add(configuration.section("tags"), "tag", entry.text)
    for item in entry.children:
        ET.SubElement(tag, "obj_ref", id=item.text)


def corosync_conf(listing: ConfigListing) -> str:
    """The quorum section of corosync.conf; empty if the listing shows only the defaults.

    pcs does not print two_node, but sets it by this rule (pcs/lib/corosync/config_facade.py).
    """
    quorum = listing.section("Quorum")
    parts = {entry.label: entry for entry in quorum.children} if quorum else {}
    options = _values_below(parts["Options"]) if "Options" in parts else {}
    device = parts.get("Device")
    if not options and not device:
        return ""
    has_two_nodes = len(listing.node_names("Corosync Nodes")) == 2
    if has_two_nodes and not device and not is_true(options.get("auto_tie_breaker")):
        options["two_node"] = "1"
    values = [("provider", "corosync_votequorum"), *options.items()]
    return section("quorum", values, [_device_section(device)] if device else [])


def _device_section(device: ListingEntry) -> str:
    """The section of corosync.conf for `Device:`, with those for its model and its heuristics."""
    values, subsections = [], []
    for entry in device.children:
        if entry.label == "Model":
            values.append(("model", entry.value))
            subsections.append(section(entry.value, _values_below(entry).items()))
        elif entry.label == "Heuristics":
            subsections.append(section("heuristics", _values_below(entry).items()))
        else:
            values.append((entry.label, entry.value))
    return section("device", values, subsections)


def _values_below(entry: ListingEntry) -> dict[str, str]:
    return {item.label: item.value for item in entry.children}


def _fencing_target(entry: ListingEntry) -> dict[str, str]:
    """The attributes of a <fencing-level> for a node, a pattern of names, or a node attribute."""
    if entry.label not in ("Target", "Node") or not entry.children:
        raise UnreadableEntry(entry)
    if entry.text.startswith("Target (regexp)"):
        return {"target-pattern": entry.value}
    name, is_attribute, value = entry.value.partition("=")
    return {"target-attribute": name, "target-value": value} if is_attribute else {"target": name}


def _add_defaults(configuration: CibConfiguration, section_name: str, entry: ListingEntry) -> None:
    """Add a set of defaults or, in the layout of pcs 0.9, a single one."""
    if entry.text in NOTHING:
        return
    defaults = configuration.section(section_name)
    if entry.label == "Meta Attrs":
        resources.add_option_set(configuration, defaults, "meta_attributes", entry)
        return
    for name, value in _options(entry).items():
        _add_option(configuration, defaults, "meta_attributes", name, value)


def _options(entry: ListingEntry) -> dict[str, str]:
    """Read `NAME=VALUE`, or the older `NAME: VALUE`."""
    entry.require_leaf()
    if option := OLD_OPTION.fullmatch(entry.text):
        return {option["name"]: option["value"] or ""}
    return entry.pairs(without_id(entry.text))


def _add_option(configuration: CibConfiguration, parent: ET.Element, tag: str, name: str, value: str) -> None:
    """Add an option to the first set of a section, which is created if it is missing."""
    block = parent.find(tag)
    if block is None:
        block = configuration.add(parent, tag, PROPERTY_SET if tag == PROPERTIES else f"{parent.tag}-options")
    configuration.add_pair(block, name, value)
