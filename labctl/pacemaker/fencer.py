"""Whether a node can be fenced, and how long that takes. For the scheduler, fencing always succeeds.

Pacemaker Explained, "When a Fence Device Can Be Used", "Fencing Timeouts" and "Fencing Topologies";
request_peer_fencing() in Pacemaker's daemons/fenced/fenced_remote.c.
"""

from __future__ import annotations

import math
import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace

from labctl.base.text import Joined, Text
from labctl.pacemaker.cib.elements import INFINITY, is_true, milliseconds
from labctl.pacemaker.cib.policy import FenceSetup, LocationScore, fence_targets
from labctl.pacemaker.fence_methods import INSUFFICIENT, KDUMP_SECONDS, WAIT, WATCHDOG, fence_method

TIMEOUT_FACTOR = 1.2


def seconds(text: str | None, default: float = 0.0) -> float:
    value = milliseconds(text or "")
    return default if value is None else value / 1000


@dataclass(frozen=True)
class FenceAttempt:
    """succeeds: None if that is unknown.  obstacle: why it may fail, as a clause.

    earliest, latest: when the device acts, in seconds after the request.  deadline: when it has ended.
    is_pretended: a test agent reports success, so the fencer tries nothing else.
    """

    succeeds: bool | None
    obstacle: str = ""
    earliest: float = 0.0
    latest: float = 0.0
    deadline: float = 0.0
    is_pretended: bool = False

    def after(self, first: FenceAttempt) -> FenceAttempt:
        return replace(
            self,
            earliest=first.earliest + self.earliest,
            latest=first.latest + self.latest,
            deadline=first.deadline + self.deadline,
        )


@dataclass(frozen=True)
class DeviceState:
    """agent: its type.  locations: its own and those of its group or clone."""

    agent: str
    disabled: bool = False
    locations: Sequence[LocationScore] = ()


class FencerModel:
    """agents: the type of each device.  targets: the nodes that it fences, in lowercase."""

    def __init__(
        self,
        setup: FenceSetup,
        states: Mapping[str, DeviceState],
        nodes: Mapping[str, str],
        properties: Mapping[str, str],
    ) -> None:
        """states: by device.  nodes: each with its name in messages."""
        self.setup, self._states, self._nodes, self._properties = setup, states, nodes, properties
        self.devices = {device.id: device for device in setup.devices}
        self.agents = {name: states[name].agent for name in self.devices}
        self._methods = {
            name: fence_method(self.agents[name], device.options) for name, device in self.devices.items()
        }
        self.targets = {
            name: set(map(str.lower, fence_targets(device.options, list(nodes))))
            for name, device in self.devices.items()
        }
        timeout = properties.get("stonith-watchdog-timeout", "")
        # A negative value stands for twice SBD's own timeout, which is not in the CIB.
        self.watchdog_seconds = math.inf if timeout.startswith("-") else seconds(timeout)

    @property
    def is_diskless(self) -> bool:
        """Whether SBD resets a node that loses quorum, and the others rely on that."""
        return self.setup.watchdog and not self.sbd_devices

    @property
    def sbd_devices(self) -> list[str]:
        return [name for name, method in self._methods.items() if method == "sbd"]

    def is_disabled(self, device: str) -> bool:
        return device in self._states and self._states[device].disabled

    def is_sufficient(self, device: str) -> bool:
        """Whether its agent can fence a node that does not respond, without another device."""
        return self._methods[device] not in INSUFFICIENT

    def levels(self, target: str) -> tuple[tuple[str, ...], ...]:
        return self.setup.topology.get(self.setup.target_of(target) or "", ())

    def candidates(self, target: str) -> list[str]:
        """The devices that the fencer considers. If the node has levels, it ignores all others."""
        return [name for level in self.levels(target) for name in level] or self._covering(target)

    def enabled_for(self, target: str) -> list[str]:
        return [name for name in self._covering(target) if not self.is_disabled(name)]

    def unused(self) -> list[str]:
        """The enabled devices that the levels of all their targets leave out."""
        used = {name for node in self._nodes for name in self.candidates(node)}
        return sorted({name for node in self._nodes for name in self.enabled_for(node)} - used)

    def _covering(self, target: str) -> list[str]:
        return [name for name in self.devices if target.lower() in self.targets[name]]

    def attempt(self, target: str, members: Collection[str], broken: Collection[str] = ()) -> FenceAttempt:
        """members: the nodes of the partition that fences.  broken: devices that fail."""
        levels, covering = self.levels(target), self._covering(target)
        has_fallback = not levels and self.setup.watchdog and WATCHDOG not in self.devices
        if has_fallback and all(self._may_use(name, node) is False for name in covering for node in members):
            return self._device(WATCHDOG, target, members, broken)
        attempts = [self._level(level, target, members, broken) for level in levels or zip(covering)]
        if has_fallback:
            unknown = Text("the watchdog may not replace a fence device that has failed")
            attempts.append(FenceAttempt(None, unknown))
        if not levels and (pretended := [attempt for attempt in attempts if attempt.is_pretended]):
            attempts = pretended  # without levels, the fencer may try that device first
        if not levels and (working := [attempt for attempt in attempts if attempt.succeeds]):
            return _in_any_order(working, [attempt for attempt in attempts if not attempt.succeeds])
        return _first_success(attempts, self._nodes.get(target, target))

    def timeout(self, device: str, action: str = "") -> float:
        """The seconds that the agent may run; by default for the cluster's stonith-action."""
        options, properties = self.devices[device].options, self._properties
        action = action or properties.get("stonith-action", "reboot").removeprefix("power")
        return seconds(
            options.get(f"pcmk_{action}_timeout"), seconds(properties.get("stonith-timeout"), 60.0)
        )

    def delay_within_timeout(self, device: str) -> float:
        """The longest delay for which Pacemaker before 2.1.6 does not extend a device's timeout.

        It adds only pcmk_delay_max (get_device_timeout() in fenced_remote.c).
        """
        options = self.devices[device].options
        longest = max((_delay(options, target)[1] for target in self.targets[device]), default=0.0)
        priority_delay = seconds(self._properties.get("priority-fencing-delay"))
        return longest - seconds(options.get("pcmk_delay_max")) + priority_delay

    def _level(
        self, devices: Sequence[str], target: str, members: Collection[str], broken: Collection[str]
    ) -> FenceAttempt:
        """All devices of a level must succeed."""
        total = FenceAttempt(True)
        for name in devices:
            attempt = self._device(name, target, members, broken)
            if attempt.succeeds is False:
                return attempt.after(total)
            total = total.after(attempt) if attempt.succeeds else attempt.after(total)
        methods = {self._methods.get(name) for name in devices}
        if "test" in methods and methods <= {"test", "none"}:
            tester = next(name for name in devices if self._methods[name] == "test")
            text = Text("{device} has a test agent, which reports success and fences nothing", device=tester)
            return replace(total, succeeds=None, obstacle=text, is_pretended=True)
        if methods <= {"none"}:
            return replace(total, succeeds=None, obstacle=Text("a heuristics agent alone fences nothing"))
        return total

    def _device(
        self, name: str, target: str, members: Collection[str], broken: Collection[str]
    ) -> FenceAttempt:
        values = {"device": name, "host": self._nodes.get(target, target)}
        if name in self.devices and target.lower() not in self.targets[name]:
            return FenceAttempt(
                False, Text("fence device {device} is not configured to fence {host}", **values)
            )
        if name == WATCHDOG and self.setup.watchdog and name not in broken:
            wait = self.watchdog_seconds
            return FenceAttempt(True, "", 0.0 if math.isinf(wait) else wait, wait, wait)
        if name not in self.devices:
            text = Text("the fencing topology refers to {device}, which does not exist", device=name)
            return FenceAttempt(False, text)
        if self.is_disabled(name):
            return FenceAttempt(False, Text("fence device {device} is disabled", device=name))
        others = {self._may_use(name, node) for node in members if node != target}
        by_itself = target in members and self._may_use(name, target) is not False
        if others <= {False} and not by_itself:
            return FenceAttempt(False, Text("no remaining node may use fence device {device}", device=name))
        options = self.devices[name].options
        earliest, latest = _delay(options, target)
        # In a level of several devices, a reboot becomes "off" and "on".
        deadline = latest + TIMEOUT_FACTOR * max(self.timeout(name), self.timeout(name, "off"))
        if name in broken:
            return FenceAttempt(
                False, Text("fence device {device} fails", device=name), 0, deadline, deadline
            )
        method = self._methods[name]
        if method == "manual":
            text = Text("fence device {device} waits for an operator", device=name)
            return FenceAttempt(False, text, earliest + self.timeout(name), deadline, deadline)
        if method == "in-band":
            text = Text("fence device {device} works only while its target responds", device=name)
            return FenceAttempt(None, text, earliest, latest, deadline)
        if method == "kdump":
            wait = min(seconds(options.get("timeout", options.get(WAIT)), KDUMP_SECONDS), self.timeout(name))
            text = Text("fence device {device} succeeds only after a kernel crash", device=name)
            return FenceAttempt(False, text, earliest + wait, latest + wait, 2 * deadline)
        if True in others:
            return FenceAttempt(True, "", earliest, latest, deadline)
        text = (
            Text("a rule decides whether a node may use fence device {device}", device=name)
            if None in others
            else Text("only {host} itself may use fence device {device}", **values)
        )
        return FenceAttempt(None, text, earliest, latest, deadline)

    def _may_use(self, device: str, node: str) -> bool | None:
        """Only location constraints count, not whether or where the device is started."""
        locations = [location for location in self._states[device].locations if location.node == node]
        is_opt_in = not is_true(self._properties.get("symmetric-cluster", "true"))
        certain = [location.score for location in locations if not location.conditional]
        verdicts = {
            not self.is_disabled(device)
            and (bool(scores) or not is_opt_in)
            and -INFINITY not in scores
            and sum(scores) >= 0
            for scores in (certain, [location.score for location in locations])
        }
        return verdicts.pop() if len(verdicts) == 1 else None


def _delay(options: Mapping[str, str], target: str) -> tuple[float, float]:
    """schedule_stonith_command() in fenced_commands.c, and the agents' common parameter `delay`."""
    base = options.get("pcmk_delay_base", "")
    if ":" in base:
        base = dict(re.findall(r"([^\s;:]+):([^\s;]+)", base.lower())).get(target.lower(), "")
    most, agent_delay = seconds(options.get("pcmk_delay_max")) or seconds(base), seconds(options.get("delay"))
    return min(seconds(base), most) + agent_delay, most + agent_delay


def _in_any_order(working: Sequence[FenceAttempt], failing: Sequence[FenceAttempt]) -> FenceAttempt:
    """Without a topology, the fencer may try the failing devices first."""
    return FenceAttempt(
        succeeds=True,
        earliest=min(attempt.earliest for attempt in working),
        latest=max(attempt.latest for attempt in working) + sum(attempt.latest for attempt in failing),
        deadline=max(attempt.deadline for attempt in working) + sum(attempt.deadline for attempt in failing),
    )


def _first_success(levels: Sequence[FenceAttempt], node: str) -> FenceAttempt:
    total = FenceAttempt(False)
    for level in levels:
        total = level.after(total)
        if level.succeeds:
            return total
        if level.is_pretended:
            return replace(
                total, obstacle=Text("{node} is never fenced ({reason})", node=node, reason=level.obstacle)
            )
    obstacles = Joined("; ", dict.fromkeys(level.obstacle for level in levels))
    if any(level.succeeds is None for level in levels):
        text = Text("the fencing of {node} may fail ({reason})", node=node, reason=obstacles)
        return replace(total, succeeds=None, obstacle=text)
    text = Text("no device can fence {node}", node=node)
    return replace(total, obstacle=Joined("", [text, " (", obstacles, ")"]) if levels else text)
