"""Tests whether one node can reach a port of another, with labctl.guest.scripts.port on both."""

from __future__ import annotations

import errno

from labctl.base.errors import ActionFailed, LabError
from labctl.base.run import RunResult
from labctl.base.text import Text, recognised
from labctl.guest import scripts
from labctl.nodes.engine.base import NodeAccess

SECONDS = 15.0
SLOW = Text("no answer within {seconds:.0f} s", seconds=SECONDS)
REFUSED = f"[Errno {errno.ECONNREFUSED}]"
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
    """Test whether the source can reach a port of the target. Never raises.

    Returns ("open", ""), ("closed", the socket's error) or ("untried", the reason). A port without a service
    counts as open if the firewall lets the source through.
    """

    def run_port_script(node: NodeAccess, *words: object) -> str:
        argv = ["python3", "-IS", "-c", scripts.source("port.py"), *map(str, words), str(timeout_factor)]
        answer = node.run(argv, timeout=SECONDS, check=False)
        if not answer.ok:  # the script exits with 0 whatever the port answers
            raise ActionFailed(_reason(answer))
        return answer.stdout.strip()

    def connect_from_source() -> tuple[str, str]:
        client_port, _, outcome = run_port_script(source, "connect", protocol, address, port).partition(" ")
        return client_port, outcome

    try:
        outcome = ""
        if protocol == "tcp":  # a plain connection usually settles it
            _, outcome = connect_from_source()
        # A refusal may come from a firewall or from a port without a service, and UDP need not answer at all.
        # So in both cases, connect while a watcher on the target notes whether the packet gets through.
        if protocol == "udp" or outcome.startswith(REFUSED):
            watcher_name = run_port_script(target, "watch", protocol, port)
            client_port, outcome = connect_from_source()
            if run_port_script(target, "ask", watcher_name, client_port) == "open":
                outcome = "open"
    except LabError as error:
        return "untried", error.message
    if outcome == "open":
        return "open", ""
    return "closed", recognised(outcome, SOCKETS)  # a known error message becomes translatable


def _reason(failure: RunResult) -> str:
    return SLOW if failure.timed_out else failure.stderr.strip() or Text("exit code {rc}", rc=failure.rc)
