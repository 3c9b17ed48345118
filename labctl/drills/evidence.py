"""Derives from the CIB how a node can detect that it runs a resource without asking Pacemaker."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from xml.etree import ElementTree as ET

from labctl.probe.facts.elements import pairs, parse

Evidence = Mapping[str, tuple[str, str]]
ADDRESSES = frozenset({"IPaddr", "IPaddr2"})


def evidence(resources: str) -> Evidence:
    """Map each single-instance resource to its kind of evidence and value (guest/scripts/drill_watch.py).

    resources: the resources section of the CIB.
    """
    root = parse(resources)
    return dict(_primitives(root)) if root is not None else {}


def _primitives(inside: ET.Element) -> Iterator[tuple[str, tuple[str, str]]]:
    for item in inside:
        if item.tag == "group":
            yield from _primitives(item)
        elif item.tag == "primitive" and item.get("class") != "stonith":
            yield item.get("id", ""), _of(item)


def _of(item: ET.Element) -> tuple[str, str]:
    agent, options = item.get("type", ""), pairs(item, "instance_attributes/nvpair")
    if agent in ADDRESSES:
        return "address", options.get("ip", "")
    if agent == "Filesystem":
        return "mount", options.get("directory", "").rstrip("/")
    if item.get("class") in ("systemd", "service"):
        return "unit", agent.removesuffix(".service")
    return "process", item.get("id", "")


def last_of(resources: str, name: str) -> str:
    """Return the resource to observe: the named one, or the last of a group; "" if it is unsuitable."""
    root = parse(resources)
    groups = root.iterfind("group") if root is not None else ()
    members = {
        group.get("id"): [each.get("id", "") for each in group.iterfind("primitive")] for group in groups
    }
    last = members.get(name, [name])[-1:]
    return last[0] if last and last[0] in evidence(resources) else ""


def identifiers(resources: str) -> set[str]:
    """Return the ids of all resources in the section, of any type."""
    root = parse(resources)
    kinds = ("primitive", "group", "clone", "master", "bundle")
    return {item.get("id", "") for item in root.iter() if item.tag in kinds} if root is not None else set()


def names(resources: str) -> list[str]:
    """Return the names that a drill accepts: groups and primitives, except clones and fence devices."""
    root = parse(resources)
    groups = [item.get("id", "") for item in root.iterfind("group")] if root is not None else []
    return sorted([*groups, *evidence(resources)])
