"""Prepares a saved CIB for the scheduler of a node image, which may be older than the file."""

from __future__ import annotations

import re
from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed, BadFile
from labctl.base.text import Text
from labctl.pacemaker.cib import schema
from labctl.pacemaker.cib.elements import OLD_NAMES, ONLINE
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.scheduler.decision import Decision, decide

# Pacemaker 2.1.7 and later write the time of joining, or 0 (lib/pengine/unpack.c, unpack_node_member()).
WORDS = {"in_ccm": ("false", "true"), "crmd": ("offline", "online")}


def assume_online(cib: ET.Element) -> bool:
    """Give a CIB without a status quorum, and all its members online. Returns whether it had none."""
    status = next(cib.iter("status"))
    if status.find("node_state") is not None:
        return False
    for node in cib.iterfind("configuration/nodes/node"):
        if node.get("type") != "remote":
            ET.SubElement(status, "node_state", ONLINE, id=node.get("id", ""), uname=node.get("uname", ""))
    cib.set("have-quorum", "1")
    return True


def use_old_words(cib: ET.Element) -> None:
    """Write what newer Pacemakers have renamed in the form that all versions read."""
    for state in cib.iterfind("status/node_state"):
        for name, words in WORDS.items():
            if (value := state.get(name, "")).isdecimal():
                state.set(name, words[bool(value.strip("0"))])
    pairs = cib.findall("configuration/crm_config//nvpair")
    renamed = {OLD_NAMES[name]: pair for pair in pairs if (name := pair.get("name", "")) in OLD_NAMES}
    for pair in pairs:
        name = OLD_NAMES.get(pair.get("name", ""), pair.get("name", ""))
        if name in renamed:
            pair.attrib.update(name=name, value=renamed[name].get("value", ""))


def _replace_markup(cib: ET.Element) -> None:
    """Pacemaker 2.1.5 stops escaping a value at its first non-ASCII character, and cannot read that again.

    crm_xml_escape() in lib/common/xml.c.
    """
    for element in cib.iter():
        for name, value in element.items():
            if not value.isascii():
                element.set(name, re.sub('[<>&"]', "_", value))


def decide_saved(runner: CommandRunner, cib: ET.Element, path: str) -> Decision:
    """The decision for a CIB, also if it declares a schema that the runner lacks. Raises BadFile."""
    for is_last in (False, True):
        try:
            return decide(runner, cib)
        except ActionFailed as error:
            if error.code != "scheduler.failed":
                raise
            details = error.details
        if not is_last:
            _replace_markup(cib)
            declared = cib.get("validate-with", "")
            cib.set("validate-with", schema.accepted(runner, next(cib.iter("configuration")), declared, path))
    raise BadFile(
        Text("Pacemaker's scheduler cannot process {path}.", path=path),
        details=details,
        fix=Text("save the CIB again with `pcs cluster cib FILE`, or use a newer Pacemaker with --family"),
        code="cib.rejected",
    )
