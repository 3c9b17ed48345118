"""The routes of the teacher's page, below /teacher/api/."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Annotated, Literal

from pydantic import Field, TypeAdapter
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route, Router

from labctl.api.course.teaching import course_timetable
from labctl.api.lab import Lab
from labctl.api.result import Result
from labctl.classroom import grades, labs, lifecycle
from labctl.classroom.record import ClassRecord, Store
from labctl.classroom.results import Outcome, Step
from labctl.context import Context
from labctl.errors import Busy, LabError
from labctl.text import Text
from labctl.web.actions import InjectFault, Word
from labctl.web.calls import call
from labctl.web.guard import json_response, language_of
from labctl.web.protocol import Incoming, Problem, parsed
from labctl.web.routes import body_of

DETAILED = frozenset({"daemon", "disk", "amount"})  # options for which the page has no field


class ClassAction(Incoming):
    """students: ids; everyone if it is empty."""

    students: tuple[Word, ...] = ()


class StartExercise(ClassAction):
    step: Literal["exercise"]
    name: Word

    def work(self, record: ClassRecord) -> labs.Work:
        return labs.start_exercise(record, self.name)


class Fault(ClassAction):
    step: Literal["fault"]
    fault: InjectFault

    def work(self, _: ClassRecord) -> labs.Work:
        return lambda lab: self.fault.on_lab(labs.working_lab(lab))


class Heal(ClassAction):
    step: Literal["heal"]

    def work(self, _: ClassRecord) -> labs.Work:
        return labs.heal


class Reset(ClassAction):
    step: Literal["reset"]

    def work(self, record: ClassRecord) -> labs.Work:
        return labs.reset(record)


Action = StartExercise | Fault | Heal | Reset
ACTION: TypeAdapter[Action] = TypeAdapter(Annotated[Action, Field(discriminator="step")])


class Job(Result):
    """The teacher's last action. waiting: the ids of the students whose turn has not ended."""

    step: Step
    waiting: list[str]
    outcomes: list[Outcome] = Field(default_factory=list)
    error: Problem | None = None


class Teacher:
    """Runs one action at a time, which does not depend on the tab that started it."""

    def __init__(self, store: Store, context: Context) -> None:
        self._store, self._context = store, context
        self._job: Job | None = None
        self._task: asyncio.Task[None] | None = None
        self.router = Router(
            [
                Route("/status", self._status),
                Route("/choices", self._choices),
                Route("/links", self._links),
                Route("/grades.csv", self._grades),
                Route("/actions", self._act, methods=["POST"]),
            ],
            redirect_slashes=False,
        )

    async def close(self) -> None:
        if self._task:
            await self._task

    async def _status(self, request: Request) -> Response:
        status = await call(grades.status, self._context, self._store.name)
        return json_response({**dict(status), "job": self._job}, language_of(request))

    async def _choices(self, request: Request) -> Response:
        def read() -> dict[str, object]:
            record = self._store.load()
            days = course_timetable(courses=record.courses, context=self._context).days
            students = [labs.lab_of(record, one, self._context) for one in record.enrolled if one.ready]
            lab: Lab | None = next((one for one in students if one.running), None)
            kinds = lab.list_faults().kinds if lab else []
            faults = [kind for kind in kinds if not kind.lacks and DETAILED.isdisjoint(kind.options)]
            return {"days": days, "faults": faults, "nodes": [node.name for node in lab.nodes] if lab else []}

        return json_response(await call(read), language_of(request))

    async def _links(self, request: Request) -> Response:
        return json_response(
            await call(lifecycle.links, self._context, self._store.name), language_of(request)
        )

    async def _grades(self, request: Request) -> Response:
        report = await call(grades.report, self._context, self._store.name)
        content = grades.as_csv(report, replace(self._context, language=language_of(request)))
        return Response(content, headers={"Cache-Control": "no-store"}, media_type="text/csv")

    async def _act(self, request: Request) -> Response:
        action, record = parsed(ACTION, await body_of(request)), self._store.load()
        students = record.select(action.students)
        if self._task and not self._task.done():
            raise Busy(Text("The previous action is still running."), code="class.busy")
        self._job = Job(step=action.step, waiting=[one.id for one in students])
        loop = asyncio.get_running_loop()

        def note(outcome: Outcome) -> None:
            loop.call_soon_threadsafe(self._note, outcome)

        def work() -> None:
            with self._context.active():
                labs.for_each(record, students, action.step, action.work(record), on_outcome=note)

        async def run() -> None:
            try:
                await call(work)
            except LabError as error:
                self._job = Job(step=action.step, waiting=[], error=Problem.of(error))

        self._task = asyncio.create_task(run())
        return json_response(self._job, language_of(request), 202)

    def _note(self, outcome: Outcome) -> None:
        if job := self._job:
            waiting = [one for one in job.waiting if one != outcome.id]
            self._job = job.model_copy(update={"waiting": waiting, "outcomes": [*job.outcomes, outcome]})
