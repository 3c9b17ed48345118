"""Finds settings to which the student has given another value than the exercise asks for.

The solution only tells which setting takes which of the tasks' values. A lead never shows its values.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.course.causes.evidence import CheckEvidence, FailedCheck, Lead
from labctl.course.causes.words import names_with_values, parts, tokens
from labctl.course.causes.work import StudentEdit, describe_place
from labctl.pacemaker.cib.elements import milliseconds

AMOUNT = re.compile(r"(\d+)(?:\.\d+)?[a-zA-Z]*")
SHAPES = {
    "amount": AMOUNT,
    "address": re.compile(r"\d+(?:\.\d+){3}(?:/\d+)?"),
    "path": re.compile(r"/.*"),
    "node": re.compile(r"node\d+(?:\..*)?"),
}
# It does not match a value that the shell completes, as in `iqn.2023-02.com.example:$name` or `10.0.0."$n"`.
WRITTEN = r"""(?P<dashes>-*){name}(?P<separator>[\s=:]+)["']?{value}(?![\w./:"'-]*[$`])"""
PLAIN_WORD = re.compile(r"[\w-]+")
OPTION_NAME = re.compile(r"\w+[-_.][\w.-]+")


class GivenValue(NamedTuple):
    """A value that the student has given to a setting which the solution also has.

    written: both as they stand in the edit, such as `token: 100`.
    """

    edit: StudentEdit
    name: str
    value: str
    written: str


def leads(evidence: CheckEvidence) -> Iterator[Lead]:
    """Yield one lead for each wrong value, at the first place that has it."""
    settings = [setting for edit in evidence.work.edits for setting in _given_values(evidence, edit)]
    reported: set[str] = set()
    for setting in settings:
        if setting.value in reported:
            continue
        expected_values = _missing_values(evidence, setting, settings)
        failures = (_failure_about_value(evidence, setting, value) for value in expected_values)
        if failure := next(filter(None, failures), None):
            reported.add(setting.value)
            place = describe_place(setting.edit, _nodes_with(setting, settings))
            text = Text("{place} has `{setting}`", place=place, setting=setting.written)
            # The lead is hidden below a finding that already has its key word. A value that is a plain word,
            # such as a resource's id, may be there by chance, so the setting's name is used instead.
            is_plain_word = not _kind_of_value(setting.value) and PLAIN_WORD.fullmatch(setting.value)
            key_word = setting.name if is_plain_word else setting.value
            edit_words = frozenset(evidence.work.context(setting.edit))
            yield Lead(failure.id, text, quoted=key_word, is_mistake=True, subject=edit_words)


def _given_values(evidence: CheckEvidence, edit: StudentEdit) -> Iterator[GivenValue]:
    """Yield the settings in an edit that can be compared with the solution's."""
    for name, value in names_with_values(edit.text):
        # A device has many names, so another one than the solution's may be just as right.
        if name not in evidence.vocabulary.solution_values or value.startswith("/dev/"):
            continue
        # Find the pair in the text again, to get the dashes before the name and the separator after it.
        pattern = WRITTEN.format(name=re.escape(name), value=re.escape(value))
        if (written := re.search(pattern, edit.text)) and _is_setting(edit, name, value, written):
            without_quotes = re.sub("[\"']", "", written[0])
            yield GivenValue(edit, name, value, without_quotes)


def _is_setting(edit: StudentEdit, name: str, value: str, written: re.Match[str]) -> bool:
    """Whether two adjacent words are a name and its value, and not merely two arguments of a command.

    written: their match in the edit, with the `dashes` before the name and the `separator` after it.
    """
    if "=" in written["separator"]:
        return True
    value_kind = _kind_of_value(value)
    # In `for n in node1 node2`, neither `in node1` nor `node1 node2` is a setting.
    is_part_of_list = name == "in" or value_kind == _kind_of_value(name)
    if is_part_of_list:
        return False
    if value.isdecimal() and edit.kind == "command":  # `--count 3` is a setting, but `sleep 3` is not
        return bool(written["dashes"]) or ":" in written["separator"]
    return value_kind in ("amount", "address", "node")


def _missing_values(
    evidence: CheckEvidence, setting: GivenValue, settings: Sequence[GivenValue]
) -> list[str]:
    """Return the solution's values for a setting that the student should have given instead of this one.

    The result is empty if the student's value is right. settings: all that the student has given.
    """
    expected = sorted(evidence.vocabulary.solution_values[setting.name])
    if any(_is_same(setting.value, value) for value in expected):
        return []
    edit, value_kind = setting.edit, _kind_of_value(setting.value)
    is_plain_word = not value_kind
    # The solution may show a value such as an initiator name for one node only.
    expected_on_this_node = (re.sub(r"node\d+", edit.node, value) for value in expected)
    if is_plain_word and setting.value in expected_on_this_node:
        return []
    comparable = [value for value in expected if _kind_of_value(value) == value_kind]
    if edit.kind == "command" and value_kind in ("address", "node"):
        # Many commands name addresses and nodes. So a value counts as given only if this command has it in
        # another place, or if the student has typed the command again with it.
        absent = [value for value in comparable if value not in tokens(edit.text)]
        return [value for value in absent if not evidence.work.is_corrected(edit, setting.value, value)]
    # A setting may rightly occur twice, or the student has corrected it later or in the CIB.
    same_node_or_cib = [other for other in settings if other.edit.node in (edit.node, "")]  # "" is the CIB
    given = [other.value for other in same_node_or_cib if other.name == setting.name]
    return [value for value in comparable if not any(_is_same(other, value) for other in given)]


def _nodes_with(setting: GivenValue, settings: Sequence[GivenValue]) -> list[str]:
    """Return the nodes that have a setting's value in the same place."""
    place = (setting.edit.kind, setting.edit.place, setting.value)
    return [
        other.edit.node for other in settings if (other.edit.kind, other.edit.place, other.value) == place
    ]


def _failure_about_value(evidence: CheckEvidence, setting: GivenValue, expected: str) -> FailedCheck | None:
    """Return the failed check that a setting's wrong value may explain, or None.

    The checks of the tasks whose text states the `expected` value are preferred. If no task states it, a
    check must mention the setting's name.
    """
    edit, name = setting.edit, setting.name
    task_names = evidence.vocabulary.task_names
    is_option_name = OPTION_NAME.fullmatch(name) is not None  # such as no-quorum-policy
    if stating_tasks := [task for task, names in task_names.items() if _is_stated(expected, names)]:
        edit_words = evidence.work.context(edit)
        failure = evidence.failure_for(edit_words, name, tasks=stating_tasks)
        # A later task may use a node or address without stating it again.
        if edit.kind == "command" and _kind_of_value(expected) in ("address", "node"):
            return failure or evidence.failure_for(edit_words)  # searches the checks of all tasks
        # Another task's check counts only if it has the name of an option, which cannot occur by chance.
        if failure and (failure.check.task in stating_tasks or is_option_name):
            return failure
        return None
    # A plain word that no task states may have a synonym that works, as `yes` does for `true`.
    is_plain_word = not _kind_of_value(expected)
    if is_option_name and not is_plain_word:
        return next((failure for failure in evidence.failures if evidence.mentions(failure, name)), None)
    return None


def _is_stated(value: str, task_words: set[str]) -> bool:
    """Whether the words of a task's text include a value, possibly in a shorter form."""
    if amount := AMOUNT.fullmatch(value):
        number = amount[1]  # without a fraction or a unit
        as_seconds = number.removesuffix("000")  # a task may give seconds for a setting in milliseconds
        return not task_words.isdisjoint({value, number, as_seconds})
    value_kind = _kind_of_value(value)
    if value_kind == "node":
        return short(value) in task_words or value in task_words
    if value_kind == "address":
        without_prefix_length = parts(value)[0]
        return without_prefix_length in task_words
    return value in task_words


def _is_same(first: str, second: str) -> bool:
    """Whether two values are equal, or are spellings of one node or one duration."""
    if first.lower() == second.lower():
        return True
    if _kind_of_value(first) == _kind_of_value(second) == "node":
        return short(first) == short(second)
    duration = milliseconds(first) if AMOUNT.fullmatch(first) and AMOUNT.fullmatch(second) else None
    return duration is not None and duration == milliseconds(second)


def _kind_of_value(value: str) -> str:
    """Return the kind of a value, as a key of SHAPES; "" for any other word."""
    return next((name for name, pattern in SHAPES.items() if pattern.fullmatch(value)), "")
