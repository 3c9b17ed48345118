"""The model of an exercise file."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from operator import not_
from pathlib import Path
from typing import Annotated, Final, Literal, Self

from pydantic import Field, PrivateAttr

from labctl.base.vm_memory import MIN_VM_MIB
from labctl.course.files.base_check import ID, CheckId, Nodes, On, Seconds
from labctl.course.files.bilingual import Bilingual, NonEmpty
from labctl.course.files.check_types import Check, IntactCheck
from labctl.course.files.experiment import OBSERVED, Experiment
from labctl.labfile.sections import Frozen
from labctl.labfile.values import Size

HOST: Final = "host"
ALL: Final = "all"
EXERCISE_ID: Final = rf"^{ID}/{ID}$"
CASE, CASES = "{case.name}", "{case.names}"

Need = Literal["block", "lvm", "nfs", "pr", "dlm", "drbd", "vm", "qdevice", "dr", "booth", "mirror"]
Start = Literal["nodes", "cluster", "fresh"]
Stage = Literal["lessons", "basics", "exam"]
NodeName = Annotated[str, Field(pattern=r"^node[1-9][0-9]?$", examples=["node3"])]
CaseName = Annotated[str, Field(pattern=rf"^{ID}$", max_length=40, examples=["full-disk"])]
Rank = Annotated[int, Field(strict=True, ge=1, le=999)]
Manual = Annotated[
    str, Field(pattern=r"^(https://\S+|labctl [a-z-]+ --help)$", examples=["https://clusterlabs.org/"])
]


class ExerciseStep(Frozen):
    """A shell command for some nodes, or a `labctl snapshot` command for the host.

    unless: the step is skipped if this command succeeds. Learners do not see it.
    running: of the nodes of `on`, only those on which this resource is active run the step.
    until: a command that succeeds once the step has had its effect. The runner waits, as a person would.
    settle: afterwards wait until the cluster is idle, which is faster than crm_resource --wait.
    """

    on: On
    run: NonEmpty
    unless: NonEmpty | None = None
    running: NonEmpty | None = Field(default=None, exclude_if=lambda resource: resource is None)
    until: NonEmpty | None = Field(default=None, exclude_if=lambda command: command is None)
    settle: bool = False
    timeout: Seconds = 120

    @property
    def conditions(self) -> dict[str, str]:
        """The step's commands besides `run`, by their keys."""
        return {key: command for key, command in (("unless", self.unless), ("until", self.until)) if command}


class PrepareStep(ExerciseStep):
    """A step of the preparation.

    volatile: true if its effect ends with a reboot, and it can be repeated; false if the effect lasts.
    breaks: the check that it makes fail. Once that has passed, the step is not repeated.
    """

    volatile: bool | None = Field(default=None, exclude_if=lambda volatile: volatile is None)
    breaks: CheckId | None = Field(default=None, exclude_if=lambda check: check is None)


class ExplainedStep(ExerciseStep):
    """A step of the reference solution, with its explanation.

    graded: false if the exercise can be passed without it.
    examples: values in it that a task mentions, but does not require.
    printed: false if only the runner needs the step, e.g. to remove what an earlier try has left.
    """

    why: Bilingual
    graded: bool = True
    printed: bool = True
    examples: tuple[NonEmpty, ...] = ()


class NearMiss(Frozen):
    """A typical mistake, and the check that must detect it.

    after: whether the steps run from the exercise's start or after its solution.
    says: a substring of the English failure message.
    """

    why: Bilingual
    after: Literal["start", "solution"] = "start"
    steps: Annotated[tuple[ExerciseStep, ...], Field(min_length=1)]
    fails: CheckId
    says: NonEmpty


class AlsoRight(Frozen):
    """An alternative solution, after which every check must pass.

    after: as for NearMiss.  proofs: also run the proofs, which take longer.
    """

    why: Bilingual
    after: Literal["start", "solution"] = "start"
    steps: Annotated[tuple[ExerciseStep, ...], Field(min_length=1)]
    proofs: bool = False


class ExerciseTask(Bilingual):
    """One task of an exercise.

    builds_on: the numbers of the earlier tasks without which this one cannot succeed.
    also_checks: checks of other tasks that also judge a part of this one. It is done only when they pass.
    """

    builds_on: tuple[Rank, ...] = Field(default=(), exclude_if=not_)
    also_checks: tuple[CheckId, ...] = Field(default=(), exclude_if=not_)


class Hint(Bilingual):
    """checks: those whose failure it helps with, the closest first.

    tasks: without `checks`, it helps with any check of these tasks; by default of all.
    """

    tasks: tuple[Rank, ...] = ()
    checks: tuple[CheckId, ...] = ()


class ExerciseNote(Frozen):
    """A difference between the lab, in this mode, and real machines. slow: a lab with longer timeouts."""

    mode: Literal["container", "vm", "slow", "any"] = "any"
    text: Bilingual


class LessonTexts(Frozen):
    """Shown after success: a key point and a question. The answer is shown on request."""

    remember: Bilingual
    question: Bilingual
    answer: Bilingual


class Case(Frozen):
    """The additions of one variant of an exercise, such as one fault to find.

    aim: continues the exercise's aim, e.g. with the symptom.
    """

    aim: Bilingual | None = None
    notes: tuple[ExerciseNote, ...] = ()
    hints: tuple[Hint, ...] = ()
    prepare: tuple[PrepareStep, ...] = ()
    solution: tuple[ExplainedStep, ...] = ()
    at_start: tuple[CheckId, ...] = ()
    also_right: tuple[AlsoRight, ...] = ()
    near_miss: tuple[NearMiss, ...] = ()


class Exercise(Frozen):
    """An exercise. docs/reference/exercise-file.md describes every key.

    cases: in an exercise that has been started, only the learner's case remains.
    fewer_nodes: see labctl.course.files.sizes.
    worked_example: the name of a file NAME.example.yaml.
    standby, maintenance: the nodes that the preparation or a task leaves in that state.
    """

    id: Annotated[str, Field(pattern=EXERCISE_ID, max_length=80, examples=["day1/cluster"])]
    place: Rank = 999
    path: Rank | None = None
    stage: Stage = "basics"
    minutes: Annotated[int, Field(strict=True, ge=1, le=600)] | None = None
    title: Bilingual
    aim: Bilingual
    worked_example: Annotated[str, Field(pattern=rf"^{ID}$", max_length=80, examples=["group"])] | None = None
    tasks: Annotated[tuple[ExerciseTask, ...], Field(min_length=1)]
    hints: Annotated[tuple[Hint, ...], Field(min_length=1)]
    notes: tuple[ExerciseNote, ...] = ()
    needs: tuple[Need, ...] = ()
    nodes: Nodes
    fewer_nodes: Mapping[NodeName, NodeName] = Field(default_factory=dict)
    memory: Annotated[Size, Field(ge=MIN_VM_MIB)] | None = None
    enter: Literal["ssh", "exec"] = "ssh"
    start: Start
    prepare: tuple[PrepareStep, ...] = ()
    standby: tuple[NodeName, ...] = ()
    maintenance: tuple[NodeName, ...] = ()
    keep: bool = False
    conceal: bool = False
    loses_writes: bool = False
    solution: Annotated[tuple[ExplainedStep, ...], Field(min_length=1)]
    checks: Annotated[tuple[Check, ...], Field(min_length=1)]
    at_start: Annotated[tuple[CheckId, ...], Field(min_length=1)]
    also_right: tuple[AlsoRight, ...] = ()
    near_miss: Annotated[tuple[NearMiss, ...], Field(min_length=1)]
    cleanup: tuple[ExerciseStep, ...] = ()
    debrief: LessonTexts | None = None
    slide: NonEmpty
    links: Annotated[tuple[Manual, ...], Field(min_length=1)]
    experiment: Experiment | None = None
    cases: Mapping[CaseName, Case] = Field(default_factory=dict)
    _directory: Path | None = PrivateAttr(default=None)

    @property
    def directory(self) -> Path | None:
        """The teacher's course directory that it comes from; None for a built-in exercise."""
        return self._directory

    def from_directory(self, directory: Path | None) -> Self:
        copy = self.model_copy()
        copy._directory = directory
        return copy

    @property
    def needs_mirror(self) -> bool:
        return "mirror" in self.needs

    @property
    def day(self) -> str:
        return self.id.partition("/")[0]

    @property
    def name(self) -> str:
        return self.id.partition("/")[2]

    @property
    def case(self) -> str:
        """The selected case; "" if none is selected or there are none."""
        return next(iter(self.cases)) if len(self.cases) == 1 else ""

    @property
    def word(self) -> str:
        """The argument of `labctl exercise` that starts this exercise in this case."""
        return f"{self.id}/{self.case}" if self.case else self.id

    def in_case(self, name: str) -> Exercise:
        """Return the exercise merged with one of its cases (variants).

        The case's aim and its lists, such as `prepare`, are appended to the exercise's. The result keeps only
        an empty case of that name, so merging it again changes nothing.
        """
        case = self.cases[name]
        case_lists = {key: value for key, value in dict(case).items() if isinstance(value, tuple)}
        extended = {key: (*getattr(self, key), *items) for key, items in case_lists.items()}
        aim = self.aim.followed_by(case.aim) if case.aim else self.aim
        merged = self.model_copy(update={**extended, "aim": aim, "cases": {name: Case()}})
        # Going through JSON fills the variables {case.name} and {case.names} in every text and command.
        as_json = merged.model_dump_json().replace(CASE, name).replace(CASES, ", ".join(sorted(self.cases)))
        return Exercise.model_validate_json(as_json).from_directory(self.directory)

    def variants(self) -> list[Exercise]:
        """The exercise as learners get it: once for each of its cases."""
        return [self.in_case(name) for name in self.cases] or [self]

    def checks_of(self, task: int) -> list[Check]:
        """Return the checks that decide whether the task with this number is done."""
        shared = self.tasks[task - 1].also_checks
        return [check for check in self.checks if check.task == task or check.id in shared]

    def tasks_decided_by(self, check_ids: Collection[str]) -> set[int]:
        """Return the numbers of the tasks that are not done while these checks fail."""
        numbers = range(1, len(self.tasks) + 1)
        return {task for task in numbers if any(check.id in check_ids for check in self.checks_of(task))}

    @property
    def has_closing_check(self) -> bool:
        return any(isinstance(check, IntactCheck) for check in self.checks)

    @property
    def workplace(self) -> str:
        """The node to log in to: the one with the most single-node steps in the solution."""
        step_nodes = [step.on[0] for step in self.solution if len(step.on) == 1 and step.on[0] in self.nodes]
        return max(step_nodes, key=step_nodes.count, default=self.nodes[0])

    @property
    def on_the_host(self) -> bool:
        """Whether most of the solution runs on the host."""
        return 2 * sum(step.on == (HOST,) for step in self.solution) > len(self.solution)

    def targets(self, on: tuple[str, ...] | None) -> tuple[str, ...]:
        """Resolve the `on` of a step or check to node names."""
        return self.nodes if on is None or on == (ALL,) else on


class LessonExercise(Exercise):
    """An exercise with the key `experiment`. Its one task is the question, and any answer passes it."""

    experiment: Experiment
    tasks: Annotated[tuple[ExerciseTask, ...], Field(min_length=1, max_length=1)]
    stage: Stage = "lessons"
    needs: tuple[Need, ...] = ("block",)
    nodes: Nodes = ("node1", "node2", "node3", "node4")
    start: Literal["fresh"] = "fresh"
    slide: str = ""
    # A file cannot set these.
    hints: Annotated[tuple[Hint, ...], Field(max_length=0)] = ()
    checks: Annotated[tuple[Check, ...], Field(max_length=0)] = (OBSERVED,)
    at_start: Annotated[tuple[CheckId, ...], Field(max_length=0)] = (OBSERVED.id,)
    solution: Annotated[tuple[ExplainedStep, ...], Field(max_length=0)] = ()
    also_right: Annotated[tuple[AlsoRight, ...], Field(max_length=0)] = ()
    near_miss: Annotated[tuple[NearMiss, ...], Field(max_length=0)] = ()
    cases: Mapping[CaseName, Case] = Field(default_factory=dict, max_length=0)
