"""Repeats the current step of a grading, so that a long wait does not look like a hang."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Iterator

from labctl.base.text import ProgressCallback, Text
from labctl.base.threads import ThreadPool

SILENT_SECONDS = 45.0


@contextlib.contextmanager
def reminding(say: ProgressCallback) -> Iterator[ProgressCallback]:
    """Yield a callback that passes each step to `say`, and repeats it with its duration while it lasts."""
    step, began = "", time.monotonic()
    ended, lock = threading.Event(), threading.Lock()

    def report(message: str) -> None:
        nonlocal step, began
        with lock:
            step, began = message, time.monotonic()
            say(message)

    def remind() -> None:
        # Wake up whenever the current step has lasted another SILENT_SECONDS.
        while not ended.wait(SILENT_SECONDS - (time.monotonic() - began) % SILENT_SECONDS):
            with lock:
                seconds = time.monotonic() - began
                if step and seconds >= SILENT_SECONDS:
                    say(Text("{step} ({seconds:.0f} s so far)", step=step, seconds=seconds))

    with ThreadPool(1) as pool:
        reminders = pool.submit(remind)
        try:
            yield report
        finally:
            ended.set()
        reminders.result()
