"""Keeps the threads of the lab's daemon working after an unexpected error."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable, Iterator

RESTART_SECONDS = 1.0


def report(error: Exception) -> None:
    """Report an error as if it had ended this thread. labd records that as a crash."""
    arguments = [type(error), error, error.__traceback__, threading.current_thread()]
    threading.excepthook(threading.ExceptHookArgs(arguments))


@contextlib.contextmanager
def errors_reported() -> Iterator[None]:
    """Report an error of the block, and continue after it."""
    try:
        yield
    except Exception as error:  # noqa: BLE001 (it is reported)
        report(error)


def keep_running(work: Callable[[threading.Event], None], stop: threading.Event) -> None:
    """Call work(stop), and call it again after each error, until it returns or stop is set."""
    while True:
        with errors_reported():
            work(stop)
            return
        if stop.wait(RESTART_SECONDS):
            return


def start(work: Callable[[threading.Event], None], stop: threading.Event) -> None:
    """Like keep_running(), in the background."""
    threading.Thread(target=keep_running, args=(work, stop), daemon=True).start()
