"""Reads the constraints of a listing.

From pcs 0.11.6 on, a constraint is a sentence such as `resource 'web' avoids node 'oak' with score 50`
(pcs/cli/constraint/output/). Earlier versions print its options in parentheses (pcs/constraint.py and
pcs/common/reports/constraints/). All functions raise UnreadableEntry.
"""

from __future__ import annotations

import re
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cibfile.pcs_config import rules
from labctl.pacemaker.cibfile.pcs_config.entries import (
    ListingEntry,
    UnreadableEntry,
    split_annotations,
    without_id,
)

# The names of the groups are those of the element's attributes, with underscores for hyphens.
LOCATION = re.compile(
    r"(?:(?P<role>\w+) )?resource (?:'(?P<rsc>[^']+)'|pattern '(?P<rsc_pattern>.+?)')"
    r"(?: (?P<direction>prefers|avoids) node '(?P<node>[^']+)' with score (?P<score>\S+))?"
)
ORDER = re.compile(
    r"(?:(?P<first_action>start|stop|promote|demote) )?(?:resource )?'?(?P<first>[^\s']+)'? then"
    r" (?:(?P<then_action>start|stop|promote|demote) )?(?:resource )?'?(?P<then>[^\s']+)'?"
)
COLOCATION = re.compile(
    r"(?:(?P<rsc_role>[A-Z]\w+) )?(?:resource )?'?(?P<rsc>[^\s']+)'? with"
    r" (?:(?P<with_rsc_role>[A-Z]\w+) )?(?:resource )?'?(?P<with_rsc>[^\s']+)'?"
)
TICKET = re.compile(r"(?:(?P<rsc_role>\w+) )?resource '(?P<rsc>[^']+)' depends on ticket '(?P<ticket>[^']+)'")
OLD_TICKET = re.compile(r"(?:(?P<rsc_role>[A-Z]\w+) )?(?P<rsc>[^\s=]+) (?P<options>.*=.*)")
SET_LABELS = ("Set Constraint", "Resource Sets")


def add_location(configuration: CibConfiguration, entry: ListingEntry) -> None:
    """Add a location constraint or, in the old layout, all those of one resource."""
    if entry.label in SET_LABELS:
        _add_with_sets(configuration, "rsc_location", entry)
    elif entry.label in ("Resource", "Resource pattern") and entry.value:
        target = {"rsc" if entry.label == "Resource" else "rsc-pattern": entry.value}
        for item in entry.children:
            _add_old_location(configuration, target, item)
    else:
        attributes = _sentence(entry, LOCATION)
        if attributes.pop("direction", "") == "avoids":
            attributes["score"] = "-" + attributes["score"]
        location = _add(configuration, "rsc_location", attributes)
        for item in entry.children:
            _add_detail(configuration, location, item)
        if "node" not in attributes and location.find("rule") is None:
            raise UnreadableEntry(entry)


def add_order(configuration: CibConfiguration, entry: ListingEntry) -> None:
    """Add an order constraint: `start A then start B`, or one with sets of resources."""
    if entry.label in SET_LABELS:
        _add_with_sets(configuration, "rsc_order", entry)
        return
    attributes = _sentence(entry, ORDER) | entry.pairs_below()
    if attributes.pop("non-symmetrical", None) is not None:
        attributes["symmetrical"] = "false"
    attributes |= entry.pairs(attributes.pop("Options", ""))  # the old layout's `(Options: NAME=VALUE …)`
    _add(configuration, "rsc_order", attributes)


def add_colocation(configuration: CibConfiguration, entry: ListingEntry) -> None:
    if entry.label in SET_LABELS:
        _add_with_sets(configuration, "rsc_colocation", entry)
        return
    _add(configuration, "rsc_colocation", _sentence(entry, COLOCATION) | entry.pairs_below())


def add_ticket(configuration: CibConfiguration, entry: ListingEntry) -> None:
    if entry.label in SET_LABELS:
        _add_with_sets(configuration, "rsc_ticket", entry)
        return
    attributes = _sentence(entry, TICKET if " depends on " in entry.text else OLD_TICKET)
    attributes |= entry.pairs(attributes.pop("options", ""))
    _add(configuration, "rsc_ticket", attributes | entry.pairs_below())


def may_have_lost_order(entry: ListingEntry) -> bool:
    """Whether it lists a set's resources alphabetically, as pcs 0.11.6 to 0.12.2 do whatever their order."""
    names = _quoted_names(entry) if entry.label == "Resources" else []
    return len(names) > 1 and names == sorted(names)


def _sentence(entry: ListingEntry, pattern: re.Pattern[str]) -> dict[str, str]:
    """The attributes of a constraint that its line states, in words or in parentheses."""
    text, attributes = split_annotations(entry.text)
    for name, value in entry.match(pattern, text).groupdict().items():
        if value:
            attributes[name.replace("_", "-")] = value
    return attributes


def _add(configuration: CibConfiguration, tag: str, attributes: dict[str, str]) -> ET.Element:
    """Add a constraint. Without --full, `pcs constraint` prints no id, so one is made up."""
    name = attributes.get("id") or tag.removeprefix("rsc_")
    constraint = configuration.add(configuration.section("constraints"), tag, name)
    for attribute, value in attributes.items():
        if value and attribute != "id":
            constraint.set(attribute, value)
    return constraint


def _add_detail(configuration: CibConfiguration, constraint: ET.Element, entry: ListingEntry) -> None:
    """Add what a line below a constraint has: rules, a set of resources, or options."""
    if entry.label == "Rules":
        for item in entry.children:
            rules.add_rule(configuration, constraint, item)
    elif entry.label == "Resource Set" and entry.children and entry.children[0].label == "Resources":
        members, *option_entries = entry.children
        options = ListingEntry(entry.line, option_entries).pairs_below()
        _add_set(configuration, constraint, _quoted_names(members), options)
    else:
        entry.require_leaf()
        constraint.attrib.update(entry.pairs(entry.text))


def _add_old_location(configuration: CibConfiguration, target: dict[str, str], entry: ListingEntry) -> None:
    """Add the location constraints that pcs before 0.11.6 prints in an entry below `Resource: NAME`.

    target: the constraints' attribute rsc or rsc-pattern.
    """
    if entry.label == "Constraint":
        name, attributes = split_annotations(entry.value)
        location = _add(configuration, "rsc_location", {**target, **attributes, "id": name})
        for item in entry.children:
            rules.add_rule(configuration, location, item)
    elif entry.label in ("Enabled on", "Disabled on"):
        # Up to pcs 0.10.3, the node follows this label. Later versions list `Node: NAME` below it.
        for item in [entry] if entry.value else entry.children:
            item.require_leaf()
            node, attributes = split_annotations(item.value)
            if "score" not in attributes or " " in node:
                raise UnreadableEntry(item)
            _add(configuration, "rsc_location", {**target, **attributes, "node": node})
    else:
        raise UnreadableEntry(entry)


def _add_with_sets(configuration: CibConfiguration, tag: str, entry: ListingEntry) -> None:
    """Add a constraint with sets of resources or, in the old layout, all of this kind."""
    if entry.label == "Resource Sets":
        for item in entry.children:
            _add_old_with_sets(configuration, tag, item)
        return
    constraint = _add(configuration, tag, {"id": entry.value})
    for item in entry.children:
        _add_detail(configuration, constraint, item)


def _add_old_with_sets(configuration: CibConfiguration, tag: str, entry: ListingEntry) -> None:
    """Add a constraint with resource sets from its line in pcs before 0.11.6.

    The line is `set NAMES OPTIONS (id:…) set … setoptions OPTIONS (id:…)`. The last id is the constraint's.
    """
    entry.require_leaf()
    if not entry.text.startswith("set "):
        raise UnreadableEntry(entry)
    last_id = re.search(r"\(id:([^\s()]+)\)$", entry.text)
    sets_text, _, options_text = without_id(entry.text).partition(" setoptions ")
    constraint = _add(configuration, tag, {"id": last_id[1] if last_id else "", **entry.pairs(options_text)})
    for set_text in f" {sets_text}".split(" set ")[1:]:
        words = without_id(set_text).split()
        names = [word for word in words if "=" not in word]
        options = entry.pairs(" ".join(word for word in words if "=" in word))
        _add_set(configuration, constraint, names, options)


def _add_set(
    configuration: CibConfiguration, constraint: ET.Element, names: list[str], options: dict[str, str]
) -> None:
    resource_set = configuration.add(constraint, "resource_set", f"{constraint.get('id')}-set")
    resource_set.attrib.update(options)
    for name in names:
        ET.SubElement(resource_set, "resource_ref", id=name)


def _quoted_names(entry: ListingEntry) -> list[str]:
    """The names in `Resources: 'a', 'b'`."""
    return re.findall(r"'([^']+)'", entry.value)
