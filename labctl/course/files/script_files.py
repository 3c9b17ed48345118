"""Commands that an exercise keeps in separate files: the `script` key and `{include:FILE}` lines.

Both are expanded in the YAML tree before validation, so the rest of the course sees only `run`, and nothing
has to be copied into a node.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from labctl.base.text import Text
from labctl.base.yamlfile.mistake import KeyPath, Mistake, Where
from labctl.base.yamlfile.read import read_text
from labctl.base.yamlfile.tree import Item, MappingEntry
from labctl.course.files.check_types import CHECK_TYPES, ExerciseService
from labctl.course.files.roles import command_keys

KEY: Final = "script"
SHELL, PYTHON = ".sh", ".py"
STEP_COMMAND_KEYS: Final = ("run", "unless", "until")
STEP_LISTS: Final = ("prepare", "solution", "cleanup", "steps", "recover", "failure")
INCLUDE: Final = re.compile(r"^\{include:([^\s}]+)\}$", re.MULTILINE)
# A command is one argument of `bash -c`, which Linux limits to 128 KiB (execve(2), MAX_ARG_STRLEN).
MAX_BYTES: Final = 96 * 1024


def expand(root: Item, course_dir: Path) -> tuple[Item, list[Mistake]]:
    """Return the tree with all script files inlined, and the errors found.

    A file name is relative to the YAML file that contains it, and must not lead outside course_dir.
    """
    expander = _Expander(course_dir.resolve())
    return expander.walk(root, ()), expander.mistakes


class _Expander:
    """Inlines the script files in a YAML tree, and collects the errors in `mistakes`."""

    def __init__(self, course_dir: Path) -> None:
        self._course_dir = course_dir
        self.mistakes: list[Mistake] = []

    def walk(self, item: Item, path: KeyPath) -> Item:
        """Return a copy of a tree in which every step and check has its script files inlined."""
        if isinstance(item.value, tuple):
            children = (self.walk(child, (*path, index)) for index, child in enumerate(item.value))
            return replace(item, value=tuple(children))
        if not isinstance(item.value, Mapping):
            return item
        if _command_keys(item.value, path):
            return replace(item, value=self._commands(item.value, path))
        entries = {
            key: MappingEntry(old.where, self.walk(old.item, (*path, key))) for key, old in item.value.items()
        }
        return replace(item, value=entries)

    def _commands(self, original: Mapping[str, MappingEntry], path: KeyPath) -> dict[str, MappingEntry]:
        """Return the entries of a step or check with its includes expanded, and `script` replaced by `run`."""
        entries = dict(original)
        for key in _command_keys(original, path):
            if key in entries:
                entries[key] = self._with_includes(entries[key], (*path, key))
        if script := entries.pop(KEY, None):
            if "run" in entries:
                self._report(script, (*path, KEY), Text("cannot be combined with `run`"))
            else:
                entries["run"] = self._script(script, (*path, KEY))
        return entries

    def _with_includes(self, entry: MappingEntry, path: KeyPath) -> MappingEntry:
        if not isinstance(entry.item.value, str):
            return entry
        command = INCLUDE.sub(lambda match: self._read(match[1], entry, path), entry.item.value)
        return self._command(entry, path, command, entry.where)

    def _script(self, entry: MappingEntry, path: KeyPath) -> MappingEntry:
        """Return the `run` entry that replaces `script: FILE [ARGUMENT...]`."""
        value = entry.item.value
        name, _, arguments = value.strip().partition(" ") if isinstance(value, str) else ("", "", "")
        if not name.endswith((SHELL, PYTHON)):
            self._report(entry, path, Text("must name a .sh or .py file, optionally followed by arguments"))
            return entry
        source = self._read(name, entry, path)
        if name.endswith(PYTHON):
            # Python reads the script from a here-document, whose delimiter must not be a line of the script.
            end = "END"
            while end in source.splitlines():
                end += "_"
            start = " ".join(filter(None, ["python3 -", arguments, f"<<'{end}'"]))
            return self._command(entry, path, f"{start}\n{source}\n{end}", entry.where)
        prefix = f"set -- {arguments}\n" if arguments else ""
        # The entry is located so that adding a line number of the command gives that line of the file.
        where = Where(str(Path(entry.where.file).parent / name), 0 if prefix else 1)
        return self._command(entry, path, prefix + source, where)

    def _command(self, entry: MappingEntry, path: KeyPath, command: str, where: Where) -> MappingEntry:
        """Return an entry with this command as its value, and report it if inlining has made it too long.

        where: the place to which the line numbers of the command refer.
        """
        if command != entry.item.value and len(command.encode()) > MAX_BYTES:
            self._report(entry, path, Text("the file is larger than {most} KiB", most=MAX_BYTES // 1024))
        return MappingEntry(entry.where, replace(entry.item, where=where, value=command))

    def _read(self, name: str, entry: MappingEntry, path: KeyPath) -> str:
        """The content of a file, or "" after reporting an error."""
        try:
            file = (Path(entry.where.file).parent / name).resolve()
        except (OSError, RuntimeError, ValueError) as error:  # a symlink loop, or a NUL in the name
            self._report(entry, path, Text("{file}: {problem}", file=name, problem=error))
            return ""
        if not file.is_relative_to(self._course_dir):
            outside = Text("{file} is outside the course directory {path}", file=name, path=self._course_dir)
            self._report(entry, path, outside)
            return ""
        source, errors = read_text(file, most=MAX_BYTES)
        problems = [error.text for error in errors]
        if source is not None and not source.strip():
            problems.append(Text("the file is empty"))
        for problem in problems:
            self._report(entry, path, Text("{file}: {problem}", file=name, problem=problem))
        return (source or "").replace("\r\n", "\n").rstrip()

    def _report(self, entry: MappingEntry, path: KeyPath, text: str) -> None:
        self.mistakes.append(Mistake(entry.where, path, "script", text))


def _command_keys(entries: Mapping[str, MappingEntry], path: KeyPath) -> Sequence[str]:
    """Return the keys for shell commands if the mapping at this path is a step or a check."""
    if len(path) < 2 or not isinstance(path[-1], int):
        return ()
    if path[-2] == "checks" and "type" in entries:
        name = entries["type"].item.value
        return command_keys(CHECK_TYPES[name]) if isinstance(name, str) and name in CHECK_TYPES else ()
    return STEP_COMMAND_KEYS if path[-2] in STEP_LISTS else ()


def commands(item: Item, path: KeyPath = ()) -> list[tuple[KeyPath, Item]]:
    """Every shell command of an expanded tree, with its key path. Its location is its script file, if any."""
    if isinstance(item.value, tuple):
        return [found for index, child in enumerate(item.value) for found in commands(child, (*path, index))]
    if not isinstance(item.value, Mapping):
        return []
    if keys := _command_keys(item.value, path):
        found = [((*path, key), item.value[key].item) for key in keys if key in item.value]
        service = item.value["service"].item.value if "service" in item.value else None
        if isinstance(service, Mapping):
            present = [key for key in command_keys(ExerciseService) if key in service]
            found += [((*path, "service", key), service[key].item) for key in present]
        return found
    return [found for key, entry in item.value.items() for found in commands(entry.item, (*path, key))]
