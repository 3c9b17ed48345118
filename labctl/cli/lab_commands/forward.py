"""labctl forward."""

from __future__ import annotations

import re
import signal
from contextlib import suppress
from typing import Annotated

import typer

from labctl.base.errors import UsageError
from labctl.base.paths import DEFAULT_LAB
from labctl.base.text import Text
from labctl.cli.output import console
from labctl.cli.parsing.help import add
from labctl.cli.parsing.options import LabOption, open_lab

FORWARD = re.compile(r"(?:(?P<host>\d{1,5}):)?(?P<address>[^:\s]+):(?P<port>\d{1,5})")


def register(app: typer.Typer) -> None:
    add(
        app,
        "forward",
        forward,
        examples=["labctl forward 8080:192.168.90.210:80", "labctl forward 2225:node2:2224"],
    )


def forward(
    where: Annotated[
        str,
        typer.Argument(
            metavar="[HOSTPORT:]ADDRESS:PORT", help="ADDRESS is a node name or an IP address, e.g. a VIP."
        ),
    ],
    lab: LabOption = DEFAULT_LAB,
) -> None:
    """Forward a port of 127.0.0.1 to an address in the lab, until Ctrl-C."""
    match = FORWARD.fullmatch(where)
    if not match:
        raise UsageError(
            Text("{word!r} is not [HOSTPORT:]ADDRESS:PORT.", word=where),
            fix="labctl forward 8080:192.168.90.210:80",
            code="forward.invalid_target",
        )
    port = int(match["port"])
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell ignores it for background jobs
    with (
        open_lab(lab).forward(match["address"], port, host_port=int(match["host"] or port)) as active,
        suppress(KeyboardInterrupt),
    ):
        console.note(
            Text(
                "Forwarding 127.0.0.1:{host_port} to {address}:{port}. Press Ctrl-C to stop.",
                host_port=active.host_port,
                address=active.address,
                port=active.port,
            )
        )
        active.wait()
