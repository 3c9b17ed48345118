"""The load of a drill: a client outside of the cluster, and the ledger of the answers that it gets."""

from __future__ import annotations

import contextlib
import os
import sys
import time
from collections.abc import Sequence
from pathlib import Path

import labctl
from labctl.bubble.start import Bubble
from labctl.drills import ledger
from labctl.drills.ledger import Answer
from labctl.errors import TimedOut
from labctl.paths import LabPaths
from labctl.run import kill_group, spawn
from labctl.text import Text
from labctl.wait import wait_until

CLIENT = "labctl.drills.client"
END_SECONDS = 10.0  # at pace 1


class Workload:
    """words: what the client is to do, after its ledger and the pace (labctl.drills.client)."""

    def __init__(self, paths: LabPaths, bubble: Bubble, pace: float, action: str, *arguments: str) -> None:
        self._pace = pace
        self._ledger, self._log = paths.logs / "drill.ledger", paths.logs / "drill.log"
        for old in (self._ledger, self._log):
            old.unlink(missing_ok=True)
        reader, self._writer = os.pipe()
        # In the lab's network, as a machine next to the nodes; its programs are the host's.
        python = [*bubble.enter("--net"), sys.executable, "-m", CLIENT]
        argv = [*python, action, str(self._ledger), str(pace), *arguments]
        package = str(Path(labctl.__file__).resolve().parent.parent)
        try:
            self._client = spawn(argv, log_file=self._log, env={"PYTHONPATH": package}, stdin=reader)
        finally:
            os.close(reader)
        self._read = 0
        self._answers: list[Answer] = []

    def answers(self) -> Sequence[Answer]:
        """All that have come so far."""
        with contextlib.suppress(FileNotFoundError), self._ledger.open("rb") as file:
            file.seek(self._read)
            text = file.read()
            complete = text[: text.rfind(b"\n") + 1]
            self._read += len(complete)
            self._answers += ledger.parse(complete.decode())
        return self._answers

    def is_answered(self, *, timeout: float) -> bool:
        """Whether an answer comes from this moment on, within so many seconds."""
        since = time.time()

        def came() -> bool:
            return any(answer.at > since for answer in self.answers()[-1:])

        with contextlib.suppress(TimedOut):
            awaited = Text("an answer of the service")
            wait_until(awaited, lambda: came() or self._client.poll() is not None, timeout=timeout)
        return came()

    def output(self) -> str:
        """What went wrong with the client."""
        return self._log.read_text(errors="replace")[-2000:]

    def end(self) -> None:
        """The client ends with its input."""
        os.close(self._writer)
        with contextlib.suppress(TimedOut):
            ended = Text("the drill's client to end")
            wait_until(ended, lambda: self._client.poll() is not None, timeout=END_SECONDS * self._pace)
        kill_group(self._client)
        self._client.wait(timeout=END_SECONDS)
        self.answers()
        self._ledger.unlink(missing_ok=True)


def in_caller_environment(command: Sequence[str]) -> list[str]:
    """A command of the user's in the folder that labctl was called in, without what our client needs."""
    path = os.environ.get("PYTHONPATH")
    own = ["--unset=PYTHONPATH"] if path is None else [f"PYTHONPATH={path}"]
    return ["env", f"--chdir={Path.cwd()}", *own, *command]
