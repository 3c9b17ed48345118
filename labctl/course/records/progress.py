"""Progress in a lab: the lab's course state, joined with a student's record (labctl.course.records.student).

The state is one JSON file among the lab's logs, which a snapshot restore does not touch. In formats 1 and 2
that file also holds the record; labctl.course.migration moves it. See docs/adr/0040-student-records.md.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager
from typing import Final, Literal

from pydantic import Field

from labctl.base.errors import UsageError
from labctl.base.paths import LabPaths
from labctl.base.text import Text
from labctl.course.records import student as students
from labctl.course.records.record import Count, ExerciseRecord
from labctl.course.records.student import StudentRecord
from labctl.labfile.sections import Frozen

FORMAT: Final = 3
OF_STUDENT: Final = {"student", "exercises", "cases"}  # not stored in the lab


class Attempt(Frozen):
    """The lab's own copy of these values: the student may be doing the same exercise in another lab."""

    started: str = ""
    shown: Count = 0
    helped: bool = False
    case: str = ""


class CourseProgress(Frozen):
    """The state of one lab, and the record of one student.

    active: the id of the active exercise, or "".
    at, rest: the start state in which `finish` left the lab and the digest of its facts, or "".
    lang: the last value of --lang.  folders: the course directories of the last exercise started.
    owner: the student who started that exercise.  assigned: they were named, rather than logged in.
    track: the day or `path` that they follow.  home: the lab whose course commands are passed on to this one.
    student, exercises, cases: the record.
    """

    format: Literal[1, 2, 3] = FORMAT
    lab: str
    active: str = ""
    at: str = ""
    rest: str = ""
    lang: Literal["", "en", "ko"] = ""
    folders: tuple[str, ...] = ()
    owner: str = ""
    assigned: bool = False
    track: str = ""
    home: str = ""
    attempt: Attempt = Attempt()
    student: str = ""
    exercises: Mapping[str, ExerciseRecord] = Field(default_factory=dict)
    cases: Mapping[str, str] = Field(default_factory=dict)

    def of(self, exercise: str) -> ExerciseRecord:
        return self.exercises.get(exercise, ExerciseRecord())

    def with_record(self, exercise: str, **changes: object) -> CourseProgress:
        record = ExerciseRecord.model_validate(self.of(exercise).model_dump() | changes)
        return self.model_copy(update={"exercises": {**self.exercises, exercise: record}})

    def with_case(self, exercise: str, case: str) -> CourseProgress:
        """case: "" for an exercise that has none."""
        return self.model_copy(update={"cases": {**self.cases, exercise: case}}) if case else self

    def cleared(self, exercises: Collection[str], *, started: str) -> CourseProgress:
        """Without the records of these exercises, except for the start time of the one just started."""
        others = {name: record for name, record in self.exercises.items() if name not in exercises}
        fresh = {started: ExerciseRecord(started=self.of(started).started)}
        return self.model_copy(update={"exercises": others | fresh})

    def belongs_to(self, student: str) -> bool:
        """Whether the lab's exercises are this student's, or nobody has started one."""
        return not self.owner or students.key(self.owner) == students.key(student)


def student_of(state: CourseProgress) -> str:
    """Whose record the caller sees and starts exercises for. Raises UsageError.

    A name that was given stays with the lab, so a teacher can act for the student. Plain root stands for
    the lab's last student, so `su` and `sudo` lead to the same record.
    """
    if name := students.named():
        return name
    login = students.login()
    return state.owner if state.owner and (state.assigned or login == students.ROOT) else login


def of_lab(paths: LabPaths) -> CourseProgress:
    """The lab's state alone; empty if there is none. Raises BadFile for a newer format."""
    try:
        found = students.read(paths.course, CourseProgress, FORMAT)
    except students.DAMAGE:
        with locked(paths) as state:  # another process may have replaced it already
            return state
    return found or CourseProgress(lab=paths.lab)


def load(paths: LabPaths, student: str = "") -> CourseProgress:
    """The lab's state with a student's record. The lab need not exist. Raises BadFile, UsageError.

    student: by default the one who started the active exercise, or else student_of().
    """
    state = of_lab(paths)
    student = student or _default_student(state)
    return _joined(state, students.load(student), student)


def change(paths: LabPaths, how: Callable[[CourseProgress], CourseProgress], student: str = "") -> None:
    """Update what load() returns, under the locks of both files. Raises UsageError if there is no lab."""
    with locked(paths) as state:
        name = student or _default_student(state)
        changed = state

        def apply(record: StudentRecord) -> StudentRecord:
            nonlocal changed
            changed = how(_joined(state, record, name))
            return record.model_copy(update={"exercises": changed.exercises, "cases": changed.cases})

        students.change(name, apply)
        save(paths, with_attempt(changed).model_copy(update={"format": FORMAT}))


def update(paths: LabPaths, **fields: object) -> None:
    """Set fields of the lab's state. Raises UsageError if there is no lab."""
    with locked(paths) as state:
        save(paths, state.model_copy(update=fields))


def catch_up(paths: LabPaths, student: str) -> None:
    """Take over the help used in the lab's attempt from the record, which is newer if the lab is a copy."""
    with locked(paths) as state:
        attempt, recorded = state.attempt, students.load(student).exercises.get(state.active)
        if recorded and recorded.started == attempt.started and state.belongs_to(student):
            used = {"shown": max(attempt.shown, recorded.shown), "helped": attempt.helped or recorded.helped}
            if (newer := attempt.model_copy(update=used)) != attempt:
                save(paths, state.model_copy(update={"attempt": newer}))


@contextmanager
def locked(paths: LabPaths) -> Iterator[CourseProgress]:
    """Lock and read the lab's state. Take this lock before a student's. Raises UsageError, BadFile."""
    try:
        paths.logs.mkdir(mode=0o700, exist_ok=True)  # no parents: `down` may have removed the lab
        with students.locked(paths.course):
            found = students.read_or_set_aside(paths.course, CourseProgress, FORMAT)
            yield found or CourseProgress(lab=paths.lab)
    except (FileNotFoundError, FileExistsError):  # mkdir() raises the latter if `down` races with it
        raise UsageError(
            Text("There is no lab {lab!r}.", lab=paths.lab),
            fix=f"labctl up --lab {paths.lab}",
            code="lab.not_found",
        ) from None


def save(paths: LabPaths, state: CourseProgress) -> None:
    """Write the lab's part; an older format keeps its record. The caller must hold the lock."""
    students.write(paths.course, state, exclude=OF_STUDENT if state.format == FORMAT else None)


def with_attempt(view: CourseProgress) -> CourseProgress:
    """With the attempt taken from the record of the active exercise, if that is this student's."""
    if not view.active or not view.belongs_to(view.student):
        return view
    record, case = view.of(view.active), view.cases.get(view.active, "")
    attempt = Attempt(started=record.started, shown=record.shown, helped=record.helped, case=case)
    return view.model_copy(update={"attempt": attempt, "owner": view.student})


def _default_student(state: CourseProgress) -> str:
    return state.owner if state.active and state.owner else student_of(state)


def _joined(state: CourseProgress, record: StudentRecord, student: str) -> CourseProgress:
    if state.format < FORMAT:  # it could not be migrated, e.g. on a full disk
        record = record.merged(state.exercises, state.cases)
        state = with_attempt(state.model_copy(update={"student": student}))
    view = state.model_copy(update={"student": student, "exercises": record.exercises, "cases": record.cases})
    if not state.active or not state.belongs_to(student):
        return view
    attempt = state.attempt
    view = view.with_record(state.active, finished="", **attempt.model_dump(exclude={"case"}))
    return view.with_case(state.active, attempt.case)
