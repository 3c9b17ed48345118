"""The record of cause_corpus.py: the evidence of each trial, from which its leads are found again offline."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property
from pathlib import Path

from labctl.course.causes import explain
from labctl.course.causes.evidence import CheckEvidence
from labctl.course.causes.shown import ClusterReport
from labctl.course.causes.vocabulary import Vocabulary
from labctl.course.causes.work import StudentWork
from labctl.course.checks.fact_checks import PointResult
from labctl.course.files.exercise import Exercise
from labctl.diagnose.checks.result import CheckStatus
from labctl.labfile.sections import Frozen
from tests.rig.course import COURSE
from tests.rig.mistakes import has_mark

SOLUTION, HANDWRITTEN = "solution", "handwritten"


class RecordedResult(Frozen):
    """The result of a check on one node, before it was explained."""

    check: str
    node: str | None
    status: CheckStatus
    expected: str = ""
    found: tuple[str, ...] = ()
    is_symptom: bool = False

    @classmethod
    def of(cls, result: PointResult) -> RecordedResult:
        return cls(
            check=result.id,
            node=result.node,
            status=result.status,
            expected=result.expected,
            found=result.found,
            is_symptom=result.is_symptom,
        )


class CauseTrial(Frozen):
    """A solution or a mistake that was entered into a lab, and all that `check --quick` has read there.

    kind: SOLUTION, HANDWRITTEN, or the kind of a mutation.  marks: a line with one of them names the cause.
    reports, proven: the arguments of explain.apply().  notes: what `check` has printed below the tasks.
    """

    id: str
    exercise: str
    kind: str
    marks: tuple[str, ...] = ()
    variables: dict[str, str]
    hostnames: dict[str, str]
    units: dict[str, str]
    attributes: frozenset[str] = frozenset()
    work: StudentWork
    results: tuple[RecordedResult, ...]
    reports: dict[str, Sequence[ClusterReport]] = {}  # noqa: RUF012 - pydantic copies a default
    proven: dict[str, str] = {}  # noqa: RUF012
    notes: tuple[str, ...] = ()
    seconds: int = 0

    @cached_property
    def definition(self) -> Exercise:
        exercise: Exercise = COURSE.find(self.exercise)
        return exercise

    @property
    def has_failed(self) -> bool:
        return any(result.status is CheckStatus.FAILED for result in self.results)

    def names_cause(self, text: str) -> bool:
        return bool(has_mark(text, self.marks))

    def point_results(self) -> list[PointResult]:
        tasks = {check.id: check.task for check in self.definition.checks}
        return [
            PointResult(
                result.check,
                result.node,
                result.status,
                result.expected,
                expected=result.expected,
                found=result.found,
                task=tasks[result.check],
                is_symptom=result.is_symptom,
            )
            for result in self.results
        ]

    def evidence(self) -> CheckEvidence:
        """Return the evidence as the sources of leads get it."""
        failures = explain.failed_checks(self.definition, self.point_results())
        vocabulary = Vocabulary(self.definition, self.variables)
        evidence = CheckEvidence(vocabulary, failures, self.work, self.hostnames, self.units, self.attributes)
        return explain.with_diagnoses(evidence, self._reports())

    def explained(self) -> list[PointResult]:
        """Return the results as the current code explains them."""
        return explain.attach_explanations(
            self.evidence(), self._reports(), self.point_results(), "corpus", self.proven
        )

    def _reports(self) -> dict[str, Sequence[ClusterReport]]:
        return {result.check: self.reports.get(result.check, ()) for result in self.results}


def read_trials(record: Path) -> list[CauseTrial]:
    lines = record.read_text(encoding="utf-8").splitlines() if record.exists() else []
    return list(map(CauseTrial.model_validate_json, lines))


def append_trial(record: Path, trial: CauseTrial) -> None:
    with record.open("a", encoding="utf-8") as file:
        print(trial.model_dump_json(), file=file)
