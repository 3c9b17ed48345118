"""The client of a drill, a process of its own in the lab's network, outside of the cluster.

client.py ask LEDGER PACE ADDRESS PORT      sends a number at each tick; whoever has it on the disk answers
client.py probe LEDGER PACE COMMAND [ARG]…  runs the command at each tick; it answers by exit code 0

PACE: how many times slower than others the nodes are; a service that is asked too much answers late.

Writes a line for each answer to the ledger, and to its output why the first probe failed.  Ends when its
input does, and that ends with labctl.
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

ASK_SECONDS = 0.05
PROBE_SECONDS = 0.1  # a slow command is run less often
PROBE_LIMIT = 5.0
# Only the end of what it says is kept: a page that it fetches may be of any size.
CAPTURE_TAIL = '{ "$@"; echo "exit code $?"; } 2>&1 | tail -c 1000'


def ticks(every: float) -> Iterator[tuple[int, float]]:
    """Numbers, each with the time of the next one, while there is somebody to ask for."""
    number, due = 0, time.monotonic()
    while not select.select([sys.stdin], [], [], 0)[0]:
        due = max(due + every, time.monotonic())
        yield number, due
        number += 1


def ask(ledger: IO[str], pace: float, address: str, port: int) -> None:
    """Datagrams: one that a dead node does not answer holds up none of the next."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as service:
        service.connect((address, port))
        for number, due in ticks(ASK_SECONDS * pace):
            with contextlib.suppress(OSError):  # there is no way to it, or nobody at the port
                service.send(b"%d" % number)
            while (left := due - time.monotonic()) > 0:
                if select.select([service], [], [], left)[0]:
                    with contextlib.suppress(OSError):
                        answer, life, node = service.recv(256).decode().split()
                        ledger.write(f"{answer} {time.time():.3f} {life} {node}\n")


def probe(ledger: IO[str], pace: float, command: Sequence[str]) -> None:
    from labctl.errors import TimedOut
    from labctl.run import run

    for number, due in ticks(PROBE_SECONDS * pace):
        try:
            said = run(
                ["sh", "-c", CAPTURE_TAIL, "sh", *command], timeout=PROBE_LIMIT * pace, check=False
            ).stdout
        except TimedOut:
            said = f"no end within {PROBE_LIMIT * pace:.0f} s"
        if said.endswith("exit code 0\n"):
            ledger.write(f"{number} {time.time():.3f}\n")
        elif number == 0:
            sys.stdout.write(f"$ {shlex.join(command)}\n{said}\n")
            sys.stdout.flush()
        time.sleep(max(0.0, due - time.monotonic()))


def main(action: str, path: str, pace: str, *words: str) -> None:
    with Path(path).open("a", buffering=1, encoding="utf-8") as ledger:
        if action == "ask":
            ask(ledger, float(pace), words[0], int(words[1]))
        else:
            probe(ledger, float(pace), words)


if __name__ == "__main__":
    main(*sys.argv[1:])
