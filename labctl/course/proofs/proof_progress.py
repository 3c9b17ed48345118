"""The shell function `progress`, with which a proof's script tells the learner what it is doing.

A node returns a command's output only at its end. So the function appends to a file, which is polled. That
also keeps the messages out of stderr, which explains a failure.
"""

from __future__ import annotations

import contextlib
import re
import secrets
import shlex
import threading
from typing import Final

from labctl.base.deadline import host_seconds, poll_interval
from labctl.base.errors import LabError
from labctl.base.run import RunResult
from labctl.base.text import InlineTranslation, ProgressCallback, Text
from labctl.base.threads import ThreadPool
from labctl.course.checks.problem import MESSAGE, PROBLEM
from labctl.nodes.engine.base import NodeAccess

# `progress ENGLISH [KOREAN]`, in the format of `problem`. It cannot fail, so it never ends a script.
PROGRESS: Final = 'progress() { printf "\\036%s\\037%s\\036\\n" "$1" "${2:-$1}" 2>/dev/null >>FILE || :; }\n'
CALL: Final = re.compile(r"(?<![\w./-])progress[ \t]")
DIRECTORY = "/run"
POLL_SECONDS: Final = 1.0
READ_SECONDS: Final = 5.0


def reports_progress(script: str) -> bool:
    return CALL.search(script) is not None


def run_script(node: NodeAccess, script: str, say: ProgressCallback, *, timeout: float) -> RunResult:
    """Run a proof's script on a node, and pass on the messages that it reports with `progress` meanwhile.

    Raises LabError if the node does not answer.
    """
    # PROBLEM and PROGRESS define the shell functions `problem` and `progress`.
    if not reports_progress(script):
        return node.run(["bash", "-c", PROBLEM + script], timeout=timeout, check=False)
    progress_file = _StepFile(node, say)
    functions = PROBLEM + PROGRESS.replace("FILE", shlex.quote(progress_file.path))
    ended = threading.Event()
    with ThreadPool(1) as pool:
        follower = pool.submit(progress_file.follow, ended)
        try:
            answer = node.run(["bash", "-c", functions + script], timeout=timeout, check=False)
        finally:
            ended.set()
        follower.result()  # raises the thread's exception, if it had one
    progress_file.finish()
    return answer


class _StepFile:
    """The file in a node to which one run of a script appends its progress messages."""

    def __init__(self, node: NodeAccess, say: ProgressCallback) -> None:
        self.path = f"{DIRECTORY}/labctl-progress-{secrets.token_hex(4)}"
        self._node = node
        self._say = say
        self._reported = 0

    def follow(self, ended: threading.Event) -> None:
        """Report the script's new messages every second, until it has ended."""
        while not ended.wait(host_seconds(poll_interval(POLL_SECONDS, self._node))):
            self._report_new(["cat", self.path])

    def finish(self) -> None:
        """Report the last messages, and delete the file."""
        self._report_new(["sh", "-c", 'cat "$1"; rm -f "$1"', "sh", self.path])

    def _report_new(self, read_command: list[str]) -> None:
        """Read the progress file with this command, and report the messages that were not reported yet."""
        with contextlib.suppress(LabError):  # the script may have cut off its own node
            messages = MESSAGE.findall(self._node.run(read_command, timeout=READ_SECONDS, check=False).stdout)
            for english, korean in messages[self._reported :]:
                self._say(Text("test: {point}", point=InlineTranslation(english, ko=korean)))
                self._reported += 1
