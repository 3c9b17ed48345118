"""Checks of what has happened since the exercise's start."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from xml.etree import ElementTree as ET

from labctl.base.errors import LabError
from labctl.base.text import Joined, Text
from labctl.base.threads import in_parallel
from labctl.course.checks import journal
from labctl.course.checks.evaluator import by_query, cluster_nodes
from labctl.course.checks.fact_checks import (
    ExerciseFacts,
    PointResult,
    check_result,
    command_error_finding,
    no_answer_finding,
)
from labctl.course.checks.journal import ExerciseEvent
from labctl.course.checks.resource_names import primitives_of
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import EventPattern, EventsCheck
from labctl.diagnose.checks.timeline import event_sentence

MAX_SIMILAR = 2  # how many events of the missing kind a failure names
Resolver = Callable[[str], frozenset[str]]  # from an exercise's name of a resource to the ids in the journal


@by_query
def events(env: ExerciseEnv, observed: ExerciseFacts, check: EventsCheck) -> list[PointResult]:
    """Compare the events in the nodes' journals with the check's patterns."""
    return [check_result(observed, check, None, _problems(env, observed, check))]


def _problems(env: ExerciseEnv, observed: ExerciseFacts, check: EventsCheck) -> list[str]:
    """Read the nodes' journals, and return how their events differ from the check's patterns."""
    programs = frozenset(event.program for event in (*check.happened, *check.never) if event.program)
    journal_cache = observed.journals  # shared with the other checks
    journals: dict[str, list[str]] = {}

    def read_journal(name: str) -> str:
        """Add a node's lines to `journals`. Returns why they cannot be read, or "" on success."""
        if reason := no_answer_finding(observed, name):
            return reason
        try:
            journals[name] = journal_cache.get(
                (name, programs), compute=lambda: journal.lines_of(env, name, programs)
            )
        except LabError as error:
            return command_error_finding(name, error)
        return ""

    read_errors = list(filter(None, in_parallel(read_journal, observed.targets(check))))
    records = journal.records(journals, {name: _node_names(observed, name) for name in journals}, programs)
    mismatches = list(
        differences(records, check.happened, check.never, _primitive_resolver(env, observed, check))
    )
    if not mismatches and not check.never:
        # The readable journals have all required events. An unread one could only hide a forbidden event.
        return []
    custom_message = check.found  # the author's own words for a failure
    if mismatches and custom_message is not None:
        mismatches = [custom_message.text]
    return [*read_errors, *mismatches]


def _node_names(observed: ExerciseFacts, node: str) -> Mapping[int, str]:
    """Map corosync's node ids to hostnames, for reading the log of `node`, in which corosync has only ids.

    The node's corosync.conf takes precedence. The lab's description adds nodes that were removed from it.
    """
    facts = observed.facts_by_responding_node.get(node)
    nodelist = facts.corosync.nodelist if facts and facts.corosync else {}
    from_corosync = {node_id: hostname for node_id, (hostname, _) in nodelist.items()}
    from_lab = {spec.node_id or spec.index: spec.hostname for spec in observed.lab.nodes}
    return from_lab | from_corosync


def _primitive_resolver(env: ExerciseEnv, observed: ExerciseFacts, check: EventsCheck) -> Resolver:
    """Return a function that maps a resource's name in the check to the ids of its primitives.

    The name is looked up in the live CIB. If it is not found there, it is assumed to be an id.
    """
    members = cluster_nodes(observed, check)
    names_resources = any(pattern.resource or pattern.running for pattern in (*check.happened, *check.never))
    cib = ET.Element("cib")  # it stays empty if the live one is not needed, or cannot be read
    if members and names_resources:
        with contextlib.suppress(LabError):
            cib = observed.cib(env.node(members[0]))
    return lambda name: primitives_of(cib, name) or frozenset({name})


def differences(
    records: Sequence[ExerciseEvent],
    happened: Sequence[EventPattern],
    never: Sequence[EventPattern],
    resolve: Resolver,
) -> Iterator[str]:
    """Report the first required event that is missing, or else each forbidden event that has occurred.

    records: the journals' events, oldest first.
    happened: the patterns of the required events, in their required order.
    never: the patterns of the forbidden events.
    resolve: maps a resource's name in a pattern to its ids in the journals.
    """
    position = 0  # each event must come after the one that has matched the pattern before it
    for number, pattern in enumerate(happened):
        later = range(position, len(records))
        index = next((index for index in later if _matches_pattern(records[index], pattern, resolve)), None)
        if index is None:
            previous = happened[number - 1] if number > 0 else None
            yield _describe_missing_event(records[position:], pattern, previous, resolve)
            return
        position = index + 1
    # Forbidden events count only from the beginning of the latest sequence, so that a learner can try again.
    sequence_start = _start_of_latest_sequence(records, happened, resolve)
    for pattern in never:
        if forbidden := [
            record for record in records[sequence_start:] if _matches_pattern(record, pattern, resolve)
        ]:
            yield _describe_event(forbidden[0])


def _start_of_latest_sequence(
    records: Sequence[ExerciseEvent], patterns: Sequence[EventPattern], resolve: Resolver
) -> int:
    """Return the index at which the latest sequence of events with these patterns begins; 0 without patterns.

    The records must contain such a sequence.
    """
    if not patterns:
        return 0
    start = len(records)
    for pattern in reversed(patterns):  # go back to each pattern's last match before that of the next pattern
        start = max(index for index in range(start) if _matches_pattern(records[index], pattern, resolve))
    return start


def _matches_pattern(record: ExerciseEvent, pattern: EventPattern, resolve: Resolver) -> bool:
    """Whether an event meets all conditions of a pattern."""
    return (
        _same_kind(record, pattern, resolve)
        and (not pattern.node or record.node in pattern.node)
        and (pattern.running is None or not record.running.isdisjoint(resolve(pattern.running)))
        and (pattern.matches is None or re.search(pattern.matches, record.event.reason) is not None)
    )


def _same_kind(record: ExerciseEvent, pattern: EventPattern, resolve: Resolver) -> bool:
    """Whether an event has the pattern's kind and subject, on whichever node it has happened."""
    event = record.event
    return (
        event.kind == pattern.event
        and (pattern.resource is None or event.about in resolve(pattern.resource))
        and (pattern.program is None or event.about == pattern.program)
    )


def _describe_missing_event(
    records: Sequence[ExerciseEvent], pattern: EventPattern, previous: EventPattern | None, resolve: Resolver
) -> str:
    """Say that an event is missing, and name the latest similar ones, such as a start on another node.

    pattern: describes the missing event.
    previous: the pattern of the event that had to precede it, if any.
    records: the events since that preceding one.
    """
    text = (
        Text(
            "no {event} after the {previous}",
            event=_describe_pattern(pattern),
            previous=_describe_pattern(previous),
        )
        if previous
        else Text("no {event} since the exercise started", event=_describe_pattern(pattern))
    )
    if pattern.event == "logged":  # the program's other messages would explain nothing
        return text
    similar = [record for record in records if _same_kind(record, pattern, resolve)]
    if not similar:
        return text
    sentences = Joined(", ", dict.fromkeys(map(_describe_event, similar[-MAX_SIMILAR:])))
    return Text("{missing} (only: {events})", missing=text, events=sentences)


def _describe_pattern(pattern: EventPattern) -> str:
    """Describe a pattern as a noun phrase, such as "start of web on node2"."""
    nodes = "/".join(pattern.node)
    words = {"resource": pattern.resource or Text("a resource"), "node": nodes or Text("a node")}
    of_resources = {
        "started": Text("start of {resource}", **words),
        "stopped": Text("stop of {resource}", **words),
        "promoted": Text("promotion of {resource}", **words),
        "demoted": Text("demotion of {resource}", **words),
        "failed": Text("failure of {resource}", **words),
        "logged": Text("matching message from {program}", program=pattern.program),
    }
    of_nodes = {
        "fenced": Text("fencing of {node}", **words),
        "left": Text("departure of {node} from the cluster", **words),
        "joined": Text("entry of {node} into the cluster", **words),
        "quorum-lost": Text("loss of quorum on {node}", **words),
    }
    text = (of_resources | of_nodes)[pattern.event]
    if nodes and pattern.event in of_resources:
        text = Text("{event} on {node}", event=text, node=nodes)
    if pattern.running:
        text = Text("{event} while {resource} was running there", event=text, resource=pattern.running)
    return text


def _describe_event(record: ExerciseEvent) -> str:
    """Describe an event that has happened, for a finding."""
    event = record.event
    if event.kind != "logged":
        return event_sentence(event)
    return Text(
        "{program} on {node} logged: {line}", program=event.about, node=record.node, line=event.reason
    )
