"""Finds the resource that an exercise means, whatever id the learner has given it."""

from __future__ import annotations

from collections.abc import Collection
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.configuration import PARAMETERS, CibConfiguration

PRIMITIVES = ("primitive",)  # has operations, and can fail


def resource_of(cib: ET.Element, name: str, kinds: Collection[str] = (*PRIMITIVES, "group", "clone")) -> str:
    """Return the id of the resource that has `name` as its id, agent type or a parameter's value, or "".

    kinds: the CIB tags of the resources to consider.
    """
    configuration = CibConfiguration(cib)
    resources = {
        resource_id: element
        for resource_id, element in configuration.resources().items()
        if element.tag in kinds
    }
    if name in resources:
        return name
    for resource_id, element in resources.items():
        parameter_values = configuration.declared(element, PARAMETERS).values()
        # systemd:mariadb.service is the same agent as systemd:mariadb.
        if name in (configuration.agent(element).type.removesuffix(".service"), *parameter_values):
            return resource_id
    return ""


def primitives_of(cib: ET.Element, name: str) -> frozenset[str]:
    """Return the id of the primitive that resource_of() finds, or the ids of those in a group or clone."""
    configuration = CibConfiguration(cib)
    element = configuration.resources().get(resource_of(cib, name))
    return frozenset(() if element is None else configuration.members(element))
