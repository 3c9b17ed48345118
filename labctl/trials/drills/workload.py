"""Runs a drill's client (labctl.guest.scripts.client) and reads its ledger."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Sequence
from pathlib import Path

import labctl
from labctl.base.caller import caller_environment
from labctl.base.deadline import Deadline
from labctl.base.errors import TimedOut
from labctl.base.paths import LabPaths
from labctl.base.run import kill_group, python_module, spawn
from labctl.base.text import Text
from labctl.base.wait import wait_until
from labctl.bubble.start import Bubble
from labctl.diagnose import ledger
from labctl.diagnose.ledger import ServiceReply

CLIENT = "labctl.guest.scripts.client"
END_SECONDS = 10.0


class Workload:
    """A running client. action and arguments: its command line, without the ledger and the timeout factor."""

    def __init__(
        self, paths: LabPaths, bubble: Bubble, timeout_factor: float, action: str, *arguments: str
    ) -> None:
        self._timeout_factor = timeout_factor
        self._ledger, self._log = paths.logs / "drill.ledger", paths.logs / "drill.log"
        for old in (self._ledger, self._log):
            old.unlink(missing_ok=True)
        reader, self._writer = os.pipe()
        # The client uses the lab's network and the host's programs.
        python = [*bubble.enter("--net"), *python_module(CLIENT)]
        argv = [*python, action, str(self._ledger), str(timeout_factor), *arguments]
        package = str(Path(labctl.__file__).resolve().parent.parent)
        try:
            self._client = spawn(argv, log_file=self._log, env={"PYTHONPATH": package}, stdin=reader)
        finally:
            os.close(reader)
        self._read = 0
        self._answers: list[ServiceReply] = []

    def answers(self) -> Sequence[ServiceReply]:
        """Return all replies received so far."""
        with contextlib.suppress(FileNotFoundError), self._ledger.open("rb") as file:
            file.seek(self._read)
            text = file.read()
            complete = text[: text.rfind(b"\n") + 1]
            self._read += len(complete)
            self._answers += ledger.parse(complete.decode())
        return self._answers

    def is_answered(self, *, timeout: float) -> bool:
        """Whether a new reply arrives within the timeout, in nominal seconds."""
        since, deadline = time.time(), Deadline(timeout, self._timeout_factor)

        def came() -> bool:
            return any(answer.at > since for answer in self.answers()[-1:])

        with contextlib.suppress(TimedOut):
            awaited = Text("a reply from the service")
            wait_until(awaited, lambda: came() or self._client.poll() is not None, timeout=deadline)
        return came()

    def output(self) -> str:
        """Return the end of the client's error output."""
        return self._log.read_text(errors="replace")[-2000:]

    def end(self) -> None:
        """Stop the client by closing its stdin."""
        os.close(self._writer)
        with contextlib.suppress(TimedOut):
            ended = Text("the drill's client to exit")
            wait_until(
                ended,
                lambda: self._client.poll() is not None,
                timeout=Deadline(END_SECONDS, self._timeout_factor),
            )
        kill_group(self._client)
        self._client.wait(timeout=END_SECONDS)
        self.answers()
        self._ledger.unlink(missing_ok=True)


def in_caller_environment(command: Sequence[str]) -> list[str]:
    """Wrap the user's command to run in the current directory and with the caller's Python settings."""
    variables = caller_environment(os.environ).items()
    settings = [f"{name}={value}" for name, value in variables if name.startswith("PYTHON")]
    return ["env", f"--chdir={Path.cwd()}", "--unset=PYTHONPATH", *settings, *command]
