"""Reading a saved CIB in the forms in which people send it (docs/reference/inputs.md)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Literal
from xml.etree import ElementTree as ET

# For a configuration section without its <cib> element: the newest schema that every family knows.
ASSUMED_SCHEMA = "pacemaker-3.9"

InputSyntax = Literal["xml", "pcs", "crmsh"]


@dataclass(frozen=True)
class CibFile:
    """A configuration that was read from a file.

    root: a <cib> element that has <configuration> and <status>; comments are removed.
    corosync_conf: the text of the corosync.conf in the same archive or directory; empty if there is none.
    notes: what the user should know about the choice of this CIB, e.g. that other nodes have another one.
    has_guessed_nodes: the text has no list of nodes, so the CIB has only those that it happens to name.
    extent: whether it is a cluster's whole configuration. That is unknown for commands, and for crmsh's text.
    lacks_node_attributes: its form cannot show them.
    left_out: a message for each part of a text that was not applied, although it may change the cluster.
    """

    root: ET.Element
    corosync_conf: str = ""
    notes: tuple[str, ...] = ()
    syntax: InputSyntax = "xml"
    has_guessed_nodes: bool = False
    extent: Literal["whole", "excerpt", "unknown"] = "whole"
    lacks_node_attributes: bool = False
    left_out: tuple[str, ...] = ()

    @property
    def xml(self) -> str:
        return ET.tostring(self.root, encoding="unicode")


TextConverter = Callable[[InputSyntax, str, str], CibFile]  # from the syntax, the text and its file's name


def read(path: Path, convert: TextConverter | None = None) -> CibFile:
    """Read a CIB, a scheduler input, or the newest CIB in an archive or directory.

    The path may continue inside an archive, to name one member. Text of pcs or crmsh needs a converter.
    Raises BadFile with a code "cib.…". The schema is not checked: only Pacemaker can do that.
    """
    from labctl.pacemaker.cibfile import choice  # slow, and most labs have no CIB file

    return choice.best_cib(path, convert)


def parse(data: bytes, name: str) -> CibFile:
    """Read a CIB from the decompressed content of one XML file. Raises BadFile."""
    from labctl.pacemaker.cibfile import document, encoding

    root = document.parse(encoding.decode(data), name)
    return CibFile(document.completed(root, ASSUMED_SCHEMA))


def read_text(path: Path) -> str:
    """Read a file that accompanies a CIB, such as corosync.conf, with the same encodings and limits."""
    from labctl.pacemaker.cibfile import choice, encoding

    data, _ = choice.one_file(path)
    return encoding.decode(data)
