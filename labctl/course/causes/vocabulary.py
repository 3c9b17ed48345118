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

CODE_SPAN = re.compile(r"`([^`]*)`")
# These keys of a check say nothing about its subject.
KEYS_WITHOUT_SUBJECT = {"id", "type", "on", "requires", "checks", "look"}


class Vocabulary:
    """An exercise's words, with its variables filled in.

    If the exercise conceals a fault or an answer, the solution's words are not used to point out anything.
    """

    def __init__(self, exercise: Exercise, variables: Mapping[str, str]) -> None:
        self.exercise = exercise
        self._variables = variables

    @cached_property
    def task_names(self) -> dict[int, set[str]]:
        """The names that each task states, by the task's number.

        A name is a word in backticks, or any word that is not purely alphabetic, such as node1.
        """
        names = {}
        for number, task in enumerate(self.exercise.tasks, start=1):
            text = self._fill(task.en)
            words_in_backticks = words(*CODE_SPAN.findall(text))
            names[number] = words_in_backticks | {word for word in words(text) if not word.isalpha()}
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
        """For each word of the solution, the words that come directly after it in a command."""
        following: dict[str, set[str]] = {}
        for command in self.solution_commands:
            for word, next_word in pairwise(command):
                following.setdefault(word, set()).add(next_word)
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
        """The words that each check is about, by its id: those of its definition, and its type's topics."""
        words_by_check = {}
        for check in self.exercise.checks:
            definition = check.model_dump(exclude=KEYS_WITHOUT_SUBJECT)
            texts = map(self._fill, _strings(definition))
            words_by_check[check.id] = words(*texts) | set(check.topics)
        return words_by_check

    def point_words(self, check: Check) -> set[str]:
        return words(self._fill(check.point.en))

    def relevance(self, subject: Collection[str]) -> dict[int, float]:
        """Rate how well each task, by its number, matches the words in `subject`.

        Each of them that occurs in a task adds 1/n**2 to its rating, if n tasks have that word.
        """
        lowered = {word.lower() for word in subject}
        matches_by_task = {number: lowered & task_words for number, task_words in self._topics.items()}
        task_count_by_word = Counter(word for matches in matches_by_task.values() for word in matches)
        return {
            number: sum(task_count_by_word[word] ** -2 for word in matches)
            for number, matches in matches_by_task.items()
        }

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
        """The lowercase words of each task, by its number.

        They come from its text, its hints, and the expected state (`point`) of each of its checks.
        """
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
            if key != "ko":  # the Korean translation
                yield key  # a key can be a name, too, such as that of a resource in a scheduler check
                yield from _strings(item)
    elif isinstance(value, list | tuple):
        for item in value:
            yield from _strings(item)
