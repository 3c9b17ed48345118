"""A thread of labd reports an unexpected error, and works on."""

import threading
from unittest.mock import Mock

from labctl.bubble import workers


def test_work_is_repeated_until_it_returns(monkeypatch):
    crashes = []
    monkeypatch.setattr(threading, "excepthook", crashes.append)
    monkeypatch.setattr(workers, "RESTART_SECONDS", 0)
    work = Mock(side_effect=[KeyError(), ValueError(), None])
    workers.keep_running(work, threading.Event())
    assert (work.call_count, [crash.exc_type for crash in crashes]) == (3, [KeyError, ValueError])
