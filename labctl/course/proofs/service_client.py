"""The client of an exercise's service: runs the commands of a `service`, in the background or once."""

from __future__ import annotations

import contextlib
import re
import time
from collections.abc import Iterator
from typing import Final, NamedTuple

from labctl.base.deadline import scaled
from labctl.base.errors import LabError
from labctl.base.run import RunResult
from labctl.client.history import ClientRequest, RequestLog, longest_outage
from labctl.client.program import Requests
from labctl.course.checks.problem import PROBLEM
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import ExerciseService
from labctl.guest import scripts

UNIT: Final = "labctl-client"
DIRECTORY: Final = f"/run/{UNIT}"
COMMAND_SECONDS: Final = 30.0
LIFE_SECONDS: Final = 600.0  # the client then ends, even if labctl was killed
STOP: Final = f"systemctl stop {UNIT} 2>/dev/null"
# $1: the service's command.  $2: the client's lifetime.  The others are the client's arguments.
# The command is in a file, because systemd would expand the variables in an argument.
START: Final = f"""
{STOP}; rm -rf {DIRECTORY}; mkdir {DIRECTORY} && cd {DIRECTORY} || exit
cat >client.py && printf '%s\\n' "$1" >command && : >history || exit
life=$2; shift 2
systemd-run --quiet --collect --unit={UNIT} --setenv=HOME=/root --property=StandardError=null \\
  sh -c "sleep $life | python3 -IS {DIRECTORY}/client.py $* >>{DIRECTORY}/history"
"""


class ClientRecord(NamedTuple):
    """The requests that the service has acknowledged up to `now`, by the client's clock."""

    now: float
    replies: list[ClientRequest]

    @property
    def outage(self) -> float:
        """The longest time without a reply since the first one, in seconds."""
        first_reply = min((reply.end or self.now for reply in self.replies), default=self.now)
        return longest_outage(self.replies, first_reply, self.now).seconds


class ProofClient:
    """Reads and writes numbered values as a client of a service, to find out whether any get lost.

    Its methods raise LabError if the client's node does not answer.
    confirmed: the numbers that the service has confirmed so far.
    """

    def __init__(self, env: ExerciseEnv, node: str, service: ExerciseService) -> None:
        self.confirmed: set[int] = set()
        self.has_written = False
        self._env = env
        self._node = env.node(node)
        self._service = service
        # The numbers that the client writes start at a ten-digit value that depends on the time. So numbers
        # that an interrupted grading has left in the service cannot hide the loss of new ones.
        leading_digits = 10_000 + int(time.time()) % 90_000  # from 10000 to 99999, one more each second
        self._next_number = leading_digits * 10**5

    def read(self) -> RunResult:
        return self._run(self._service.read)

    def missing(self, answer: RunResult) -> set[int]:
        """Return the confirmed numbers that the output of read() lacks."""
        stored = set(re.findall(r"\d+", answer.stdout))
        return {number for number in self.confirmed if str(number) not in stored}

    def write(self) -> RunResult | None:
        """Write the next number to the service, which confirms it by printing it.

        Returns the command's result if the write was not confirmed. Returns None if it was, or if the service
        has no command for writing.
        """
        if self._service.write is None:
            return None
        number = self._next_number
        self._next_number += 1
        self.has_written = True
        answer = self._run(self._service.write, stdin=f"{number}\n")
        if str(number) not in map(str.strip, answer.stdout.splitlines()):
            return answer
        self.confirmed.add(number)
        return None

    def remove(self) -> bool:
        """Delete the numbers that were written to the service. Returns whether none is left."""
        return not self.has_written or self._run(self._service.remove or "").ok

    @contextlib.contextmanager
    def working(self) -> Iterator[None]:
        """During the block, run a background client that records its requests.

        It keeps writing numbers, or keeps reading if the service has no command for writing.
        """
        timeout_factor = self._env.engine.timeout_factor
        command = ["bash", f"{DIRECTORY}/command"]
        if self._service.write is None:
            requests = Requests("run", command)
        else:
            requests = Requests("pipe", command, self._next_number)
            # Skip the numbers that the background client may use: at most one per millisecond.
            self._next_number += round(LIFE_SECONDS * 1000)
            self.has_written = True
        lifetime = f"{scaled(LIFE_SECONDS, timeout_factor):.0f}"
        # PROBLEM defines the shell function `problem`, which the command may call.
        script = PROBLEM + (self._service.write or self._service.read)
        # START reads the client's program from stdin, and starts it as a systemd unit. The second "sh" is $0.
        argv = ["sh", "-c", START, "sh", script, lifetime, *requests.words(timeout_factor)]
        try:
            self._node.run(argv, timeout=COMMAND_SECONDS, stdin=scripts.source("client.py"))
            yield
        finally:
            with contextlib.suppress(LabError):
                self._node.run(["sh", "-c", f"{STOP}; rm -rf {DIRECTORY}"], timeout=COMMAND_SECONDS)

    def record(self) -> ClientRecord:
        """Return the replies so far. Call it within working()."""
        return self._record("")

    def stop(self) -> ClientRecord:
        """Stop the background client, add its confirmed writes to `confirmed`, and return all its replies."""
        record = self._record(STOP)
        if self._service.write is not None:
            self.confirmed.update(reply.number for reply in record.replies)
        return record

    def _record(self, before_reading: str) -> ClientRecord:
        """Return the time on the client's node, and the replies in the client's history.

        before_reading: shell code that runs after the time is taken, and before the history is read.
        """
        script = f"date +%s.%N\n{before_reading}\ncat {DIRECTORY}/history"
        now, _, lines = self._node.run(["sh", "-c", script], timeout=COMMAND_SECONDS).stdout.partition("\n")
        requests = RequestLog(lines.splitlines()).requests()
        return ClientRecord(float(now), [request for request in requests if request.acknowledged])

    def _run(self, command: str, stdin: str | None = None) -> RunResult:
        argv = ["bash", "-c", PROBLEM + command]
        return self._node.run(argv, timeout=COMMAND_SECONDS, check=False, stdin=stdin)
