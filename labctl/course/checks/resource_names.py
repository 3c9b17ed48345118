"""Finds the resource that an exercise means, whatever id the learner has given it."""

from __future__ import annotations

from collections.abc import Collection
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.configuration import PARAMETERS, CibConfiguration

PRIMITIVES = ("primitive",)  # has operations, and can fail


def resource_of(cib: ET.Element, name: str, kinds: Collection[str] = (*PRIMITIVES, "group", "clone")) -> str:
    """Return the id of the resource with this id, agent type or parameter value, or "" if there is none."""
    configuration = CibConfiguration(cib)
    resources = {key: element for key, element in configuration.resources().items() if element.tag in kinds}
    if name in resources:
        return name
    for key, element in resources.items():
        values = configuration.declared(element, PARAMETERS).values()
        # systemd:mariadb.service is the same agent as systemd:mariadb.
        if name in (configuration.agent(element).type.removesuffix(".service"), *values):
            return key
    return ""


def primitives_of(cib: ET.Element, name: str) -> frozenset[str]:
    """Return the id of the primitive that resource_of() finds, or the ids of those in a group or clone."""
    configuration = CibConfiguration(cib)
    element = configuration.resources().get(resource_of(cib, name))
    return frozenset(() if element is None else configuration.members(element))
