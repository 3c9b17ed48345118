"""Simulates a transition action by action (crm_simulate --simulate), and reads the scores.

Each action copies the CIB, so this suits small transitions; labctl.pacemaker.scheduler.decision is faster.
The schema of the output is xml/api/crm_simulate-2.*.rng in Pacemaker's source.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from xml.etree import ElementTree as ET

from labctl.base.errors import ActionFailed
from labctl.base.text import Text
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.elements import PROMOTED, parse_xml, score, xml_or_none
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.status import STARTED

SIMULATE = ("crm_simulate", "--xml-pipe", "--simulate", "--show-scores", "--output-as=xml")
# Pacemaker 3.0.0 omits everything after an injected event from its XML output. So a first run only applies
# the events to the CIB, and the simulation starts from the result.
INJECT = """
cib=$(mktemp) && trap 'rm -f "$cib"' EXIT &&
crm_simulate --xml-pipe --quiet --save-input "$cib" "$@" >/dev/null && cat "$cib"
"""
SECONDS = 20.0

Scores = Mapping[str, Mapping[str, int]]


@dataclass(frozen=True)
class Simulation:
    """The result of a simulation, with Pacemaker's names for nodes and resources.

    where: the nodes of each resource, group and clone; for a promotable clone, those where it is promoted.
    steps: the actions in order, such as "web stop"; "web monitor" is a recurring monitor.
    scores: by resource and node.  monitors: by resource, the recurring monitors' intervals in seconds.
    """

    where: Mapping[str, frozenset[str]]
    steps: tuple[str, ...]
    scores: Scores
    monitors: Mapping[str, set[float]] = field(default_factory=dict)


def live_cib(node: CommandRunner) -> ET.Element:
    """The live CIB, including its status section. Raises LabError."""
    return parse_xml(node.run(["cibadmin", "--query"], timeout=SECONDS).stdout)


def simulate(runner: CommandRunner, cib: ET.Element, events: Sequence[str] = ()) -> Simulation:
    """Simulate a transition. events: options of crm_simulate, e.g. --node-down. Raises LabError."""
    text = ET.tostring(cib, encoding="unicode")
    if events:
        text = runner.run(["sh", "-c", INJECT, "inject", *events], timeout=SECONDS, stdin=text).stdout
    return parsed(runner.run(SIMULATE, timeout=SECONDS, stdin=text).stdout)


def parsed(xml: str) -> Simulation:
    """Parse `crm_simulate --simulate --show-scores --output-as=xml`. Raises ActionFailed."""
    root = parse_xml(xml)
    if root.find("revised_cluster_status") is None:  # must not be read as "nothing would run"
        raise ActionFailed(Text("crm_simulate did not report the resulting cluster status."))
    where: dict[str, set[str]] = {}
    for element in root.iterfind("revised_cluster_status/resources/*"):
        _active_nodes(element, where)
    done = root.findall("transition/rsc_action")
    monitors: dict[str, set[float]] = {}
    for action in done:
        if _action(action) == "monitor":
            seconds = int(action.get("interval", "0")) / 1000
            monitors.setdefault(_plain(action, "resource"), set()).add(seconds)
    return Simulation(
        {name: frozenset(nodes) for name, nodes in where.items()},
        tuple(f"{_plain(action, 'resource')} {_action(action)}" for action in done),
        read_scores(root),
        monitors,
    )


def _plain(element: ET.Element, key: str = "id") -> str:
    """The resource id without a clone's instance number, as in web:0."""
    return primitive_of(element.get(key, ""))


def _action(element: ET.Element) -> str:
    """The action's name; a monitor without an interval is a probe."""
    name = element.get("op", "")
    return "probe" if name == "monitor" and element.get("interval", "0") == "0" else name


def _active_nodes(element: ET.Element, where: dict[str, set[str]]) -> set[str]:
    """The nodes of a status element. Adds it and its children to `where`."""
    inner = [
        _active_nodes(member, where) for member in element if member.tag in ("resource", "group", "clone")
    ]
    if element.tag == "resource":
        active = element.get("role") in STARTED
        nodes = {node.get("name", "") for node in element.iterfind("node")} if active else set()
    elif element.tag == "group":
        nodes = set.intersection(*inner) if inner else set()
    elif element.get("multi_state") == "true":
        masters = [instance for instance in element.iter("resource") if instance.get("role") in PROMOTED]
        nodes = {node.get("name", "") for instance in masters for node in instance.iterfind("node")}
    else:
        nodes = set().union(*inner)
    where.setdefault(_plain(element), set()).update(nodes)
    return nodes


def parse_scores(text: str) -> Scores:
    """The scores in the output of `crm_simulate --show-scores`; none if it has failed."""
    root = xml_or_none(text)
    return {} if root is None else read_scores(root)


def read_scores(output: ET.Element) -> Scores:
    """By resource and node. Of a clone's instances, the highest score counts.

    The step that assigns a group or clone also lists its members, with scores that are not final.
    """
    collectives: dict[str, dict[str, int]] = {}
    primitives: dict[str, dict[str, int]] = {}
    for item in output.iterfind("allocations/node_weight"):
        # pcmk__primitive_assign, or pcmk__native_allocate in older versions.
        is_final = "primitive" in item.get("function", "") or "native" in item.get("function", "")
        name, _, instance = item.get("id", "").partition(":")
        scores, node = (primitives if is_final else collectives).setdefault(name, {}), item.get("node", "")
        value = score(item.get("score", "0"))
        scores[node] = max(value, scores.get(node, value)) if instance else value
    return collectives | primitives
