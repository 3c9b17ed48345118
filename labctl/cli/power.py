"""A node's power, by the switch that its BMC has, too: power."""

from __future__ import annotations

from typing import Annotated, Literal

import typer

from labctl import console
from labctl.cli.frame import JsonOption, LabOption, known_lab, require_root, require_running
from labctl.cli.helping import add
from labctl.cli.reach import states, tell_who_rests
from labctl.errors import OK, ActionFailed
from labctl.paths import DEFAULT_LAB, lab_flag
from labctl.text import Text


def register(app: typer.Typer) -> None:
    """Add this command to the app."""
    add(app, "power", power)


def power(
    action: Annotated[Literal["off", "on", "cycle"], typer.Argument(metavar="off|on|cycle")],
    node: Annotated[str, typer.Argument(metavar="NODE", help="node1, node2, …")],
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
) -> int:
    """Cut a node's power, or switch it on, as its BMC does.

    The cluster sees a power loss and fences the node, which switches it on again; a node whose cluster was
    stopped before stays off.
    """
    require_root("power")
    paths, _ = require_running(lab)
    from labctl.bubble.switch import switch
    from labctl.engine.base import State
    from labctl.faults import active

    spec = known_lab(paths).node(node)
    held = next(
        (one for one in active(paths) if one.fault.kind == "power-off" and spec.name in one.fault.nodes),
        None,
    )
    if held and action != "off":
        raise ActionFailed(
            Text("{node} does not boot: {fault} keeps it off.", node=spec.name, fault=held.id),
            fix=f"labctl fault heal {held.id}{lab_flag(lab)}",
        )
    before = states(paths, [spec.name]).get(spec.name)
    if action != "off" and before is State.MISSING:
        raise ActionFailed(
            Text("There is no machine {node}.", node=spec.name), fix=f"labctl up{lab_flag(lab)}"
        )
    switch(paths, action, spec.name)
    state = "off" if action == "off" else "on"
    if as_json:
        console.document({"lab": lab, "node": spec.name, "power": state})
    else:
        console.line(
            Text("{node} is off", node=spec.name) if state == "off" else Text("{node} is on", node=spec.name)
        )
    if action == "on" and before is State.FROZEN:  # its power was on all the time
        tell_who_rests(paths, [spec.name])
    return OK
