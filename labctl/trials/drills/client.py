"""The drill's client: a separate process in the lab's network, outside the cluster.

`client.py ask LEDGER FACTOR ADDRESS PORT` sends a number per tick; the service stores it, then replies.
`client.py probe LEDGER FACTOR COMMAND [ARG]…` runs a command per tick; exit code 0 counts as a reply.

FACTOR is the timeout factor, which slows the ticks so that slow nodes are not overloaded.
Each reply adds a line to the ledger. If the first probe fails, its output goes to stdout. The client exits
when its stdin is closed, which also happens if labctl dies.
"""

from __future__ import annotations

import contextlib
import select
import shlex
import socket
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import IO

from labctl.base.deadline import scaled

ASK_SECONDS = 0.05
PROBE_SECONDS = 0.1  # a slow command is run less often
PROBE_LIMIT = 5.0
# Keep only the end of the probe's output, which may be of any size.
CAPTURE_TAIL = '{ "$@"; echo "exit code $?"; } 2>&1 | tail -c 1000'


def ticks(every: float) -> Iterator[tuple[int, float]]:
    """Yield each tick's number and the time of the next tick, until stdin is closed."""
    number, due = 0, time.monotonic()
    while not select.select([sys.stdin], [], [], 0)[0]:
        due = max(due + every, time.monotonic())
        yield number, due
        number += 1


def ask(ledger: IO[str], timeout_factor: float, address: str, port: int) -> None:
    """Use UDP, so that an unanswered request does not delay the following ones."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as service:
        service.connect((address, port))
        for number, due in ticks(scaled(ASK_SECONDS, timeout_factor)):
            with contextlib.suppress(OSError):  # no route, or port closed
                service.send(b"%d" % number)
            while (left := due - time.monotonic()) > 0:
                if select.select([service], [], [], left)[0]:
                    with contextlib.suppress(OSError):
                        answer, life, node = service.recv(256).decode().split()
                        ledger.write(f"{answer} {time.time():.3f} {life} {node}\n")


def probe(ledger: IO[str], timeout_factor: float, command: Sequence[str]) -> None:
    from labctl.base.errors import TimedOut
    from labctl.base.run import run

    for number, due in ticks(scaled(PROBE_SECONDS, timeout_factor)):
        try:
            output = run(
                ["sh", "-c", CAPTURE_TAIL, "sh", *command],
                timeout=scaled(PROBE_LIMIT, timeout_factor),
                check=False,
            ).stdout
        except TimedOut:
            output = f"timed out after {scaled(PROBE_LIMIT, timeout_factor):.0f} s"
        if output.endswith("exit code 0\n"):
            ledger.write(f"{number} {time.time():.3f}\n")
        elif number == 0:
            sys.stdout.buffer.write(f"$ {shlex.join(command)}\n{output}\n".encode(errors="replace"))
            sys.stdout.flush()
        time.sleep(max(0.0, due - time.monotonic()))


def main(action: str, path: str, timeout_factor: str, *arguments: str) -> None:
    with Path(path).open("a", buffering=1, encoding="utf-8") as ledger:
        if action == "ask":
            ask(ledger, float(timeout_factor), arguments[0], int(arguments[1]))
        else:
            probe(ledger, float(timeout_factor), arguments)


if __name__ == "__main__":
    main(*sys.argv[1:])
