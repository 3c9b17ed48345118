"""The routes of the teacher's page, below /teacher/api/."""

from __future__ import annotations

import asyncio
import logging
import time
from dataclasses import replace

from pydantic import Field, JsonValue
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route, Router

from labctl.api.common.result import Message, Result
from labctl.api.course.teaching import course_timetable
from labctl.base.context import Context
from labctl.base.errors import Busy, LabError
from labctl.base.language import Code
from labctl.base.text import Text
from labctl.classroom import exams, exercises, grades, lifecycle, private_help, tasks
from labctl.classroom.deadlines import ExamCollector
from labctl.classroom.local import ThisHost
from labctl.classroom.place import ClassBackend
from labctl.classroom.record import Store
from labctl.classroom.results import Step, StudentOutcome
from labctl.classroom.teacher_actions import ACTION
from labctl.web.actions import Word
from labctl.web.calls import call
from labctl.web.guard import json_response, language_of
from labctl.web.protocol import ErrorMessage, Incoming, parsed
from labctl.web.routes import body_of

log = logging.getLogger(__name__)

SURVEY_SECONDS = 1.0  # after this, the table has the previous states: the grades must not wait for Incus


class LinkRenewal(Incoming):
    student: Word


class Job(Result):
    """The teacher's last action.

    subject: see ClassAction.subject().  started: seconds since the epoch.
    waiting: the ids of the students whose turn has not ended.
    """

    step: Step
    subject: Message
    started: float
    waiting: list[str]
    outcomes: list[StudentOutcome] = Field(default_factory=list)
    error: ErrorMessage | None = None


class Teacher:
    """Serves the teacher's page. It runs one action at a time, which continues if its tab is closed."""

    def __init__(self, store: Store, place: ClassBackend, collector: ExamCollector, context: Context) -> None:
        self._store, self._place, self._collector, self._context = store, place, collector, context
        self._language = store.load().language
        self._last_survey: grades.Survey = ({}, None)
        self._survey_task: asyncio.Task[None] | None = None
        self._job: Job | None = None
        self._job_task: asyncio.Task[None] | None = None
        self.router = Router(
            [
                Route("/status", self._status),
                Route("/choices", self._choices),
                Route("/exams", self._exams),
                Route("/help", self._help),
                Route("/links", self._links),
                Route("/links/renew", self._renew, methods=["POST"]),
                Route("/grades.csv", self._grades),
                Route("/actions", self._act, methods=["POST"]),
            ],
            redirect_slashes=False,
        )

    async def close(self) -> None:
        await asyncio.gather(*filter(None, (self._job_task, self._survey_task)), return_exceptions=True)

    async def _status(self, request: Request) -> Response:
        """Answer with the teacher's table.

        Each request starts a survey of the labs' states, unless one is running. If the survey takes too long,
        it finishes in the background, and the table shows the states of the previous one.
        """

        async def survey() -> None:
            self._last_survey = await call(grades.survey, self._context, self._store, self._place)

        if self._survey_task is None or self._survey_task.done():
            self._survey_task = asyncio.create_task(survey())
        await asyncio.wait([self._survey_task], timeout=SURVEY_SECONDS)
        status = await call(grades.status, self._context, self._store.name, self._last_survey)
        extra_fields = {
            "job": self._job,
            "uncollected": self._collector.failures(status.students),
            "language": self._language,
            "on_this_host": isinstance(self._place, ThisHost),
        }
        return json_response({**dict(status), **extra_fields}, language_of(request))

    async def _choices(self, request: Request) -> Response:
        """Answer with what the teacher can choose from: the exercises, the faults and the nodes."""

        def read() -> dict[str, object]:
            record = self._store.load()
            days = course_timetable(courses=record.courses, context=self._context).days
            with self._context.active():
                needs = {fit.id: fit.needs for fit in exercises.fits(record) if fit.needs}
            return {
                "days": days,
                "needs": needs,
                # The two empty lists remain only if no running lab answers.
                "faults": [],
                "nodes": [],
                **self._faults(language_of(request)),
            }

        return json_response(await call(read), language_of(request))

    def _faults(self, language: Code) -> dict[str, JsonValue]:
        """Return the faults and the nodes of the first running lab that answers. All labs have the same."""
        record = self._store.load()
        labs_by_student, _ = grades.survey(self._context, self._store, self._place)
        for student in record.enrolled:
            if student.id in labs_by_student and labs_by_student[student.id].state == "running":
                try:
                    with self._context.active():
                        listing = self._place.run(record, student, tasks.ListFaults(language=language))
                except LabError as error:
                    log.warning("cannot list the faults of student %s: %s", student.id, error)
                    continue
                if isinstance(listing, dict):
                    return {key: listing.get(key, []) for key in ("faults", "nodes")}
        return {}

    async def _exams(self, request: Request) -> Response:
        offered = await call(exams.offered, self._context, self._store.name)
        return json_response({"exams": offered}, language_of(request))

    async def _help(self, request: Request) -> Response:
        student = request.query_params.get("student", "")
        answers = await call(private_help.for_student, self._context, self._store.name, student)
        return json_response(answers, language_of(request, self._language))

    async def _links(self, request: Request) -> Response:
        return json_response(
            await call(lifecycle.links, self._context, self._store.name), language_of(request)
        )

    async def _renew(self, request: Request) -> Response:
        student = parsed(LinkRenewal, await body_of(request)).student
        renewed = await call(lambda: lifecycle.links(self._context, self._store.name, [student], renew=True))
        return json_response(renewed, language_of(request))

    async def _grades(self, request: Request) -> Response:
        report = await call(grades.report, self._context, self._store.name)
        content = grades.as_csv(report, replace(self._context, language=language_of(request)))
        return Response(content, headers={"Cache-Control": "no-store"}, media_type="text/csv")

    async def _act(self, request: Request) -> Response:
        """Start the requested action in the background, and answer at once. /status shows its progress."""
        action = parsed(ACTION, await body_of(request))
        record = self._store.load()
        students = record.select(action.students)
        subject = await call(action.subject, record)
        has_all_outcomes = self._job is not None and not self._job.waiting  # no student's turn is left
        if self._job_task and has_all_outcomes:
            # The page already shows the previous action as ended. Its thread ends a moment later, so wait for
            # that instead of refusing the new action.
            await asyncio.wait([self._job_task])
        if self._job_task and not self._job_task.done():
            raise Busy(Text("The previous action is still running."), code="class.busy")
        waiting = [student.id for student in students]
        self._job = job = Job(step=action.step, subject=subject, started=time.time(), waiting=waiting)
        loop = asyncio.get_running_loop()

        def on_outcome(outcome: StudentOutcome) -> None:
            loop.call_soon_threadsafe(self._record_outcome, outcome)

        async def run() -> None:
            try:
                await call(action.run, self._context, record, waiting, on_outcome)
            except LabError as error:
                self._job = job.model_copy(update={"waiting": [], "error": ErrorMessage.of(error)})

        self._job_task = asyncio.create_task(run())
        return json_response(self._job, language_of(request), 202)

    def _record_outcome(self, outcome: StudentOutcome) -> None:
        if job := self._job:
            waiting = [student_id for student_id in job.waiting if student_id != outcome.id]
            self._job = job.model_copy(update={"waiting": waiting, "outcomes": [*job.outcomes, outcome]})
