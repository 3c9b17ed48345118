"""The NodeAccess of both containers and virtual machines."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

from labctl.base.deadline import HasTimeoutFactor, WallSeconds, monotonic, scaled
from labctl.base.errors import CommandFailed, TimedOut
from labctl.base.run import RunResult, program
from labctl.base.text import Text
from labctl.nodes.engine.base import File

TIMEOUT_CODES = (124, 137)  # timeout(1) after its TERM, and after its KILL


class NodeTransport(HasTimeoutFactor, Protocol):
    """The engine methods that a handle uses. execute() returns exit code, stdout and stderr."""

    def execute(
        self, name: str, argv: Sequence[str], stdin: bytes, timeout: float
    ) -> tuple[int, bytes, bytes]: ...
    def put(self, name: str, files: Sequence[File]) -> None: ...
    def get(self, name: str, path: str) -> bytes: ...


@dataclass(frozen=True)
class EngineNode:
    """Acts inside one machine. grace_seconds: how much longer than a command's timeout the host waits."""

    engine: NodeTransport
    name: str
    grace_seconds: float
    run_directory: Callable[[], Path | None] = lambda: None

    @property
    def timeout_factor(self) -> float:
        return self.engine.timeout_factor

    def put(self, files: Sequence[File]) -> None:
        self.engine.put(self.name, files)

    def get(self, path: str) -> bytes:
        return self.engine.get(self.name, path)

    def run(
        self, argv: Sequence[str], *, timeout: float, check: bool = True, stdin: str | bytes | None = None
    ) -> RunResult:
        """Run a command as root. The scaled timeout applies inside the node, so it ends the command too."""
        limit = scaled(timeout, self.engine)
        data = stdin if isinstance(stdin, bytes) else (stdin or "").encode(errors="replace")
        # The host waits a little longer, so that timeout(1) in the node expires first.
        host_limit = WallSeconds(limit + scaled(self.grace_seconds, self.engine))
        argv_with_timeout = ["timeout", "-k", "2", f"{limit:.1f}", *argv]  # SIGKILL follows 2 s after SIGTERM
        began = monotonic()
        rc, out, err = self.engine.execute(self.name, argv_with_timeout, data, host_limit)
        stdout, stderr = out.decode(errors="replace"), err.decode(errors="replace")
        # timeout(1)'s exit codes count only if the time is up: a power cut, or a timeout(1) in the command
        # itself, causes the same codes earlier.
        timed_out = rc in TIMEOUT_CODES and monotonic() - began >= round(limit, 1)
        result = RunResult((f"[{self.name}]", *argv), rc, stdout, stderr, timed_out)
        if check and timed_out:
            raise TimedOut(
                Text(
                    "{tool} on {node} did not finish within {seconds:.0f} s.",
                    tool=program(argv),
                    node=self.name,
                    seconds=limit,
                ),
                details=result.describe(),
            )
        if check and rc != 0:
            raise CommandFailed(
                Text("{tool} failed on {node}.", tool=program(argv), node=self.name),
                details=result.describe(),
            )
        return result
