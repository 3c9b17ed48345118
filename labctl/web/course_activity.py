"""Follows the start of an exercise and the experiment of a lesson, whichever process runs them."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Any

from labctl.api.course import following
from labctl.api.lab import Lab
from labctl.base.context import Cancellation
from labctl.base.errors import LabError
from labctl.web.board import MessageBoard
from labctl.web.calls import call, until_set

BUSY_SECONDS, IDLE_SECONDS = 0.25, 2.0  # between two readings


class CourseActivity:
    """home: the lab from which exercises are started.  is_busy: whether a command is changing the lab."""

    def __init__(self, lab: Lab, home: Lab, board: MessageBoard, *, is_busy: Callable[[], bool]) -> None:
        self._lab, self._home, self._board, self._is_busy = lab, home, board, is_busy
        self._wake = asyncio.Event()
        self._start: dict[str, Any] | None = None

    def after_change(self) -> None:
        self._wake.set()

    async def run(self, cancel: Cancellation) -> None:
        self._start = None
        with cancel.on_cancel(self._wake.set):
            while not cancel.cancelled:
                try:
                    self._start = await self._running_start()
                    shop = await call(following.shop_view, self._lab)
                except LabError:  # the live grading reports a record that cannot be read
                    self._start = shop = None
                if not cancel.cancelled:
                    self._board.post("activity", {"start": self._start, "shop": shop})
                await until_set(self._wake, BUSY_SECONDS if self._start or self._is_busy() else IDLE_SECONDS)

    async def _running_start(self) -> dict[str, Any] | None:
        """A start lasts until the pages have been told of its attempt, so that they show no gap."""
        start = await call(following.running_start, self._home)
        if start or not self._start:
            return start
        attempt = await call(following.attempt_state, self._home)
        told = self._board.messages.get("course", {})
        return None if told.get("started") == attempt.started else self._start
