"""Random clusters with an incident of a known kind, and the score of an answer about one. No I/O."""

from __future__ import annotations

import random
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal
from xml.etree import ElementTree as ET

from labctl.diagnose.incidents.result import Incident
from labctl.pacemaker.cib.building import option_set

Score = Literal["right", "unknown", "wrong"]
PROVIDER, AGENT = "labctl-corpus", "Breakable"
# An operation fails or hangs while a file such as /run/fail-r3-stop exists. A reboot removes those files.
AGENT_TEXT = """#!/bin/sh
state=/run/running-${OCF_RESOURCE_INSTANCE%:*}
marker=${OCF_RESOURCE_INSTANCE%:*}-$1
[ -e "/run/hang-$marker" ] && { rm "/run/hang-$marker"; sleep 600; }
[ -e "/run/fail-$marker" ] && { echo "ocf-exit-reason:made to fail" >&2; exit 1; }
case $1 in
    start) touch "$state" ;;
    stop) rm -f "$state" ;;
    monitor) [ -e "$state" ] || exit 7 ;;
    meta-data) echo '<resource-agent name="Breakable"><version>1.0</version><parameters/><actions>
        <action name="start" timeout="10s"/><action name="stop" timeout="10s"/>
        <action name="monitor" timeout="10s"/></actions></resource-agent>' ;;
    *) exit 3 ;;
esac
"""
# For each kind of incident: the code of its cause, and whether that names the resource and the node.
KINDS = {
    "monitor-failure": ("operation-failed", True, True),
    "monitor-timeout": ("operation-timeout", True, True),
    "start-failure": ("operation-failed", True, False),
    "stop-failure": ("operation-failed", True, True),
    "stop-timeout": ("operation-timeout", True, True),
    "power-off": ("node-lost", False, True),
    "failed-fencing": ("node-lost", False, True),
    "cut": ("split", False, True),
    "corosync-crash": ("daemon-crashed", False, True),
    "controller-crash": ("daemon-crashed", False, True),
    "fence-request": ("fence-requested", False, True),
    "standby": ("standby", False, True),
    "ban": ("ban", False, True),
    "disable": ("disabled", True, False),
}


@dataclass(frozen=True)
class IncidentCase:
    """resource: a primitive outside the clones; the incident hits it, or the node that runs it."""

    kind: str
    resource: str
    resources: ET.Element
    constraints: ET.Element


def make_case(seed: int, number: int, nodes: Sequence[str]) -> IncidentCase:
    """Each case depends only on the seed and its number. The kinds take turns."""
    chance = random.Random(f"{seed}/{number}")  # noqa: S311
    resources, constraints = ET.Element("resources"), ET.Element("constraints")
    names = [f"r{index}" for index in range(chance.randint(5, 50))]
    tops: list[str] = []
    plain: list[str] = []
    while names:
        shape = chance.choice(("primitive", "primitive", "group", "clone")) if plain else "primitive"
        size = chance.randint(2, 5) if shape == "group" else 1
        members, names = names[:size], names[size:]
        top = members[0] if shape == "primitive" else f"{shape}-{members[0]}"
        parent = resources if shape == "primitive" else ET.SubElement(resources, shape, id=top)
        parent.extend(map(_primitive, members))
        # Dependencies lead only to earlier resources, so there is no loop and everything can run.
        if tops and shape != "clone" and chance.random() < 0.4:
            other = chance.choice(tops)
            ET.SubElement(constraints, "rsc_order", id=f"after-{top}", first=other, then=top)
            if chance.random() < 0.6:
                together = {"id": f"with-{top}", "rsc": top, "with-rsc": other, "score": "INFINITY"}
                ET.SubElement(constraints, "rsc_colocation", together)
        if shape != "clone" and chance.random() < 0.3:
            ET.SubElement(
                constraints, "rsc_location", id=f"at-{top}", rsc=top, node=chance.choice(nodes), score="5"
            )
        tops.append(top)
        plain += members if shape != "clone" else []
    return IncidentCase(
        list(KINDS)[(seed + number) % len(KINDS)], chance.choice(plain), resources, constraints
    )


def _primitive(name: str) -> ET.Element:
    primitive = ET.Element("primitive", {"id": name, "class": "ocf", "provider": PROVIDER, "type": AGENT})
    primitive.append(option_set("meta_attributes", f"{name}-meta", {"resource-stickiness": "100"}))
    operations = ET.SubElement(primitive, "operations")
    for task, interval in (("start", "0"), ("stop", "0"), ("monitor", "10s")):
        ET.SubElement(operations, "op", id=f"{name}-{task}", name=task, interval=interval, timeout="10s")
    return primitive


def score(case: IncidentCase, node: str, incidents: Sequence[Incident]) -> Score:
    """incidents: those since the injection. The first must be it; a cause that says less is not wrong."""
    code, of_resource, of_node = KINDS[case.kind]
    if not incidents or incidents[0].cause.code == "unknown":
        return "unknown"
    cause = incidents[0].cause
    if (of_resource and cause.resource != case.resource) or (of_node and cause.node != node):
        return "wrong"
    if cause.code == code:
        return "right"
    is_vaguer = cause.code in ("node-lost", "node-left") and case.kind in (
        "cut",
        "corosync-crash",
        "power-off",
    )
    return "unknown" if is_vaguer else "wrong"
