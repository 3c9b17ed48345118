"""A terminal for commands that run in the test's own process."""

import contextlib
import os
import select
import sys

from labctl.cli.output import console, work_questions


@contextlib.contextmanager
def typing(monkeypatch, keys):
    """A terminal on which these keys have been typed, and where a minute is short."""
    ours, theirs = os.openpty()
    os.write(ours, keys.encode())
    if keys:
        select.select([theirs], [], [], 60)
    with open(theirs, encoding="utf-8") as stdin, monkeypatch.context() as patch:  # noqa: PTH123
        patch.setattr(sys, "stdin", stdin)
        patch.setattr(console, "can_ask", lambda: True)
        patch.setattr(work_questions, "ANSWER_SECONDS", 0.01)
        yield
    os.close(ours)
