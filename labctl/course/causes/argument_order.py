"""Finds a typed command that has two resources in the opposite order to the solution's same command."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import combinations

from labctl.base.text import Text
from labctl.course.causes.evidence import CheckEvidence, Lead
from labctl.course.causes.words import tokens
from labctl.course.causes.work import COMMAND_WORDS, StudentEdit, describe_place


def leads(evidence: CheckEvidence) -> Iterator[Lead]:
    """Yield a lead for each typed command that names two resources in another order than the solution does.

    Only resources are compared, because their order has a meaning, as in a constraint.
    """
    resources = evidence.work.resource_ids
    for command in evidence.vocabulary.solution_commands:
        subcommand, arguments = command[:COMMAND_WORDS], command[COMMAND_WORDS:]
        names = [word for word in dict.fromkeys(arguments) if word in resources]
        for first, second in combinations(names, 2):
            edit = _last_attempt(evidence, subcommand, {first, second})
            if edit is None:
                continue
            typed = tokens(edit.text)
            # The order in a resource set has another meaning: `colocation set A B` is `add B with A`.
            has_same_form = ("set" in typed) == ("set" in command)
            if not has_same_form or typed.index(first) < typed.index(second):
                continue
            topic_words = frozenset(evidence.work.context(edit))  # they show what the command is about
            if failure := evidence.failure_for(subcommand):
                place = describe_place(edit, [edit.node])
                typed_first, typed_second = second, first
                text = Text(
                    "{place} has `{first}` before `{second}`",
                    place=place,
                    first=typed_first,
                    second=typed_second,
                )
                yield Lead(failure.id, text, is_mistake=True, subject=topic_words)
                break  # one lead for each command of the solution


def _last_attempt(evidence: CheckEvidence, start: list[str], names: set[str]) -> StudentEdit | None:
    """Return the student's latest command that begins with these words, and has these names."""
    for edit in reversed(evidence.work.edits):
        typed = tokens(edit.text) if edit.kind == "command" else []
        if typed[: len(start)] == start and names.issubset(typed):
            return edit
    return None
