"""Tests whether one node can reach a port of another, with labctl.guest.scripts.port on both."""

from __future__ import annotations

from labctl.base.errors import LabError
from labctl.base.run import RunResult
from labctl.base.text import Text, recognised
from labctl.guest import scripts
from labctl.nodes.engine.base import NodeAccess

SECONDS = 15.0
SLOW = Text("no answer within {seconds:.0f} s", seconds=SECONDS)


# The error messages of Python's sockets, for translation.
SOCKETS = (
    Text("timed out"),
    Text("[Errno {number}] Connection refused"),
    Text("[Errno {number}] No route to host"),
    Text("[Errno {number}] Network is unreachable"),
)


def try_port(
    source: NodeAccess,
    target: NodeAccess,
    address: str,
    port: int,
    protocol: str,
    *,
    timeout_factor: float = 1.0,
) -> tuple[str, str]:
    """Returns ("open", ""), ("closed", the socket's error) or ("untried", the reason). Never raises.

    timeout_factor: the lab's.
    """
    program = scripts.source("port.py")
    try:
        listen = ["python3", "-IS", "-c", program, "listen", protocol, str(port), str(timeout_factor)]
        listening = target.run(listen, timeout=SECONDS, check=False)
        if not listening.ok:
            return "untried", _reason(listening)
        ask = ["python3", "-IS", "-c", program, "knock", protocol, address, str(port), str(timeout_factor)]
        answer = source.run(ask, timeout=SECONDS, check=False)
    except LabError as error:
        return "untried", error.message
    if not answer.ok:  # the script exits with 0 whatever the port answers
        return "untried", _reason(answer)
    outcome = recognised(answer.stdout.strip(), SOCKETS)
    return ("open", "") if outcome == "open" else ("closed", outcome)


def _reason(failure: RunResult) -> str:
    return SLOW if failure.timed_out else failure.stderr.strip() or Text("exit code {rc}", rc=failure.rc)
