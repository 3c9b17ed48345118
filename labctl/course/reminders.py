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
    """Yield a callback that passes each step's message to `say`.

    While a step lasts, a thread repeats its message every SILENT_SECONDS, with the time that has elapsed.
    """
    step = ""
    step_began = time.monotonic()
    ended = threading.Event()
    lock = threading.Lock()

    def report(message: str) -> None:
        nonlocal step, step_began
        with lock:
            step, step_began = message, time.monotonic()
            say(message)

    def seconds_to_next_reminder() -> float:
        return SILENT_SECONDS - (time.monotonic() - step_began) % SILENT_SECONDS

    def remind() -> None:
        while not ended.wait(seconds_to_next_reminder()):
            with lock:
                seconds = time.monotonic() - step_began
                if step and seconds >= SILENT_SECONDS:
                    say(Text("{step} ({seconds:.0f} s so far)", step=step, seconds=seconds))

    with ThreadPool(1) as pool:
        reminders = pool.submit(remind)
        try:
            yield report
        finally:
            ended.set()
        reminders.result()  # raises the thread's exception, if it had one
