"""Asking the lab's daemon for a fault, and for its end: what `labctl fault` and drills call."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import asdict, replace
from typing import TYPE_CHECKING, Any

from labctl import daemon_socket, files
from labctl.engine.base import State
from labctl.errors import ActionFailed, HostLacks, UsageError, unknown
from labctl.faults.kind import Kind, Place
from labctl.faults.kinds import kind_of
from labctl.faults.links import sides
from labctl.faults.record import Active, Fault, active
from labctl.paths import LabPaths, lab_flag
from labctl.text import Text

if TYPE_CHECKING:
    from labctl.description.model import NodeSpec

# At pace 1. Cutting a node's power waits until nothing of it can reach a disk.
ANSWER_SECONDS = 180.0
LOCK_SECONDS = 200.0
OPTIONS = {  # of `labctl fault inject`, for the fields of Fault
    "nodes": "NODE",
    "between": "--between",
    "one_way": "--one-way",
    "networks": "--network",
    "daemon": "--daemon",
    "disk": "--disk",
    "amount": "--amount",
}


def turn(paths: LabPaths, pace: float) -> AbstractContextManager[object]:
    """No other `labctl fault inject` changes the lab while the block runs. Raises TimedOut."""
    return files.locked(paths.conf, Text("the other `labctl fault`"), timeout=LOCK_SECONDS * pace)


def inject(place: Place, fault: Fault) -> Active:
    """Set a fault up; it has its effect when this returns. The caller must have the turn(), or be a drill.

    Raises UsageError, HostLacks or ActionFailed before anything is changed, ActionFailed when it could not
    be set up: then it is undone.
    """
    kind = kind_of(fault.kind)
    try:
        fault = _checked(place, kind, fault)
        plan = dict(kind.plan(place, fault))
    except UsageError as error:
        error.fix = error.fix or place.command(f"inject {kind.example}")
        raise
    _require_free(place, kind, fault)
    return _asked(place.paths, {"do": "inject", "fault": asdict(fault), "plan": plan}, place.engine.pace)[0]


def heal(paths: LabPaths, ids: Iterable[str] = (), *, pace: float = 1.0) -> tuple[Active, ...]:
    """End these faults, all when none is named; those that were there.

    pace: of the lab's engine: emulated nodes take minutes to start a daemon again.
    Raises UsageError for an unknown id, ActionFailed for a fault that cannot be undone at this moment: the
    lab's daemon tries that again.
    """
    there, wanted = active(paths), tuple(ids)
    known = [one.id for one in there]
    for name in wanted:
        if name not in known:
            raise unknown(Text("active fault"), name, known, fix=f"labctl fault list{lab_flag(paths.lab)}")
    if not there:
        return ()
    return _asked(paths, {"do": "heal", "ids": list(wanted or known)}, pace)


def _checked(place: Place, kind: Kind, fault: Fault) -> Fault:
    """The fault with its nodes' short names, if it is possible. Raises UsageError, HostLacks."""
    lab, command = place.lab, place.command(f"inject {kind.example}")
    given = {name for name, value in asdict(fault).items() if value and name not in {"kind", "seconds"}}
    for name in sorted(given - kind.takes):
        raise UsageError(
            Text("{kind} does not take {option}.", kind=kind.name, option=OPTIONS[name]), fix=command
        )
    if fault.nodes and fault.between:
        raise UsageError(
            Text("{option} cannot be combined with node names.", option=OPTIONS["between"]), fix=command
        )
    if fault.seconds is not None and not kind.lasts:
        raise UsageError(
            Text("{kind} ends immediately; it does not take --for.", kind=kind.name), fix=command
        )
    nodes = [lab.node(name) for name in fault.nodes]
    if not nodes and kind.takes >= {"nodes"} and not fault.between:
        raise UsageError(Text("{kind} needs the name of a node.", kind=kind.name), fix=command)
    if kind.needs_running:
        concerned = [*nodes, *(lab.node(name) for side in sides(place, fault) for name in side)]
        _require_on(place, kind, concerned)
        if lack := kind.lacks(place, concerned):
            what = Text("{kind} is not possible here: {reason}.", kind=kind.name, reason=lack.reason)
            raise HostLacks(what, fix=lack.fix)
    return replace(fault, nodes=tuple(dict.fromkeys(node.name for node in nodes)))


def _require_on(place: Place, kind: Kind, nodes: Sequence[NodeSpec]) -> None:
    machines = place.engine.observe()
    for node in nodes:
        state = machines[node.name].state if node.name in machines else State.MISSING
        if state is not State.ON:
            raise UsageError(
                Text("{kind} needs a node that is on; {node} is {state}.", kind=kind.name, node=node.name,
                     state=str(state)),
                fix=f"labctl up{lab_flag(place.paths.lab)}",
            )  # fmt: skip


def _require_free(place: Place, kind: Kind, fault: Fault) -> None:
    """Raises UsageError when the lab has a fault that leaves no room for this one."""
    for other in active(place.paths):
        if other.fault.kind == kind.name and kind.clashes(fault, other.fault):
            raise UsageError(
                Text("This fault is already active: {id}.", id=other.id),
                fix=place.command(f"heal {other.id}"),
            )


def _asked(paths: LabPaths, request: Mapping[str, Any], pace: float) -> tuple[Active, ...]:
    """The daemon's answer to a request. Raises ActionFailed."""
    told = daemon_socket.ask(
        paths,
        paths.fault_socket,
        json.dumps(request),
        read=json.loads,
        timeout=ANSWER_SECONDS * pace,
        silent=Text("The daemon of lab {lab} does not accept faults.", lab=paths.lab),
    )
    if told.get("lacks"):
        raise HostLacks(Text("This host cannot do that."), details=told["error"], fix="labctl doctor")
    if "error" in told:
        raise ActionFailed(
            Text("The fault could not be injected; it was undone.")
            if request["do"] == "inject"
            else Text("The fault cannot be healed yet; the lab keeps trying."),
            details=told["error"],
            fix=f"labctl fault list{lab_flag(paths.lab)}",
        )
    return tuple(Active.of(each) for each in told["faults"])
