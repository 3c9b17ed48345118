"""The XML of a CIB within a text that may also hold shell prompts."""

from __future__ import annotations

import re
from xml.etree import ElementTree as ET
from xml.parsers import expat

from labctl.base.errors import BadFile
from labctl.base.text import Text
from labctl.pacemaker.cibfile import encoding

MAX_DEPTH = 64
MAX_ELEMENTS = 250_000
COUNTERS = ("admin_epoch", "epoch", "num_updates")

SAVE = Text("On a cluster node, run: pcs cluster cib > cib.xml")
COMMENT_OR_ROOT = re.compile(r"<!--|<(?:cib|configuration)(?=\s+[\w:.-]+\s*=|\s*/?>)")
DECLARATION = re.compile(r"<!(?:DOCTYPE|ENTITY)", re.IGNORECASE)
FORMATTED = re.compile(r"(?i)\s*(?:\{\\rtf|%PDF|<!DOCTYPE html|<html)")
# Files that are sent in place of a CIB.
LOOKALIKES = (
    (r"<(?:crm_mon|pacemaker-result)\b", Text("It is the status output of crm_mon or pcs.")),
    (
        r"<(?:resources|constraints|nodes|crm_config|status|primitive|group|clone)\b",
        Text("It is only a part of a configuration."),
    ),
    (r"(?m)^[ \t]*totem[ \t]*\{", Text("It is a corosync.conf.")),
    (r"(?m)^(?:primitive|property) \S", Text("It is the text output of `crm configure show`.")),
    (r"(?m)^(?:Cluster [Nn]ame:|Resources:)", Text("It is the text output of pcs.")),
    (
        r"(?m)^[ \t]*ha_cluster_\w+:",
        Text("It has the variables of an Ansible role. Run that on a lab first."),
    ),
    (r"\A\s*\Z", Text("It is empty.")),
)


class _RootEnded(Exception):
    """Stops the parser before the text that follows the document."""


def parse(text: str, path: str) -> ET.Element:
    """Find and parse the <cib> or <configuration> element. path: for messages. Raises BadFile."""
    if FORMATTED.match(text):
        raise BadFile(
            Text("{path} is a formatted document.", path=path),
            fix=Text("Save the configuration or its commands as plain text."),
            code="cib.not_a_cib",
        )
    start = _root_position(text)
    prolog = text if start < 0 else text[:start]
    if DECLARATION.search(prolog):
        raise _entities(path)
    if start < 0:
        raise _not_a_cib(path, _what_it_is_instead(text))
    empty_lines = "\n" * prolog.count("\n")  # they keep the line numbers of errors true
    data = (empty_lines + text[start:]).encode(errors="surrogatepass")
    root, end = _TreeParser(path).parse(data)
    text_after_root = data[end:].decode(errors="replace")
    if _root_position(text_after_root) >= 0:
        raise BadFile(
            Text("{path} holds more than one CIB.", path=path),
            fix=Text("Remove all but one from the file."),
            code="cib.several",
        )
    if root.tag == "cib" and root.find("configuration") is None:
        raise _not_a_cib(path, Text("It has no <configuration> section."))
    return root


def completed(root: ET.Element, schema: str) -> ET.Element:
    """Add what a whole CIB needs: <cib>, its counters and <status>. schema: for a mere <configuration>."""
    if root.tag == "configuration":
        section, root = root, ET.Element("cib", {"validate-with": schema})
        root.append(section)
    for counter in COUNTERS:
        root.attrib.setdefault(counter, "0")
    if root.find("status") is None:
        ET.SubElement(root, "status")
    return root


def _root_position(text: str) -> int:
    """The start of the first root element outside of comments; -1 if there is none."""
    position = 0
    while match := COMMENT_OR_ROOT.search(text, position):
        if match[0] != "<!--":
            return match.start()
        position = text.find("-->", match.end())
        if position < 0:
            break
    return -1


def _what_it_is_instead(text: str) -> str:
    """Tell the user which kind of file was sent in place of a CIB."""
    for pattern, description in LOOKALIKES:
        if re.search(pattern, text[:100_000]):
            return description
    return Text("It has no <cib> or <configuration> element.")


class _TreeParser:
    """Builds the tree of one root element, within the limits of depth and size. path: for messages."""

    def __init__(self, path: str) -> None:
        self._path = path
        self._depth = self._element_count = self._end = 0
        self._builder = ET.TreeBuilder()
        self._parser = expat.ParserCreate("utf-8")
        self._parser.StartElementHandler = self._open_element
        self._parser.EndElementHandler = self._close_element
        self._parser.CharacterDataHandler = self._builder.data

    def parse(self, data: bytes) -> tuple[ET.Element, int]:
        """The tree, and the offset of its end. The data starts at the root, so it cannot declare entities."""
        try:
            self._parser.Parse(data, True)
        except _RootEnded:
            pass
        except expat.ExpatError as error:
            raise _malformed(data[self._parser.ErrorByteIndex :], error, self._path) from None
        return self._builder.close(), self._end

    def _open_element(self, tag: str, attributes: dict[str, str]) -> None:
        """Add an element, unless it exceeds a limit. Raises BadFile."""
        self._depth += 1
        self._element_count += 1
        if self._depth > MAX_DEPTH:
            raise BadFile(
                Text("{path} nests elements more than {limit} deep.", path=self._path, limit=MAX_DEPTH),
                fix=SAVE,
                code="cib.too_deep",
            )
        if self._element_count > MAX_ELEMENTS:
            raise BadFile(
                Text("{path} has more than {limit} XML elements.", path=self._path, limit=MAX_ELEMENTS),
                fix=Text("Save the configuration without the status: pcs cluster cib --config > cib.xml"),
                code="cib.too_large",
            )
        self._builder.start(tag, attributes)

    def _close_element(self, tag: str) -> None:
        """End an element, and stop the parser after the root."""
        self._builder.end(tag)
        self._depth -= 1
        if self._depth == 0:
            self._end = self._parser.CurrentByteIndex - 1
            raise _RootEnded


def _malformed(rest: bytes, error: expat.ExpatError, path: str) -> BadFile:
    """Turn an error of the XML parser into one that names its likely cause. rest: the data from there on."""
    reason = expat.ErrorString(error.code)
    line = rest.split(b"\n", 1)[0].decode(errors="surrogatepass")
    if reason == expat.errors.XML_ERROR_UNDEFINED_ENTITY or re.match(r"(<!)?(DOCTYPE|ENTITY)", line):
        return _entities(path)
    if encoding.UNDECODED.search(line):
        return encoding.unknown(path, error.lineno)
    if reason in (expat.errors.XML_ERROR_NO_ELEMENTS, expat.errors.XML_ERROR_UNCLOSED_TOKEN):
        return BadFile(
            Text("{path} ends in the middle of the CIB, at line {line}.", path=path, line=error.lineno),
            fix=SAVE,
            code="cib.truncated",
        )
    return BadFile(
        Text("Line {line} of {path} is invalid XML: {reason}.", line=error.lineno, path=path, reason=reason),
        details=repr(line[:80]),
        fix=SAVE,
        code="cib.malformed",
    )


def _entities(path: str) -> BadFile:
    return BadFile(
        Text("{path} has a DOCTYPE or an XML entity, which Pacemaker never writes.", path=path),
        fix=SAVE,
        code="cib.entities",
    )


def _not_a_cib(path: str, details: str) -> BadFile:
    return BadFile(Text("{path} is not a CIB.", path=path), details=details, fix=SAVE, code="cib.not_a_cib")
