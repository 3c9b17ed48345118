"""Finds typing errors: words of the student's that almost match a name of the exercise or the cluster."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import PurePosixPath
from typing import NamedTuple

from labctl.base.spelling import closest
from labctl.base.text import Text
from labctl.course.causes.evidence import CheckEvidence, Lead
from labctl.course.causes.words import parts, tokens, words
from labctl.course.causes.work import StudentEdit, describe_place
from labctl.pacemaker.cib.settings import RULE_ATTRIBUTE

# Shorter words are often near each other by chance, as `vim` and `vip` are. They need more evidence.
DISTINCT_LENGTH = 6
SHORTEST = 3
DIGITS = re.compile(r"\d")
NUMBER = re.compile(r"\d+[a-zA-Z]*")


class NearMatch(NamedTuple):
    """A mistyped word, the name that it almost matches, and the path or option around it, to be shown."""

    word: str
    name: str
    shown: str


def leads(evidence: CheckEvidence) -> Iterator[Lead]:
    """Yield one lead for each mistyped word, at the first place that has it."""
    matcher, work = _Matcher(evidence), evidence.work
    occurrences_by_word: dict[str, list[tuple[StudentEdit, NearMatch]]] = {}
    for edit in work.edits:
        for match in matcher.matches(edit):
            occurrences_by_word.setdefault(match.word, []).append((edit, match))
    reported: set[str] = set()
    for word, occurrences in occurrences_by_word.items():
        edit, match = occurrences[0]
        subject = frozenset(work.context(edit))
        tasks_with_name = [
            task for task, names in evidence.vocabulary.task_names.items() if match.name in names
        ]
        failure = evidence.failure_for(subject, match.name, tasks_with_name)
        if failure is None and edit.kind == "command":  # a later task may use the name, too
            failure = evidence.failure_for(subject)
        # A path and one of its components are the same typing error.
        is_reported = any(word in earlier or earlier in word for earlier in reported)
        if failure is None or is_reported:
            continue
        reported.add(word)
        nodes = [
            other.node for other, _ in occurrences if (other.kind, other.place) == (edit.kind, edit.place)
        ]
        text = Text(
            "{place} has `{word}`, which almost matches `{name}`",
            place=describe_place(edit, nodes),
            word=match.shown,
            name=match.shown.replace(word, match.name),
        )
        yield Lead(failure.id, text, word, is_mistake=True, subject=subject, lacking=match.name)


class _Matcher:
    """Compares the words of the student's edits with the names that they may have been meant to be."""

    def __init__(self, evidence: CheckEvidence) -> None:
        """Index the names that are known to be right, and the words that the student has written."""
        self._evidence, self._work, self._vocabulary = evidence, evidence.work, evidence.vocabulary
        work = evidence.work
        prepared = words(*(f"{setting.name} {setting.value}" for setting in work.cib_at_start or ()))
        self._known = self._vocabulary.known | prepared
        self._ids = {setting.value for setting in work.cib if setting.name == "id"}
        self._file_names = words(*(edit.text for edit in work.edits if edit.kind == "path"))
        self._configured_paths = {
            setting.value for setting in work.new_settings if setting.value.startswith("/")
        }
        # A task may also state a name to forbid it. The solution tells which ones are wanted.
        wanted = self._vocabulary.solution_names or self._vocabulary.stated_names
        self._required = (self._vocabulary.stated_names & wanted) | set(evidence.hostnames.values())
        # The student's words in each file or CIB element, and on each node as a whole.
        self._in_place: dict[tuple[str, str], set[str]] = {}
        self._names_by_node: dict[str, set[str]] = {}
        for edit in work.edits:
            if edit.kind != "command":
                self._in_place.setdefault((edit.node, edit.place), set()).update(words(edit.text))
                self._names_by_node.setdefault(edit.node, set()).update(words(edit.text))
        self._closest: dict[str, str] = {}  # the cache of _near_name()

    def matches(self, edit: StudentEdit) -> Iterator[NearMatch]:
        """Yield the typing errors in an edit: in a new file's name, a rule's attribute, or any word."""
        if edit.kind == "path":
            yield from self._among_siblings(edit)
            yield from self._among_configured_paths(edit)
            yield from self._in_other_directory(edit)
        if edit.kind == "setting" and edit.text.startswith(f"{RULE_ATTRIBUTE}="):
            yield from self._among_attributes(edit.text.partition("=")[2])
        previous = ""
        for token in tokens(edit.text):
            for word in dict.fromkeys([token, *parts(token)]):  # a whole path first, then its components
                name = self._near_name(word)
                if name and self._is_mistake(edit, word, name, previous):
                    yield NearMatch(word, name, token)
                    break
            previous = token

    def _among_attributes(self, attribute: str) -> Iterator[NearMatch]:
        """Compare a rule's attribute with the nodes' attributes. The cluster accepts one that no node has."""
        existing = self._evidence.attributes
        if attribute not in existing and (name := closest(attribute, existing)):
            yield NearMatch(attribute, name, attribute)

    def _among_configured_paths(self, edit: StudentEdit) -> Iterator[NearMatch]:
        """Compare a new file with the paths in the CIB. Its name is free, but the two must agree."""
        absent = self._configured_paths - self._work.nodes[edit.node].files.keys()
        if edit.place not in self._configured_paths and (name := closest(edit.place, absent)):
            yield NearMatch(edit.place, name, edit.place)

    def _in_other_directory(self, edit: StudentEdit) -> Iterator[NearMatch]:
        """Find a new file with the name of a configuration file that the student has left alone."""
        files = self._work.nodes[edit.node].files
        for path in self._vocabulary.paths:
            has_same_name = PurePosixPath(path).name == PurePosixPath(edit.place).name
            is_untouched_configuration = path.startswith("/etc/") and path not in files
            is_unexpected = edit.place not in self._known
            if has_same_name and is_untouched_configuration and is_unexpected and files[edit.place].lines:
                yield NearMatch(edit.place, path, edit.place)

    def _among_siblings(self, edit: StudentEdit) -> Iterator[NearMatch]:
        """Compare a new file's name with those beside it, and its suffix with the one that they all have."""
        path, siblings = PurePosixPath(edit.place), self._work.nodes[edit.node].files[edit.place].siblings
        if path.name in self._known or edit.place.startswith(("/run/", "/var/log/")):
            return
        is_long_enough = len(path.name) >= DISTINCT_LENGTH - 1  # one letter may be missing
        name = closest(path.name, siblings) if is_long_enough else ""
        suffixes = {PurePosixPath(sibling).suffix for sibling in siblings}
        if name and not _differ_in_digits(path.name, name):
            yield NearMatch(path.name, name, edit.place)
        elif len(suffixes) == 1 and path.suffix and (suffix := closest(path.suffix, suffixes)):
            yield NearMatch(path.name, f"{path.stem}{suffix}", edit.place)

    def _near_name(self, word: str) -> str:
        """Return the name of a task or of the solution that an unknown word almost matches, or ""."""
        if word in self._known or len(word) < SHORTEST - 1 or NUMBER.fullmatch(word):
            return ""
        if word not in self._closest:
            name = closest(word, self._required) or self._near_solution_name(word)
            is_other_known_word = word.lower() in self._known and word.lower() != name.lower()
            # Another number is a decision, as 127.0.1.1 for 127.0.0.1. values.py judges those.
            is_intended = is_other_known_word or _differ_in_digits(word, name) or word.strip("/") == name
            self._closest[word] = "" if is_intended else name
        return self._closest[word] if len(self._closest[word]) >= SHORTEST else ""

    def _near_solution_name(self, word: str) -> str:
        """Return the word of the solution that this one almost matches, or "".

        The solution is only one of many, so other ids, file names, numbers and word forms are no errors.
        """
        name = closest(word, self._vocabulary.solution_names)
        differs_in_suffix = PurePosixPath(word).stem == PurePosixPath(name).stem
        if word in self._ids or (word in self._file_names and not differs_in_suffix):
            return ""
        lowered = word.lower()
        is_inflected = lowered in (f"{name}s", f"{name}d") or name in (f"{lowered}s", f"{lowered}d")
        differs_in_capital = word[:1].isupper() != name[:1].isupper()
        is_other_form = (is_inflected and word.isalpha()) or differs_in_capital
        return "" if is_other_form or _differ_in_digits(lowered, name.lower()) else name

    def _is_mistake(self, edit: StudentEdit, word: str, name: str, previous: str) -> bool:
        """Whether the student has written the word instead of the name, and not in addition to it.

        previous: the word before it in the edit.
        """
        if word in self._ids:  # an id is only wrong if the CIB lacks the right one
            return name not in self._ids and edit.kind == "setting"
        if edit.kind == "path":
            if name.startswith("/"):
                return name in self._work.nodes[edit.node].missing
            return name not in self._names_by_node[edit.node] and len(name) > SHORTEST
        follows_same_word = any(
            name in (value, *parts(value)) for value in self._vocabulary.solution_successors.get(previous, ())
        )
        is_required = name in self._required
        # A short name needs more evidence: the solution has it after the same word.
        is_short = len(name) < (DISTINCT_LENGTH - 1 if is_required else DISTINCT_LENGTH)
        if is_short and not follows_same_word:
            return False
        if edit.kind == "command":
            return not self._work.is_corrected(edit, word, name)
        if edit.kind == "line" and word == name.capitalize():  # prose, as in a package's script
            return False
        if edit.kind == "line" and word.replace("_", "-") == name.replace("_", "-"):
            return False  # some programs, such as MariaDB, accept both
        if is_required:  # it must be in this very file or element; another name may be anywhere on the node
            return name not in self._in_place[edit.node, edit.place]
        return name not in self._names_by_node[edit.node]


def _differ_in_digits(first: str, second: str) -> bool:
    return DIGITS.sub("", first) == DIGITS.sub("", second)
