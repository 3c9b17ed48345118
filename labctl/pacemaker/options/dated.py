"""Finds the sets of options that a rule on the date will switch on or off."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.configuration import META, PARAMETERS, PROPERTIES, CibConfiguration

SETS = (META, PARAMETERS, PROPERTIES, "utilization")
CLUSTER_WIDE = ("crm_config", "rsc_defaults", "op_defaults", "nodes/node")


class DatedSet(NamedTuple):
    """options: their names, for a message.  resource: the one that has the set; empty for the cluster."""

    id: str
    options: str
    resource: str


def dated_sets(cib: CibConfiguration) -> Iterator[DatedSet]:
    for path in CLUSTER_WIDE:
        for owner in cib.element.iterfind(path):
            yield from _sets_of(cib, owner, resource="")
    for name, resource in cib.resources().items():
        for owner in (*cib.definitions(resource), *cib.operation_elements(resource)):
            yield from _sets_of(cib, owner, name)


def _sets_of(cib: CibConfiguration, owner: ET.Element, resource: str) -> Iterator[DatedSet]:
    for block in (cib.resolved(child) for child in owner if child.tag in SETS):
        if any(rule.can_change(cib.now) for rule in cib.rules(block)):
            names = [pair.get("name") or cib.resolved(pair).get("name", "") for pair in block.iter("nvpair")]
            if names:
                yield DatedSet(block.get("id", ""), ", ".join(names), resource)
