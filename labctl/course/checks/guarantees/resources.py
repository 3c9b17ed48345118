"""The guarantees of the running primitives other than fence devices."""

from __future__ import annotations

import copy
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import combinations, product
from typing import Final
from xml.etree import ElementTree as ET

from labctl.base.text import Text
from labctl.course.attempt_notes import Guarantee
from labctl.course.checks.guarantees import Assessment
from labctl.pacemaker.cib.building import option_set
from labctl.pacemaker.cib.clones import primitive_of
from labctl.pacemaker.cib.configuration import CLONES, PARAMETERS, CibConfiguration, CibOptions
from labctl.pacemaker.cib.elements import INFINITY, is_true, milliseconds
from labctl.pacemaker.cib.policy import Dependency, configuration_of
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.fencer import seconds
from labctl.pacemaker.protections import weakens
from labctl.pacemaker.scheduler.decision import placements
from labctl.pacemaker.status import ClusterView, Resource

MAX_MONITOR_SECONDS: Final = 600
MIN_TIMEOUT_SECONDS: Final = 1
YEAR_SECONDS: Final = 365 * 86400
UNORDERED: Final = Text("{name} no longer has to start after {other}")
SEPARABLE: Final = Text("{name} no longer has to run with {other}")


def _running(view: ClusterView, cib: CibConfiguration) -> Iterator[tuple[str, Resource, ET.Element]]:
    """Yield the id, the status and the CIB element of each running instance, except fence devices."""
    elements = cib.resources()
    for resource in view.resources:
        name = primitive_of(resource.id)
        if resource.runs and not (resource.fences or resource.failed) and name in elements:
            yield name, resource, elements[name]


def of_primitives(view: ClusterView, cib: CibConfiguration) -> Iterator[Assessment]:
    """Assess the running resources: that they run, and are managed, monitored and protected by fencing.

    Guarantees such as "running" never have a problem here. They are lost by being absent from a later
    assessment.
    """
    in_maintenance = {node.name for node in view.nodes if node.maintenance}
    instances: Counter[str] = Counter()
    for name, resource, element in _running(view, cib):
        instances[name] += 1
        yield Guarantee("running", name), ""
        if instances[name] > 1:
            yield Guarantee("instances", name, str(instances[name])), ""
        if resource.is_promoted:
            yield Guarantee("promoted", name), ""
        if address := cib.parameters(element).get("ip"):
            yield Guarantee("address", name, address), ""
        if in_maintenance.isdisjoint(resource.nodes):  # otherwise it is the node's loss
            text = Text("the cluster no longer manages {name}", name=name)
            yield Guarantee("managed", name), "" if resource.managed else text
        monitors = list(_monitors(cib, element))
        yield Guarantee("monitored", name), _unmonitored(name, monitors)
        yield Guarantee("timeouts", name), _short_timeout(name, cib, element, monitors)
        requires = cib.meta(element).get("requires", "")
        text = Text(
            "with requires={value}, {name} may start elsewhere before its lost node is fenced",
            value=requires,
            name=name,
        )
        yield Guarantee("protected", name), text if weakens("requires", requires) else ""


def _monitors(cib: CibConfiguration, primitive: ET.Element) -> Iterator[CibOptions]:
    """Yield the options of each recurring monitor operation of a resource."""
    for options in cib.operations(primitive):
        if options.get("name") == "monitor" and milliseconds(options.get("interval", "0")):
            yield options


def _unmonitored(name: str, monitors: list[CibOptions]) -> str:
    """Return why the cluster would not notice or repair the resource's failure in time, or ""."""
    if not monitors:
        return Text(
            "{resource} has no monitor operation, so the cluster would not notice its failure", resource=name
        )
    intervals = [
        seconds(monitor.get("interval"))
        for monitor in monitors
        if monitor.get("on-fail") not in ("ignore", "block", "stop")
    ]
    if not intervals:
        return Text(
            "the cluster would not restart {resource} after a failure; see the `on-fail` option of "
            "its monitor operation",
            resource=name,
        )
    text = Text("a failure of {name} may go unnoticed for {seconds:.0f} s", name=name, seconds=min(intervals))
    return text if min(intervals) > MAX_MONITOR_SECONDS else ""


def _short_timeout(
    name: str, cib: CibConfiguration, primitive: ET.Element, monitors: list[CibOptions]
) -> str:
    """Return a problem if an operation has less than a second, as with a timeout given in ms; else ""."""
    operations = [(action, cib.operation(primitive, action, 0)) for action in ("start", "stop")]
    for action, options in (*operations, *product(["monitor"], monitors)):
        if 0 < seconds(options.get("timeout")) < MIN_TIMEOUT_SECONDS:
            return Text(
                "the {task} operation of {name} would time out after {timeout}",
                task=action,
                name=name,
                timeout=options["timeout"],
            )
    return ""


def of_placement(runner: CommandRunner, view: ClusterView, live: ET.Element) -> Iterator[Assessment]:
    """Assess whether each resource would still run with its node in standby, and a year from now.

    The scheduler is asked about a changed copy of the CIB for each case. Raises LabError.
    """
    cib = CibConfiguration(live)
    cases: dict[str, ET.Element] = {}  # by the node in standby; "" is the case of the later date
    questions: list[tuple[Guarantee, str, str]] = []
    for name, resource, element in _running(view, cib):
        if not resource.managed or resource.disabled or not resource.is_settled:
            continue
        if live.find(".//date_expression") is None:
            yield Guarantee("lasting", name), ""
        else:
            # set_effective_date() in Pacemaker's lib/pacemaker/pcmk_simulate.c
            cases[""] = copy.deepcopy(live)
            cases[""].set("execution-date", str(int(time.time()) + YEAR_SECONDS))
            text = Text("a rule will stop {name} at a later date", name=name)
            questions.append((Guarantee("lasting", name), "", text))
        if cib.lineage(element)[-1].tag not in CLONES:
            for node in cib.nodes().keys() & resource.nodes:
                cases[node] = _with_standby(live, node)
                text = Text("{name} has no other node left to move to", name=name)
                questions.append((Guarantee("movable", name), node, text))
    answers = dict(zip(cases, placements(runner, list(cases.values())), strict=True)) if cases else {}
    for guarantee, case, problem in questions:
        if placement := answers[case]:
            yield guarantee, "" if set(placement.nodes(guarantee.name)) - {case} else problem


def _with_standby(live: ET.Element, node: str) -> ET.Element:
    """Return a copy of the CIB in which this node is in standby."""
    cib = copy.deepcopy(live)
    standby = option_set(PARAMETERS, "labctl-standby", {"standby": "on"}, score="INFINITY")
    CibConfiguration(cib).nodes()[node].append(standby)
    # A transient attribute would take precedence.
    for block in cib.iterfind(f"status/node_state[@uname='{node}']/transient_attributes/*"):
        block[:] = [pair for pair in block if pair.get("name") != "standby"]
    return cib


def of_dependencies(cib: CibConfiguration) -> Iterator[Assessment]:
    """Assess which resources must start in order, run together, or run apart.

    That follows from mandatory constraints and from groups, also through other resources. The direction of a
    colocation is ignored.
    """
    policy, resources = configuration_of(cib, ()), cib.resources()
    members = {name: cib.members(element) for name, element in resources.items()}

    def linked(links: Iterable[Dependency]) -> set[tuple[str, str]]:
        """Return the pairs of primitives that these constraints connect."""
        return {
            pair
            for link in links
            for pair in product(members.get(link.resource, ()), members.get(link.other, ()))
        }

    def grouped(option: str = "") -> set[tuple[str, str]]:
        """Return the pairs (later, earlier) of each group's members, unless it has this meta option off."""
        return {
            pair
            for name, element in resources.items()
            if element.tag == "group" and is_true(cib.meta(element).get(option, "true"))
            for pair in combinations(reversed(members[name]), 2)
        }

    ordered = _transitive(linked(policy.orders) | grouped("ordered"))
    for name, other in ordered | grouped():
        text = UNORDERED.with_values(name=name, other=other)
        yield Guarantee("ordered", name, other), "" if (name, other) in ordered else text
    colocated = linked(link for link in policy.together if link.score >= INFINITY) | grouped("collocated")
    together = _transitive(colocated | {(other, name) for name, other in colocated})
    for name, other in map(sorted, together | grouped()):
        text = SEPARABLE.with_values(name=name, other=other)
        yield Guarantee("together", name, other), "" if (name, other) in together else text
    for pair in linked(link for link in policy.together if link.score <= -INFINITY):
        yield Guarantee("apart", *sorted(pair)), ""


def _transitive(pairs: set[tuple[str, str]]) -> set[tuple[str, str]]:
    """Return the transitive closure: with (a, b) and (b, c), it also has (a, c)."""
    closure = set(pairs)
    for middle in {name for name, _ in pairs}:
        before = [name for name, other in closure if other == middle]
        closure.update(product(before, [other for name, other in closure if name == middle]))
    return {(name, other) for name, other in closure if name != other}
