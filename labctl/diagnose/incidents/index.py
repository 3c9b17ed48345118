"""Looks up log records by kind and time."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterable
from operator import attrgetter

from labctl.pacemaker.logs.merge import MergedLogs
from labctl.pacemaker.logs.records import LogRecord

TIME, ORDER = attrgetter("at"), attrgetter("position")


class RecordIndex:
    """nodes: the cluster's members, including those without a log."""

    def __init__(self, logs: MergedLogs, nodes: Iterable[str]) -> None:
        self.logs = logs
        self._kinds: dict[str, list[LogRecord]] = {}
        for record in logs.records:
            self._kinds.setdefault(record.kind, []).append(record)
        self.nodes = sorted({*logs.spans, *(nodes or (record.about for record in self.all("member")))})

    def all(self, *kinds: str) -> list[LogRecord]:
        return sorted((record for kind in kinds for record in self._kinds.get(kind, ())), key=ORDER)

    def between(self, start: float, end: float, *kinds: str, host: str = "") -> list[LogRecord]:
        matches: list[LogRecord] = []
        for kind in kinds:
            own = self._kinds.get(kind, [])
            matches += own[bisect_left(own, start, key=TIME) : bisect_right(own, end, key=TIME)]
        return sorted((record for record in matches if host in ("", record.host)), key=ORDER)

    def following(self, at: float, kind: str, host: str) -> LogRecord | None:
        own = self._kinds.get(kind, [])
        later = (own[position] for position in range(bisect_left(own, at, key=TIME), len(own)))
        return next((record for record in later if record.host == host), None)

    def has_log(self, node: str, at: float) -> bool:
        """Whether a log of the node reaches back to this time."""
        return node in self.logs.spans and self.logs.spans[node][0] <= at

    def without_log(self, at: float) -> list[str]:
        return [node for node in self.nodes if not self.has_log(node, at)]
