"""The client of a drill. It runs on the host in the lab's network, or in a node.

drill_client.py ask FACTOR FIRST ADDRESS PORT       sends numbers to the built-in service (drill_log.py)
drill_client.py run FACTOR FIRST COMMAND [ARG]...   runs a command for each number, which it gets as $NUMBER

FACTOR is the timeout factor, which slows the requests so that slow nodes are not overloaded. FIRST is the
first number. A request that hangs does not delay the next one.

The history goes to stdout, as one JSON array per line: ["sent", NUMBER, TIME] before a request, and
["acknowledged", NUMBER, TIME] or ["unknown", NUMBER, TIME, OUTPUT] after it. OUTPUT is left out if it repeats
the previous one. The client exits when its stdin is closed, which also happens if labctl dies.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import select
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Sequence

# All seconds at the timeout factor 1.
ASK_SECONDS = 0.05
RUN_SECONDS = 0.1
COMMAND_LIMIT = 5.0
REAP_SECONDS = 0.01  # between two looks for commands that have ended
OUTPUT_BYTES = 1000  # the end of a command's output


def record(event: str, number: int, *details: str) -> None:
    sys.stdout.write(json.dumps([event, number, round(time.time(), 3), *details]) + "\n")
    sys.stdout.flush()


def is_stdin_closed() -> bool:
    return bool(select.select([sys.stdin], [], [], 0)[0])


def ask(timeout_factor: float, first: int, address: str, port: int) -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as service:
        service.connect((address, port))
        due = time.monotonic()
        for number in itertools.count(first):
            if is_stdin_closed():
                return
            due = max(due + ASK_SECONDS * timeout_factor, time.monotonic())
            record("sent", number)
            with contextlib.suppress(OSError):  # no route, or port closed
                service.send(b"%d" % number)
            while select.select([service], [], [], max(0.0, due - time.monotonic()))[0]:
                with contextlib.suppress(OSError):
                    record("acknowledged", int(service.recv(256).split()[0]))


class RunningRequest:
    """One run of the user's command, in a process group of its own."""

    def __init__(self, number: int, command: Sequence[str], limit: float) -> None:
        self.number, self.output, self.is_reading = number, b"", True
        self._limit, self._deadline = limit, time.monotonic() + limit
        self._process = subprocess.Popen(
            ["env", f"NUMBER={number}", *command],  # env(1) also reports a missing program
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )

    def fileno(self) -> int:
        assert self._process.stdout  # noqa: S101 - it is a pipe
        return self._process.stdout.fileno()

    def read(self) -> None:
        received = os.read(self.fileno(), 1 << 16)
        self.output = (self.output + received)[-OUTPUT_BYTES:]
        self.is_reading = bool(received)

    def is_over(self) -> bool:
        """Whether it has exited or used up its time. It is not reaped, so its group keeps its id."""
        exited = os.waitid(os.P_PID, self._process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT)
        return exited is not None or time.monotonic() > self._deadline

    def end(self) -> str:
        """Kill what is left of it. Return its output and how it ended, or "" after a success."""
        os.killpg(self._process.pid, signal.SIGKILL)
        with self._process:  # closes the pipe
            code = self._process.wait()
            if self.is_reading and select.select([self], [], [], 0)[0]:
                self.read()
        if code == 0:
            return ""
        ending = f"timed out after {self._limit:.0f} s" if code == -signal.SIGKILL else f"exit code {code}"
        return f"{self.output.decode(errors='replace').rstrip()}\n{ending}".lstrip()


def children_cpu_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


def run(timeout_factor: float, first: int, command: Sequence[str]) -> None:
    """A command that needs more CPU time than the interval is run less often, so that it uses one CPU."""
    numbers, due, cpu_seconds, last_failure = itertools.count(first), time.monotonic(), 0.0, ""
    requests: list[RunningRequest] = []
    try:
        while not is_stdin_closed():
            if time.monotonic() >= due:
                due = max(due + max(RUN_SECONDS * timeout_factor, cpu_seconds), time.monotonic())
                record("sent", number := next(numbers))
                requests.append(RunningRequest(number, command, COMMAND_LIMIT * timeout_factor))
            reading = [request for request in requests if request.is_reading]
            for request in select.select(reading, [], [], REAP_SECONDS * timeout_factor)[0]:
                request.read()
            for request in [request for request in requests if request.is_over()]:
                requests.remove(request)
                before = children_cpu_seconds()
                if failure := request.end():
                    record("unknown", request.number, *([] if failure == last_failure else [failure]))
                    last_failure = failure
                else:
                    record("acknowledged", request.number)
                    cpu_seconds = children_cpu_seconds() - before
    finally:
        for request in requests:
            request.end()


def main(action: str, timeout_factor: str, first: str, *arguments: str) -> None:
    if action == "ask":
        ask(float(timeout_factor), int(first), arguments[0], int(arguments[1]))
    else:
        run(float(timeout_factor), int(first), arguments)


if __name__ == "__main__":
    main(*sys.argv[1:])
