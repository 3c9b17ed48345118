"""Reads the text that `pcs config` prints, in the layouts of pcs 0.9 to 0.12 (pcs/config.py, config_show).

The text is a rendering of the CIB, element by element, so it is turned back into XML directly. Commands of
pcs could not reproduce it: `resource create` always adds a monitor (docs/adr/0062-text-inputs.md).
"""

from __future__ import annotations

from collections.abc import Callable
from xml.etree import ElementTree as ET

from labctl.base.text import Text
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cibfile import ASSUMED_SCHEMA, CibFile, document, encoding
from labctl.pacemaker.cibfile.line_report import LineReport
from labctl.pacemaker.cibfile.pcs_config import cluster, constraints, resources
from labctl.pacemaker.cibfile.pcs_config.entries import ListingEntry, UnreadableEntry
from labctl.pacemaker.cibfile.pcs_config.outline import ConfigListing

UNREADABLE = Text(
    "It is not what `pcs config` prints here. Paste the output unchanged, with its indentation."
)
# The function that reads one entry of a section, by the section's heading.
ENTRY_READERS: dict[str, Callable[[CibConfiguration, ListingEntry], None]] = {
    "Resources": resources.add_resource,
    "Stonith Devices": resources.add_resource,
    "Fencing Levels": cluster.add_fencing_levels,
    "Location Constraints": constraints.add_location,
    "Location Set Constraints": constraints.add_location,
    "Ordering Constraints": constraints.add_order,
    "Order Constraints": constraints.add_order,
    "Order Set Constraints": constraints.add_order,
    "Colocation Constraints": constraints.add_colocation,
    "Colocation Set Constraints": constraints.add_colocation,
    "Ticket Constraints": constraints.add_ticket,
    "Ticket Set Constraints": constraints.add_ticket,
    "Resources Defaults": cluster.add_resource_defaults,
    "Operations Defaults": cluster.add_operation_defaults,
    "Cluster Properties": cluster.add_property,
    "Node Attributes": cluster.add_node_attributes,
    "Tags": cluster.add_tag,
}


def read(listing: ConfigListing, report: LineReport) -> CibFile:
    """Build the CIB that a listing shows. Alerts are left out. Raises BadFile, with the unreadable lines."""
    configuration = _empty_configuration()
    cluster.add_nodes(configuration, listing)
    for section in listing.sections:
        if read_entry := ENTRY_READERS.get(section.label):
            for entry in section.children:
                try:
                    read_entry(configuration, entry)
                except UnreadableEntry as error:
                    report.record_refusal(error.entry.line, UNREADABLE)
    for line in listing.stray_lines:
        report.record_refusal(line, UNREADABLE)
    _check_characters(listing, report)
    report.raise_if_refused()

    root = document.completed(configuration.element, ASSUMED_SCHEMA)
    corosync_conf = cluster.corosync_conf(listing)
    _note_what_is_not_shown(configuration, listing, report)
    if corosync_conf:
        report.note(listing.first_line, Text("Corosync's timers are not shown, so the defaults are assumed."))
    return CibFile(
        root,
        corosync_conf,
        syntax="pcs",
        extent="whole" if listing.is_whole else "excerpt",
        lacks_node_attributes=listing.section("Node Attributes") is None,
    )


def _empty_configuration() -> CibConfiguration:
    element = ET.Element("configuration")
    for name in ("crm_config", "nodes", "resources", "constraints"):
        ET.SubElement(element, name)
    return CibConfiguration(element)


def _check_characters(listing: ConfigListing, report: LineReport) -> None:
    """Refuse the characters that XML cannot hold. Raises BadFile for those of an unknown encoding."""
    for entry in listing.entries():
        if encoding.UNDECODED.search(entry.text):
            raise encoding.unknown(report.name, entry.line.number)
        if not entry.text.isprintable():
            report.record_refusal(entry.line, Text("It has control characters from editing in a terminal."))


def _note_what_is_not_shown(
    configuration: CibConfiguration, listing: ConfigListing, report: LineReport
) -> None:
    """State the assumptions about the parts of a CIB that pcs leaves out of its listing."""
    if not listing.is_whole:
        report.note(listing.first_line, Text("this is only a part of `pcs config`."))
    if listing.section("Node Attributes") is None:
        remark = Text("`pcs config` shows no node attributes, so no node is assumed to be in standby.")
        report.note(listing.first_line, remark)
    if resources.remove_utilization(configuration):
        remark = Text("the nodes' capacities are not shown, so they are assumed to be sufficient.")
        report.note(listing.first_line, remark)
    for entry in listing.entries():
        if constraints.may_have_lost_order(entry):
            remark = Text("some versions of pcs sort a set's resources; this is assumed to be their order.")
            report.note(entry.line, remark)
