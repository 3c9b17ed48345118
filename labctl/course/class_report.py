"""Reads and merges the progress exports of a class."""

from __future__ import annotations

import errno
import json
import os
import stat
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from labctl.base.errors import BadFile, LabError, UsageError, summary, unknown
from labctl.base.stored_file import DamagedFile, NewerFile, StoredFile
from labctl.base.text import Text
from labctl.course.catalog import Catalog
from labctl.course.records import exam_record
from labctl.course.records import student as students
from labctl.course.records.gradebook import ACTIVITY, FORMAT, entries, exam_entries, export
from labctl.course.records.progress import CourseProgress
from labctl.course.records.record import ExerciseRecord
from labctl.course.records.student import comparison_key, tidy_name

MAX_BYTES: Final = 4 * 1024 * 1024  # an export has some ten KiB
Export = dict[str, Any]


@dataclass(frozen=True)
class ClassResults:
    """The merged progress of a class.

    exports: one per student, by name.
    damaged: a message for each file that was skipped.
    mixed: the hosts of each student who has exports from several; these may be different people.
    """

    exports: dict[str, Export]
    damaged: tuple[str, ...]
    mixed: dict[str, list[str]]

    def only(self, student: str) -> ClassResults:
        """Restrict the results to one student. Raises UsageError."""
        name = next((name for name in self.exports if comparison_key(name) == comparison_key(student)), None)
        if name is None:
            raise unknown(Text("student"), student, list(self.exports), code="progress.student_not_found")
        mixed = {name: self.mixed[name]} if name in self.mixed else {}
        return ClassResults({name: self.exports[name]}, self.damaged, mixed)

    def records(self) -> Iterator[tuple[str, CourseProgress]]:
        """Each student's merged progress, sorted by name."""
        for name, merged in sorted(self.exports.items()):
            yield name, CourseProgress(lab=str(merged.get("lab", "")), exercises=_records_in(merged))


def merge(folder: Path) -> ClassResults:
    """Merge the exports below a directory by student. Raises UsageError if it does not exist.

    Every file is read, because people save exports under names such as PARK.JSON or kim.json.txt.
    """
    if not folder.is_dir():
        raise UsageError(
            Text("The directory {path} does not exist.", path=folder), code="progress.directory_not_found"
        )
    exports_by_student: dict[str, list[Export]] = {}
    damaged: list[str] = []
    for path in _files_below(folder, damaged):
        try:
            export = _read_export(path)
        except (OSError, ValueError, LabError) as error:
            damaged.append(_skipped(path, _reason_for_skipping(error)))
            continue
        exports_by_student.setdefault(comparison_key(export["student"]), []).append(export)
    merged_exports: dict[str, Export] = {}
    hosts_if_several: dict[str, list[str]] = {}
    for student_exports in exports_by_student.values():
        merged = _merged_export(student_exports)
        merged_exports[merged["student"]] = merged
        hosts = _hosts(student_exports)
        if len(hosts) > 1:
            hosts_if_several[merged["student"]] = hosts
    return ClassResults(merged_exports, tuple(damaged), hosts_if_several)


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
        progress = CourseProgress(lab="", exercises=record.exercises)
        exports[record.student] = export(course.ids, progress, student=record.student, exams=record.exams)
    return ClassResults(exports, tuple(damaged), {})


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


def _read_export(path: Path) -> Export:
    """Read and normalize an export. Raises OSError, ValueError or LabError if the file is not one."""
    if not stat.S_ISREG(path.stat().st_mode):  # reading a FIFO would block
        raise ValueError(Text("it is not a regular file"))
    if path.stat().st_size > MAX_BYTES:
        raise ValueError(Text("the file is larger than {most} KiB", most=MAX_BYTES // 1024))
    if (export := EXPORT_FILE.read(path)) is None:
        raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT))
    return export


def _normalized(export: Export) -> Export:
    """Return an export with only the known keys. Raises KeyError, TypeError or ValueError for other files."""
    return {
        "format": export["format"],
        "student": tidy_name(export["student"]),
        **({"host": str(export["host"])} if export.get("host") else {}),
        "lab": str(export.get("lab", "")),
        "exported": str(export["exported"]),
        **entries(_records_in(export)),
        **exam_entries(_sittings_in(export)),
    }


EXPORT_FILE: Final = StoredFile(_normalized, newest=FORMAT)


def _sittings_in(document: Export) -> list[exam_record.Sitting]:
    """Parse the sittings of an export. Keys that a later version has added are ignored."""
    return [
        exam_record.Sitting.model_validate(sitting, extra="ignore") for sitting in document.get("exams", ())
    ]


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


def _hosts(exports: Iterable[Export]) -> list[str]:
    """The hosts that the exports come from. Early versions did not record one."""
    return sorted({str(export["host"]) for export in exports if export.get("host")})


def _merged_export(exports: Iterable[Export]) -> Export:
    """Merge one student's exports, which may be from several labs.

    The result is the newest export, with the best record of each exercise, and with all exams.
    """
    oldest_first = sorted(exports, key=lambda export: str(export["exported"]))
    best: dict[str, ExerciseRecord] = {}
    for document in oldest_first:
        for name, record in _records_in(document).items():
            if name not in best or _progress_rank(record) >= _progress_rank(best[name]):
                best[name] = record
    newest = oldest_first[-1]
    all_exams = exam_record.merged(*map(_sittings_in, oldest_first))  # a sitting is one attempt at an exam
    # entries() and exam_entries() return the keys under which an export stores records and exams.
    return {**newest, **entries(best), **exam_entries(all_exams)}


def _progress_rank(record: ExerciseRecord) -> int:
    """Passed ranks above started, and started above neither."""
    return 2 if record.passed else 1 if record.started else 0
