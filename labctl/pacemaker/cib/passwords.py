"""Finds and masks the passwords in a CIB. It does not mark them, so they are recognized by their names."""

from __future__ import annotations

import re
from collections.abc import Iterator
from xml.etree import ElementTree as ET

from labctl.base.password_forms import is_secret_name, passwords_in
from labctl.base.password_mask import REMOVED, PasswordMask

CIBSECRET = "lrm://"  # stands for a value in a file on the node (cibsecret(8))
# These node attributes contain a resource's id, which may look like the name of a secret: master-token-db.
RESOURCE_COUNTER = re.compile(r"(?:master|fail-count|last-failure)-.*=[-+]?(?:[0-9]+|INFINITY)")
# With these, rules, colocations and fencing levels name a node attribute.
ATTRIBUTE_REFERENCES = ("score-attribute", "node-attribute", "target-attribute")
NAMES = ("id", "uname", "type", "provider")
# The XML attributes that the schema leaves to the user. The others hold ids, keywords and numbers.
FREE_TEXT = ("value", "description", "exit-reason", "options", "run-command", "image", "path")


def mask_of(cib: ET.Element) -> PasswordMask:
    """Return a mask that also knows the passwords of this CIB, or of this part of one."""
    return PasswordMask(passwords_of(cib), names_of(cib))


def passwords_of(cib: ET.Element) -> set[str]:
    """Return the values of the secret options, and the passwords inside of others, e.g. in a URL."""
    holders = (element for element in cib.iter() if element.tag in ("nvpair", "recipient"))
    values = {holder.get("value", "") for holder in holders}
    embedded = {password for value in values for password in passwords_in(value)}
    return embedded | {pair.attrib["value"] for pair in _secret_pairs(cib)}


def names_of(cib: ET.Element) -> set[str]:
    """Return the names of the nodes, resources and agents, and the labels of the host names."""
    named = ("node", "primitive", "template", "group", "clone", "master", "bundle")
    names = {element.get(key, "") for element in cib.iter() if element.tag in named for key in NAMES}
    return names | {label for name in names for label in name.split(".")}


def mask_cib(cib: ET.Element, mask: PasswordMask) -> None:
    """Mask the passwords in all sections, including the status. The CIB stays valid."""
    for pair in list(_secret_pairs(cib)):
        pair.set("value", REMOVED)
    for element in cib.iter():
        element.text = element.text and mask(element.text)
        for key in element.attrib.keys() & FREE_TEXT:
            element.set(key, mask(element.attrib[key]))


def decides_placement(cib: ET.Element) -> set[ET.Element]:
    """Return the nvpairs of the node attributes whose values the scheduler uses, whatever their names."""
    compared = {test.get("attribute") for test in cib.iter("expression") if "value" in test.attrib}
    compared |= {element.get(key) for element in cib.iter() for key in ATTRIBUTE_REFERENCES} - {None}
    return {
        pair
        for tag in ("node", "node_state")
        for pair in cib.iterfind(f".//{tag}//nvpair")
        if pair.get("name") in compared or _is_counter(pair)
    }


def _is_counter(pair: ET.Element) -> bool:
    return RESOURCE_COUNTER.fullmatch(f"{pair.get('name')}={pair.get('value')}") is not None


def _secret_pairs(cib: ET.Element) -> Iterator[ET.Element]:
    """Yield the nvpairs whose value is a password."""
    by_id, placing = {pair.get("id"): pair for pair in cib.iter("nvpair")}, decides_placement(cib)
    for pair in cib.iter("nvpair"):
        holder = by_id.get(pair.attrib["id-ref"], pair) if "id-ref" in pair.attrib else pair
        may_be_secret = holder.get("value", "") not in ("", "true", "false", CIBSECRET)
        if may_be_secret and is_secret_name(pair.get("name", "")) and pair not in placing:
            yield holder
