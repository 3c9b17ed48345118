"""Grades the active exercise while a page is open. A grade costs CPU seconds, so it needs a reason."""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Callable
from dataclasses import replace

from labctl.api.course import last_check
from labctl.api.course.following import attempt_state
from labctl.api.course.session import Course
from labctl.api.lab import Lab
from labctl.base.context import Cancellation
from labctl.base.errors import LabError
from labctl.web.board import MessageBoard
from labctl.web.calls import call, until_set
from labctl.web.protocol import CourseState, ErrorMessage
from labctl.web.settings import WebSettings

SETTLE_SECONDS = 0.5
# After a change: a command's effect may come later. The last one repeats, for changes that nothing reports.
FOLLOW_UP_SECONDS = (4.0, 20.0, 300.0)
PROGRESS_SECONDS = 1.0  # how soon a change of the progress by the command line is noticed
MAX_REST_SECONDS = 60.0


class LiveGrading:
    """may_grade: whether the lab is running and nothing is replacing it.  on_start: of an exercise.

    last_entered: when a command was last entered in a terminal, in seconds since the epoch.
    """

    def __init__(
        self,
        lab: Lab,
        settings: WebSettings,
        board: MessageBoard,
        *,
        may_grade: Callable[[], bool],
        on_start: Callable[[], object],
        last_entered: Callable[[], float],
    ) -> None:
        self._lab, self._settings, self._board = lab, settings, board
        self._may_grade, self._on_start, self._last_entered = may_grade, on_start, last_entered
        self._wake = asyncio.Event()
        self._due = self._rest_until = 0.0
        self._follow_ups = 0
        self._futile = 0  # consecutive grades that were followed by a change, but had the same result

    def after_command(self) -> None:
        self._futile = 0
        self.after_change()

    def after_change(self) -> None:
        self._due = min(self._due, time.monotonic() + SETTLE_SECONDS)
        self._follow_ups = 0
        self._wake.set()

    async def run(self, cancel: Cancellation) -> None:
        course, state = self._settings.course(replace(self._lab.context, cancel=cancel)), CourseState()
        with cancel.on_cancel(self._wake.set):
            while not cancel.cancelled:
                try:
                    state = await self._with_progress(course, state)
                    self._post(state, cancel)
                    is_due = time.monotonic() >= max(self._due, self._rest_until)
                    if state.lab == self._lab.name and state.active and is_due and self._may_grade():
                        state = await self._graded(course, state)
                except LabError as error:
                    state = state.model_copy(update={"problem": ErrorMessage.of(error)})
                self._post(state, cancel)
                left = max(self._due, self._rest_until) - time.monotonic()
                await until_set(self._wake, left if 0 < left < PROGRESS_SECONDS else PROGRESS_SECONDS)

    async def _with_progress(self, course: Course, state: CourseState) -> CourseState:
        attempt = await call(attempt_state, course.lab)
        if (attempt.active, attempt.lab, attempt.started) != (state.active, state.lab, state.started):
            if attempt.active and state.revision:
                self._on_start()
            state = CourseState()
            self.after_command()
        if attempt.lab and attempt.revision != state.revision:
            check = await call(last_check.load, Lab(attempt.lab, course.context))
            state = state.model_copy(update={"last_check": check})
        has_typed = attempt.started is not None and self._last_entered() > attempt.started
        problem = state.problem if attempt.active else None
        return state.model_copy(update={**dict(attempt), "has_typed": has_typed, "problem": problem})

    async def _graded(self, course: Course, state: CourseState) -> CourseState:
        began, self._due = time.monotonic(), math.inf
        marks = None
        try:
            marks = await call(course.marks)
        finally:
            now = time.monotonic()
            # A check that touches a node's files would otherwise keep triggering itself.
            self._futile = min(8, self._futile + 1) if self._due < math.inf and marks == state.marks else 0
            self._rest_until = now + min(MAX_REST_SECONDS, (now - began) * 2 ** max(0, self._futile - 2) / 2)
            self._due = min(self._due, now + FOLLOW_UP_SECONDS[self._follow_ups])
            self._follow_ups = min(self._follow_ups + 1, len(FOLLOW_UP_SECONDS) - 1)
        return state.model_copy(update={"marks": marks, "problem": None})

    def _post(self, state: CourseState, cancel: Cancellation) -> None:
        if not cancel.cancelled:
            self._board.post("course", dict(state))
