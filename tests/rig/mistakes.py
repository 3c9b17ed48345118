"""Mistakes with a known cause in an exercise's reference solution, to measure how often `check` names it.

A mistake is a typing error in a name or a path, a forgotten node, or a wrong value.
"""

from __future__ import annotations

import random
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import cycle

from labctl.course.files.exercise import HOST, Exercise, ExerciseStep
from labctl.course.files.variables import fill
from tests.rig.mutations import effective_lines, rank, stated_values

KINDS = ("typo", "node", "typo", "value")  # their shares of a sample
MOST_PER_EXERCISE = 4
# A path, or a name that the shell does not expand.
NAME = re.compile(r"(?<![\w$/.{@-])/?[A-Za-z][\w./:-]*[\w](?![\w$({])")
OPTION = re.compile(r"[A-Za-z]+[-_.][\w.-]+(?= ?=)")
LOOP = re.compile(r"^\s*for \w+ in ((?:(?:node)?\d ?){2,});", re.MULTILINE)


@dataclass(frozen=True)
class Mistake:
    """steps: the changed solution.  marks: `check` names the cause if it prints any."""

    exercise: Exercise
    kind: str
    change: str
    steps: tuple[ExerciseStep, ...]
    marks: tuple[str, ...]

    @property
    def id(self) -> str:
        return f"{self.exercise.word}:{self.change}"


def has_mark(text: str, marks: Iterable[str]) -> bool:
    return any(re.search(rf"(?<![A-Za-z0-9]){re.escape(mark)}(?![0-9_])", text) for mark in marks)


def mistakes(exercise: Exercise, variables: Mapping[str, str], seed: int) -> Iterator[Mistake]:
    if exercise.conceal or any(step.on == (HOST,) for step in exercise.solution):
        return
    variables = {name: value for name, value in variables.items() if not name.startswith(("disk.", "pace."))}
    steps = [step.model_copy(update={"run": fill(step.run, variables)}) for step in exercise.solution]
    graded = [index for index, step in enumerate(steps) if step.graded and step.printed]
    yield from _typing_errors(exercise, variables, steps, graded, seed)
    yield from _forgotten_nodes(exercise, steps, graded, seed)
    yield from _wrong_values(exercise, variables, graded)


def _chance(seed, subject):
    return random.Random(rank(seed, subject))  # noqa: S311 - a sample, not a secret


def _with(steps, index, **changes):
    return (*steps[:index], steps[index].model_copy(update=changes), *steps[index + 1 :])


def _typing_errors(exercise, variables, steps, graded, seed):
    """In a path, an option's name, or a name from the tasks; throughout one step."""
    tasks = fill(" ".join(task.en for task in exercise.tasks), variables, shell=False)
    stated = set(NAME.findall(" ".join(re.findall(r"`([^`]*)`", tasks)))) | set(variables.values())
    for index in graded:
        code = "\n".join(effective_lines(steps[index].run))
        names = [name for name in NAME.findall(code) if name in stated or name.startswith("/")]
        for name in dict.fromkeys([*names, *OPTION.findall(code)]):
            if name.startswith("/dev/") or len(name) < 3:
                continue
            wrong, part = _mistyped(name, _chance(seed, name))
            run = re.sub(rf"(?<![\w/.]){re.escape(name)}(?![\w.])", wrong, steps[index].run)
            if wrong != name and run != steps[index].run:
                yield Mistake(exercise, "typo", f"{index + 1}:{wrong}", _with(steps, index, run=run), (part,))


def _mistyped(name, chance):
    """The name with two letters swapped, or one dropped or doubled; and its component that has the error."""
    pairs = [at for at in range(len(name) - 1) if name[at : at + 2].isalpha() and name[at] != name[at + 1]]
    if not pairs:
        return name, name
    at = chance.choice(pairs)
    first, second = name[at : at + 2]
    wrong = name[:at] + chance.choice([second + first, first, first + second * 2]) + name[at + 2 :]
    [part] = [match[0] for match in re.finditer(r"[^/:]+", wrong) if match.start() <= at < match.end()]
    return wrong, part


def _forgotten_nodes(exercise, steps, graded, seed):
    for index in graded:
        step, chance = steps[index], _chance(seed, f"{exercise.id}{index}")
        nodes = exercise.targets(step.on)
        if len(nodes) > 1 and not step.running and effective_lines(step.run):
            node = chance.choice(nodes)
            changed = _with(steps, index, on=tuple(other for other in nodes if other != node))
        elif loop := LOOP.search(step.run):
            word = chance.choice(loop[1].split())
            rest = " ".join(other for other in loop[1].split() if other != word)
            node, changed = f"node{word[-1]}", _with(steps, index, run=step.run.replace(loop[1], rest))
        else:
            continue
        yield Mistake(exercise, "node", f"{index + 1}:without-{node}", changed, (node,))


def _wrong_values(exercise, variables, graded):
    """A number, an address or a node from the tasks, in one step."""
    for value, pattern, other in dict.fromkeys(stated_values(exercise)):
        if not re.match(r"\d|\{vip|node\d", value):
            continue
        for index in graded:
            step = exercise.solution[index]
            if value in step.examples or not re.search(pattern, "\n".join(effective_lines(step.run))):
                continue
            changed = _with(exercise.solution, index, run=re.sub(pattern, other, step.run))
            steps = tuple(each.model_copy(update={"run": fill(each.run, variables)}) for each in changed)
            wrong = fill(other, variables)
            marks = (wrong, f"{wrong}000")
            if value.startswith("node"):  # the step may have the node's name, or only its address
                used = {
                    fill(word, variables) for word in re.findall(rf"{{{other}\.\w+}}", changed[index].run)
                }
                is_by_name = any(other in word for word in used)
                marks = (*used, other, value) if is_by_name else tuple(used)
            yield Mistake(exercise, "value", f"{index + 1}:{value}-as-{other}", steps, marks)


def in_order(exercises: Iterable[Exercise], variables: Mapping[str, str], seed: int) -> Iterator[Mistake]:
    """All mistakes in a seeded order, which keeps the kinds' shares and spreads over the exercises."""
    every = [mistake for exercise in exercises for mistake in mistakes(exercise, variables, seed)]
    every.sort(key=lambda mistake: rank(seed, mistake.id))
    queues = {kind: [mistake for mistake in every if mistake.kind == kind] for kind in KINDS}
    used: Counter[str] = Counter()
    for kind, _ in zip(cycle(KINDS), range(len(every) * len(KINDS)), strict=False):
        queues[kind] = [mistake for mistake in queues[kind] if used[mistake.exercise.id] < MOST_PER_EXERCISE]
        if queues[kind]:
            mistake = queues[kind].pop(0)
            used[mistake.exercise.id] += 1
            yield mistake
