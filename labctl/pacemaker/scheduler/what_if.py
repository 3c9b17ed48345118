"""Changes a copy of a CIB, so that a simulation shows what the scheduler would do."""

from __future__ import annotations

import copy
import re
from collections.abc import Collection
from xml.etree import ElementTree as ET

from labctl.pacemaker.cib.building import option_set
from labctl.pacemaker.cib.configuration import META, CibConfiguration
from labctl.pacemaker.cib.elements import ONLINE
from labctl.pacemaker.cib.schema import CommandRunner
from labctl.pacemaker.cib.status import NOT_RUNNING, node_records
from labctl.pacemaker.scheduler.simulation import simulate

FAILURES = re.compile("fail-count-|last-failure-")
GONE = frozenset({"stop", "migrate_to"})


def can_run(runner: CommandRunner, cib: ET.Element, resource: str, there: str) -> bool:
    """Whether the resource would run on a node if it were banned from all others. Raises LabError.

    A node that is down counts as online, so that the answer depends on the configuration.
    """
    alone = copy.deepcopy(cib)
    if record := node_records(alone).get(there.lower()):
        record.element.attrib.update(ONLINE)  # as `crm_simulate --node-up` does
    move(alone, resource, there)
    return simulate(runner, alone).where.get(resource, frozenset()) == {there}


def forget(cib: ET.Element, names: re.Pattern[str]) -> None:
    """Remove all matching options and attributes, also from the status section."""
    ids = {pair.get("id", "") for pair in cib.iter("nvpair") if names.match(pair.get("name", ""))}
    for parent in cib.iter():
        for pair in parent.findall("nvpair"):
            if names.match(pair.get("name", "")) or pair.get("id-ref") in ids:
                parent.remove(pair)


def remove_constraints(cib: ET.Element, ids: Collection[str]) -> None:
    """Change the CIB as `pcs constraint delete` would."""
    for section in cib.iter("constraints"):
        for constraint in list(section):
            if constraint.get("id") in ids:
                section.remove(constraint)


def stop(cib: ET.Element, resource: str) -> None:
    """As `pcs resource disable` would. The last set with the highest score takes precedence."""
    if (element := CibConfiguration(cib).resources().get(resource)) is not None:
        element.append(
            option_set(META, f"labctl-stop-{resource}", {"target-role": "Stopped"}, score="INFINITY")
        )


def forget_history(cib: ET.Element, resource: str) -> None:
    """Remove the resource's operation history."""
    _remove_history(cib, f"lrm_resource[@id='{resource}']")


def forget_failures(cib: ET.Element, resource: str) -> None:
    """As `pcs resource cleanup` would: drop the resource's fail counts, and its history where it failed."""
    forget(cib, re.compile(f"({FAILURES.pattern}){re.escape(resource)}#"))
    _remove_history(cib, f"lrm_resource/lrm_rsc_op[@id='{resource}_last_failure_0']/..")


def _remove_history(cib: ET.Element, path: str) -> None:
    for histories in cib.iter("lrm_resources"):
        for history in histories.findall(path):
            histories.remove(history)


def ban(cib: ET.Element, resource: str, *nodes: str) -> None:
    """As `pcs resource ban` would."""
    configuration = CibConfiguration(cib)
    for node in nodes:
        attributes = {"rsc": resource, "node": node, "score": "-INFINITY"}
        configuration.add(configuration.section("constraints"), "rsc_location", "labctl-ban", **attributes)


def move(cib: ET.Element, resource: str, node: str) -> None:
    """Ban the resource from all other nodes."""
    ban(cib, resource, *(other for other in CibConfiguration(cib).nodes() if other != node))


def monitor_failure_options(cib: ET.Element, resource: str) -> list[str]:
    """The crm_simulate option that fails the resource's recurring monitor where it runs; [] without one.

    Nodes that the resource has left still have the monitor in their history, and are skipped.
    """
    for node in node_records(cib).values():
        operations = [op for history in node.resources if history.id == resource for op in history.operations]
        has_left = any(op.id == f"{resource}_last_0" and op.name in GONE for op in operations)
        if not has_left and (monitor := next((op for op in operations if op.task == "monitor"), None)):
            return ["--op-inject", f"{resource}_monitor_{monitor.interval}@{node.name}={NOT_RUNNING}"]
    return []
