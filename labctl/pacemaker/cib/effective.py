"""The effective configuration: a CIB in which everything is spelled in one way, for XPaths.

docs/reference/exercise-file.md describes its form. It is not meant for Pacemaker: most ids are left out.
"""

from __future__ import annotations

import copy
from collections.abc import Iterator
from itertools import product
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib import constraints
from labctl.pacemaker.cib.configuration import META, PARAMETERS, PROPERTIES, CibConfiguration, CibOptions
from labctl.pacemaker.cib.elements import milliseconds, score_text
from labctl.pacemaker.cib.rules import RuleContext

UTILIZATION = "utilization"


def effective_cib(root: ET.Element) -> ET.Element:
    """A copy of a <cib> without templates, references, defaults, tags, resource sets and rules."""
    result = copy.deepcopy(root)
    cib = CibConfiguration(copy.deepcopy(root))
    target = CibConfiguration(result)

    target.section("crm_config")[:] = [_option_set(PROPERTIES, cib.properties())]
    defaults = cib.values(cib.element.find("rsc_defaults"), META)
    target.section("rsc_defaults")[:] = [_option_set(META, defaults)]
    for name, node in cib.nodes().items():
        sets = [_option_set(kind, cib.values(node, kind)) for kind in (PARAMETERS, UTILIZATION)]
        target.nodes()[name][:] = sets

    originals = cib.resources()
    for name, resource in target.resources().items():
        _resolve(resource, originals[name], cib)
    resources = target.section("resources")
    resources[:] = [resource for resource in resources if resource.tag != "template"]

    target.section("constraints")[:] = [*_locations(cib), *_links(cib), *_tickets(cib)]
    return result


def _option_set(kind: str, options: CibOptions) -> ET.Element:
    """An option that depends on an undecided rule is listed with each value that it may have."""
    block = ET.Element(kind)
    for name, values in options.possible.items():
        for value in dict.fromkeys(values):
            ET.SubElement(block, "nvpair", name=name, value=value)
    return block


def _resolve(resource: ET.Element, original: ET.Element, cib: CibConfiguration) -> None:
    """Replace a resource's options and operations with those in effect."""
    members = [child for child in resource if child.tag not in (PARAMETERS, META, UTILIZATION, "operations")]
    resource[:] = [
        _option_set(PARAMETERS, cib.parameters(original)),
        _option_set(META, cib.meta(original)),
        _option_set(UTILIZATION, cib.values(original, UTILIZATION)),
        *members,
    ]
    if resource.tag == "primitive":
        resource.attrib.pop("template", None)
        cib.agent(original).assign(resource)
        operations = ET.SubElement(resource, "operations")
        operations.extend([_operation(options) for options in cib.operations(original)])


def _operation(options: CibOptions) -> ET.Element:
    op = ET.Element("op", dict(options))
    for key in ("interval", "timeout"):
        duration = milliseconds(options.get(key, ""))
        if duration is not None:
            op.set(key, f"{duration / 1000:.10g}")
    return op


def _locations(cib: CibConfiguration) -> Iterator[ET.Element]:
    """The status section can add attributes to a node, so a rule about other attributes may select it."""
    nodes = {
        name: RuleContext(cib.now, {**cib.values(node, PARAMETERS), "#uname": name}, is_partial=True)
        for name, node in cib.nodes().items()
    }
    tops = tuple(resource.get("id", "") for resource in cib.section("resources"))
    for location in constraints.locations(cib, nodes, tops):
        for resource, node in product(location.resources, location.scores):
            score = score_text(location.scores[node])
            element = ET.Element("rsc_location", id=location.id, rsc=resource, node=node, score=score)
            if location.role:
                element.set("role", location.role.capitalize())
            if not location.is_certain:
                element.set("conditional", "true")
            yield element


def _links(cib: CibConfiguration) -> Iterator[ET.Element]:
    for link in constraints.links(cib):
        for dependent, primary in product(link.dependents, link.primaries):
            if dependent == primary:
                continue
            if link.kind == "with":
                yield _colocation(link, dependent, primary)
            elif link.is_about_start:
                yield _ordering(link, dependent, primary)


def _colocation(link: constraints.ResourceLink, dependent: str, primary: str) -> ET.Element:
    attributes = {
        "id": link.id,
        "rsc": dependent,
        "rsc-role": "Promoted" if link.affects_only_promotion else "Started",
        "with-rsc": primary,
        "with-rsc-role": "Promoted" if link.needs_promoted_primary else "Started",
        "score": score_text(link.score),
    }
    return ET.Element("rsc_colocation", attributes)


def _ordering(link: constraints.ResourceLink, dependent: str, primary: str) -> ET.Element:
    attributes = {
        "id": link.id,
        "first": primary,
        "first-action": "promote" if link.needs_promoted_primary else "start",
        "then": dependent,
        "then-action": "promote" if link.affects_only_promotion else "start",
    }
    return ET.Element("rsc_order", attributes)


def _tickets(cib: CibConfiguration) -> Iterator[ET.Element]:
    for ticket in cib.constraints("rsc_ticket"):
        for resource in constraints.constrained(cib, ticket):
            yield ET.Element("rsc_ticket", {**ticket.attrib, "rsc": resource})
