"""The names that an exercise uses, and the task or check to which a student's change belongs."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from functools import cached_property
from itertools import pairwise
from typing import Any

from labctl.course.causes.words import names_with_values, tokens, words
from labctl.course.files.check_types import Check
from labctl.course.files.exercise import Exercise, ExplainedStep
from labctl.course.files.variables import fill

CODE = re.compile(r"`([^`]*)`")
# These keys of a check say nothing about its subject.
FORMAL_KEYS = {"id", "type", "on", "requires", "checks", "look"}


class Vocabulary:
    """An exercise's words, with its variables filled in.

    If the exercise conceals a fault or an answer, the solution's words are not used to point out anything.
    """

    def __init__(self, exercise: Exercise, variables: Mapping[str, str]) -> None:
        self.exercise = exercise
        self._variables = variables

    @cached_property
    def task_names(self) -> dict[int, set[str]]:
        """By task, the names that it states: its code, and other words that are not only letters."""
        names = {}
        for number, task in enumerate(self.exercise.tasks, start=1):
            text = self._fill(task.en)
            names[number] = words(*CODE.findall(text)) | {word for word in words(text) if not word.isalpha()}
        return names

    @cached_property
    def stated_names(self) -> set[str]:
        return set().union(*self.task_names.values())

    @cached_property
    def solution_names(self) -> set[str]:
        return words(*self._solution)

    @cached_property
    def solution_steps(self) -> list[tuple[tuple[str, ...], set[str]]]:
        """For each step of the solution, the nodes that it runs on, and its words."""
        return [(self.exercise.targets(step.on), words(self._fill(step.run))) for step in self._steps]

    @cached_property
    def solution_values(self) -> dict[str, set[str]]:
        """For each option or setting in the solution, its values."""
        values: dict[str, set[str]] = {}
        for line in self._solution_lines:
            for name, value in names_with_values(line):
                values.setdefault(name, set()).add(value)
        return values

    @cached_property
    def solution_successors(self) -> dict[str, set[str]]:
        """For each word of the solution, all those that follow it."""
        following: dict[str, set[str]] = {}
        for command in self.solution_commands:
            for word, value in pairwise(command):
                following.setdefault(word, set()).add(value)
        return following

    @cached_property
    def solution_commands(self) -> list[list[str]]:
        """The words of each line of the solution."""
        return [tokens(line) for line in self._solution_lines]

    @cached_property
    def known(self) -> set[str]:
        """Every word that the exercise or the lab uses, and that is therefore no typing error."""
        content = self.exercise.model_dump(exclude={"near_miss", "debrief", "links"})
        return words(*map(self._fill, _strings(content)), *self._variables.values())

    @cached_property
    def paths(self) -> list[str]:
        """The absolute paths in the tasks and the solution."""
        return sorted(name for name in self.stated_names | self.solution_names if name.startswith("/"))

    @cached_property
    def check_words(self) -> dict[str, set[str]]:
        """By check, the words of its point and its command."""
        found = {}
        for check in self.exercise.checks:
            found[check.id] = words(*map(self._fill, _strings(check.model_dump(exclude=FORMAL_KEYS))))
            found[check.id].update(check.topics)
        return found

    def point_words(self, check: Check) -> set[str]:
        return words(self._fill(check.point.en))

    def relevance(self, subject: Collection[str]) -> dict[int, float]:
        """Rate each task by how many of the words it is about. A word counts less if more tasks have it."""
        lowered = {word.lower() for word in subject}
        shared = {number: lowered & topic for number, topic in self._topics.items()}
        counts = Counter(word for common in shared.values() for word in common)
        return {number: sum(counts[word] ** -2 for word in common) for number, common in shared.items()}

    def is_about(self, check: Check, word: str) -> bool:
        """Whether a check, its task or a hint for it has the word."""
        return word in self.check_words[check.id] or word.lower() in self._topics.get(check.task or 0, ())

    def _fill(self, text: str) -> str:
        return fill(text, self._variables, shell=False)

    @cached_property
    def _solution(self) -> list[str]:
        return [self._fill(step.run) for step in self._steps]

    @cached_property
    def _solution_lines(self) -> list[str]:
        return [line for script in self._solution for line in script.replace("\\\n", " ").splitlines()]

    @cached_property
    def _steps(self) -> list[ExplainedStep]:
        return [] if self.exercise.conceal else [step for step in self.exercise.solution if step.printed]

    @cached_property
    def _topics(self) -> dict[int, set[str]]:
        """By task, the words of its text, its hints and the points of its checks, in lower case."""
        topics = {}
        for number, task in enumerate(self.exercise.tasks, start=1):
            checks = [check for check in self.exercise.checks if check.task == number]
            ids = {check.id for check in checks}
            hints = [hint for hint in self.exercise.hints if number in hint.tasks or ids & set(hint.checks)]
            texts = [task.en, *(hint.en for hint in hints), *(check.point.en for check in checks)]
            topics[number] = {word.lower() for word in words(*map(self._fill, texts))}
        return topics


def _strings(value: Any) -> Iterator[str]:
    """Yield the English texts and the names in a dumped model."""
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict):
        for key, item in value.items():
            if key != "ko":
                yield key  # a resource's name in a scheduler check
                yield from _strings(item)
    elif isinstance(value, list | tuple):
        for item in value:
            yield from _strings(item)
