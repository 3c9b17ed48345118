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
from labctl.faults.base import Kind, LabConnection
from labctl.faults.network import sides
from labctl.faults.record import ActiveFault, Fault, active
from labctl.faults.registry import kind_of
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


def fault_lock(paths: LabPaths, pace: float) -> AbstractContextManager[object]:
    """No other `labctl fault inject` changes the lab while the block runs. Raises TimedOut."""
    return files.locked(paths.conf, Text("the other `labctl fault`"), timeout=LOCK_SECONDS * pace)


def inject(connection: LabConnection, fault: Fault) -> ActiveFault:
    """Set a fault up; it has its effect when this returns. The caller must have the turn(), or be a drill.

    Raises UsageError, HostLacks or ActionFailed before anything is changed, ActionFailed when it could not
    be set up: then it is undone.
    """
    kind = kind_of(fault.kind)
    try:
        fault = _validated(connection, kind, fault)
        plan = dict(kind.plan(connection, fault))
    except UsageError as error:
        error.fix = error.fix or connection.command(f"inject {kind.example}")
        raise
    _require_no_conflict(connection, kind, fault)
    return _request(
        connection.paths, {"do": "inject", "fault": asdict(fault), "plan": plan}, connection.engine.pace
    )[0]


def heal(paths: LabPaths, ids: Iterable[str] = (), *, pace: float = 1.0) -> tuple[ActiveFault, ...]:
    """End these faults, all when none is named; those that were there.

    pace: of the lab's engine: emulated nodes take minutes to start a daemon again.
    Raises UsageError for an unknown id, ActionFailed for a fault that cannot be undone at this moment: the
    lab's daemon tries that again.
    """
    current, wanted = active(paths), tuple(ids)
    known = [one.id for one in current]
    for name in wanted:
        if name not in known:
            raise unknown(Text("active fault"), name, known, fix=f"labctl fault list{lab_flag(paths.lab)}")
    if not current:
        return ()
    return _request(paths, {"do": "heal", "ids": list(wanted or known)}, pace)


def _validated(connection: LabConnection, kind: Kind, fault: Fault) -> Fault:
    """The fault with its nodes' short names, if it is possible. Raises UsageError, HostLacks."""
    lab, command = connection.lab, connection.command(f"inject {kind.example}")
    given = {name for name, value in asdict(fault).items() if value and name not in {"kind", "seconds"}}
    for name in sorted(given - kind.options):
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
    if not nodes and kind.options >= {"nodes"} and not fault.between:
        raise UsageError(Text("{kind} needs the name of a node.", kind=kind.name), fix=command)
    if kind.needs_running:
        affected = [*nodes, *(lab.node(name) for side in sides(connection, fault) for name in side)]
        _require_on(connection, kind, affected)
        if obstacle := kind.unsupported(connection, affected):
            what = Text("{kind} is not possible here: {reason}.", kind=kind.name, reason=obstacle.reason)
            raise HostLacks(what, fix=obstacle.fix)
    return replace(fault, nodes=tuple(dict.fromkeys(node.name for node in nodes)))


def _require_on(connection: LabConnection, kind: Kind, nodes: Sequence[NodeSpec]) -> None:
    machines = connection.engine.observe()
    for node in nodes:
        state = machines[node.name].state if node.name in machines else State.MISSING
        if state is not State.ON:
            raise UsageError(
                Text("{kind} needs a node that is on; {node} is {state}.", kind=kind.name, node=node.name,
                     state=str(state)),
                fix=f"labctl up{lab_flag(connection.paths.lab)}",
            )  # fmt: skip


def _require_no_conflict(connection: LabConnection, kind: Kind, fault: Fault) -> None:
    """Raises UsageError when the lab has a fault that leaves no room for this one."""
    for other in active(connection.paths):
        if other.fault.kind == kind.name and kind.conflicts(fault, other.fault):
            raise UsageError(
                Text("This fault is already active: {id}.", id=other.id),
                fix=connection.command(f"heal {other.id}"),
            )


def _request(paths: LabPaths, request: Mapping[str, Any], pace: float) -> tuple[ActiveFault, ...]:
    """The daemon's answer to a request. Raises ActionFailed."""
    reply = daemon_socket.ask(
        paths,
        paths.fault_socket,
        json.dumps(request),
        read=json.loads,
        timeout=ANSWER_SECONDS * pace,
        silent=Text("The daemon of lab {lab} does not accept faults.", lab=paths.lab),
    )
    if reply.get("lacks"):
        raise HostLacks(Text("This host cannot do that."), details=reply["error"], fix="labctl doctor")
    if "error" in reply:
        raise ActionFailed(
            Text("The fault could not be injected; it was undone.")
            if request["do"] == "inject"
            else Text("The fault cannot be healed yet; the lab keeps trying."),
            details=reply["error"],
            fix=f"labctl fault list{lab_flag(paths.lab)}",
        )
    return tuple(ActiveFault.of(each) for each in reply["faults"])
