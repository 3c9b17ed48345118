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

SCRIPT_KEY: Final = "script"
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
        if _command_keys(item.value, path):  # only a step or a check has keys for commands
            return replace(item, value=self._expanded_entries(item.value, path))
        entries = {
            key: MappingEntry(entry.where, self.walk(entry.item, (*path, key)))
            for key, entry in item.value.items()
        }
        return replace(item, value=entries)

    def _expanded_entries(
        self, original: Mapping[str, MappingEntry], path: KeyPath
    ) -> dict[str, MappingEntry]:
        """Return the entries of a step or check, with includes expanded, and `script` turned into `run`."""
        entries = dict(original)
        for key in _command_keys(original, path):
            if key in entries:
                entries[key] = self._with_includes(entries[key], (*path, key))
        if script := entries.pop(SCRIPT_KEY, None):
            if "run" in entries:
                self._report(script, (*path, SCRIPT_KEY), Text("cannot be combined with `run`"))
            else:
                entries["run"] = self._script_entry(script, (*path, SCRIPT_KEY))
        return entries

    def _with_includes(self, entry: MappingEntry, path: KeyPath) -> MappingEntry:
        """Return a command's entry with each line `{include:FILE}` replaced by that file's content."""
        if not isinstance(entry.item.value, str):
            return entry
        command = INCLUDE.sub(lambda match: self._read(match[1], entry, path), entry.item.value)
        return self._command_entry(entry, path, command, entry.where)

    def _script_entry(self, entry: MappingEntry, path: KeyPath) -> MappingEntry:
        """Return the `run` entry that replaces `script: FILE [ARGUMENT...]`."""
        value = entry.item.value
        command_line = value.strip() if isinstance(value, str) else ""
        name, _, arguments = command_line.partition(" ")
        if not name.endswith((SHELL, PYTHON)):
            self._report(entry, path, Text("must name a .sh or .py file, optionally followed by arguments"))
            return entry
        source = self._read(name, entry, path)
        if name.endswith(PYTHON):
            # Python reads the script from a here-document, whose delimiter must not be a line of the script.
            delimiter = "END"
            while delimiter in source.splitlines():
                delimiter += "_"
            python_call = " ".join(filter(None, ["python3 -", arguments, f"<<'{delimiter}'"]))
            return self._command_entry(entry, path, f"{python_call}\n{source}\n{delimiter}", entry.where)
        set_arguments = f"set -- {arguments}\n" if arguments else ""
        # Errors give line numbers of the script file, so an added `set` line comes before line 1.
        first_line_number = 0 if set_arguments else 1
        where = Where(str(Path(entry.where.file).parent / name), first_line_number)
        return self._command_entry(entry, path, set_arguments + source, where)

    def _command_entry(self, entry: MappingEntry, path: KeyPath, command: str, where: Where) -> MappingEntry:
        """Return an entry with this command as its value, and report it if inlining has made it too long.

        where: the place to which the line numbers of the command refer.
        """
        has_inlined_file = command != entry.item.value
        if has_inlined_file and len(command.encode()) > MAX_BYTES:
            self._report(entry, path, Text("the file is larger than {most} KiB", most=MAX_BYTES // 1024))
        return MappingEntry(entry.where, replace(entry.item, where=where, value=command))

    def _read(self, name: str, entry: MappingEntry, path: KeyPath) -> str:
        """Return the content of the script file `name`, or "" after reporting an error.

        entry, path: the YAML entry that names the file, and its key path.
        `name` is relative to the directory of that entry's YAML file.
        """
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
    """Return the keys that may hold shell commands, if the mapping at this key path is a step or a check.

    For any other mapping, the result is empty.
    """
    is_list_item = len(path) >= 2 and isinstance(path[-1], int)
    if not is_list_item:
        return ()
    list_name = path[-2]
    if list_name == "checks" and "type" in entries:
        check_type = entries["type"].item.value
        if isinstance(check_type, str) and check_type in CHECK_TYPES:
            return command_keys(CHECK_TYPES[check_type])
        return ()
    return STEP_COMMAND_KEYS if list_name in STEP_LISTS else ()


def commands(item: Item, path: KeyPath = ()) -> list[tuple[KeyPath, Item]]:
    """List every shell command in a YAML tree whose script files are inlined, each with its key path.

    The position (`Item.where`) of a command that came from a script file is in that file.
    """
    found: list[tuple[KeyPath, Item]] = []
    if isinstance(item.value, tuple):
        for index, child in enumerate(item.value):
            found += commands(child, (*path, index))
    elif isinstance(item.value, Mapping):
        if keys := _command_keys(item.value, path):
            return _commands_of_step_or_check(item.value, keys, path)
        for key, entry in item.value.items():
            found += commands(entry.item, (*path, key))
    return found


def _commands_of_step_or_check(
    entries: Mapping[str, MappingEntry], keys: Sequence[str], path: KeyPath
) -> list[tuple[KeyPath, Item]]:
    """List the commands under these keys, and those under `service`, which an `again` check can have."""
    found = [((*path, key), entries[key].item) for key in keys if key in entries]
    service = entries["service"].item.value if "service" in entries else None
    if isinstance(service, Mapping):
        present = [key for key in command_keys(ExerciseService) if key in service]
        found += [((*path, "service", key), service[key].item) for key in present]
    return found
