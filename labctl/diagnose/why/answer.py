"""The explanation of a resource, and how causes are put into words."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import groupby
from typing import Literal

from labctl.base.result_model import Message, Result, internal
from labctl.base.text import Joined, Text, listed
from labctl.diagnose.checks.timeline import why_fenced
from labctl.diagnose.why.links import DependencyStep, describe_link
from labctl.diagnose.why.search import ConfirmedCause, Goal
from labctl.diagnose.why.suspect import Suspect

MOST_STEPS = 6
Effect = Literal["stopped", "unpromoted", "moved", "missing"]


@dataclass(frozen=True)
class AnswerLine:
    """One sentence of an answer, with the command that remedies what it describes.

    argv: a command to run in a node. command: a command to run on the host instead.
    """

    text: str
    argv: tuple[str, ...] = ()
    command: str = ""


@dataclass(frozen=True)
class GoalFinding:
    """The causes that keep a goal from being reached; none if they are unknown.

    error: why the scheduler could not be asked. The missing causes then say nothing about the cluster.
    """

    effect: Effect
    goal: Goal
    causes: tuple[ConfirmedCause, ...]
    is_complete: bool = True
    error: str = ""


class NodeScore(Result):
    """Whether the resource can run on one node."""

    node: str
    runs: bool
    score: str | None
    codes: list[str]
    message: Message
    label: str = internal("")  # the node's short name


@dataclass(frozen=True)
class ResourceAccount:
    """The explanation of one resource: the sentences for the user, and the same facts as data.

    runs, promoted: the nodes on which it runs and is promoted now. will_run, will_promote: those nodes after
    the scheduler's transition. waits: its unfinished start, or the fencing or unfencing that must precede the
    start.
    """

    lines: tuple[AnswerLine, ...]
    runs: tuple[str, ...]
    promoted: tuple[str, ...] = ()
    will_run: tuple[str, ...] = ()
    will_promote: tuple[str, ...] = ()
    places: tuple[NodeScore, ...] = ()
    findings: tuple[GoalFinding, ...] = ()
    waits: tuple[Suspect, ...] = ()
    required: tuple[str, ...] = ()  # its primitives, and those without which it cannot start

    @property
    def involved(self) -> set[str]:
        """The required resources, and those to which a cause applies."""
        return {*self.required, *(cause.resource for finding in self.findings for cause in finding.causes)}


def reason(text: str, argv: tuple[str, ...] = ()) -> AnswerLine:
    """Make the line "Reason: ..." from a clause, with the command in a node that removes the reason."""
    return AnswerLine(Text("Reason: {reason}.", reason=text), argv)


def fence_line(node: str, why: str) -> AnswerLine:
    """Say that the scheduler fences a node. why: the reason in Pacemaker's words."""
    text = Text("The scheduler decides to fence {node}: {reason}.", node=node, reason=why_fenced(why))
    return AnswerLine(text)


def finding_lines(finding: GoalFinding) -> Iterator[AnswerLine]:
    """Yield a line for each cause, after lines for the dependencies that lead to it."""
    if not finding.causes:
        yield AnswerLine(Text("The cause is unknown."))
    # The paths to several causes often begin alike, and each dependency is described only once.
    described: set[tuple[str, str, str]] = set()
    for path, causes in groupby(finding.causes, key=lambda cause: cause.path):
        new_steps = [step for step in path if (step.link.id, step.dependent, step.primary) not in described]
        described.update((step.link.id, step.dependent, step.primary) for step in new_steps)
        for clause in path_clauses(new_steps):
            yield AnswerLine(Joined("", [clause, "."]))
        for suspect in merged(cause.suspect for cause in causes):
            yield reason(suspect.text, suspect.argv)
    if not finding.is_complete:
        yield AnswerLine(Text("There may be more causes."))


def path_clauses(path: Sequence[DependencyStep]) -> list[str]:
    """Describe the dependencies that lead to a cause, one clause each. A long path loses its middle."""
    clauses: list[str] = []
    for (kind, _), same_link in groupby(path, key=lambda step: (step.link.kind, step.link.id)):
        steps = list(same_link)
        # A member of a group depends on all earlier ones, so one clause covers all steps within a group.
        spans = [(steps[0], steps[-1])] if kind == "group" else [(step, step) for step in steps]
        for first, last in spans:
            dependent, primary = (first, last) if first.forward else (last, first)
            clauses.append(describe_link(first.link, dependent.dependent, primary.primary))
    if len(clauses) > MOST_STEPS:
        left_out = Text("{count} more dependencies lead on from there", count=len(clauses) - MOST_STEPS + 2)
        clauses[MOST_STEPS - 3 : -1] = [left_out]
    return clauses


def merged(suspects: Iterable[Suspect]) -> list[Suspect]:
    """Merge the suspects whose texts differ only in their nodes. Each result keeps its first's command."""
    similar: dict[object, list[Suspect]] = {}
    for suspect in suspects:
        similar.setdefault(_key_without_nodes(suspect.text), []).append(suspect)
    return [
        replace(alike[0], text=_text_with_all_nodes([suspect.text for suspect in alike]))
        for alike in similar.values()
    ]


def _key_without_nodes(text: str) -> object:
    """Return a key that is equal for texts that differ only in their placeholder {nodes}."""
    if isinstance(text, Joined):
        return tuple(map(_key_without_nodes, text.parts))
    if isinstance(text, Text):
        return text.template, *(value for name, value in text.values.items() if name != "nodes")
    return text


def _text_with_all_nodes(texts: Sequence[str]) -> str:
    """Return the first of several texts of one form, with the nodes of all in its placeholder {nodes}."""
    first = texts[0]
    if isinstance(first, Joined):
        columns = zip(*(text.parts for text in texts if isinstance(text, Joined)), strict=True)
        return Joined(first.between, map(_text_with_all_nodes, columns))
    if not isinstance(first, Text) or "nodes" not in first.values:
        return first
    nodes = listed([text.values["nodes"] for text in texts if isinstance(text, Text)], 8)
    return first.with_values(nodes=nodes)
