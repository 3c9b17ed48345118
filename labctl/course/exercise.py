"""The model of an exercise's file."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Final, Literal

from pydantic import Field

from labctl.course.bilingual import Bilingual, NonEmpty
from labctl.course.check_types import ID, Check, CheckId, Nodes, On, Seconds
from labctl.description.sections import Frozen

HOST: Final = "host"
ALL: Final = "all"
EXERCISE_ID: Final = rf"^{ID}/{ID}$"
CASE, CASES = "{case.name}", "{case.names}"

Need = Literal["block", "lvm", "nfs", "pr", "dlm", "drbd", "vm", "qdevice", "dr", "booth"]
Start = Literal["nodes", "cluster", "fresh"]
CaseName = Annotated[str, Field(pattern=rf"^{ID}$", max_length=40, examples=["full-disk"])]
Rank = Annotated[int, Field(strict=True, ge=1, le=999)]
Manual = Annotated[
    str, Field(pattern=r"^(https://\S+|labctl [a-z-]+ --help)$", examples=["https://clusterlabs.org/"])
]


class Step(Frozen):
    """A command for the shell of some nodes, or one of labctl's for the host.

    unless: a command that succeeds if there is nothing to do any more.
    settle: then wait until the cluster has nothing left to do, which is faster than crm_resource --wait.
    """

    on: On
    run: NonEmpty
    unless: NonEmpty | None = None
    settle: bool = False
    timeout: Seconds = 120


class SolutionStep(Step):
    """A command of the reference solution, with the reason for it."""

    why: Bilingual


class NearMiss(Frozen):
    """A typical mistake, and the check that must fail for it.

    after: from where the steps go: the exercise's start, or the reached solution.
    says: a piece of the failing message, in English.
    """

    why: Bilingual
    after: Literal["start", "solution"] = "start"
    steps: Annotated[tuple[Step, ...], Field(min_length=1)]
    fails: CheckId
    says: NonEmpty


class AlsoRight(Frozen):
    """An unusual way that reaches the task as well as the reference solution: every check must pass after it.

    after: from where the steps go, as for a near miss.
    proofs: whether the way is only shown to be right by the exercise's proofs; they take their time.
    """

    why: Bilingual
    after: Literal["start", "solution"] = "start"
    steps: Annotated[tuple[Step, ...], Field(min_length=1)]
    proofs: bool = False


class Note(Frozen):
    """A note on what this mode of the lab cannot do as a real machine would."""

    mode: Literal["container", "vm", "any"] = "any"
    text: Bilingual


class Debrief(Frozen):
    """What a learner reads after success: one thing to remember, one question; its answer on request."""

    remember: Bilingual
    question: Bilingual
    answer: Bilingual


class Case(Frozen):
    """One of several things that an exercise may be about, such as a fault: what it adds to the exercise."""

    notes: tuple[Note, ...] = ()
    hints: tuple[Bilingual, ...] = ()
    prepare: tuple[Step, ...] = ()
    solution: tuple[SolutionStep, ...] = ()
    at_start: tuple[CheckId, ...] = ()
    also_right: tuple[AlsoRight, ...] = ()
    near_miss: tuple[NearMiss, ...] = ()


class Exercise(Frozen):
    """One exercise.

    id: day/name, as the file's path.  place: its rank within the day.  path: its rank on the beginners' path.
    minutes: that a beginner needs for it.  start: the state of the lab
    that prepare starts from.  keep: that the prepared lab is worth a snapshot of its own.
    at_start: the checks that fail at the start, all of them; none of the others does.
    enter: how to log in; exec is the console, for nodes whose network is not there yet.
    slide: the topic of the slides that it comes from.
    links: the upstream manual; for what labctl itself does, the command that prints its own.
    cases: the learner gets one of them; only that is left in an exercise that is under way.
    """

    id: Annotated[str, Field(pattern=EXERCISE_ID, max_length=80, examples=["day1/cluster"])]
    place: Rank = 999
    path: Rank | None = None
    minutes: Annotated[int, Field(strict=True, ge=1, le=600)] | None = None
    title: Bilingual
    aim: Bilingual
    tasks: Annotated[tuple[Bilingual, ...], Field(min_length=1)]
    hints: Annotated[tuple[Bilingual, ...], Field(min_length=1)]
    notes: tuple[Note, ...] = ()
    needs: tuple[Need, ...] = ()
    nodes: Nodes
    enter: Literal["ssh", "exec"] = "ssh"
    start: Start
    prepare: tuple[Step, ...] = ()
    keep: bool = False
    solution: Annotated[tuple[SolutionStep, ...], Field(min_length=1)]
    checks: Annotated[tuple[Check, ...], Field(min_length=1)]
    at_start: Annotated[tuple[CheckId, ...], Field(min_length=1)]
    also_right: tuple[AlsoRight, ...] = ()
    near_miss: Annotated[tuple[NearMiss, ...], Field(min_length=1)]
    cleanup: tuple[Step, ...] = ()
    debrief: Debrief | None = None
    slide: NonEmpty
    links: Annotated[tuple[Manual, ...], Field(min_length=1)]
    cases: Mapping[CaseName, Case] = Field(default_factory=dict)

    @property
    def day(self) -> str:
        return self.id.partition("/")[0]

    @property
    def name(self) -> str:
        return self.id.partition("/")[2]

    @property
    def case(self) -> str:
        """The case that it is in; "" while it may be any of several, or has none."""
        return next(iter(self.cases)) if len(self.cases) == 1 else ""

    @property
    def word(self) -> str:
        """What `labctl exercise` takes to begin just this: the id, and the case."""
        return f"{self.id}/{self.case}" if self.case else self.id

    def in_case(self, name: str) -> Exercise:
        """The exercise with all that one of its cases adds. In that case already, it stays as it is."""
        added = {key: (*getattr(self, key), *getattr(self.cases[name], key)) for key in Case.model_fields}
        whole = self.model_copy(update={**added, "cases": {name: Case()}}).model_dump_json()
        told = whole.replace(CASE, name).replace(CASES, ", ".join(sorted(self.cases)))
        return Exercise.model_validate_json(told)

    @property
    def workplace(self) -> str:
        """The node to log in to: where most of the solution's commands run that are for one node."""
        alone = [step.on[0] for step in self.solution if len(step.on) == 1 and step.on[0] in self.nodes]
        return max(alone, key=alone.count, default=self.nodes[0])

    @property
    def on_the_host(self) -> bool:
        """Whether most of the solution is labctl's own commands, which no node has."""
        return 2 * sum(step.on == (HOST,) for step in self.solution) > len(self.solution)

    def targets(self, on: tuple[str, ...] | None) -> tuple[str, ...]:
        """The nodes that a step or a check means."""
        return self.nodes if on is None or on == (ALL,) else on
