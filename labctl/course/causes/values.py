"""Finds settings to which the student has given another value than the exercise asks for.

The solution only tells which setting takes which of the tasks' values. A lead never shows its values.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from labctl.base.host_names import short
from labctl.base.text import Text
from labctl.course.causes.evidence import CheckEvidence, FailedCheck, Lead
from labctl.course.causes.words import names_with_values, parts
from labctl.course.causes.work import StudentEdit, describe_place
from labctl.pacemaker.cib.elements import milliseconds

AMOUNT = re.compile(r"(\d+)(?:\.\d+)?[a-zA-Z]*")
SHAPES = {
    "amount": AMOUNT,
    "address": re.compile(r"\d+(?:\.\d+){3}(?:/\d+)?"),
    "path": re.compile(r"/.*"),
    "node": re.compile(r"node\d+(?:\..*)?"),
}
OPTION_NAME = re.compile(r"\w+[-_.][\w.-]+")


def leads(evidence: CheckEvidence) -> Iterator[Lead]:
    """Yield one lead for each such value, at the first place that has it."""
    expected_values = evidence.vocabulary.solution_values
    settings: list[tuple[StudentEdit, str, str]] = []
    given: dict[tuple[str, str], set[str]] = {}
    for edit in evidence.work.edits:
        for name, value in names_with_values(edit.text):
            # A device has many names, so another one than the solution's may be just as right.
            if name in expected_values and not _is_list(name, value) and not value.startswith("/dev/"):
                settings.append((edit, name, value))
                given.setdefault((edit.node, name), set()).add(value)
    reported: set[str] = set()
    for edit, name, value in settings:
        if value in reported or any(_is_same(value, expected) for expected in expected_values[name]):
            continue
        is_assignment = re.search(rf"{re.escape(name)}\s*=", edit.text) is not None
        others = given[edit.node, name] | given.get(("", name), set())
        for expected in sorted(expected_values[name]):
            is_comparable = _shape(value) == _shape(expected) and bool(is_assignment or _shape(value))
            if edit.kind == "command" and _shape(value) in ("address", "node"):
                is_replaced = evidence.work.is_corrected(edit, value, expected)  # many commands name these
            else:
                is_replaced = any(_is_same(other, expected) for other in others)
            if not is_comparable or is_replaced:
                continue
            if failure := _failure(evidence, edit, name, expected):
                reported.add(value)
                nodes = _nodes_with(value, edit, settings)
                text = Text(
                    "{place} has `{setting}`",
                    place=describe_place(edit, nodes),
                    setting=_as_written(edit.text, name, value),
                )
                subject = frozenset(evidence.work.context(edit))
                yield Lead(failure.id, text, value, is_mistake=True, subject=subject)
                break


def _as_written(text: str, name: str, value: str) -> str:
    written = re.search(rf"-*{re.escape(name)}[\s=:]+{re.escape(value)}", text)
    return written[0] if written else f"{name}={value}"


def _is_list(first: str, second: str) -> bool:
    """Whether two words are part of a list, as in a shell's loop, and not a name and its value."""
    return first == "in" or (
        _shape(first) in ("node", "address", "amount") and _shape(first) == _shape(second)
    )


def _nodes_with(value: str, edit: StudentEdit, settings: list[tuple[StudentEdit, str, str]]) -> list[str]:
    """Return the nodes that have a value in the same place as an edit."""
    nodes = []
    for other, _, other_value in settings:
        if (other.kind, other.place, other_value) == (edit.kind, edit.place, value):
            nodes.append(other.node)
    return nodes


def _failure(evidence: CheckEvidence, edit: StudentEdit, name: str, expected: str) -> FailedCheck | None:
    """Return the failed check of a task that states the expected value, or else one that tests the option."""
    stating = [task for task, names in evidence.vocabulary.task_names.items() if _is_stated(expected, names)]
    if stating:
        failure = evidence.failure_for(evidence.work.context(edit), name, stating)
        # A later task may use a node or address without stating it again.
        if edit.kind == "command" and _shape(expected) in ("address", "node"):
            return failure or evidence.failure_for(evidence.work.context(edit))
        return failure if failure and (failure.check.task in stating or OPTION_NAME.fullmatch(name)) else None
    if OPTION_NAME.fullmatch(name):
        return next((failure for failure in evidence.failures if evidence.mentions(failure, name)), None)
    return None


def _is_stated(value: str, names: set[str]) -> bool:
    if amount := AMOUNT.fullmatch(value):  # a task may give seconds for a setting in milliseconds
        return not names.isdisjoint({value, amount[1], amount[1].removesuffix("000")})
    shape = _shape(value)
    if shape == "node":
        return short(value) in names or value in names
    return (parts(value)[0] if shape == "address" else value) in names


def _is_same(first: str, second: str) -> bool:
    """Whether two values are equal, or are spellings of one duration."""
    if first.lower() == second.lower():
        return True
    duration = milliseconds(first) if AMOUNT.fullmatch(first) and AMOUNT.fullmatch(second) else None
    return duration is not None and duration == milliseconds(second)


def _shape(value: str) -> str:
    """Return the kind of a value, as a key of SHAPES; "" for any other word."""
    return next((name for name, pattern in SHAPES.items() if pattern.fullmatch(value)), "")
