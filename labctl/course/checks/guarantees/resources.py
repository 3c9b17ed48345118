"""The guarantees of the running primitives other than fence devices."""

from __future__ import annotations

import copy
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import combinations, product
from typing import Final, NamedTuple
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


def _running_instances(
    view: ClusterView, cib: CibConfiguration
) -> Iterator[tuple[str, Resource, ET.Element]]:
    """Yield the id, the status and the CIB element of each running instance, except fence devices."""
    elements = cib.resources()
    for resource in view.resources:
        name = primitive_of(resource.id)
        if resource.runs and not (resource.fences or resource.failed) and name in elements:
            yield name, resource, elements[name]


def of_primitives(view: ClusterView, cib: CibConfiguration) -> Iterator[Assessment]:
    """Assess the running resources: that they run, and are managed, monitored and protected by fencing.

    Yields each guarantee with its problem, which is "" if the guarantee holds. One such as "running" is
    yielded only while it holds; the caller notices its loss by comparing two assessments.
    """
    in_maintenance = {node.name for node in view.nodes if node.maintenance}
    instance_count: Counter[str] = Counter()
    for name, resource, element in _running_instances(view, cib):
        instance_count[name] += 1
        yield Guarantee("running", name), ""
        if instance_count[name] > 1:
            yield Guarantee("instances", name, str(instance_count[name])), ""
        if resource.is_promoted:
            yield Guarantee("promoted", name), ""
        if address := cib.parameters(element).get("ip"):
            yield Guarantee("address", name, address), ""
        # A node in maintenance leaves its resources unmanaged, but that is reported for the node.
        if in_maintenance.isdisjoint(resource.nodes):
            text = Text("the cluster no longer manages {name}", name=name)
            yield Guarantee("managed", name), "" if resource.managed else text
        monitors = list(_monitors(cib, element))
        yield Guarantee("monitored", name), _monitoring_problem(name, monitors)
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


def _monitoring_problem(name: str, monitors: list[CibOptions]) -> str:
    """Return why the cluster would not notice or repair the resource's failure in time, or ""."""
    if not monitors:
        return Text(
            "{resource} has no monitor operation, so the cluster would not notice its failure", resource=name
        )
    recovering_intervals = [
        seconds(monitor.get("interval"))
        for monitor in monitors
        if monitor.get("on-fail") not in ("ignore", "block", "stop")
    ]
    if not recovering_intervals:
        return Text(
            "the cluster would not restart {resource} after a failure; see the `on-fail` option of "
            "its monitor operation",
            resource=name,
        )
    shortest = min(recovering_intervals)
    if shortest > MAX_MONITOR_SECONDS:
        return Text("a failure of {name} may go unnoticed for {seconds:.0f} s", name=name, seconds=shortest)
    return ""


def _short_timeout(
    name: str, cib: CibConfiguration, primitive: ET.Element, monitors: list[CibOptions]
) -> str:
    """Return a problem if a start, stop or monitor of a resource times out in under a second; else "".

    That happens if the timeout was given in milliseconds by mistake.
    """
    operations = [(action, cib.operation(primitive, action, interval=0)) for action in ("start", "stop")]
    operations += [("monitor", options) for options in monitors]
    for action, options in operations:
        if 0 < seconds(options.get("timeout")) < MIN_TIMEOUT_SECONDS:
            return Text(
                "the {task} operation of {name} would time out after {timeout}",
                task=action,
                name=name,
                timeout=options["timeout"],
            )
    return ""


class _PlacementQuestion(NamedTuple):
    """A guarantee that holds if the scheduler still places its resource in a scenario."""

    guarantee: Guarantee
    problem: str  # reported if the resource would run nowhere
    standby_node: str | None  # None for the scenario "a year from now"


def of_placement(runner: CommandRunner, view: ClusterView, live: ET.Element) -> Iterator[Assessment]:
    """Assess whether each resource would still run with its node in standby, and a year from now.

    Yields each such guarantee (a property that the student must not break) with its problem, which is "" if
    the guarantee holds. Pacemaker's scheduler decides that, on changed copies of the CIB. Raises LabError.
    """
    cib = CibConfiguration(live)
    cib_by_scenario: dict[str | None, ET.Element] = {}  # by the node in standby; None is "a year from now"
    questions: list[_PlacementQuestion] = []
    for name, resource, element in _running_instances(view, cib):
        if not resource.managed or resource.disabled or not resource.is_settled:
            continue
        if live.find(".//date_expression") is None:  # no rule depends on the date
            yield Guarantee("lasting", name), ""
        else:
            cib_by_scenario[None] = _a_year_later(live)
            text = Text("a rule will stop {name} at a later date", name=name)
            questions.append(_PlacementQuestion(Guarantee("lasting", name), text, standby_node=None))
        outermost = cib.lineage(element)[-1]
        if outermost.tag not in CLONES:  # a clone's instance is not expected to move
            for node in cib.nodes().keys() & resource.nodes:
                cib_by_scenario[node] = _with_standby(live, node)
                text = Text("{name} has no other node left to move to", name=name)
                questions.append(_PlacementQuestion(Guarantee("movable", name), text, standby_node=node))
    if not cib_by_scenario:
        return
    results = placements(runner, list(cib_by_scenario.values()))
    placement_by_scenario = dict(zip(cib_by_scenario, results, strict=True))
    for guarantee, problem, standby_node in questions:
        if placement := placement_by_scenario[standby_node]:  # None if the scheduler has failed
            still_runs = any(node != standby_node for node in placement.nodes(guarantee.name))
            yield guarantee, "" if still_runs else problem


def _a_year_later(live: ET.Element) -> ET.Element:
    """Return a copy of the CIB that the scheduler evaluates as of a year from now."""
    cib = copy.deepcopy(live)
    # set_effective_date() in Pacemaker's lib/pacemaker/pcmk_simulate.c
    cib.set("execution-date", str(int(time.time()) + YEAR_SECONDS))
    return cib


def _with_standby(live: ET.Element, node: str) -> ET.Element:
    """Return a copy of the CIB in which this node is in standby."""
    cib = copy.deepcopy(live)
    standby = option_set(PARAMETERS, "labctl-standby", {"standby": "on"}, score="INFINITY")
    CibConfiguration(cib).nodes()[node].append(standby)
    # Remove any transient `standby` attribute, which would override the permanent one that was just added.
    for attribute_set in cib.iterfind(f"status/node_state[@uname='{node}']/transient_attributes/*"):
        attribute_set[:] = [pair for pair in attribute_set if pair.get("name") != "standby"]
    return cib


def of_dependencies(cib: CibConfiguration) -> Iterator[Assessment]:
    """Assess which resources must start in order, run together, or run apart.

    That follows from mandatory constraints and from groups, also through other resources. The direction of a
    colocation is ignored. Yields each guarantee with its problem, which is "" if the guarantee holds. Only
    members of a group have a problem here: the group's option `ordered` or `collocated` is off.
    """
    policy = configuration_of(cib, locations=())  # only its orders and colocations are needed
    resources = cib.resources()
    members = {name: cib.members(element) for name, element in resources.items()}

    def linked(links: Iterable[Dependency]) -> set[tuple[str, str]]:
        """Return the pairs of primitives that these constraints connect."""
        return {
            pair
            for link in links
            for pair in product(members.get(link.resource, ()), members.get(link.other, ()))
        }

    def grouped(unless_off: str = "") -> set[tuple[str, str]]:
        """Return the pairs (later, earlier) of each group's members.

        unless_off: skip the groups that have this meta option off. By default, no group is skipped.
        """
        return {
            pair
            for name, element in resources.items()
            if element.tag == "group" and is_true(cib.meta(element).get(unless_off, "true"))
            for pair in combinations(reversed(members[name]), 2)
        }

    # The members of every group are assessed, so that a group whose option is off yields a problem.
    group_pairs = grouped()

    ordered = _transitive_closure(linked(policy.orders) | grouped(unless_off="ordered"))
    for name, other in ordered | group_pairs:
        text = UNORDERED.with_values(name=name, other=other)
        yield Guarantee("ordered", name, other), "" if (name, other) in ordered else text

    mandatory_colocations = [link for link in policy.together if link.score >= INFINITY]
    colocated = linked(mandatory_colocations) | grouped(unless_off="collocated")
    together = _transitive_closure(colocated | {(other, name) for name, other in colocated})
    for name, other in map(sorted, together | group_pairs):
        text = SEPARABLE.with_values(name=name, other=other)
        yield Guarantee("together", name, other), "" if (name, other) in together else text

    anti_colocations = [link for link in policy.together if link.score <= -INFINITY]
    for pair in linked(anti_colocations):
        yield Guarantee("apart", *sorted(pair)), ""


def _transitive_closure(pairs: set[tuple[str, str]]) -> set[tuple[str, str]]:
    """Return the transitive closure, which with (a, b) and (b, c) also has (a, c), but never has (a, a)."""
    closure = set(pairs)
    for middle in {first for first, _ in pairs}:
        predecessors = [first for first, second in closure if second == middle]
        successors = [second for first, second in closure if first == middle]
        closure.update(product(predecessors, successors))
    return {(first, second) for first, second in closure if first != second}
