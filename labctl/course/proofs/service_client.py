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
from labctl.course.checks.problem import PROBLEM
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import ExerciseService
from labctl.diagnose import ledger
from labctl.diagnose.ledger import ServiceReply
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
cat >client.py && printf '%s\\n' "$1" >command && : >ledger || exit
life=$2; shift 2
systemd-run --quiet --collect --unit={UNIT} --setenv=HOME=/root --property=StandardError=null \\
  sh -c "sleep $life | python3 -IS {DIRECTORY}/client.py $* bash {DIRECTORY}/command"
"""


class ClientRecord(NamedTuple):
    """The replies that the client has received up to `now`, by its node's clock."""

    now: float
    replies: list[ServiceReply]

    @property
    def outage(self) -> float:
        """The longest time without a reply since the first one, in seconds."""
        return ledger.longest_gap(self.replies, self.replies[0].at, self.now).seconds if self.replies else 0.0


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
        # Values that an interrupted grading has left must not stand in for lost ones.
        self._next = (10_000 + int(time.time()) % 90_000) * 10**5

    def read(self) -> RunResult:
        return self._run(self._service.read)

    def missing(self, answer: RunResult) -> set[int]:
        """Return the confirmed numbers that the output of read() lacks."""
        stored = set(re.findall(r"\d+", answer.stdout))
        return {number for number in self.confirmed if str(number) not in stored}

    def write(self) -> RunResult | None:
        """Write one value. Returns the command's result if it was not confirmed."""
        if self._service.write is None:
            return None
        number = self._next
        self._next += 1
        self.has_written = True
        answer = self._run(self._service.write, stdin=f"{number}\n")
        if str(number) not in map(str.strip, answer.stdout.splitlines()):
            return answer
        self.confirmed.add(number)
        return None

    def remove(self) -> bool:
        """Delete the written values. Returns whether none is left."""
        return not self.has_written or self._run(self._service.remove or "").ok

    @contextlib.contextmanager
    def working(self) -> Iterator[None]:
        """Keep writing during the block, or reading if the service has no data. See also stop()."""
        factor = self._env.engine.timeout_factor
        if self._service.write is None:
            command, arguments = self._service.read, ["probe", f"{DIRECTORY}/ledger", str(factor)]
        else:
            command = self._service.write
            arguments = ["write", f"{DIRECTORY}/ledger", str(factor), str(self._next)]
            self._next += round(LIFE_SECONDS * 1000)  # at most one number per millisecond
            self.has_written = True
        life = f"{scaled(LIFE_SECONDS, factor):.0f}"
        argv = ["sh", "-c", START, "sh", PROBLEM + command, life, *arguments]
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
        """End the work, and add the confirmed writes to `confirmed`."""
        record = self._record(STOP)
        if self._service.write is not None:
            self.confirmed.update(reply.number for reply in record.replies)
        return record

    def _record(self, first: str) -> ClientRecord:
        """Read the client's replies and its node's clock. first: shell code to run between the two."""
        script = f"date +%s.%N\n{first}\ncat {DIRECTORY}/ledger"
        now, _, lines = self._node.run(["sh", "-c", script], timeout=COMMAND_SECONDS).stdout.partition("\n")
        return ClientRecord(float(now), ledger.parse(lines))

    def _run(self, command: str, stdin: str | None = None) -> RunResult:
        argv = ["bash", "-c", PROBLEM + command]
        return self._node.run(argv, timeout=COMMAND_SECONDS, check=False, stdin=stdin)
