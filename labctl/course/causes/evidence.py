"""The evidence that the sources of leads examine, and the leads that they return."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from labctl.course.causes.vocabulary import Vocabulary
from labctl.course.causes.words import words
from labctl.course.causes.work import StudentWork
from labctl.course.checks.fact_checks import PointResult
from labctl.course.files.check_types import Check


@dataclass(frozen=True)
class FailedCheck:
    """A check with its failed results, and the nodes on which it has passed.

    diagnosis: the cluster's reports on why the resources that it depends on do not run.
    """

    check: Check
    results: Sequence[PointResult]
    passed_on: Sequence[str] = ()
    diagnosis: Sequence[str] = ()

    @property
    def id(self) -> str:
        return self.check.id

    @property
    def nodes(self) -> list[str]:
        return [result.node for result in self.results if result.node]

    @property
    def is_symptom(self) -> bool:
        return any(result.is_symptom for result in self.results)

    @property
    def is_specific(self) -> bool:
        """Whether the findings already say what is wrong, so that circumstantial evidence adds nothing."""
        is_diagnosed = bool(self.diagnosis) or any(result.advice for result in self.results)
        return self.check.finding_is_cause or is_diagnosed

    @cached_property
    def found_words(self) -> set[str]:
        return words(*self.diagnosis, *(finding for result in self.results for finding in result.found))

    def words_on(self, node: str) -> set[str]:
        """Return the words of the check's own findings on one node."""
        return words(*(finding for result in self.results if result.node == node for finding in result.found))


@dataclass(frozen=True)
class Lead:
    """A possible cause of a failed check.

    quoted: the wrong word or the file that it points at. It is not shown below a finding that has this word.
    is_mistake: the student has done this, so the check is no consequence of another one.
    subject: the words that it is about.  lacking: the name that the mistake has left missing.
    command: shows more on a node.
    """

    check: str
    text: str
    quoted: str = ""
    is_mistake: bool = False
    subject: frozenset[str] = frozenset()
    lacking: str = ""
    command: str = ""


@dataclass(frozen=True)
class CheckEvidence:
    """The failed checks of one grading, and the student's work that may explain them.

    failures: in the order of their tasks.  units: the family's systemd units by logical name.
    hostnames: by node.  attributes: the names of the cluster's node attributes.
    power_losses: when each node has last lost unsynced writes in this attempt, in seconds since the epoch.
    """

    vocabulary: Vocabulary
    failures: Sequence[FailedCheck]
    work: StudentWork
    hostnames: Mapping[str, str]
    units: Mapping[str, str] = field(default_factory=dict)
    attributes: frozenset[str] = frozenset()
    power_losses: Mapping[str, float] = field(default_factory=dict)

    @property
    def node_names(self) -> set[str]:
        """The short and the full name of every node."""
        return {*self.hostnames, *self.hostnames.values()}

    def failure_for(
        self, subject: Collection[str], name: str = "", tasks: Collection[int] = ()
    ) -> FailedCheck | None:
        """Return the failed check that a student's change is about, or None if its task has not failed.

        A change is a command that the student has run, a cluster setting, or an edit of a file. It is matched
        to the exercise's tasks by the words that they have in common.
        subject: the words in and around the change.  name: the most important of them.
        tasks: the numbers of the tasks to choose from; by default all.
        """
        relevance = self.vocabulary.relevance({*subject, name})
        candidates = tasks or list(relevance)
        best = max(relevance[task] for task in candidates)
        # Several tasks may be about the same thing, so those that come close to the best one count, too.
        related = [task for task in candidates if relevance[task] and relevance[task] >= best / 2]

        def rank(failure: FailedCheck) -> tuple[float, bool, int]:
            """Prefer the most relevant task, then a check that has the name, then more words in common."""
            mentioned = {failure.id, *self.vocabulary.check_words[failure.id], *failure.found_words}
            task_relevance = relevance.get(failure.check.task or 0, 0.0)  # a check may belong to no task
            return task_relevance, name in mentioned, len(mentioned.intersection(subject))

        fitting = [failure for failure in self.failures if failure.check.task in related]
        if not fitting and name not in self.node_names:
            # A task can pass although a later check fails because of its mistake. So accept any failed check
            # that mentions the name, unless that is only the name of a node.
            fitting = [failure for failure in self.failures if self.mentions(failure, name)]
        return max(fitting, key=rank, default=None)

    def mentions(self, failure: FailedCheck, name: str) -> bool:
        """Whether the definition or the findings of a failed check have a word."""
        return name in self.vocabulary.check_words[failure.id] or name in failure.found_words
