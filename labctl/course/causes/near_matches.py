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
    """Yield each mistyped word as a lead, that is, a possible cause of a failed check.

    A word is reported once, at the first place that has it, and only if a failed check is related to it.
    """
    matcher, work = _Matcher(evidence), evidence.work
    occurrences_by_word: dict[str, list[tuple[StudentEdit, NearMatch]]] = {}
    for edit in work.edits:
        for match in matcher.matches(edit):
            occurrences_by_word.setdefault(match.word, []).append((edit, match))
    reported: set[str] = set()
    for word, occurrences in occurrences_by_word.items():
        edit, match = occurrences[0]
        subject = frozenset(work.context(edit))  # the words that tell what the edit is about
        tasks_with_name = [
            task for task, names in evidence.vocabulary.task_names.items() if match.name in names
        ]
        # Find the related failed check, first among the tasks that state the correct name.
        failure = evidence.failure_for(subject, match.name, tasks_with_name)
        if failure is None and edit.kind == "command":  # the command may be for a task that does not state it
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
        words_of_initial_cib = words(
            *(f"{setting.name} {setting.value}" for setting in work.cib_at_start or ())
        )
        self._known = self._vocabulary.known | words_of_initial_cib
        self._ids = {setting.value for setting in work.cib if setting.name == "id"}
        self._file_names = words(*(edit.text for edit in work.edits if edit.kind == "path"))
        self._configured_paths = {
            setting.value for setting in work.new_settings if setting.value.startswith("/")
        }
        # The student must use the host names, and the names that the tasks state. But a task may also state a
        # name only to forbid it, so the solution, if there is one, must have the name as well.
        wanted = self._vocabulary.solution_names or self._vocabulary.stated_names
        self._required = (self._vocabulary.stated_names & wanted) | set(evidence.hostnames.values())
        # The student's words in each file or CIB element, and on each node as a whole.
        self._words_by_place: dict[tuple[str, str], set[str]] = {}
        self._words_by_node: dict[str, set[str]] = {}
        for edit in work.edits:
            if edit.kind != "command":
                self._words_by_place.setdefault((edit.node, edit.place), set()).update(words(edit.text))
                self._words_by_node.setdefault(edit.node, set()).update(words(edit.text))
        self._near_name_by_word: dict[str, str] = {}  # the cache of _near_name()

    def matches(self, edit: StudentEdit) -> Iterator[NearMatch]:
        """Yield the typing errors in an edit: in a new file's name, a CIB rule's attribute, or any word."""
        if edit.kind == "path":
            yield from self._among_siblings(edit)
            yield from self._among_configured_paths(edit)
            yield from self._in_other_directory(edit)
        if edit.kind == "setting" and edit.text.startswith(f"{RULE_ATTRIBUTE}="):
            yield from self._among_attributes(edit.text.partition("=")[2])
        previous_token = ""
        for token in tokens(edit.text):
            for word in dict.fromkeys([token, *parts(token)]):  # a whole path first, then its components
                name = self._near_name(word)
                if name and self._is_mistake(edit, word, name, previous_token):
                    yield NearMatch(word, name, token)
                    break
            previous_token = token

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
        changed_files = self._work.nodes[edit.node].files
        for path in self._vocabulary.paths:
            has_same_name = PurePosixPath(path).name == PurePosixPath(edit.place).name
            is_untouched_configuration = path.startswith("/etc/") and path not in changed_files
            is_unexpected = edit.place not in self._known
            has_content = bool(changed_files[edit.place].lines)
            if has_same_name and is_untouched_configuration and is_unexpected and has_content:
                yield NearMatch(edit.place, path, edit.place)

    def _among_siblings(self, edit: StudentEdit) -> Iterator[NearMatch]:
        """Compare a new file's name with those beside it, and its suffix with the one that they all have."""
        path, siblings = PurePosixPath(edit.place), self._work.nodes[edit.node].files[edit.place].siblings
        is_runtime_or_log_file = edit.place.startswith(("/run/", "/var/log/"))
        if path.name in self._known or is_runtime_or_log_file:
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
        is_too_short = len(word) < SHORTEST - 1  # even for the shortest name with one letter missing
        if word in self._known or is_too_short or NUMBER.fullmatch(word):
            return ""
        if word not in self._near_name_by_word:
            candidate = closest(word, self._required) or self._near_solution_name(word)
            self._near_name_by_word[word] = "" if self._is_intended(word, candidate) else candidate
        name = self._near_name_by_word[word]
        return name if len(name) >= SHORTEST else ""

    def _is_intended(self, word: str, name: str) -> bool:
        """Whether a word differs from a similar name in a way that is no typing error."""
        is_other_known_word = word.lower() in self._known and word.lower() != name.lower()
        differs_only_in_slashes = word.strip("/") == name
        # Other digits, as in 127.0.1.1 for 127.0.0.1, are the student's choice. values.py judges them.
        return is_other_known_word or _differ_in_digits(word, name) or differs_only_in_slashes

    def _near_solution_name(self, word: str) -> str:
        """Return the word of the solution that this one almost matches, or "".

        The solution is only one of many, so other ids, file names, numbers and word forms are no errors.
        """
        name = closest(word, self._vocabulary.solution_names)
        # The student may name a file freely. Only the solution's name with another suffix is a typing error.
        has_same_stem = PurePosixPath(word).stem == PurePosixPath(name).stem
        is_freely_named_file = word in self._file_names and not has_same_stem
        if word in self._ids or is_freely_named_file:
            return ""
        lowered = word.lower()
        is_inflected = lowered in (f"{name}s", f"{name}d") or name in (f"{lowered}s", f"{lowered}d")
        differs_in_capital = word[:1].isupper() != name[:1].isupper()
        is_other_form = (is_inflected and word.isalpha()) or differs_in_capital
        return "" if is_other_form or _differ_in_digits(lowered, name.lower()) else name

    def _is_mistake(self, edit: StudentEdit, word: str, name: str, previous: str) -> bool:
        """Whether the student has written the word instead of the name, and not in addition to it.

        name: the correct name that the word almost matches.
        previous: the word before it in the edit.
        """
        if word in self._ids:  # an id is only wrong if the CIB lacks the right one
            return name not in self._ids and edit.kind == "setting"
        if edit.kind == "path":
            return self._is_path_missing(edit.node, name)
        if self._may_match_by_chance(name, previous):
            return False
        if edit.kind == "command":
            return not self._work.is_corrected(edit, word, name)
        if edit.kind == "line" and _is_accepted_spelling(word, name):
            return False
        if name in self._required:  # the exercise prescribes it, so it must be in this very file or element
            return name not in self._words_by_place[edit.node, edit.place]
        return name not in self._words_by_node[edit.node]

    def _is_path_missing(self, node: str, name: str) -> bool:
        """Whether an absolute path does not exist on a node, or no edit there has this part of a path.

        A part that is very short never counts as missing.
        """
        if name.startswith("/"):
            return name in self._work.nodes[node].missing
        return name not in self._words_by_node[node] and len(name) > SHORTEST

    def _may_match_by_chance(self, name: str, previous: str) -> bool:
        """Whether a name is so short that a similar word need not be a typing error.

        Chance is ruled out if the solution has the name after `previous`, the word before the student's.
        """
        successors = self._vocabulary.solution_successors.get(previous, ())
        follows_same_word = any(name in (value, *parts(value)) for value in successors)
        # A name that the exercise prescribes counts as distinct with one letter less.
        distinct_length = DISTINCT_LENGTH - 1 if name in self._required else DISTINCT_LENGTH
        return len(name) < distinct_length and not follows_same_word


def _is_accepted_spelling(word: str, name: str) -> bool:
    """Whether a word in a file is merely another way to write the name."""
    is_prose = word == name.capitalize()  # as in a package's script
    # Some programs, such as MariaDB, accept both an underscore and a dash.
    return is_prose or word.replace("_", "-") == name.replace("_", "-")


def _differ_in_digits(first: str, second: str) -> bool:
    return DIGITS.sub("", first) == DIGITS.sub("", second)
