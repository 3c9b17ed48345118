"""The client of a service. The proofs of exercises run it in a node.

`client.py probe LEDGER FACTOR COMMAND [ARG]…` runs a command per tick; exit code 0 counts as a reply.
`client.py write LEDGER FACTOR FIRST COMMAND [ARG]…` passes numbers from FIRST on to a command, one per line;
the command replies by printing the number.

FACTOR is the timeout factor, which slows the ticks so that slow nodes are not overloaded.
Each reply adds a line to the ledger. If the first probe fails, its output goes to stdout. The client exits
when its stdin is closed, which also happens if labctl dies.
"""

from __future__ import annotations

import contextlib
import os
import select
import shlex
import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import IO

PROBE_SECONDS = 0.1  # a slow command is run less often
# A server that syncs its data late loses only the writes since its last sync, so they must be frequent.
WRITE_SECONDS = 0.001
COMMAND_LIMIT = 5.0
# Keep only the end of the probe's output, which may be of any size.
CAPTURE_TAIL = '{ "$@"; echo "exit code $?"; } 2>&1 | tail -c 1000'


def ticks(every: float) -> Iterator[tuple[int, float]]:
    """Yield each tick's number and the time of the next tick, until stdin is closed."""
    number, due = 0, time.monotonic()
    while not select.select([sys.stdin], [], [], 0)[0]:
        due = max(due + every, time.monotonic())
        yield number, due
        number += 1


@contextlib.contextmanager
def started(command: Sequence[str]) -> Iterator[subprocess.Popen[bytes]]:
    """Run a command with pipes for stdin and stdout. It ends with the block, and so do its children."""
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, bufsize=0, start_new_session=True) as process:
        try:
            yield process
        finally:
            if process.returncode is None:  # afterwards its id may belong to another process
                os.killpg(process.pid, signal.SIGKILL)


def probe(ledger: IO[str], timeout_factor: float, command: Sequence[str]) -> None:
    limit = COMMAND_LIMIT * timeout_factor
    for number, due in ticks(PROBE_SECONDS * timeout_factor):
        with started(["sh", "-c", CAPTURE_TAIL, "sh", *command]) as process:
            try:
                output = process.communicate(timeout=limit)[0].decode(errors="replace")
            except subprocess.TimeoutExpired:
                output = f"timed out after {limit:.0f} s"
        if output.endswith("exit code 0\n"):
            ledger.write(f"{number} {time.time():.3f}\n")
        elif number == 0:
            sys.stdout.buffer.write(f"$ {shlex.join(command)}\n{output}\n".encode(errors="replace"))
            sys.stdout.flush()
        time.sleep(max(0.0, due - time.monotonic()))


def write(ledger: IO[str], timeout_factor: float, first: int, command: Sequence[str]) -> None:
    """One command gets many numbers, as a client keeps its connection. It is restarted after a failure."""
    with contextlib.ExitStack() as session:
        process = session.enter_context(started(command))
        for tick, due in ticks(WRITE_SECONDS * timeout_factor):
            number = first + tick
            if confirms(process, number, COMMAND_LIMIT * timeout_factor):
                ledger.write(f"{number} {time.time():.3f}\n")
                time.sleep(max(0.0, due - time.monotonic()))
            else:
                session.close()
                time.sleep(PROBE_SECONDS * timeout_factor)
                process = session.enter_context(started(command))


def confirms(process: subprocess.Popen[bytes], number: int, limit: float) -> bool:
    """Send a number, and wait for a line that consists of it. Other output is ignored."""
    assert process.stdin  # noqa: S101 - started() makes both pipes
    assert process.stdout  # noqa: S101
    try:
        process.stdin.write(b"%d\n" % number)
    except BrokenPipeError:
        return False
    end, unfinished = time.monotonic() + limit, b""
    while (left := end - time.monotonic()) > 0 and select.select([process.stdout], [], [], left)[0]:
        received = process.stdout.read(4096)
        if not received:
            break
        *lines, unfinished = (unfinished + received).split(b"\n")
        if b"%d" % number in map(bytes.strip, lines):
            return True
    return False


def main(action: str, path: str, timeout_factor: str, *arguments: str) -> None:
    with Path(path).open("a", buffering=1, encoding="utf-8") as ledger:
        if action == "write":
            write(ledger, float(timeout_factor), int(arguments[0]), arguments[1:])
        else:
            probe(ledger, float(timeout_factor), arguments)


if __name__ == "__main__":
    main(*sys.argv[1:])
