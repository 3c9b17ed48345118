"""Reading a saved CIB in the forms in which people send it (docs/reference/import.md)."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree as ET

# For a configuration section without its <cib> element: the newest schema that every family knows.
ASSUMED_SCHEMA = "pacemaker-3.9"


@dataclass(frozen=True)
class CibFile:
    """root: a <cib> element that has <configuration> and <status>; comments are removed.
    corosync_conf: the text of the corosync.conf in the same archive; empty if there is none.
    """

    root: ET.Element
    corosync_conf: str = ""

    @property
    def xml(self) -> str:
        return ET.tostring(self.root, encoding="unicode")


def read(path: Path) -> CibFile:
    """Read a CIB, a scheduler input or an archive of `pcs config backup`. Nothing is written to disk.

    Raises BadFile with a code "cib.…". The schema is not checked: only Pacemaker can do that.
    """
    from labctl.pacemaker.cibfile import document, encoding, unpack  # slow, and most labs have no CIB file

    cib, corosync_conf = unpack.contents(path)
    root = document.parse(encoding.decode(cib), str(path))
    if root.tag == "configuration":
        section, root = root, ET.Element("cib", {"validate-with": ASSUMED_SCHEMA})
        root.append(section)
    for counter in ("admin_epoch", "epoch", "num_updates"):
        root.attrib.setdefault(counter, "0")
    if root.find("status") is None:
        ET.SubElement(root, "status")
    return CibFile(root, encoding.decode(corosync_conf))


def read_text(path: Path) -> str:
    """A file that accompanies a CIB, such as corosync.conf, with the same encodings and limits."""
    from labctl.pacemaker.cibfile import encoding, unpack

    return encoding.decode(unpack.decompressed(path))
