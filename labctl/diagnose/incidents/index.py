"""Looks up log records by the type of their event, and by time."""

from __future__ import annotations

from bisect import bisect_left, bisect_right, insort
from collections.abc import Iterable
from operator import attrgetter
from typing import Any, TypeGuard, TypeVar

from labctl.pacemaker.logs import events
from labctl.pacemaker.logs.events import LoggedEvent
from labctl.pacemaker.logs.merge import MergedLogs
from labctl.pacemaker.logs.records import EventRecord, LogRecord

TIME, ORDER = attrgetter("at"), attrgetter("position")
# These do not make their writer a member: a central syslog also has hosts outside the cluster.
NON_CLUSTER_EVENTS = (
    events.Logged,
    events.Symptom,
    events.AgentRemark,
    events.KernelBooted,
    events.ShutdownRequested,
)
E = TypeVar("E", bound=LoggedEvent)


def has_event(record: LogRecord, kind: type[E]) -> TypeGuard[EventRecord[E]]:
    """Whether a record's event is of this type. Type checkers then know that, too."""
    return isinstance(record.event, kind)


def with_event(record: LogRecord, event: E) -> EventRecord[E]:
    """Copy a record, with another event in place of its own."""
    return EventRecord(
        event,
        record.at,
        record.zone,
        record.host,
        record.file,
        record.line,
        record.text,
        record.position,
        record.skew,
    )


def node_of(record: LogRecord) -> str:
    """Name the node that a record is about; that is its writer, unless the event names another."""
    match event := record.event:
        case events.FencingEvent():
            return event.target
        case (
            events.OperationEvent()
            | events.NodeEvent()
            | events.ActionPlanned()
            | events.Symptom()
            | events.StatusProblem()
        ):
            return event.node or record.host
    return record.host


def resource_of(record: LogRecord) -> str:
    """Name the primitive that a record is about, without an instance's number; empty if there is none."""
    match event := record.event:
        case events.OperationEvent() | events.ActionPlanned() | events.Symptom() | events.StatusProblem():
            return event.resource.partition(":")[0]
    return ""


class RecordIndex:
    """The merged records by type and time. nodes: the cluster's members, including those without a log."""

    def __init__(self, logs: MergedLogs, nodes: Iterable[str]) -> None:
        """Index the records by the types of their events, and list the cluster's members.

        nodes: the configured members. If there are none, the nodes that the logs show joining are used
        instead. Every host that has logged a cluster message is a member, too.
        """
        self.logs = logs
        self._by_type: dict[type, list[EventRecord[Any]]] = {}
        self._cluster_writers: set[str] = set()
        for record in logs.records:
            for kind in type(record.event).__mro__[:-2]:  # its classes, without LoggedEvent and object
                self._by_type.setdefault(kind, []).append(record)
            if not isinstance(record.event, NON_CLUSTER_EVENTS):
                self._cluster_writers.add(record.host)
        members = set(nodes) or {node_of(record) for record in self.all(events.PeerJoined)}
        self.nodes = sorted((self._cluster_writers | members) - {""})  # "" is a host whose name is unknown

    def add_symptoms(self, records: Iterable[EventRecord[events.Symptom]]) -> None:
        """Insert symptoms that were not among the merged records, each at its time."""
        for record in records:
            insort(self.logs.records, record, key=TIME)
            insort(self._by_type.setdefault(events.Symptom, []), record, key=TIME)

    def all(self, kind: type[E]) -> list[EventRecord[E]]:
        """List the records with an event of this type, oldest first."""
        return self._by_type.get(kind, [])

    def between(self, start: float, end: float, kind: type[E], host: str = "") -> list[EventRecord[E]]:
        """List the records of a type from `start` to `end`, both included. host: only this writer's."""
        records = self.all(kind)
        first, after_last = bisect_left(records, start, key=TIME), bisect_right(records, end, key=TIME)
        if host:
            return [record for record in records[first:after_last] if record.host == host]
        return records[first:after_last]

    def has_any_log(self, node: str, at: float) -> bool:
        """Whether a log of the node reaches back to this time, even if it is only e.g. the kernel's."""
        return node in self.logs.spans and self.logs.spans[node][0] <= at

    def has_cluster_log(self, node: str, at: float) -> bool:
        """Whether a log of the node has messages of the cluster, and reaches back to this time."""
        return node in self._cluster_writers and self.has_any_log(node, at)

    def covers(self, node: str, at: float) -> bool:
        """Whether the node's log of the cluster reaches back to this time, and has not ended before it."""
        return self.has_cluster_log(node, at) and at <= self.logs.spans[node][1]

    def without_log(self, at: float) -> list[str]:
        """List the members that have no log of this time."""
        return [node for node in self.nodes if not self.has_cluster_log(node, at)]
