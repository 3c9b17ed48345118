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

MAX_STEPS = 6
LEADING_STEPS = 3  # those that are still shown at the beginning of a longer path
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


def reason_line(text: str, argv: tuple[str, ...] = ()) -> AnswerLine:
    """Make the line "Reason: ..." from a clause, with the command in a node that removes the reason."""
    return AnswerLine(Text("Reason: {reason}.", reason=text), argv)


def fence_line(node: str, why: str) -> AnswerLine:
    """Say that the scheduler fences a node. why: the reason in Pacemaker's words."""
    text = Text("The scheduler decides to fence {node}: {reason}.", node=node, reason=why_fenced(why))
    return AnswerLine(text)


def finding_lines(finding: GoalFinding) -> Iterator[AnswerLine]:
    """Yield a line for each cause of a finding, after lines for the dependencies that lead to that cause."""
    if not finding.causes:
        yield AnswerLine(Text("The cause is unknown."))
    # The paths to several causes often begin alike, and each dependency is described only once.
    described: set[tuple[str, str, str]] = set()
    for path, causes in groupby(finding.causes, key=lambda cause: cause.path):
        new_steps = [step for step in path if (step.link.id, step.dependent, step.primary) not in described]
        described.update((step.link.id, step.dependent, step.primary) for step in new_steps)
        for clause in path_clauses(new_steps):
            yield AnswerLine(Joined("", [clause, "."]))
        for suspect in merge_by_nodes(cause.suspect for cause in causes):
            yield reason_line(suspect.text, suspect.removal_command)
    if not finding.is_complete:
        yield AnswerLine(Text("There may be more causes."))


def path_clauses(path: Sequence[DependencyStep]) -> list[str]:
    """Describe the dependencies that lead to a cause, one clause each.

    If there are more than MAX_STEPS clauses, those in the middle are replaced by one that counts them.
    """
    clauses: list[str] = []
    for (kind, _), steps_of_link in groupby(path, key=lambda step: (step.link.kind, step.link.id)):
        steps = list(steps_of_link)
        if kind != "group":
            clauses += [describe_link(step.link, step.dependent, step.primary) for step in steps]
            continue
        # A member of a group depends on all earlier ones, so one clause names the two ends of these steps.
        first, last = steps[0], steps[-1]
        if first.forward:  # the path leads from the dependent to its primary
            clauses.append(describe_link(first.link, first.dependent, last.primary))
        else:  # from the primary to its dependent
            clauses.append(describe_link(first.link, last.dependent, first.primary))
    if len(clauses) <= MAX_STEPS:
        return clauses
    head, middle = clauses[:LEADING_STEPS], clauses[LEADING_STEPS:-1]
    left_out = Text("{count} more dependencies lead on from there", count=len(middle))
    return [*head, left_out, clauses[-1]]


def merge_by_nodes(suspects: Iterable[Suspect]) -> list[Suspect]:
    """Merge the suspects whose texts differ only in their nodes, so that one text names all those nodes.

    A merged suspect takes everything else, including its command, from the first suspect of its group.
    """
    groups: dict[object, list[Suspect]] = {}
    for suspect in suspects:
        groups.setdefault(_key_without_nodes(suspect.text), []).append(suspect)
    merged_suspects = []
    for group in groups.values():
        text = _text_with_all_nodes([suspect.text for suspect in group])
        merged_suspects.append(replace(group[0], text=text))
    return merged_suspects


def _key_without_nodes(text: str) -> object:
    """Return a key that is equal for texts that differ only in their placeholder {nodes}."""
    if isinstance(text, Joined):
        return tuple(map(_key_without_nodes, text.parts))
    if isinstance(text, Text):
        return text.template, *(value for name, value in text.values.items() if name != "nodes")
    return text


def _text_with_all_nodes(texts: Sequence[str]) -> str:
    """Combine texts that differ only in their placeholder {nodes} into one that lists their nodes."""
    first = texts[0]
    if isinstance(first, Joined):
        # Combine the first parts of all texts, then their second parts, and so on.
        parts_by_text = [text.parts for text in texts if isinstance(text, Joined)]
        corresponding_parts = zip(*parts_by_text, strict=True)
        return Joined(first.between, map(_text_with_all_nodes, corresponding_parts))
    if not isinstance(first, Text) or "nodes" not in first.values:
        return first
    nodes = listed([text.values["nodes"] for text in texts if isinstance(text, Text)], most=8)
    return first.with_values(nodes=nodes)
