"""labctl power."""

from __future__ import annotations

from typing import Annotated, Literal

import typer

from labctl.base.paths import DEFAULT_LAB
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import JsonOption, LabOption, NodeArgument, open_lab


def register(app: typer.Typer) -> None:
    add(app, "power", power, result="labctl.api.power:PowerResult", examples=["labctl power off node2"])


def power(
    action: Annotated[
        Literal["off", "on", "cycle"], typer.Argument(metavar="off|on|cycle", help="Power action.")
    ],
    node: NodeArgument,
    lab: LabOption = DEFAULT_LAB,
    as_json: JsonOption = False,
) -> None:
    """Power a node off or on, as its BMC would.

    The cluster detects the power loss and fences the node, which powers it on again. A node whose cluster
    services were stopped first stays off.
    """
    result = open_lab(lab).power(action, node)
    if as_json:
        console.document(result.document())
    elif result.power == "off":
        console.line(Text("{node} is off", node=result.node))
    else:
        console.line(Text("{node} is on", node=result.node))
