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
    """Add the files in an exercise's directory NAME.cases to the key `cases` of its YAML tree.

    Returns the new tree, and the errors in those files.
    path: the exercise's file.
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
    if (inline_cases := root.value.get(KEY)) and isinstance(inline_cases.item.value, Mapping):
        cases |= inline_cases.item.value
    for file in files:
        case, mistakes = read_tree(file, most=most)
        all_mistakes += mistakes
        if case is not None:
            cases[file.stem] = MappingEntry(case.where, case)
    all_cases = MappingEntry(root.where, Item(root.where, cases))
    return replace(root, value={**root.value, KEY: all_cases}), all_mistakes


def key_path(exercise: Exercise, case: str, at: KeyPath) -> KeyPath:
    """Translate a key path in an exercise that was merged with one case to the place in its file.

    In the merged exercise (Exercise.in_case()), each list has the common items first, then those of the case.
    A path into the case's part is returned with the prefix `cases.CASE`; any other path is unchanged.
    """
    key, *rest = at
    # The text `aim` is merged from a common part and the case's part. Each was valid by itself, so the error
    # is an unknown variable. That is assumed to be in the case's part if this part has any variables.
    if key == "aim" and (aim := exercise.cases[case].aim) and VARIABLE.search(f"{aim.en} {aim.ko}"):
        return (KEY, case, *at)
    if key not in Case.model_fields or not rest or not isinstance(rest[0], int):
        return at  # it is not an item of a list that a case can extend
    index = rest[0]
    common_count = len(getattr(exercise, str(key)))
    if index < common_count:
        return at
    return (KEY, case, key, index - common_count, *rest[1:])


def case_names(exercise: Exercise) -> list[str]:
    """The case names in the order in which learners get them."""
    return sorted(
        exercise.cases, key=lambda name: hashlib.sha256(f"{exercise.id}/{name}".encode()).hexdigest()
    )


def select_case(exercise: Exercise, word: str) -> Exercise:
    """Return the exercise in the case that `word` selects, by its name or its number. Raises UsageError.

    Numbers start at 1, and wrap around.
    """
    names = case_names(exercise)
    if word.isdecimal() and int(word) > 0:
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


def in_last_started_case(exercise: Exercise, known: CourseProgress) -> Exercise:
    """Return the exercise in the case that the student started last; unchanged if there is no such case."""
    last = known.cases.get(exercise.id, "")
    return exercise.in_case(last) if last in exercise.cases else exercise


def is_active(exercise: Exercise, known: CourseProgress) -> bool:
    """Whether this exercise is the active one.

    If the user has named a case, as in day4/break-fix/firewall, `exercise` has only that case. It is then
    active only in that case.
    """
    if known.active != exercise.id:
        return False
    active_case = known.cases.get(exercise.id, "")
    selected = in_last_started_case(exercise, known)  # unchanged if it lacks the active case
    return selected.case == active_case


def in_case_to_start(exercise: Exercise, known: CourseProgress) -> Exercise:
    """Return the exercise in the case to start: the requested one, else the active one, else the next one."""
    if not exercise.cases:
        return exercise
    if exercise.case:
        return exercise.in_case(exercise.case)
    names = case_names(exercise)
    last_case = known.cases.get(exercise.id, "")
    if last_case not in names:
        return exercise.in_case(names[0])
    if known.active == exercise.id:
        return exercise.in_case(last_case)
    next_case = names[(names.index(last_case) + 1) % len(names)]
    return exercise.in_case(next_case)
