"""The model of an exam file. A paper is an exam without values and alternatives left to draw."""

from __future__ import annotations

import math
from collections.abc import Iterable, Mapping
from typing import Annotated, Final, Self, TypeVar

from pydantic import BeforeValidator, Field, model_validator

from labctl.base.text import Text
from labctl.course.files.base_check import ON_ONE_LINE, CheckId, Nodes
from labctl.course.files.bilingual import Bilingual, NonEmpty
from labctl.course.files.check_types import Check
from labctl.course.files.exercise import (
    ALL,
    EXERCISE_ID,
    Exercise,
    ExerciseStep,
    ExerciseTask,
    Need,
    PrepareStep,
    Start,
)
from labctl.course.files.variables import fill
from labctl.course.records.exam_record import MAX_MINUTES, MAX_TASKS
from labctl.labfile.sections import Frozen

MAX_OPTIONS: Final = 1000

Number = Annotated[int, Field(strict=True, ge=0, le=10**9)]
ValueName = Annotated[str, Field(pattern=r"^[a-z][a-z0-9_]*(\.[a-z][a-z0-9_]*)+$", examples=["exam.user"])]
ActualName = Annotated[str, Field(pattern=r"^actual\.[a-z][a-z0-9_]*$", examples=["actual.user"])]
# It needs no quoting in a command, an XPath or JSON. The braces are those of other variables.
Option = Annotated[
    str,
    Field(pattern=r"^[A-Za-z0-9_@%+=:,./{}-]+$", max_length=200, examples=["web-01"]),
    BeforeValidator(lambda value: str(value) if type(value) is int else value),
]
ExerciseId = Annotated[str, Field(pattern=EXERCISE_ID, max_length=80, examples=["day1/cluster"])]
Targeted = TypeVar("Targeted", ExerciseStep, Check)


class ExamValue(Frozen):
    """One of a list of words, or a number from `first` to `last`; with `network`, that address in it."""

    one_of: Annotated[tuple[Option, ...], Field(max_length=MAX_OPTIONS)] = ()
    first: Number | None = None
    last: Number | None = None
    step: Annotated[int, Field(strict=True, ge=1)] = 1
    network: NonEmpty | None = None

    @model_validator(mode="after")
    def _has_options(self) -> Self:
        has_range = self.first is not None and self.last is not None
        has_both_or_neither = bool(self.one_of) == has_range
        if has_both_or_neither or (self.one_of and self.network):  # `network` applies only to a range
            raise ValueError(Text("requires either `one_of`, or `first` and `last`"))
        if has_range and not 1 <= len(self._numbers) <= MAX_OPTIONS:
            raise ValueError(Text("the range must have 1 to {most} numbers", most=MAX_OPTIONS))
        return self

    @property
    def _numbers(self) -> range:
        return range(self.first or 0, (self.last or 0) + 1, self.step)

    @property
    def options(self) -> tuple[str, ...]:
        return tuple(dict.fromkeys(self.one_of or map(str, self._numbers)))


class ActualValue(Frozen):
    """What the student has used instead of `expected`: the most similar candidate, if there is any.

    The candidates are the lines that `run` prints, or an attribute of the CIB's elements that match `xpath`.
    effective: as for a `cib` check.
    """

    expected: Option
    run: str = ""
    xpath: Annotated[str, ON_ONE_LINE] = ""
    attribute: NonEmpty = "id"
    effective: bool = False

    @model_validator(mode="after")
    def _has_a_source(self) -> Self:
        if bool(self.run) == bool(self.xpath):
            raise ValueError(Text("requires either `run` or `xpath`"))
        return self


class ExamRepair(Frozen):
    """The steps run if the check fails, before the checks without a repair are judged."""

    check: CheckId
    steps: Annotated[tuple[ExerciseStep, ...], Field(min_length=1)]


class ExamTask(Frozen):
    """instead_of: an earlier task; a paper has either that one or one of its alternatives.

    points: by check. A check without points only guards those that require it.
    counts_for: for a check without points, the check whose points its failure costs.
    at_boot: the checks that are judged right after the reboot, before the exam's `recover` steps.
    repeat: the exercises that teach it.  replace: substitutions in the steps and checks that it borrows.
    """

    id: CheckId
    instead_of: CheckId | None = None
    objective: CheckId
    text: Bilingual
    repeat: Annotated[tuple[ExerciseId, ...], Field(max_length=10)] = ()
    replace: Mapping[str, str] = Field(default_factory=dict)
    solution: tuple[ExerciseStep, ...] = ()
    checks: Annotated[tuple[Check, ...], Field(min_length=1)]
    points: Annotated[
        Mapping[CheckId, Annotated[int, Field(strict=True, ge=1, le=1000)]], Field(min_length=1)
    ]
    at_boot: tuple[CheckId, ...] = ()
    counts_for: Mapping[CheckId, CheckId] = Field(default_factory=dict)
    repairs: tuple[ExamRepair, ...] = ()

    @property
    def total(self) -> int:
        return sum(self.points.values())


class Exam(Frozen):
    """nodes: the student's.  servers: prepared by the exam; grading boots them before the student's nodes.

    recover: steps that start what has not survived the reboot, so that it costs only the `at_boot` points.
    """

    id: CheckId
    title: Bilingual
    intro: Bilingual
    minutes: Annotated[int, Field(strict=True, ge=1, le=MAX_MINUTES)] = 180
    pass_percent: Annotated[int, Field(strict=True, ge=1, le=100)] = 70
    needs: tuple[Need, ...] = ()
    nodes: Nodes
    servers: tuple[str, ...] = ()
    start: Start = "nodes"
    values: Annotated[Mapping[ValueName, ExamValue], Field(max_length=100)] = Field(default_factory=dict)
    actual: Mapping[ActualName, ActualValue] = Field(default_factory=dict, max_length=100)
    objectives: Annotated[Mapping[CheckId, Bilingual], Field(min_length=1)]
    prepare: tuple[PrepareStep, ...] = ()
    recover: tuple[ExerciseStep, ...] = ()
    tasks: Annotated[tuple[ExamTask, ...], Field(min_length=1, max_length=MAX_TASKS)]

    @property
    def choices(self) -> list[list[ExamTask]]:
        """For each task of a paper, list the tasks from which it is drawn: one task and its alternatives."""
        return [
            [task, *(other for other in self.tasks if other.instead_of == task.id)]
            for task in self.tasks
            if task.instead_of is None
        ]

    @property
    def total(self) -> int:
        return sum(alternatives[0].total for alternatives in self.choices)  # they have equal totals

    @property
    def pass_mark(self) -> int:
        return math.ceil(self.total * self.pass_percent / 100)

    @property
    def solution(self) -> tuple[ExerciseStep, ...]:
        return self.targeted(step for task in self.tasks for step in task.solution)

    @property
    def repairs(self) -> list[ExamRepair]:
        return [repair for task in self.tasks for repair in task.repairs]

    def with_values(self, values: Mapping[str, str]) -> Exam:
        """Return the exam with these values in place of their variables, in all its texts and commands.

        They are inserted twice, because a value may contain a variable, and variables may be nested, as in
        `{{exam.home}.hostname}`.
        """
        text = fill(self.model_dump_json(), values, shell=False)
        return Exam.model_validate_json(fill(text, values, shell=False))

    def with_actual(self, values: Mapping[str, str] | None = None) -> Exam:
        """Return the paper with its variables `actual.*` filled in; by default with the expected values."""
        return self.with_values(values or {name: value.expected for name, value in self.actual.items()})

    def without_solution(self) -> Exam:
        """Return the exam without its solution, so that it can be stored where the student may be root.

        The keys `volatile` and `breaks` say when a step of the preparation is repeated after a reboot. They
        are dropped, too, because an exam never repeats it.
        """
        prepare = tuple(step.model_copy(update={"volatile": None, "breaks": None}) for step in self.prepare)
        tasks = tuple(task.model_copy(update={"solution": ()}) for task in self.tasks)
        return self.model_copy(update={"tasks": tasks, "prepare": prepare})

    def targeted(self, parts: Iterable[Targeted]) -> tuple[Targeted, ...]:
        """Return the steps or checks, with those for all nodes limited to the student's nodes.

        That keeps them off the exam's servers.
        """
        return tuple(
            part.model_copy(update={"on": self.nodes}) if part.on in (None, (ALL,)) else part
            for part in parts
        )

    def with_checks(self, ids: Iterable[str]) -> Exercise:
        """Convert a drawn exam to an exercise that has only these checks, and those that they require."""
        exercise = self.as_exercise()
        wanted = set(ids)
        # A check requires only earlier ones, so one pass from the end finds all that are needed.
        for check in reversed(exercise.checks):
            if check.id in wanted:
                wanted.update(check.requires)
        checks = tuple(check for check in exercise.checks if check.id in wanted)
        return exercise.model_copy(update={"checks": checks})

    def as_exercise(self, *, at_boot: bool | None = None) -> Exercise:
        """Convert a drawn exam (a "paper") to an exercise, which the course's code can prepare and grade.

        The result is not validated, because it lacks the hints and near misses that an exercise must have.

        at_boot: True keeps only the checks that are judged right after the reboot, and False only the others.
        Both leave out a check with a repair (steps that run if it fails), because such a check is judged on
        its own. None keeps all.
        """
        with_repair = {repair.check for repair in self.repairs}

        def is_kept(task: ExamTask, check: Check) -> bool:
            if at_boot is None:
                return True
            is_judged_at_boot = check.id in task.at_boot
            return is_judged_at_boot == at_boot and check.id not in with_repair

        checks = [check for task in self.tasks for check in task.checks if is_kept(task, check)]
        return Exercise.model_construct(
            id=f"exam/{self.id}",
            title=self.title,
            aim=self.intro,
            tasks=tuple(ExerciseTask(en=task.text.en, ko=task.text.ko) for task in self.tasks),
            needs=self.needs,
            nodes=(*self.nodes, *self.servers),
            start=self.start,
            prepare=self.targeted(self.prepare),  # targeted() keeps them off the exam's servers
            checks=self.targeted(checks),
            hints=(),
            solution=(),
            at_start=(),
            near_miss=(),
            slide="",
            links=(),
        )
