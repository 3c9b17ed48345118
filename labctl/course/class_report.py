"""Reads and merges the progress exports of a class."""

from __future__ import annotations

import errno
import json
import os
import stat
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from labctl.base.errors import BadFile, LabError, UsageError, summary, unknown
from labctl.base.stored_file import DamagedFile, NewerFile, StoredFile
from labctl.base.text import Text
from labctl.course.catalog import Catalog
from labctl.course.namesakes import ExportFile, by_person, distinct_names
from labctl.course.records import attempts as attempt_list
from labctl.course.records import exam_record, older_records
from labctl.course.records import student as students
from labctl.course.records.attempts import ExerciseAttempt
from labctl.course.records.exam_record import Sitting
from labctl.course.records.gradebook import ACTIVITY, FORMAT, entries, export
from labctl.course.records.record import ExerciseRecord
from labctl.course.records.student import comparison_key, tidy_name

MAX_BYTES: Final = 16 * 1024 * 1024  # an export has some ten KiB, and less than one more for each attempt
Export = dict[str, Any]


@dataclass(frozen=True)
class ClassResults:
    """The merged progress of a class.

    exports: one per student, by name. Namesakes are named NAME@HOST.
    damaged: a message for each file that was skipped.
    mixed: the hosts of each name that has exports from several.
    namesakes: for each name that several people seem to have, their names in `exports`.
    """

    exports: dict[str, Export]
    damaged: tuple[str, ...]
    mixed: dict[str, list[str]]
    namesakes: dict[str, list[str]]

    def only(self, student: str) -> ClassResults:
        """Restrict the results to one student, or to all namesakes. Raises UsageError."""

        def is_wanted(name: str) -> bool:
            return comparison_key(name) == comparison_key(student)

        namesakes = {name: people for name, people in self.namesakes.items() if is_wanted(name)}
        people = [person for people in namesakes.values() for person in people]
        exports = {name: export for name, export in self.exports.items() if is_wanted(name) or name in people}
        if not exports:
            raise unknown(Text("student"), student, list(self.exports), code="progress.student_not_found")
        mixed = {name: hosts for name, hosts in self.mixed.items() if is_wanted(name)}
        return ClassResults(exports, self.damaged, mixed, namesakes)


def merge(folder: Path) -> ClassResults:
    """Merge the exports below a directory by student. Raises UsageError if it does not exist.

    Every file is read, because people save exports under names such as PARK.JSON or kim.json.txt.
    """
    if not folder.is_dir():
        raise UsageError(
            Text("The directory {path} does not exist.", path=folder), code="progress.directory_not_found"
        )
    files_by_name: dict[str, list[ExportFile]] = {}
    damaged: list[str] = []
    for path in _files_below(folder, damaged):
        try:
            file = _read_export(path)
        except (OSError, ValueError, LabError) as error:
            damaged.append(_skipped(path, _reason_for_skipping(error)))
            continue
        files_by_name.setdefault(comparison_key(file.student), []).append(file)
    exports: dict[str, Export] = {}
    mixed: dict[str, list[str]] = {}
    namesakes: dict[str, list[str]] = {}
    for files in files_by_name.values():
        files.sort(key=lambda file: file.exported)
        name, people = files[-1].student, by_person(files)
        names = distinct_names(people, taken=files_by_name) if len(people) > 1 else [name]
        exports |= {person: _merged_export(own, person) for person, own in zip(names, people, strict=True)}
        if len(people) > 1:
            namesakes[name] = names
        if len(hosts := {file.host for file in files if file.host}) > 1:
            mixed[name] = sorted(hosts)
    return ClassResults(exports, tuple(damaged), mixed, namesakes)


def on_this_host(course: Catalog) -> ClassResults:
    """Return the records in this host's state directory, as if each student had just exported theirs."""
    exports: dict[str, Export] = {}
    damaged: list[str] = []
    for name in students.names():
        try:
            record = students.load(name)
        except BadFile as error:
            damaged.append(error.message)
            continue
        exports[record.student] = export(course.ids, record.attempts, record.exams, student=record.student)
    return ClassResults(exports, tuple(damaged), {}, {})


def _merged_export(files: Sequence[ExportFile], student: str) -> Export:
    """Merge one student's exports, oldest first, into one that has all their attempts and exams."""
    attempts: tuple[ExerciseAttempt, ...] = ()
    for file in files:
        attempts = attempt_list.merged(attempts, preferred=file.attempts)
    for file in files:
        if not file.has_attempts:
            attempts = older_records.absorbed(attempts, file.records)
    newest = files[-1]
    listed = [exercise for file in files for exercise in file.records]
    return {
        "format": FORMAT,
        "student": student,
        "named": newest.named,
        "host": newest.host or None,
        "lab": newest.lab,
        "exported": newest.exported,
        **entries(listed, attempts, exam_record.merged(*(file.exams for file in files))),
    }


def _files_below(folder: Path, damaged: list[str]) -> Iterator[Path]:
    """Yield the files below a directory, sorted.

    Hidden directories are skipped, and so are hidden files such as .DS_Store, unless they end in .json.
    damaged: gets a message for each directory that cannot be read.
    """

    def report_unreadable(error: OSError) -> None:
        damaged.append(_skipped(Path(error.filename), _reason_for_skipping(error)))

    for parent, subdirectories, names in os.walk(folder, onerror=report_unreadable):
        # os.walk() descends only into the directories that remain in this list.
        subdirectories[:] = sorted(name for name in subdirectories if not name.startswith("."))
        for name in sorted(names):
            if not name.startswith(".") or name.lower().endswith(".json"):
                yield Path(parent, name)


def _read_export(path: Path) -> ExportFile:
    """Read an export. Raises OSError, ValueError or LabError if the file is not one."""
    if not stat.S_ISREG(path.stat().st_mode):  # reading a FIFO would block
        raise ValueError(Text("it is not a regular file"))
    if path.stat().st_size > MAX_BYTES:
        raise ValueError(Text("the file is larger than {most} KiB", most=MAX_BYTES // 1024))
    if (export := EXPORT_FILE.read(path)) is None:
        raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT))
    return export


def _parse(export: Export) -> ExportFile:
    """Raises KeyError, TypeError or ValueError for other files. Keys of a later version are ignored."""
    if "format" not in export:
        raise KeyError("format")
    attempts = [ExerciseAttempt.model_validate(entry, extra="ignore") for entry in export.get("attempts", ())]
    return ExportFile(
        student=tidy_name(export["student"]),
        named=bool(export["named"]) if "named" in export else None,
        host=tidy_name(export.get("host") or ""),  # early versions did not record one
        lab=str(export.get("lab", "")),
        exported=str(export["exported"]),
        records=_records_in(export),
        has_attempts="attempts" in export,
        attempts=tuple(attempts),
        exams=tuple(Sitting.model_validate(entry, extra="ignore") for entry in export.get("exams", ())),
    )


EXPORT_FILE: Final = StoredFile(_parse, newest=FORMAT)


def _records_in(export: Export) -> dict[str, ExerciseRecord]:
    """Parse an export's records, whose fields are divided between its keys `exercises` and `activity`."""

    def parse_record(name: str, entry: dict[str, Any]) -> ExerciseRecord:
        activity = export.get("activity", {}).get(name, {})
        fields = {field: value for field, value in entry.items() if field != "state"}  # a derived value
        fields |= {field: activity[field] for field in ACTIVITY.intersection(activity)}
        return ExerciseRecord.model_validate(fields)

    return {name: parse_record(name, entry) for name, entry in export["exercises"].items()}


def _skipped(path: Path, reason: str) -> Text:
    return Text("Skipped {path}, which is not a progress export: {reason}", path=path, reason=reason)


def _reason_for_skipping(error: Exception) -> str:
    """A short reason for skipping a file."""
    if isinstance(error, NewerFile):
        return Text(
            "the export has format version {format}, which is from another version of labctl",
            format=error.format,
        )
    if isinstance(error, DamagedFile):
        return _reason_for_skipping(error.reason)
    if isinstance(error, LabError):
        return summary(error)
    if isinstance(error, OSError):
        return error.strerror or type(error).__name__
    if isinstance(error, UnicodeDecodeError):
        return Text("it is not UTF-8 text")
    if isinstance(error, json.JSONDecodeError):
        return Text("it is not JSON (line {line})", line=error.lineno)
    if isinstance(error, KeyError):
        return Text("the key {key} is missing", key=error.args[0])
    # A Text is one of labctl's own messages. Any other argument comes from a failed validation.
    message = error.args[0] if error.args else None
    return message if isinstance(message, Text) else Text("a value has the wrong type")
