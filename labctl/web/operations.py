"""Runs actions in threads, and posts their progress and results."""

from __future__ import annotations

import asyncio
import secrets
import shlex
import time
from collections.abc import Callable
from typing import Any

from labctl.api.course.pending import ResultsSoFar
from labctl.api.course.results import ExerciseChosen, ResetAdvanced, StepFinished, StepStarted
from labctl.api.lab import Lab
from labctl.api.trials.drill_result import FaultMeasured
from labctl.base import events
from labctl.base.context import Cancellation
from labctl.base.errors import Busy, Cancelled, LabError, UsageError
from labctl.base.language import Code
from labctl.base.text import Text
from labctl.web.actions import PageAction
from labctl.web.board import MessageBoard
from labctl.web.calls import call
from labctl.web.protocol import ErrorMessage, LogEntry, Operation, OperationStep
from labctl.web.settings import WebSettings

MAX_RUNNING, MAX_KEPT, MAX_LOG_ENTRIES = 8, 20, 300


class Operations:
    """The operations of one lab, which outlive the tab that started them.

    on_start, on_end: called before and after each.
    """

    def __init__(
        self,
        lab: Lab,
        settings: WebSettings,
        board: MessageBoard,
        *,
        on_start: Callable[[], object],
        on_end: Callable[[], object],
    ) -> None:
        self._lab, self._settings, self._board = lab, settings, board
        self._on_start, self._on_end = on_start, on_end
        self._all: dict[str, Operation] = {}
        self._running: dict[str, tuple[Cancellation, asyncio.Task[None]]] = {}

    def command(self, action: PageAction) -> str:
        lab = self._settings.home if action.action.startswith("course.") else self._lab
        return f"{self._settings.program} {shlex.join(action.words())}{lab.flag}"

    def running(self) -> list[Operation]:
        return [self._all[name] for name in self._running]

    def start(self, action: PageAction, language: Code | None = None) -> Operation:
        """language: the page's, for the texts that an action writes into the nodes. Raises Busy."""
        if len(self._running) >= MAX_RUNNING:
            raise Busy(
                Text("Too many actions are running; the limit is {limit}.", limit=MAX_RUNNING),
                code="web.too_many_operations",
            )
        name, cancel = secrets.token_hex(6), Cancellation()
        self._all[name] = Operation(
            id=name,
            lab=self._lab.name,
            action=action.action,
            request=action.model_dump(mode="json", by_alias=True),
            command=self.command(action),
            started=time.time(),
        )
        self._running[name] = cancel, asyncio.create_task(self._run(name, action, cancel, language))
        self._change(name)
        self._on_start()
        for old in [operation for operation in self._all if operation not in self._running][:-MAX_KEPT]:
            del self._all[old]
            self._board.remove(old)
        return self._all[name]

    def get(self, name: str) -> Operation:
        """Raises UsageError."""
        if name not in self._all:
            raise UsageError(Text("There is no such operation."), code="operation.not_found")
        return self._all[name]

    def cancel(self, name: str) -> Operation:
        """Ask an operation to stop; it cleans up first. Raises UsageError."""
        if name in self._running:
            self._running[name][0].cancel()
        return self.get(name)

    async def close(self) -> None:
        tasks = [task for _, task in self._running.values()]
        for name in self._running:
            self.cancel(name)
        await asyncio.gather(*tasks)

    async def _run(self, name: str, action: PageAction, cancel: Cancellation, language: Code | None) -> None:
        loop = asyncio.get_running_loop()
        lab = self._lab.with_context(
            cancel=cancel,
            language=language or self._lab.context.language,
            on_event=lambda event: loop.call_soon_threadsafe(self._note, name, event),
        )
        outcome: dict[str, Any]
        try:
            result = await call(action.run, lab, self._settings.course(lab.context))
            outcome = {"state": "succeeded", "result": result}
        except LabError as error:
            outcome = {"state": "cancelled" if isinstance(error, Cancelled) else "failed"}
            outcome["error"] = ErrorMessage.of(error)
        del self._running[name]
        self._change(name, ended=time.time(), progress=None, **outcome)
        self._on_end()

    def _note(self, name: str, event: events.Event) -> None:
        if name not in self._running:
            return
        if isinstance(event, ExerciseChosen | ResetAdvanced):  # CourseActivity posts those of any process
            return
        if isinstance(event, events.Progress):
            self._change(
                name, progress=OperationStep(message=event.message, done=event.done, total=event.total)
            )
            return
        stage = {"stage": event.message, "progress": None} if isinstance(event, events.StageStarted) else {}
        self._change(name, log=[*self._all[name].log, _entry(event)][-MAX_LOG_ENTRIES:], **stage)

    def _change(self, name: str, **changes: Any) -> None:
        self._all[name] = self._all[name].model_copy(update=changes)
        self._board.post("operation", {"operation": self._all[name]}, key=name)


def _entry(event: events.Event) -> LogEntry:
    match event:
        case StepStarted():
            return LogEntry(kind="step", message=event.message, data=event.step)
        case StepFinished():
            return LogEntry(kind="output", message=event.message, data=event.output)
        case FaultMeasured():
            return LogEntry(kind="fault", message=event.message, data=event.fault)
        case ResultsSoFar():
            return LogEntry(kind="marks", message=event.message, data=event.marks)
        case events.StageStarted():
            return LogEntry(kind="stage", message=event.message)
    return LogEntry(kind="warning" if isinstance(event, events.Warned) else "note", message=event.message)
