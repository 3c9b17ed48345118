"""Connects a CIB's fence devices to the lab's BMCs.

Each device keeps its id, targets, delays, constraints and topology levels. The scheduler counts devices when
it balances resources, so one device more or less would move other resources.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from labctl.base.text import Text
from labctl.labfile.twin.passwords import SECRET_NAME
from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import FENCE_AGENT, is_true
from labctl.pacemaker.cib.policy import fence_targets, is_fencing_on

ADDED_DEVICE = "fence-lab"
# The parameters of pacemaker-fenced(7) that are independent of the agent, and the agents' common `delay`.
KEPT = re.compile(r"delay|pcmk_(delay_(base|max)|action_limit|\w+_(timeout|retries))")


def connect(
    configuration: CibConfiguration, nodes: Sequence[str], report: TwinReport, *, watchdog: bool
) -> None:
    """Call it before the agents are replaced. watchdog: production relies on self-fencing through SBD."""
    parameters = {}
    covered: set[str] = set()
    for device in configuration.primitives():
        agent, name = configuration.agent(device), device.get("id", "")
        if agent.standard != "stonith":
            continue
        old = configuration.declared(device, "instance_attributes")
        targets = fence_targets(old, nodes)
        covered.update(map(str.lower, targets))
        new = {key: value for key, value in old.items() if _is_kept(key, value)}
        parameters[device] = {"pcmk_host_list": " ".join(targets), **new}
        report.add("fence-device", name, str(agent), f"{FENCE_AGENT} ({' '.join(targets)})")
        for key in sorted(old.keys() - parameters[device].keys()):
            report.add("password" if SECRET_NAME.search(key) else "parameter", f"{name}: {key}")
    configuration.replace_parameters(parameters)
    if not is_fencing_on(configuration.properties()):
        return
    uncovered = [node for node in nodes if node.lower() not in covered]
    if uncovered and watchdog:
        _add_device(configuration, uncovered, report)
    elif not parameters:
        report.warn(
            "import.no_fence_device",
            Text("Fencing is enabled, but the CIB has no fence device, so Pacemaker starts no resource."),
        )
    elif uncovered:
        report.warn(
            "import.unfenced_nodes",
            Text("No fence device can fence these nodes: {nodes}", nodes=", ".join(uncovered)),
        )


def _is_kept(name: str, value: str) -> bool:
    if name in ("pcmk_reboot_action", "pcmk_off_action"):
        return value in ("off", "reboot")
    return KEPT.fullmatch(name) is not None


def _add_device(configuration: CibConfiguration, targets: Sequence[str], report: TwinReport) -> None:
    """A container has no watchdog, so a BMC takes its place."""
    properties = configuration.properties()
    device = configuration.add(configuration.section("resources"), "primitive", ADDED_DEVICE)
    name = device.get("id", "")
    FENCE_AGENT.assign(device)
    configuration.replace_parameters({device: {"pcmk_host_list": " ".join(targets)}})
    if "priority-fencing-delay" not in properties:  # placed last, it displaces no other resource
        configuration.add_set(device, "meta_attributes", f"{name}-meta", {"priority": "-1"})
    if not is_true(properties.get("symmetric-cluster", "true")):
        constraints = configuration.section("constraints")
        location = configuration.add(constraints, "rsc_location", f"{name}-anywhere", rsc=name)
        rule = configuration.add(location, "rule", f"{name}-rule", score="0")
        configuration.add(rule, "expression", f"{name}-expression", attribute="#uname", operation="defined")
    report.add("fence-device", name, "watchdog", f"{FENCE_AGENT} ({' '.join(targets)})")
