"""Collects and grades each exam that the teacher has started, when its time is up. The gateway runs this.

The deadlines are read from the students' records, so they outlast a restart of the gateway or the host.
"""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Iterable

from labctl.api.exam.results import Sitting
from labctl.base.context import Context
from labctl.base.errors import Cancelled, LabError
from labctl.base.times import epoch
from labctl.classroom.exams import open_exams
from labctl.classroom.place import ClassBackend, outcome
from labctl.classroom.record import ClassRecord, Store, Student
from labctl.classroom.results import StudentOutcome, StudentStatus
from labctl.classroom.tasks import HandInExamTask, SubmitExamTask, Task
from labctl.web.calls import call

POLL_SECONDS = 10.0  # an exam lasts at least a minute, so every deadline is known before it comes
log = logging.getLogger(__name__)


class ExamCollector:
    """Hands each exam in at its deadline, and grades as many at once as the hosts allow.

    A lab that is off stays off, and is collected when it runs again.
    """

    def __init__(self, store: Store, backend: ClassBackend, context: Context) -> None:
        self._store, self._backend, self._context = store, backend, context
        self._collections: dict[str, asyncio.Task[None]] = {}  # those that are running, by student id
        # The labs and starts of the sittings that were handed in. A grading that fails is not repeated.
        self._collected: set[tuple[str, str]] = set()
        self._gradings = asyncio.Semaphore(0)
        self._workers = 0  # the semaphore's size; on Incus, it is known only once the hosts have answered
        self._failures: dict[tuple[str, str], StudentOutcome] = {}  # by student id and start of the sitting

    def failures(self, students: Iterable[StudentStatus]) -> list[StudentOutcome]:
        """Return why the exams that these students are in could not be collected or graded."""
        sittings = [
            (student.id, student.exam.started) for student in students if student.in_exam and student.exam
        ]
        return [self._failures[sitting] for sitting in sittings if sitting in self._failures]

    async def run(self) -> None:
        while True:
            try:
                pause = await self.collect_due()
            except LabError as error:
                log.error("cannot collect the exams: %s", error)
                pause = POLL_SECONDS
            await asyncio.sleep(pause)

    async def close(self) -> None:
        """Wait for the running collections, which end early once the context is cancelled."""
        await asyncio.gather(*self._collections.values())

    async def collect_due(self) -> float:
        """Begin to collect the exams whose time is up. Returns the seconds until it must be called again."""
        record, sittings = await call(self._uncollected)
        now = time.time()
        due = {student: sitting for student, sitting in sittings.items() if not sitting.seconds_left(now)}
        if due:
            await self._size_gradings()
            for student in await call(self._with_idle_lab, record, list(due)):
                if student.id not in self._collections:
                    collection = self._collect(record, student, due[student])
                    self._collections[student.id] = asyncio.create_task(collection)
        coming = [sitting for student, sitting in sittings.items() if student not in due]
        return min([POLL_SECONDS, *(sitting.seconds_left(time.time()) for sitting in coming)])

    async def _size_gradings(self) -> None:
        def workers() -> int:
            with self._context.active():
                return max(1, self._backend.workers())

        if not self._workers:
            self._workers = await call(workers)
            self._gradings = asyncio.Semaphore(self._workers)

    def _uncollected(self) -> tuple[ClassRecord, dict[Student, Sitting]]:
        with self._context.active():
            record = self._store.load()
            sittings = open_exams(record, record.enrolled)
        return record, {
            student: sitting
            for student, sitting in sittings.items()
            if sitting.assigned and (sitting.lab, sitting.started) not in self._collected
        }

    def _with_idle_lab(self, record: ClassRecord, students: list[Student]) -> list[Student]:
        """Leave out those whose lab is off, or is being changed, e.g. started by `class up`."""
        with self._context.active():
            labs = self._backend.observe(record)
        idle = {student_id for student_id, lab in labs.items() if lab.state == "running" and not lab.changing}
        return [student for student in students if student.id in idle]

    async def _collect(self, record: ClassRecord, student: Student, sitting: Sitting) -> None:
        def run(task: Task) -> None:
            with self._context.active():
                self._context.cancel.check()
                self._backend.run(record, student, task)

        try:
            await call(run, HandInExamTask(at=epoch(sitting.ends)))
            self._collected.add((sitting.lab, sitting.started))
            self._failures.pop((student.id, sitting.started), None)
            async with self._gradings:
                await call(run, SubmitExamTask())
        except Cancelled:
            pass  # the next gateway continues
        except LabError as error:
            log.error("cannot collect the exam of student %s: %s", student.id, error)
            self._failures[student.id, sitting.started] = outcome(record, student, "submit", error)
        finally:
            del self._collections[student.id]
