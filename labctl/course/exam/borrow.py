"""The key `use` of an exam file, which stands for checks or steps of an exercise.

It is expanded in the YAML tree before validation, as script files are, so errors have the line of the `use`.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from labctl.base.errors import did_you_mean
from labctl.base.text import Text
from labctl.base.yamlfile.mistake import KeyPath, Mistake, Where
from labctl.base.yamlfile.tree import Item, MappingEntry
from labctl.course import catalog

KEY: Final = "use"
REFERENCE: Final = re.compile(r"([^:\s]+)(?::(\S+))?")
# They refer to the rest of the exercise, or explain its solution.
NOT_BORROWED: Final = frozenset({"task", "requires", "why", "graded", "printed", "examples"})

Entries = Mapping[str, MappingEntry]


class ExerciseTrees:
    """The YAML trees of exercises, each read on first use.

    folders: a teacher's course directories, which are searched before the built-in course.
    """

    def __init__(self, folders: Sequence[Path]) -> None:
        self._files = [
            (path, folder)
            for folder in (*folders, catalog.BUILT_IN_DIRECTORY)
            for path in catalog.files(folder)
        ]
        self._tree_by_exercise: dict[str, Item | None] = {}
        self.mistakes: list[Mistake] = []

    def get(self, name: str) -> Item | None:
        if name not in self._tree_by_exercise:
            self._tree_by_exercise[name] = self._read(name)
        return self._tree_by_exercise[name]

    def unknown(self, name: str) -> Text:
        known = [f"{path.parent.name}/{path.stem}" for path, _ in self._files]
        return Text("there is no exercise {name!r}{near}", name=name, near=did_you_mean(name, known))

    def _read(self, name: str) -> Item | None:
        """Read the YAML tree of the exercise with the id `name`. Returns None if it is missing or invalid.

        Errors in its file are added to `mistakes`.
        """
        file_stem = name.rpartition("/")[2]  # the id is DAY/NAME, and the file is NAME.yaml
        for path, folder in self._files:
            if path.stem == file_stem:
                # Variables are not checked here. Script files are looked for in `folder` itself.
                exercise, tree, mistakes = catalog.read_file(path, folder, variables=None, day_dirs=False)
                self.mistakes += mistakes
                if exercise and exercise.id == name:
                    return tree
        return None


def expand(root: Item, exercises: ExerciseTrees) -> tuple[Item, list[Mistake]]:
    """Replace every `use` entry in an exam's YAML tree by the exercise's checks or steps that it names.

    Returns the new tree, and the errors in those references.
    """
    borrower = _Borrower(exercises)
    root = borrower.in_lists(root, path=(), keys=("prepare",))
    if isinstance(root.value, Mapping) and (tasks := _list(root, "tasks")):
        expanded = [
            borrower.in_lists(task, path=("tasks", number), keys=("solution", "checks"))
            for number, task in enumerate(tasks)
        ]
        root = replace(root, value={**root.value, "tasks": _with_items(root.value["tasks"], expanded)})
    return root, borrower.mistakes


class _Borrower:
    """Expands the `use` entries of lists, and collects the errors in `mistakes`."""

    def __init__(self, exercises: ExerciseTrees) -> None:
        self._exercises = exercises
        self.mistakes: list[Mistake] = []

    def in_lists(self, owner: Item, path: KeyPath, keys: Sequence[str]) -> Item:
        """Return a copy of `owner` with each `use` entry replaced by the steps or checks that it names.

        owner: the YAML tree of an exam or of a task.
        path: the owner's place in the file, for errors.
        keys: the names of the owner's lists to expand.
        """
        if not isinstance(owner.value, Mapping):
            return owner
        entries = dict(owner.value)
        substitutions = _substitutions(owner.value)
        for key in keys:
            if items := _list(owner, key):
                expanded: list[Item] = []
                for number, item in enumerate(items):
                    expanded += self._expanded(item, (*path, key, number, KEY), key, substitutions)
                entries[key] = _with_items(entries[key], expanded)
        return replace(owner, value=entries)

    def _expanded(self, item: Item, path: KeyPath, key: str, inherited: Mapping[str, str]) -> list[Item]:
        """Return the steps or checks that a list item borrows from an exercise with its key `use`.

        An item without `use` is returned as it is. Keys beside `use` override those of the borrowed items.

        path: the item's place in the file, for errors.
        key: the name of the item's list, such as "checks".
        inherited: the text substitutions of the enclosing task. The item's key `replace` adds to them.
        """
        if not isinstance(item.value, Mapping) or KEY not in item.value:
            return [item]
        use = item.value[KEY]
        item_substitutions = _substitutions(item.value)
        overrides = {name: entry for name, entry in item.value.items() if name != KEY}
        if item_substitutions:  # a `replace` without valid entries stays, so that the validation reports it
            del overrides["replace"]
        try:
            sources = self._sources(str(use.item.value), key)
        except LookupError as error:
            self.mistakes.append(Mistake(use.where, path, "reference", error.args[0]))
            return []
        borrowed = []
        for source in sources:
            entries = _substituted_copy(source, use.where, {**inherited, **item_substitutions}).value
            if isinstance(entries, Mapping):
                kept = {name: entry for name, entry in entries.items() if name not in NOT_BORROWED}
                borrowed.append(replace(item, value=kept | overrides))
        return borrowed

    def _sources(self, reference: str, key: str) -> Sequence[Item]:
        """Look up the steps or the check that a reference such as `day1/cluster:2` names.

        key: the exercise's list to search. After the colon, a check needs its id. A step has its number
        there, and a reference without one means all steps.
        Raises LookupError with the message for the user.
        """
        match = REFERENCE.fullmatch(reference)
        exercise_id, label = match.groups() if match else (reference, None)
        tree = self._exercises.get(exercise_id)
        if tree is None:
            raise LookupError(self._exercises.unknown(exercise_id))
        items = _list(tree, key)
        if key != "checks" and label is None:
            return items
        if key == "checks":
            by_label = {
                str(id_entry.item.value): check for check in items if (id_entry := _entries(check).get("id"))
            }
        else:
            by_label = {str(number): step for number, step in enumerate(items, start=1)}
        if label is None or label not in by_label:
            valid = ", ".join(f"{exercise_id}:{known_label}" for known_label in by_label) or exercise_id
            raise LookupError(Text("must be one of: {names}", names=valid))
        return [by_label[label]]


def _entries(item: Item) -> Entries:
    return item.value if isinstance(item.value, Mapping) else {}


def _list(owner: Item, key: str) -> tuple[Item, ...]:
    entry = _entries(owner).get(key)
    return entry.item.value if entry and isinstance(entry.item.value, tuple) else ()


def _with_items(entry: MappingEntry, items: Sequence[Item]) -> MappingEntry:
    return MappingEntry(entry.where, replace(entry.item, value=tuple(items)))


def _substitutions(owner: Entries) -> dict[str, str]:
    """Return the valid entries of a mapping's `replace` key, as {old text: new text}."""
    given = _entries(owner["replace"].item) if "replace" in owner else {}
    return {old: new.item.value for old, new in given.items() if old and isinstance(new.item.value, str)}


def _substituted_copy(item: Item, where: Where, substitutions: Mapping[str, str]) -> Item:
    """Copy a YAML tree, with substitutions in its strings, and `where` as the position of every part.

    substitutions: the new text for each old one. If two old texts match at one place, the longer one wins.
    """
    value = item.value
    if isinstance(value, tuple):
        value = tuple(_substituted_copy(child, where, substitutions) for child in value)
    elif isinstance(value, Mapping):
        value = {
            key: MappingEntry(where, _substituted_copy(entry.item, where, substitutions))
            for key, entry in value.items()
        }
    elif isinstance(value, str) and substitutions:
        pattern = "|".join(map(re.escape, sorted(substitutions, key=len, reverse=True)))
        value = re.sub(pattern, lambda match: substitutions[match[0]], value)
    return replace(item, where=where, value=value)
