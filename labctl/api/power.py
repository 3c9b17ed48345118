"""Switching a node's power through the same supply that its BMC uses."""

from __future__ import annotations

import time
from collections.abc import Collection
from typing import Literal, get_args

from labctl.api.common.exam_rules import refuse_after_submission
from labctl.api.common.handle import LabHandle, operation
from labctl.api.common.result import Result
from labctl.base.errors import ActionFailed, LabError, unknown
from labctl.base.text import Text
from labctl.bubble.switch import switch
from labctl.nodes import fault_history
from labctl.nodes.engine.base import State
from labctl.pacemaker.log_events import LogEvent

PowerAction = Literal["off", "on", "cycle"]


class PowerResult(Result):
    """The power state of a node after it was switched."""

    lab: str
    node: str
    power: Literal["on", "off"]


@operation
def power(lab: LabHandle, action: PowerAction, node: str) -> PowerResult:
    """Switch a node "off" or "on", or "cycle" it, as its BMC would. Raises UsageError, ActionFailed."""

    if action not in get_args(PowerAction):
        raise unknown(Text("power action"), action, get_args(PowerAction), code="power.unknown_action")
    lab.require_running()
    refuse_after_submission(lab)
    name = lab.description().node(node).name
    previous_state = states(lab, [name]).get(name)
    if action in ("on", "cycle"):
        _require_no_fault_against_boot(lab, name)
        if previous_state is State.MISSING:
            raise ActionFailed(
                Text("The container or VM of {node} does not exist.", node=name),
                fix=f"labctl up{lab.flag}",
                code="node.missing",
            )
    if action in ("off", "cycle") and previous_state is State.ON:
        # The node's own journal cannot record the loss of power, so the lab's history does.
        fault_history.append(lab.paths, LogEvent(time.time(), "power-off", name, name))
    switch(lab.paths, action, name)
    if action == "on" and previous_state is State.FROZEN:  # it never lost power, so it is still frozen
        report_stopped_nodes(lab, [name])
    return PowerResult(lab=lab.name, node=name, power="off" if action == "off" else "on")


def _require_no_fault_against_boot(lab: LabHandle, node: str) -> None:
    """Raise ActionFailed if an active fault keeps this node powered off."""
    from labctl.bubble.faults.record import active
    from labctl.bubble.faults.registry import KINDS

    for injected in active(lab.paths):
        kind = KINDS.get(injected.fault.kind)
        if kind and kind.prevents_boot and node in injected.fault.nodes:
            raise ActionFailed(
                Text("{node} cannot boot while fault {fault} is active.", node=node, fault=injected.id),
                fix=f"labctl fault heal {injected.id}{lab.flag}",
                code="power.held_by_fault",
            )


def states(lab: LabHandle, names: Collection[str]) -> dict[str, State]:
    """The power state of each node; empty if the engine does not answer."""
    try:
        with lab.engine() as engine:
            machines = engine.observe_power(names)
    except LabError:  # the caller has a more specific error to report
        return {}
    return {name: machines[name].state if name in machines else State.MISSING for name in names}


def report_stopped_nodes(lab: LabHandle, names: Collection[str]) -> None:
    """Tell the user which of these nodes are not running, and how to start them.

    The errors of podman and ssh do not say that.
    """
    up = f"labctl up{lab.flag}"
    for name, state in states(lab, names).items():
        if state is State.OFF:
            lab.context.note(Text("{node} is powered off. To start it: {up}", node=name, up=up))
        elif state is not State.ON:
            word = Text("frozen") if state is State.FROZEN else Text("missing")
            lab.context.note(Text("{node} is {state}. To recover it: {up}", node=name, state=word, up=up))
