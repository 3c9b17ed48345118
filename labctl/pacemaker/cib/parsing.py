"""Reading Pacemaker's XML."""

from __future__ import annotations

from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.configuration import CibConfiguration

# Roles; the last ones are those of Pacemaker before 2.1.
PROMOTED = frozenset({"Promoted", "Master"})
UNPROMOTED = frozenset({"Unpromoted", "Slave"})


def parse(text: str) -> ET.Element | None:
    """The document's root; None for what is no XML."""
    try:
        return ET.fromstring(text) if text.strip() else None  # noqa: S314 - our own nodes' Pacemaker
    except ET.ParseError:
        return None


def yes(element: ET.Element, name: str) -> bool:
    return element.get(name, "false") == "true"


def read_configuration(text: str) -> CibConfiguration | None:
    """From a whole CIB, its configuration section or its resources; None for anything else."""
    root = parse(text)
    if root is not None and root.tag == "resources":
        section, root = root, ET.Element("configuration")
        root.append(section)
    if root is not None and root.tag != "configuration":
        root = root.find("configuration")
    return None if root is None else CibConfiguration(root)
