"""Random resources and constraints that can all run on a healthy cluster, and an agent for them. No I/O."""

from __future__ import annotations

import random
from collections.abc import Sequence
from dataclasses import dataclass
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.building import option_set

PROVIDER, AGENT = "labctl-corpus", "Breakable"
AGENT_PATH = f"/usr/lib/ocf/resource.d/{PROVIDER}/{AGENT}"
# An operation fails while a file such as /run/fail-r3-stop exists, and hangs once for /run/hang-r3-stop.
# A resource runs while /run/running-r3 exists. A reboot removes those files.
AGENT_TEXT = """#!/bin/sh
state=/run/running-${OCF_RESOURCE_INSTANCE%:*}
marker=${OCF_RESOURCE_INSTANCE%:*}-$1
[ -e "/run/hang-$marker" ] && { rm "/run/hang-$marker"; exec sleep 600; }
[ -e "/run/fail-$marker" ] && { echo "ocf-exit-reason:made to fail" >&2; exit 1; }
case $1 in
    start) : >"$state" ;;
    stop) rm -f "$state" ;;
    monitor) [ -e "$state" ] || exit 7 ;;
    meta-data) echo '<resource-agent name="Breakable"><version>1.0</version>
        <parameters><parameter name="setting"><content type="string"/></parameter></parameters>
        <actions><action name="start" timeout="30s"/><action name="stop" timeout="30s"/>
        <action name="monitor" timeout="30s"/></actions></resource-agent>' ;;
    *) exit 3 ;;
esac
"""
SIZES = (5, 50)


@dataclass(frozen=True)
class RandomCluster:
    """Two sections of a CIB. plain: the primitives outside the clones; there is at least one."""

    resources: ET.Element
    constraints: ET.Element
    plain: tuple[str, ...]

    def xml(self) -> str:
        """For `cibadmin --modify --scope=configuration`, which adds it to a lab's fence devices."""
        configuration = ET.Element("configuration")
        configuration.extend([self.resources, self.constraints])
        return ET.tostring(configuration, encoding="unicode")

    def operation(self, resource: str, task: str) -> ET.Element:
        """The `op` element of a start, stop or monitor, for changing its timers."""
        return next(op for op in self.resources.iter("op") if op.get("id") == f"{resource}-{task}")


def random_cluster(
    chance: random.Random, nodes: Sequence[str], sizes: tuple[int, int] = SIZES
) -> RandomCluster:
    """Primitives r0, r1, …, alone, in groups and in clones, with orders, colocations and preferences.

    sizes: the least and the most primitives.
    """
    resources, constraints = ET.Element("resources"), ET.Element("constraints")
    names = [f"r{index}" for index in range(chance.randint(*sizes))]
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
    return RandomCluster(resources, constraints, tuple(plain))


def _primitive(name: str) -> ET.Element:
    primitive = ET.Element("primitive", {"id": name, "class": "ocf", "provider": PROVIDER, "type": AGENT})
    primitive.append(option_set("meta_attributes", f"{name}-meta", {"resource-stickiness": "100"}))
    operations = ET.SubElement(primitive, "operations")
    for task, interval in (("start", "0"), ("stop", "0"), ("monitor", "30s")):
        ET.SubElement(operations, "op", id=f"{name}-{task}", name=task, interval=interval, timeout="30s")
    return primitive
