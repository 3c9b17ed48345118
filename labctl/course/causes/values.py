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
        missing = _missing_values(evidence, setting, settings)
        failures = (_failure_about_value(evidence, setting, value) for value in missing)
        if failure := next(filter(None, failures), None):
            reported.add(setting.value)
            place = describe_place(setting.edit, _nodes_with(setting, settings))
            text = Text("{place} has `{setting}`", place=place, setting=setting.written)
            # A finding may well have a plain word, such as a resource's id, without being about this setting.
            is_plain_word = not _kind_of_value(setting.value) and PLAIN_WORD.fullmatch(setting.value)
            quoted = setting.name if is_plain_word else setting.value
            subject = frozenset(evidence.work.context(setting.edit))
            yield Lead(failure.id, text, quoted, is_mistake=True, subject=subject)


def _given_values(evidence: CheckEvidence, edit: StudentEdit) -> Iterator[GivenValue]:
    """Yield the settings in an edit that can be compared with the solution's."""
    for name, value in names_with_values(edit.text):
        # A device has many names, so another one than the solution's may be just as right.
        if name not in evidence.vocabulary.solution_values or value.startswith("/dev/"):
            continue
        pattern = WRITTEN.format(name=re.escape(name), value=re.escape(value))
        if (written := re.search(pattern, edit.text)) and _is_setting(edit, name, value, written):
            yield GivenValue(edit, name, value, re.sub("[\"']", "", written[0]))


def _is_setting(edit: StudentEdit, name: str, value: str, written: re.Match[str]) -> bool:
    """Whether two adjacent words are a name and its value, and not merely two arguments of a command."""
    if "=" in written["separator"]:
        return True
    shape = _kind_of_value(value)
    if name == "in" or shape == _kind_of_value(name):  # a list, as in a shell's loop
        return False
    if value.isdecimal() and edit.kind == "command":  # `--count 3` is a setting, but `sleep 3` is not
        return bool(written["dashes"]) or ":" in written["separator"]
    return shape in ("amount", "address", "node")


def _missing_values(
    evidence: CheckEvidence, setting: GivenValue, settings: Sequence[GivenValue]
) -> list[str]:
    """Return the solution's values for a setting that the student should have given instead of this one."""
    expected = sorted(evidence.vocabulary.solution_values[setting.name])
    if any(_is_same(setting.value, value) for value in expected):
        return []
    edit, shape = setting.edit, _kind_of_value(setting.value)
    # The solution may show a value such as an initiator name for one node only.
    if not shape and any(re.sub(r"node\d+", edit.node, value) == setting.value for value in expected):
        return []
    comparable = [value for value in expected if _kind_of_value(value) == shape]
    if edit.kind == "command" and shape in ("address", "node"):
        # Many commands name these, so only the same command counts: with the node elsewhere, or typed again.
        absent = [value for value in comparable if value not in tokens(edit.text)]
        return [value for value in absent if not evidence.work.is_corrected(edit, setting.value, value)]
    # A setting may rightly occur twice, or the student has corrected it later or in the CIB.
    given = [
        other.value for other in settings if other.name == setting.name and other.edit.node in (edit.node, "")
    ]
    return [value for value in comparable if not any(_is_same(other, value) for other in given)]


def _nodes_with(setting: GivenValue, settings: Sequence[GivenValue]) -> list[str]:
    """Return the nodes that have a setting's value in the same place."""
    place = (setting.edit.kind, setting.edit.place, setting.value)
    return [
        other.edit.node for other in settings if (other.edit.kind, other.edit.place, other.value) == place
    ]


def _failure_about_value(evidence: CheckEvidence, setting: GivenValue, expected: str) -> FailedCheck | None:
    """Return the failed check of a task that states the expected value, or else one that tests the option."""
    edit, name = setting.edit, setting.name
    task_names = evidence.vocabulary.task_names
    if stating_tasks := [task for task, names in task_names.items() if _is_stated(expected, names)]:
        failure = evidence.failure_for(evidence.work.context(edit), name, stating_tasks)
        # A later task may use a node or address without stating it again.
        if edit.kind == "command" and _kind_of_value(expected) in ("address", "node"):
            return failure or evidence.failure_for(evidence.work.context(edit))
        # Another task's check counts only if it has the name of an option, which cannot occur by chance.
        if failure and (failure.check.task in stating_tasks or OPTION_NAME.fullmatch(name)):
            return failure
        return None
    # If no task states a word, another one may work as well, as `yes` does for `true`.
    if OPTION_NAME.fullmatch(name) and _kind_of_value(expected):
        return next((failure for failure in evidence.failures if evidence.mentions(failure, name)), None)
    return None


def _is_stated(value: str, names: set[str]) -> bool:
    if amount := AMOUNT.fullmatch(value):  # a task may give seconds for a setting in milliseconds
        return not names.isdisjoint({value, amount[1], amount[1].removesuffix("000")})
    shape = _kind_of_value(value)
    if shape == "node":
        return short(value) in names or value in names
    return (parts(value)[0] if shape == "address" else value) in names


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
