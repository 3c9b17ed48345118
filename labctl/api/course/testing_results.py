"""The results of `labctl exercise test`."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from pydantic import Field

from labctl.api.common.result import Message, Result
from labctl.base.events import Event
from labctl.base.language import Code, load
from labctl.base.text import Joined, Text, translate
from labctl.diagnose.checks.result import CheckResult, CheckStatus


class TestedStep(Result):
    id: str = Field(description="lab, example, start, at-start, solve, check, near-miss-N, also-right-N, …")
    title: Message
    status: Literal["passed", "failed"]
    seconds: float


class TestedTask(Result):
    number: int
    failed_in: str | None = Field(
        description="The id of the first step that made the task fail; null if no such step ran."
    )


class TestedExercise(Result):
    """The test of one exercise, or of one of its cases. It ends at the first step that fails."""

    id: str
    status: Literal["passed", "failed", "skipped"]
    message: Message
    details: Message = ""
    fix: Message = ""
    code: str | None = Field(default=None, description="The error code of a failure.")
    lab: str | None = Field(default=None, description="The temporary lab; null if none was started.")
    family: str | None = None
    seconds: float = 0.0
    steps: list[TestedStep] = Field(default_factory=list)
    tasks: list[TestedTask] = Field(default_factory=list)
    journal: str | None = Field(default=None, description="The file with the logs of the lab and its nodes.")

    def explanation(self) -> str:
        """What follows the message: details, fix and journal."""
        fix = self.fix and Text("Fix: {command}", command=self.fix)
        journal = self.journal and Text("Journals: {path}", path=self.journal)
        return Joined("\n", filter(None, [self.details, fix, journal]))


@dataclass(frozen=True)
class ExerciseTested(Event):
    """The test of an exercise has ended."""

    result: TestedExercise


class ExerciseTestReport(Result):
    """The tests of exercises, in the order in which they ran."""

    passed: int
    failed: int
    skipped: int
    seconds: float
    journals: str | None = Field(description="The directory of the journals; null if there are none.")
    exercises: list[TestedExercise]

    @property
    def ok(self) -> bool:
        """Whether no test failed."""
        return not self.failed

    def write_junit(self, path: Path, language: Code = "en") -> None:
        """Write a JUnit XML file with one test case for each exercise. Raises OSError."""
        from labctl.diagnose.checks.report import write_junit

        catalogue = load(language)
        cases = [
            CheckResult(
                tested.id,
                None,
                CheckStatus(tested.status),
                translate(tested.message, catalogue),
                translate(tested.explanation(), catalogue),
            )
            for tested in self.exercises
        ]
        seconds = {tested.id: tested.seconds for tested in self.exercises}
        write_junit(cases, path, "labctl exercise test", class_name="exercise", seconds=seconds)
