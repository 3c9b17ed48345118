"""Reads the rules of a listing (pcs/cli/rule.py, and pcs/lib/cib/rule/cib_to_str.py for expressions)."""

from __future__ import annotations

import re
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cibfile.pcs_config.entries import (
    ListingEntry,
    UnreadableEntry,
    split_annotations,
    unquoted,
    without_id,
)

OPTIONAL_TYPE = r"(?:(?P<type>string|integer|number|version) )?"
# The element for each form of an expression. The names of the groups are those of its attributes.
EXPRESSIONS = (
    ("date_expression", r"date (?P<operation>gt) (?P<start>.+)"),
    ("date_expression", r"date (?P<operation>lt) (?P<end>.+)"),
    ("date_expression", r"date (?P<operation>in_range) (?P<start>\d.*) to duration"),
    ("date_expression", r"date (?P<operation>in_range) (?:(?P<start>\d.*) )?to(?: (?P<end>\d.*))?"),
    ("date_expression", r"date (?P<operation>in_range) (?P<end>\d.*)"),
    ("expression", r"(?P<operation>defined|not_defined) (?P<attribute>\S+)"),
    ("expression", rf"(?P<attribute>\S+) (?P<operation>eq|ne|lte?|gte?) {OPTIONAL_TYPE}(?P<value>.+)"),
    ("rsc_expression", r"resource (?P<class>[^\s:]*):(?P<provider>[^\s:]*):(?P<type>\S*)"),
    ("op_expression", r"op (?P<name>\S+)(?: interval=(?P<interval>\S+))?"),
)
DATE_PARTS = {"Date Spec": "date_spec", "Duration": "duration"}


def add_rule(configuration: CibConfiguration, parent: ET.Element, entry: ListingEntry) -> None:
    """Add `Rule: OPTIONS`, with the expressions and rules below it. Raises UnreadableEntry."""
    if entry.label != "Rule" or not entry.children:
        raise UnreadableEntry(entry)
    text, annotations = split_annotations(entry.value)
    options = entry.pairs(text)
    if "score-attribute" not in options:
        options.setdefault("score", "0")  # schema 3 requires one even where it has no effect
    rule = configuration.add(parent, "rule", annotations.get("id") or f"{parent.get('id')}-rule")
    rule.attrib.update(options)
    for child in entry.children:
        if child.label == "Expression":
            _add_expression(configuration, rule, child)
        else:
            add_rule(configuration, rule, child)


def _add_expression(configuration: CibConfiguration, rule: ET.Element, entry: ListingEntry) -> None:
    """Add `Expression: TEXT`, with the date specification or duration below it. Raises UnreadableEntry."""
    tag, attributes = _expression(entry)
    expression = configuration.add(rule, tag, f"{rule.get('id')}-expr")
    expression.attrib.update(attributes)
    for child in entry.children:
        if child.label not in DATE_PARTS:
            raise UnreadableEntry(child)
        part = configuration.add(expression, DATE_PARTS[child.label], f"{expression.get('id')}-date")
        part.attrib.update(child.pairs(without_id(child.value)))


def _expression(entry: ListingEntry) -> tuple[str, dict[str, str]]:
    """The tag and the attributes of an expression's element. Raises UnreadableEntry."""
    text = without_id(entry.value)
    if not text:
        return "date_expression", {"operation": "date_spec"}
    for tag, pattern in EXPRESSIONS:
        if match := re.fullmatch(pattern, text):
            return tag, {name: unquoted(value) for name, value in match.groupdict().items() if value}
    raise UnreadableEntry(entry)
