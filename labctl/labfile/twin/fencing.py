"""Connects a CIB's fence devices to the lab's BMCs.

Each device keeps its id, targets, delays, constraints and topology levels. The scheduler counts devices when
it balances resources, so one device more or less would move other resources. Its parameters `stands_for` and
`wait` make guest/scripts/fence_labctl.sh take as long, and fail, as the original agent does.
"""

from __future__ import annotations

import math
import re
from collections.abc import Mapping, Sequence
from xml.etree import ElementTree as ET

from labctl.base.password_forms import is_secret_name
from labctl.base.text import Text
from labctl.labfile.twin.report import TwinReport
from labctl.pacemaker.cib.configuration import PARAMETERS, CibConfiguration
from labctl.pacemaker.cib.elements import FENCE_AGENT, is_true, milliseconds
from labctl.pacemaker.cib.policy import FenceSetup, fence_targets, is_fencing_on, parse_cib
from labctl.pacemaker.fence_methods import (
    KDUMP_SECONDS,
    METHOD,
    SBD_MSGWAIT_SECONDS,
    WAIT,
    WATCHDOG,
    fence_method,
)

ADDED_DEVICE = "fence-lab"
SWITCH_SECONDS = 60  # the time allowed for the BMC, in addition to the watchdog timeout
# The parameters of pacemaker-fenced(7) that are independent of the agent, and the agents' common `delay`.
KEPT = re.compile(r"delay|pcmk_(delay_(base|max)|action_limit|\w+_(timeout|retries))")


def connect(
    configuration: CibConfiguration, nodes: Sequence[str], report: TwinReport, *, watchdog: float | None
) -> None:
    """Rewrite a production CIB's fence devices for the lab's emulated BMCs; add one in place of a watchdog.

    Call it before the agents are replaced, because the original agent decides how a device behaves.
    nodes: the names of all nodes that may need fencing.
    watchdog: the watchdog timeout in seconds, if the production cluster relies on one.
    """
    with_watchdog_level = _nodes_with_watchdog_level(configuration, nodes)
    devices = configuration.fence_devices()
    new_parameters = {}  # by device: its targets, and how to imitate its original agent
    watchdog_device_id = ""  # the device that takes the watchdog's place, if there is one
    covered_nodes: set[str] = set()
    for device in devices:
        agent, name = configuration.agent(device), device.get("id", "")
        old_parameters = configuration.declared(device, PARAMETERS)
        targets = fence_targets(old_parameters, nodes)
        covered_nodes.update(map(str.lower, targets))
        if name == WATCHDOG:  # Pacemaker reserves this id for the watchdog's agent, which is being replaced
            watchdog_device_id = configuration.rename(device, ADDED_DEVICE)
            report.add("fence-device", name, name, watchdog_device_id)
        behavior = _behavior_parameters(agent.type, old_parameters, watchdog or 0)
        new_parameters[device] = _target_parameters(device, targets) | behavior
        report.add("fence-device", name, str(agent), f"{FENCE_AGENT} ({' '.join(targets)})")
        dropped_parameters = old_parameters.keys() - new_parameters[device].keys()
        for key in sorted(dropped_parameters):
            report.add("password" if is_secret_name(key) else "parameter", f"{name}: {key}")
    configuration.replace_parameters(new_parameters)
    if not is_fencing_on(configuration.properties()):
        return
    uncovered = [node for node in nodes if node.lower() not in covered_nodes]
    # The watchdog fences the nodes that no device covers, and those with a fencing level that names it.
    watchdog_targets = [node for node in nodes if node in uncovered or node in with_watchdog_level]
    if watchdog is not None and watchdog_targets and not watchdog_device_id:
        watchdog_device_id = _add_device(configuration, watchdog_targets, watchdog, report)
    else:
        _warn_of_unfenced_nodes(uncovered, report, has_devices=bool(devices))
    if watchdog_device_id:
        _replace_watchdog_in_levels(configuration, watchdog_device_id)


def _warn_of_unfenced_nodes(uncovered: Sequence[str], report: TwinReport, *, has_devices: bool) -> None:
    """Warn if the CIB has no fence device at all, or else if there are nodes that no device covers."""
    if not has_devices:
        report.warn(
            "import.no_fence_device",
            Text("Fencing is enabled, but the CIB has no fence device, so Pacemaker starts no resource."),
        )
    elif uncovered:
        report.warn(
            "import.unfenced_nodes",
            Text("No fence device can fence these nodes: {nodes}", nodes=", ".join(uncovered)),
        )


def _replace_watchdog_in_levels(configuration: CibConfiguration, device: str) -> None:
    for level in configuration.element.iter("fencing-level"):
        names = level.get("devices", "").split(",")
        level.set("devices", ",".join(device if name == WATCHDOG else name for name in names))


def _nodes_with_watchdog_level(configuration: CibConfiguration, nodes: Sequence[str]) -> list[str]:
    """The nodes that have the watchdog in a fencing level."""
    if configuration.element.find("fencing-topology/*") is None:
        return []
    setup = parse_cib(ET.tostring(configuration.element, encoding="unicode")) or FenceSetup(enabled=False)
    levels = {node: setup.topology.get(setup.target_of(node) or "", ()) for node in nodes}
    return [node for node in nodes if any(WATCHDOG in level for level in levels[node])]


def _target_parameters(device: ET.Element, targets: Sequence[str]) -> dict[str, str]:
    """Return the parameters that give a device its targets and its own id.

    The agent needs the id to find its injected faults, and the fencer does not pass it.
    """
    return {"pcmk_host_list": " ".join(targets), "device": device.get("id", "")}


def _behavior_parameters(agent: str, old: Mapping[str, str], watchdog: float) -> dict[str, str]:
    """Return the parameters that make the lab's fence agent take as long, and fail, as the original does.

    The parameter METHOD names the kind of fencing to imitate (power, if it is omitted), and WAIT the seconds
    that pass before the agent reports its result.
    agent, old: the device's original agent type and parameters.
    watchdog: the watchdog timeout in seconds; 0 if there is none.
    """
    new = {key: value for key, value in old.items() if _is_kept(key, value)}
    if old.get("action") == "off":  # an old spelling, which the fencer still maps (fenced_commands.c)
        new.setdefault("pcmk_reboot_action", "off")
    if agent == FENCE_AGENT.type:  # already the lab's agent: the CIB comes from an earlier import
        return new | {key: old[key] for key in (METHOD, WAIT) if key in old}
    method = fence_method(agent, old)
    if method == "watchdog" and not watchdog:  # without a timeout, the other nodes wait forever
        method = "manual"
    if method not in ("power", "test"):  # a test agent, such as fence_dummy, becomes real power fencing
        new[METHOD] = method
    if method == "kdump":
        timeout_ms = milliseconds(old.get("timeout", ""))
        new[WAIT] = str(math.ceil(timeout_ms / 1000 if timeout_ms else KDUMP_SECONDS))
    elif method == "sbd":
        new[WAIT] = str(math.ceil(SBD_MSGWAIT_SECONDS))
    elif method == "watchdog":
        limit = str(math.ceil(watchdog) + SWITCH_SECONDS)  # the wait, plus time for the BMC to switch
        new |= {WAIT: str(math.ceil(watchdog)), "pcmk_reboot_timeout": limit, "pcmk_off_timeout": limit}
    return new


def _is_kept(name: str, value: str) -> bool:
    """Whether a production fence device's parameter still applies once it uses the lab's fence agent."""
    if name in ("pcmk_reboot_action", "pcmk_off_action"):
        return value in ("off", "reboot")
    if name == "power_wait":
        return re.fullmatch("[1-9][0-9]{0,5}", value) is not None
    return KEPT.fullmatch(name) is not None  # delays, timeouts, retries and the action limit


def _add_device(
    configuration: CibConfiguration, targets: Sequence[str], watchdog: float, report: TwinReport
) -> str:
    """Add a BMC fence device in place of the watchdog, which containers lack. Returns the device's id."""
    properties = configuration.properties()
    device = configuration.add(configuration.section("resources"), "primitive", ADDED_DEVICE)
    name = device.get("id", "")
    FENCE_AGENT.assign(device)
    configuration.replace_parameters(
        {device: _target_parameters(device, targets) | _behavior_parameters(WATCHDOG, {}, watchdog)}
    )
    # With a low priority, the scheduler places the device last, so it displaces no other resource. But with
    # priority-fencing-delay, resource priorities also decide which node is fenced first.
    if "priority-fencing-delay" not in properties:
        configuration.add_set(device, "meta_attributes", f"{name}-meta", {"priority": "-1"})
    is_opt_in_cluster = not is_true(properties.get("symmetric-cluster", "true"))
    if is_opt_in_cluster:  # allow the device on every node
        constraints = configuration.section("constraints")
        location = configuration.add(constraints, "rsc_location", f"{name}-anywhere", rsc=name)
        rule = configuration.add(location, "rule", f"{name}-rule", score="0")
        configuration.add(rule, "expression", f"{name}-expression", attribute="#uname", operation="defined")
    report.add("fence-device", name, "watchdog", f"{FENCE_AGENT} ({' '.join(targets)})")
    return name
