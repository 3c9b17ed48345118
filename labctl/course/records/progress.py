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
from labctl.base.stored_file import DamagedFile, StoredFile
from labctl.base.text import Text
from labctl.course.records import student as students
from labctl.course.records.record import Count, ExerciseRecord
from labctl.course.records.student import StudentRecord
from labctl.labfile.sections import Frozen

FORMAT: Final = 3
OF_STUDENT: Final = {"student", "exercises", "cases"}  # not stored in the lab


class Attempt(Frozen):
    """The current attempt at a lab's active exercise. The fields are those of ExerciseRecord, and its case.

    The lab stores its own copy, because the student may be doing the same exercise in another lab.
    """

    started: str = ""
    shown: Count = 0
    helped: bool = False
    case: str = ""


class CourseProgress(Frozen):
    """The course state of one lab, joined with the record of one student.

    active: the id of the active exercise, or "".
    at: the start state in which `finish` left the lab, or "".
    rest: a digest of the lab's facts at that time, which shows whether the lab has changed since.
    lang: the last value of --lang.
    folders: the course directories of the exercise that was started last.
    owner: the student who started that exercise.
    assigned: that student was named explicitly, and is not just the user who was logged in.
    track: the day that the student follows, or `path` for the beginners' path.
    home: the lab whose course commands are passed on to this one.
    student, exercises, cases: these come from the student's record, and are not stored in the lab.
    """

    format: int = FORMAT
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
        """Return the student's record of an exercise, which is empty if they have not started it."""
        return self.exercises.get(exercise, ExerciseRecord())

    def with_record(self, exercise: str, **changes: object) -> CourseProgress:
        """Return a copy in which these fields of an exercise's record are changed."""
        record = ExerciseRecord.model_validate(self.of(exercise).model_dump() | changes)
        return self.model_copy(update={"exercises": {**self.exercises, exercise: record}})

    def with_case(self, exercise: str, case: str) -> CourseProgress:
        """Return a copy that remembers the case started last. case: "" for an exercise without cases."""
        return self.model_copy(update={"cases": {**self.cases, exercise: case}}) if case else self

    def cleared(self, exercises: Collection[str], *, started: str) -> CourseProgress:
        """Return a copy without the records of these exercises.

        started: the id of the exercise that has just been started. Its record keeps only its start time.
        """
        others = {name: record for name, record in self.exercises.items() if name not in exercises}
        start_time = self.of(started).started
        fresh_record = ExerciseRecord(started=start_time)
        return self.model_copy(update={"exercises": {**others, started: fresh_record}})

    def belongs_to(self, student: str) -> bool:
        """Whether the lab's exercises are this student's, or nobody has started one."""
        return not self.owner or students.comparison_key(self.owner) == students.comparison_key(student)


FILE: Final = StoredFile(CourseProgress.model_validate, newest=FORMAT)


def student_of(state: CourseProgress) -> str:
    """Return the student whose record the caller sees, and for whom they start exercises.

    A name that the caller gives comes first. Otherwise it is the caller's login, with two exceptions in which
    it is the lab's owner, who started its last exercise. One is an owner who was named explicitly
    (`assigned`), so that a teacher can keep acting for them. The other is a plain root login, so that `su`
    and `sudo` lead to the same record. Raises UsageError.
    """
    if name := students.named_student_name():
        return name
    login = students.login()
    acts_for_owner = state.assigned or login == students.ROOT
    return state.owner if state.owner and acts_for_owner else login


def of_lab(paths: LabPaths) -> CourseProgress:
    """Read the lab's state without a student's record. It is empty if the file is missing or damaged.

    Raises BadFile for a newer format.
    """
    try:
        stored = FILE.read(paths.course)
    except DamagedFile:
        # locked() reads the file again, in case it was just replaced, and moves it aside if still damaged.
        with locked(paths) as state:
            return state
    return stored or CourseProgress(lab=paths.lab)


def load(paths: LabPaths, student: str = "") -> CourseProgress:
    """Read the lab's state, joined with a student's record. The lab need not exist.

    student: by default the one who started the active exercise, or else student_of().
    Raises BadFile, UsageError.
    """
    state = of_lab(paths)
    student = student or _default_student(state)
    return _joined(state, students.load(student), student)


def change(paths: LabPaths, how: Callable[[CourseProgress], CourseProgress], student: str = "") -> None:
    """Change the lab's state and the student's record together, under the locks of both files.

    how: gets the lab's state joined with the student's record, and returns the changed copy.
    student: by default the one who started the active exercise, or else the caller.
    Raises UsageError if there is no lab.
    """
    with locked(paths) as state:
        name = student or _default_student(state)
        changed = state  # apply() replaces it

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
    """Update the lab's count of hints, and its use of the solution, from the student's record.

    The record is newer if the lab was restored from a copy.
    """
    with locked(paths) as state:
        attempt = state.attempt
        recorded = students.load(student).exercises.get(state.active)
        if recorded is None or recorded.started != attempt.started or not state.belongs_to(student):
            return  # the record is not about the lab's attempt
        hints_shown = max(attempt.shown, recorded.shown)
        used_solution = attempt.helped or recorded.helped
        updated = attempt.model_copy(update={"shown": hints_shown, "helped": used_solution})
        if updated != attempt:
            save(paths, state.model_copy(update={"attempt": updated}))


@contextmanager
def locked(paths: LabPaths) -> Iterator[CourseProgress]:
    """Lock and read the lab's state. Take this lock before a student's. Raises UsageError, BadFile."""
    try:
        paths.logs.mkdir(mode=0o700, exist_ok=True)  # without `parents`, so a removed lab is not recreated
        with students.locked(paths.course):
            stored = students.read_or_set_aside(FILE, paths.course)
            yield stored or CourseProgress(lab=paths.lab)
    except (FileNotFoundError, FileExistsError):  # mkdir() raises the latter if `down` runs meanwhile
        raise UsageError(
            Text("There is no lab {lab!r}.", lab=paths.lab),
            fix=f"labctl up --lab {paths.lab}",
            code="lab.not_found",
        ) from None


def save(paths: LabPaths, state: CourseProgress) -> None:
    """Write the lab's state. The caller must hold its lock.

    The student's record is left out, unless the state has an older format, which keeps it in this file.
    """
    excluded = OF_STUDENT if state.format == FORMAT else None
    FILE.write(paths.course, state.model_dump(mode="json", exclude=excluded), file_format=state.format)


def with_attempt(view: CourseProgress) -> CourseProgress:
    """Return a copy whose `attempt` is taken from the student's record of the active exercise.

    view: a lab's state, joined with the record of `view.student`, who also becomes the lab's owner.
    Nothing changes if no exercise is active, or if another student has started it.
    """
    if not view.active or not view.belongs_to(view.student):
        return view
    record = view.of(view.active)
    case = view.cases.get(view.active, "")
    attempt = Attempt(started=record.started, shown=record.shown, helped=record.helped, case=case)
    return view.model_copy(update={"attempt": attempt, "owner": view.student})


def _default_student(state: CourseProgress) -> str:
    return state.owner if state.active and state.owner else student_of(state)


def _joined(state: CourseProgress, record: StudentRecord, student: str) -> CourseProgress:
    """Combine the lab's state with a student's record.

    For the active exercise, the lab's own attempt replaces the one in the record, which may be from another
    lab.
    """
    if state.format < FORMAT:
        # The lab's file could not be migrated, e.g. on a full disk, so it still holds records of exercises.
        record = record.merged(state.exercises, state.cases)
        # The old format has no `attempt`, so derive it from those records.
        state = with_attempt(state.model_copy(update={"student": student}))
    joined = state.model_copy(
        update={"student": student, "exercises": record.exercises, "cases": record.cases}
    )
    if not state.active or not state.belongs_to(student):
        return joined
    attempt = state.attempt
    # The attempt is open in this lab, even if the student has finished the exercise in another one.
    joined = joined.with_record(
        state.active, finished="", started=attempt.started, shown=attempt.shown, helped=attempt.helped
    )
    return joined.with_case(state.active, attempt.case)
