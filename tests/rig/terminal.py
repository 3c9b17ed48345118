"""Runs a program on a terminal of its own, where a test answers its questions and presses Ctrl-C."""

import contextlib
import os
import select
import subprocess
import time

CTRL_C = "\x03"
SECONDS = 600
QUESTION = "/n]"  # the end of [Y/n] and, in lower case, of [y/N]


class Terminal:
    def __init__(self, process, descriptor):
        self._process, self._descriptor = process, descriptor
        self._output = b""

    @property
    def output(self):
        return self._output.decode(errors="replace")

    def type(self, keys):
        with contextlib.suppress(OSError):  # the program has ended
            os.write(self._descriptor, keys.encode())

    def read(self, seconds, until=None):
        """Collect the output until the time is over, the program ends, or it has printed these words."""
        end = time.monotonic() + seconds
        while not (until and until.lower() in self.output.lower()) and time.monotonic() < end:
            has_ended = self._process.poll() is not None
            if select.select([self._descriptor], [], [], 0.02)[0]:
                try:
                    self._output += os.read(self._descriptor, 65536)
                except OSError:  # nothing has the terminal open any more
                    return
            elif has_ended:
                return

    def await_words(self, words):
        self.read(SECONDS, until=words)
        assert words.lower() in self.output.lower(), self.output

    def answer(self, keys):
        self.await_words(QUESTION)
        self.type(keys)

    def end(self):
        """The exit code."""
        self.read(SECONDS)
        return self._process.wait(SECONDS)


@contextlib.contextmanager
def on_terminal(argv, env=None, cwd=None):
    """The program is killed if it outlives the block."""
    ours, theirs = os.openpty()
    # A background job of a shell ignores SIGINT, and so would its children.
    session = ["setsid", "--ctty", "env", "--default-signal=INT", *map(str, argv)]
    environment = os.environ | {"TERM": "xterm", "COLUMNS": "200"} | (env or {})
    streams = dict.fromkeys(("stdin", "stdout", "stderr"), theirs)
    with subprocess.Popen(session, env=environment, cwd=cwd, **streams) as process:
        os.close(theirs)
        try:
            yield Terminal(process, ours)
        finally:
            process.kill()
            os.close(ours)
