"""Exercises with several cases: reading the case files, and choosing the learner's case.

The order is the same for all learners but looks random, so a number selects a case without revealing it.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Final

from labctl.base.errors import unknown
from labctl.base.text import Text
from labctl.base.yamlfile.mistake import KeyPath, Mistake
from labctl.base.yamlfile.read import read_tree
from labctl.base.yamlfile.tree import Item, MappingEntry
from labctl.course.files.exercise import Case, Exercise
from labctl.course.files.variables import VARIABLE
from labctl.course.records.progress import CourseProgress

FOLDER: Final = ".cases"  # day4/break-fix.cases/ has the cases of day4/break-fix.yaml
KEY: Final = "cases"
YAML: Final = (".yaml", ".yml")


def is_case(path: Path) -> bool:
    """Whether a file is a case rather than an exercise."""
    return path.parent.suffix == FOLDER


def with_files(root: Item, path: Path, *, most: int) -> tuple[Item, list[Mistake]]:
    """Merge the case files into an exercise's YAML tree. Returns the tree and all errors.

    most: the size limit of each file, in bytes.
    """
    in_folder = path.with_suffix(FOLDER).glob("*")
    files = sorted(
        file for file in in_folder if file.suffix.lower() in YAML and not file.name.startswith((".", "_"))
    )
    if not files or not isinstance(root.value, Mapping):
        return root, []
    cases: dict[str, MappingEntry] = {}
    all_mistakes: list[Mistake] = []
    if (given := root.value.get(KEY)) and isinstance(given.item.value, Mapping):
        cases |= given.item.value
    for file in files:
        case, mistakes = read_tree(file, most=most)
        all_mistakes += mistakes
        if case is not None:
            cases[file.stem] = MappingEntry(case.where, case)
    all_cases = MappingEntry(root.where, Item(root.where, cases))
    return replace(root, value={**root.value, KEY: all_cases}), all_mistakes


def key_path(exercise: Exercise, case: str, at: KeyPath) -> KeyPath:
    """Translate a key path in the result of Exercise.in_case() to the place of that value in the file.

    A list there has the common items first, and then those of the case.
    """
    key, *rest = at
    # The case's aim is appended to the common one. If it has variables, it is taken for the source of an
    # error.
    if key == "aim" and (aim := exercise.cases[case].aim) and VARIABLE.search(f"{aim.en} {aim.ko}"):
        return (KEY, case, *at)
    if key not in Case.model_fields or not rest or not isinstance(rest[0], int):
        return at
    number, common = rest[0], len(getattr(exercise, str(key)))
    return at if number < common else (KEY, case, key, number - common, *rest[1:])


def order(exercise: Exercise) -> list[str]:
    """The case names in the order in which learners get them."""
    return sorted(
        exercise.cases, key=lambda name: hashlib.sha256(f"{exercise.id}/{name}".encode()).hexdigest()
    )


def chosen(exercise: Exercise, word: str) -> Exercise:
    """The exercise in the case with this name or number; numbers wrap around. Raises UsageError."""
    names = order(exercise)
    if word.isdecimal() and int(word):
        return exercise.in_case(names[(int(word) - 1) % len(names)])
    if word not in names:
        raise unknown(
            Text("variant of exercise {id}", id=exercise.id),
            word,
            sorted(names),
            fix=f"labctl exercise {exercise.id}",
            code="exercise.case_not_found",
        )
    return exercise.in_case(word)


def last_started(exercise: Exercise, known: CourseProgress) -> Exercise:
    """Return the exercise in the case that the student started last; unchanged if there is no such case."""
    last = known.cases.get(exercise.id, "")
    return exercise.in_case(last) if last in exercise.cases else exercise


def is_active(exercise: Exercise, known: CourseProgress) -> bool:
    """Whether this exercise is active, and in the requested case if it names one."""
    if known.active != exercise.id or known.of(exercise.id).finished:
        return False
    # If another case was requested, the exercise has only that one, and last_started() leaves it as it is.
    return last_started(exercise, known).case == known.cases.get(exercise.id, "")


def to_start(exercise: Exercise, known: CourseProgress) -> Exercise:
    """Return the exercise in the case to start: the requested one, else the active one, else the next one."""
    if not exercise.cases:
        return exercise
    if exercise.case:
        return exercise.in_case(exercise.case)
    names, last = order(exercise), known.cases.get(exercise.id, "")
    if last not in names:
        return exercise.in_case(names[0])
    is_restart = known.active == exercise.id
    return exercise.in_case(last if is_restart else names[(names.index(last) + 1) % len(names)])
