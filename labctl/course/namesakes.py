"""Tells which exports with the same name are of one person, so that nobody gets another's grades."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from typing import Final

from labctl.course.records.attempts import ExerciseAttempt
from labctl.course.records.exam_record import Sitting
from labctl.course.records.record import ExerciseRecord
from labctl.course.records.student import comparison_key

# The characters of useradd(8), of a directory service's logins, and of the host name that root exports under.
MAY_BE_LOGIN: Final = re.compile(r"[A-Za-z0-9_.@$-]+")


@dataclass(frozen=True)
class ExportFile:
    """The content of an export.

    named: whether the student has chosen their name. None for labctl 0.7 and earlier, whose exports have no
    attempts either.
    """

    student: str
    named: bool | None
    host: str
    lab: str
    exported: str
    records: dict[str, ExerciseRecord]
    has_attempts: bool
    attempts: tuple[ExerciseAttempt, ...]
    exams: tuple[Sitting, ...]

    @property
    def has_chosen_name(self) -> bool:
        return not MAY_BE_LOGIN.fullmatch(self.student) if self.named is None else self.named

    @property
    def starts(self) -> list[str]:
        """When each of its attempts and exams began, in that order. These times tell records apart."""
        starts = [attempt.started for attempt in self.attempts if attempt.started]
        return sorted([*starts, *(sitting.started for sitting in self.exams)])


def by_person(files: Sequence[ExportFile]) -> list[list[ExportFile]]:
    """Divide the exports of one name, oldest first, among the people who have it.

    Equal login names show nothing, and neither do equal host names: the machines of a classroom are copies of
    one image. Only an export of an older labctl has nothing but its host to go by.
    """
    people: list[list[ExportFile]] = []
    for file in files:
        if file.has_attempts:
            same = [person for person in people if any(_is_same_person(earlier, file) for earlier in person)]
            joined = [earlier for person in same for earlier in person]
            people = [*(person for person in people if person not in same), [*joined, file]]
    for file in files:
        if not file.has_attempts:
            candidates = [
                person for person in people if any(_may_be_same_person(file, other) for other in person)
            ]
            if len(candidates) > 1:
                candidates = [
                    person for person in candidates if any(_shares_a_pass(file, other) for other in person)
                ]
            if len(candidates) == 1:
                candidates[0].append(file)
            else:
                people.append([file])
    return [sorted(person, key=lambda file: file.exported) for person in people]


def _is_same_person(earlier: ExportFile, later: ExportFile) -> bool:
    """Whether the student has chosen the name of both exports, or the later one continues the earlier."""
    if earlier == later or (earlier.has_chosen_name and later.has_chosen_name):
        return True
    # Copies of an image share the attempts that the image had, so only the last one shows the person.
    return earlier.host == later.host and bool(earlier.starts) and earlier.starts[-1] in later.starts


def _may_be_same_person(older: ExportFile, other: ExportFile) -> bool:
    return older.host == other.host or (older.has_chosen_name and other.has_chosen_name)


def _shares_a_pass(older: ExportFile, other: ExportFile) -> bool:
    passes = {(name, record.passed) for name, record in other.records.items() if record.passed}
    return any((name, record.passed) in passes for name, record in older.records.items())


def distinct_names(people: Sequence[Sequence[ExportFile]], taken: Collection[str]) -> list[str]:
    """Name each of several namesakes after their host, and number those whose hosts have one name."""
    counts = Counter(list(taken))
    names = []
    for files in people:
        name = f"{files[-1].student}@{files[-1].host or '?'}"
        counts[comparison_key(name)] += 1
        number = counts[comparison_key(name)]
        names.append(name if number == 1 else f"{name} ({number})")
    return names
