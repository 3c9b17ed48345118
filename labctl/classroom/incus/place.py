"""A class on Incus. class.json names each student's instance and its copy; any other is left over."""

from __future__ import annotations

import contextlib
import functools
import logging
import threading
import time
from collections.abc import Iterator, Mapping, Sequence

from pydantic import JsonValue

from labctl.api.course import students as progress
from labctl.base.context import current
from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed, BadFile, Cancelled, LabError
from labctl.base.paths import class_flag
from labctl.base.text import Text
from labctl.base.threads import ThreadPool
from labctl.base.times import epoch
from labctl.base.wait import wait_until
from labctl.classroom.incus import copies, image, material, resources, source
from labctl.classroom.incus.client import STANDALONE, Incus, ListedInstance
from labctl.classroom.incus.connection import AgentEndpoint, run_task
from labctl.classroom.incus.instances import Instances
from labctl.classroom.place import CPUS_PER_START, ClassBackend, Page, PlacedLab
from labctl.classroom.record import ClassRecord, IncusSettings, Store, Student, StudentInstance
from labctl.classroom.results import LabState, StudentOutcome
from labctl.classroom.tasks import ClassLabSpec, Remove, Reset, Start, StartExerciseTask, Task

MAX_WORKERS = 64
LOCK_SECONDS = 3600.0  # the gateway may be copying the instance
log = logging.getLogger(__name__)


class OnIncus(ClassBackend):
    def __init__(self, store: Store, record: ClassRecord, settings: IncusSettings) -> None:
        super().__init__(store)
        self._incus = Incus(settings)
        self._instances = Instances(self._incus, record)
        self._creating = threading.Lock()
        self._failed_copies: dict[str, float] = {}

    def observe(self, record: ClassRecord) -> dict[str, PlacedLab]:
        members, found = self._incus.members(), self._instances.find()
        return {
            student.id: _observation(student, self._instances.of(student, found), members)
            for student in record.enrolled
        }

    def pending(self, record: ClassRecord) -> dict[str, PlacedLab]:
        """Return the labs that have to be started, once their states are stable.

        Replacing a lab loses work, so one counts as lost only if it stays so for a whole round of heartbeats.
        """
        last = super().pending(record)
        if not any(lab.state in ("lost", "unknown") for lab in last.values()):
            return last
        seconds = self._incus.offline_seconds()
        heartbeats = Deadline.fixed(seconds)
        current().say(Text("checking whether a host is lost"))

        def is_settled() -> bool:
            """Observe again, and return whether nothing has changed for a round of heartbeats."""
            nonlocal last, heartbeats
            observed = ClassBackend.pending(self, record)
            if observed != last or any(lab.state == "unknown" for lab in observed.values()):
                last, heartbeats = observed, Deadline.fixed(seconds)
            return heartbeats.expired

        what = Text("Incus to decide whether a silent member is offline")
        wait_until(
            what, is_settled, timeout=Deadline.fixed(6 * seconds), every=2, fix="sudo incus cluster list"
        )
        return last

    def check(self, record: ClassRecord, pending: Mapping[str, PlacedLab], *, overcommit: bool) -> None:
        """Raise an error if the class cannot start here, and warn if its image has another labctl."""
        resources.require_machines(self._instances)
        # This is done only for its errors: the teacher's files may be missing or too large.
        material.pack(ClassLabSpec.of(record))
        if any(stored.source != source.digest() for stored in image.find(self._instances)):
            current().warn(
                Text(
                    "The instances run another version of labctl. To replace them, run `class down` first,"
                    " which deletes the students' work."
                )
            )
        if pending and not overcommit:
            starting = sum(lab.state != "starting" for lab in pending.values())
            new = sum(map(_needs_image, pending.values()))
            resources.require_capacity(self._instances, record, self._online(), starting=starting, new=new)

    def start(self, pending: Mapping[str, PlacedLab]) -> list[StudentOutcome]:
        """Give each pending student an instance, and then start their labs.

        All instances are created before any copy: Incus places them by counting, and would count the copies.
        """
        record = self.store.load()
        if any(map(_needs_image, pending.values())):
            family = self._image.family
            record = self.store.change(lambda now: now.model_copy(update={"family": family}))
        students = [student for student in record.enrolled if student.id in pending]
        current().stage(Text("preparing the instances"))
        prepared = self.for_each(
            record, students, "start", lambda student: self._provide_instance(student, pending[student.id])
        )
        failed = [outcome for outcome in prepared if outcome.error]
        current().stage(Text("starting the labs"))
        provided = [student for student, result in zip(students, prepared, strict=True) if not result.error]
        done = self.for_each(record, provided, "start", self._start_lab)
        self._tidy(copy=False)
        return [*failed, *done]

    def run(self, record: ClassRecord, student: Student, task: Task) -> JsonValue:
        """Run a task in a student's instance. A reset with `recreate` replaces the whole instance instead."""
        if isinstance(task, Reset) and task.recreate and student.token:  # the instance itself may be broken
            with self._locked(student) as (stored, found):
                graded = self._grade_and_remove_lab(self._update_student(stored, ready=False), found)
            self._provide_instance(student, PlacedLab("absent"))
            self._start_lab(student)
            return graded
        return run_task(self._endpoint(record, student), task)

    def end(self, record: ClassRecord, students: Sequence[Student], *, keep: bool) -> list[StudentOutcome]:
        """Remove or stop these students' instances. The class's image is removed with its last student."""
        self._incus.connect()
        done = self.for_each(
            record, students, "stop" if keep else "remove", self._stop if keep else self._remove
        )
        if not record.enrolled and not any(outcome.error for outcome in done):
            image.remove(self._instances)
            self.store.change(lambda now: now.model_copy(update={"family": None}))
        return done

    def page(self, record: ClassRecord, student: Student, hosts: Sequence[str]) -> Page:  # noqa: ARG002
        from labctl.classroom.incus.page import InstancePage

        context = current()

        def target() -> AgentEndpoint:
            with context.active():
                self._incus.connect()
                return self._endpoint(record, student)

        return InstancePage(target, context)

    def workers(self) -> int:
        return min(MAX_WORKERS, self._cpus // CPUS_PER_START)

    def maintain(self) -> None:
        self._tidy(copy=self._incus.settings.copy_minutes > 0)

    def copy(self, student: Student) -> None:
        """Refresh the copy of the student's instance."""
        with self._locked(student) as (stored, found):
            if not (stored.instance and stored.ready and _is_reachable(found, stored.instance.number)):
                raise self._not_running(stored)
            self._remove_leftovers(stored, found)  # such as half of a first copy
            copy = copies.refresh(self._instances, stored, stored.instance, found, self._incus.members())
            self._update_student(stored, instance=stored.instance.model_copy(update={"latest_copy": copy}))

    @functools.cached_property
    def _image(self) -> image.Image:
        return image.provide(self._instances, self.store.load())

    @functools.cached_property
    def _cpus(self) -> int:
        return resources.cpus(self._instances, self._online())

    @contextlib.contextmanager
    def _locked(self, student: Student) -> Iterator[tuple[Student, dict[int, ListedInstance]]]:
        """Lock a student's instances during the block.

        Yields the stored student, and the instances by number.
        """
        with self.store.locked(f"student-{student.id}", LOCK_SECONDS):
            prefix = self._instances.prefix_of(student)
            self._incus.wait_until_idle(prefix)
            yield (
                self.store.load().student(student.id),
                self._instances.of(student, self._instances.find(prefix)),
            )

    def _update_student(self, student: Student, **values: object) -> Student:
        """Store new values for a student in the class's record, and return the updated student."""
        return self.store.change(lambda now: now.with_student(student.id, **values)).student(student.id)

    def _provide_instance(self, student: Student, observed: PlacedLab) -> None:
        """Give the student an instance: a new one, the copy of their lost one, or the one they have."""
        with self._locked(student) as (stored, found):
            instance = stored.instance
            if instance is None or _needs_image(observed):
                instance = StudentInstance(number=self._instances.next_number(stored))
                name = self._instances.name(stored, instance.number)
                with self._creating:
                    self._instances.create(self.store.load(), name, self._image.fingerprint)
            elif observed.state == "lost" and (copy := instance.latest_copy):
                copies.restore(self._instances, stored, copy)
                instance = StudentInstance(number=copy.number, as_of=copy.time)
            self._remove_leftovers(self._update_student(stored, instance=instance, ready=False), found)

    def _start_lab(self, student: Student) -> None:
        """Start a student's instance and its lab, and begin their exercise again if the instance lacks it."""
        with self._locked(student) as (stored, _):
            if stored.instance is None:
                raise self._not_running(stored)
            record = self.store.load()
            target = self._endpoint(record, stored)
            self._instances.start(target.instance)
            run_task(target, Start())
            if exercise := _missed_exercise(target.lab, stored.instance):
                try:
                    run_task(target, StartExerciseTask(name=exercise, restart=True))
                except ActionFailed as error:  # e.g. it needs a second lab; the student can choose another
                    current().warn(
                        Text("{id} {name}: {state}", id=stored.id, name=stored.name, state=error.message)
                    )
            self._update_student(
                stored, instance=stored.instance.model_copy(update={"as_of": None}), ready=True
            )

    def _stop(self, student: Student) -> None:
        """Shut down the student's lab, and then their instance, if it is running."""
        with self._locked(student) as (stored, found):
            instance = found.get(stored.instance.number) if stored.instance else None
            if instance and instance.state == "running":
                try:
                    run_task(self._endpoint(self.store.load(), stored), Remove(keep=True))
                except ActionFailed as error:
                    log.warning("the lab in %s loses power without a shutdown: %s", instance.name, error)
                self._instances.stop(instance.name)

    def _remove(self, student: Student) -> JsonValue:
        """Remove all of a student's instances.

        Returns the grading of their open exercise, if there was one.
        """
        with self._locked(student) as (stored, found):
            graded = self._grade_and_remove_lab(stored, found)
            self._remove_leftovers(self._update_student(stored, instance=None), found)
            # An instance on an offline member cannot be removed. The attempt raises the error that says so.
            for instance in found.values():
                if instance.state == "silent":
                    self._instances.remove(instance)
        return graded

    def _grade_and_remove_lab(self, student: Student, found: Mapping[int, ListedInstance]) -> JsonValue:
        """Return the grading of the student's open exercise. An instance that is off or broken gives None."""
        active = found.get(student.instance.number) if student.instance else None
        if active is None or active.state != "running":
            return None
        try:
            return run_task(self._endpoint(self.store.load(), student), Remove())
        except (ActionFailed, BadFile) as error:
            log.warning("the lab in %s is removed without a grading: %s", active.name, error)
            return None

    def _remove_leftovers(self, student: Student, found: Mapping[int, ListedInstance]) -> None:
        for leftover in _leftovers(student, found):
            self._instances.remove(leftover)

    def _tidy(self, *, copy: bool) -> None:
        """Remove what a returning host or an interruption has left, and refresh the copies that are due."""
        online, found = self._online(), self._instances.find()
        period = self._incus.settings.copy_minutes * 60

        def tidy_student(student: Student) -> None:
            """Do both for one student. A failure is logged, and postpones the next copy by a period."""
            instances = self._instances.of(student, found)
            observed = _observation(student, instances, {})
            last_attempt = max(observed.copied or 0, self._failed_copies.get(student.id, 0))
            try:
                if _leftovers(student, instances):
                    with self._locked(student) as (stored, current_instances):
                        self._remove_leftovers(stored, current_instances)
                is_due = observed.state == "running" and time.time() > last_attempt + period
                if copy and len(online) > 1 and is_due:
                    self.copy(student)
            except Cancelled:
                raise
            except LabError as error:
                self._failed_copies[student.id] = time.time()
                log.error("student %s: %s", student.id, error)

        with ThreadPool(len(online)) as pool:
            list(pool.map(tidy_student, self.store.load().students))

    def _online(self) -> list[str]:
        return [name for name, status in self._incus.members().items() if status == "Online"]

    def _endpoint(self, record: ClassRecord, student: Student) -> AgentEndpoint:
        """Return the endpoint of the agent in a student's instance. Raises ActionFailed if they have none."""
        if student.instance is None:
            raise self._not_running(student)
        name = self._instances.name(student, student.instance.number)
        fix = Text(
            "run `labctl class up` again, or replace the lab, which deletes the student's work: {command}",
            command=f"labctl class reset {student.id} --recreate{class_flag(record.name)}",
        )
        return self._instances.endpoint(name, record.lab_of(student), ClassLabSpec.of(record), fix)

    def _not_running(self, student: Student) -> LabError:
        return ActionFailed(
            Text("The lab of student {id} is not running.", id=student.id),
            fix=Text("run `labctl class up` again"),
            code="lab.not_running",
        )


def _is_reachable(found: Mapping[int, ListedInstance], number: int) -> bool:
    """Whether the instance with this number exists, and its member answers."""
    return number in found and found[number].state != "silent"


def _leftovers(student: Student, found: Mapping[int, ListedInstance]) -> list[ListedInstance]:
    """Return a student's reachable instances that are neither their current one nor its copy."""
    instance = student.instance
    used = (instance.number, instance.latest_copy and instance.latest_copy.number) if instance else ()
    return [
        candidate for number, candidate in found.items() if number not in used and candidate.state != "silent"
    ]


def _observation(
    student: Student, found: Mapping[int, ListedInstance], members: Mapping[str, str]
) -> PlacedLab:
    """Derive the state of a student's lab from their instances (by number) and the members' states."""
    if student.instance is None:
        return PlacedLab("absent")
    instance, copy = found.get(student.instance.number), copies.usable(student.instance, found)
    state: LabState
    if instance is None:
        state = "lost"
    elif instance.state == "silent":
        state = "lost" if members.get(instance.member) == "Offline" else "unknown"
    else:
        state = "starting" if instance.state == "running" and not student.ready else instance.state
    host = instance.member if instance and instance.member != STANDALONE else None
    return PlacedLab(state, host, copy.time if copy else None)


def _needs_image(observed: PlacedLab) -> bool:
    """Whether the student needs a new instance from the image, having neither an instance nor a copy."""
    return observed.state in ("absent", "lost") and observed.copied is None


def _missed_exercise(lab: str, instance: StudentInstance) -> str | None:
    """The student's current exercise, if they started it after the state from which the instance was made."""
    export = progress.record(current(), lab)
    name = progress.current_exercise(export)
    if name is None or instance.as_of is None:
        return None
    return name if epoch(export.exercises[name].started) > instance.as_of else None
