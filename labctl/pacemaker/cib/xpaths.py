"""Evaluates XPath 1.0 in a node, because the standard library knows only a part of it."""

from __future__ import annotations

from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed
from labctl.base.run import RunResult
from labctl.base.text import Text
from labctl.pacemaker.cib.elements import xml_or_none
from labctl.pacemaker.cib.schema import CommandRunner

SECONDS = 15.0
NO_SUCH = 105  # CRM_EX_NOSUCH: nothing matches (crm_error(8))
# Prints what cibadmin would. pcs needs lxml, so every node has it.
QUERY = """
import sys
from lxml import etree
try:
    found = etree.parse(sys.stdin.buffer).xpath(sys.argv[1])
except etree.XPathError as error:
    sys.exit(f"XPath: {error}")
if not isinstance(found, list):
    sys.exit("XPath: the result is not a set of elements")
print("<xpath-query>")
for item in found:
    print(etree.tostring(item if etree.iselement(item) else item.getparent(), with_tail=False).decode())
print("</xpath-query>")
"""


def in_live_cib(runner: CommandRunner, xpath: str) -> list[ET.Element]:
    """The matching elements of the cluster's CIB. Raises LabError."""
    return _matches(runner.run(["cibadmin", "--query", "--xpath", xpath], timeout=SECONDS, check=False))


def in_document(runner: CommandRunner, root: ET.Element, xpath: str) -> list[ET.Element]:
    """The matching elements of any document. Raises LabError."""
    text = ET.tostring(root, encoding="unicode")
    return _matches(
        runner.run(["python3", "-I", "-c", QUERY, xpath], timeout=SECONDS, check=False, stdin=text)
    )


def _matches(answer: RunResult) -> list[ET.Element]:
    """A single match may be printed bare; several are inside <xpath-query>."""
    if answer.rc == NO_SUCH:
        return []
    if not answer.ok:
        raise ActionFailed(answer.stderr.strip() or Text("exit code {rc}", rc=answer.rc))
    root = xml_or_none(answer.stdout.strip())
    if root is None:
        return []
    return list(root) if root.tag == "xpath-query" else [root]
