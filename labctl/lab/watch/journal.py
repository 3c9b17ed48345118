"""The journal lines that the nodes have reported. A node's lines outlive its connection."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace

from labctl.diagnose.checks.roster import Roster
from labctl.diagnose.incidents.recoveries import KnownResources, Recovery, find_recoveries
from labctl.nodes.fault_history import FaultHistory
from labctl.pacemaker.log_events import EVENT_MARKERS, NODE_EVENT_KINDS, LogEvent, history, shifted

MAX_LINES = 800  # of each node
EVENT_LINE = re.compile("|".join(map(re.escape, EVENT_MARKERS)))  # the other lines only serve to link these


class ReportedJournals:
    """Keeps the latest journal lines of each node, and parses them into events and recoveries."""

    def __init__(self, since: float = 0.0) -> None:
        """since: earlier lines are ignored."""
        self._since = since
        self._lines: dict[str, dict[str, str]] = {}  # node → reported line → same line in host time
        self._names_by_id: list[dict[int, str]] = []  # for each cluster, its node names by corosync id
        self._events: list[LogEvent] | None = None  # None if the lines must be parsed again
        self._recoveries: tuple[Recovery, ...] = ()
        self._linked_with: object = None  # what the recoveries were found from, besides the lines

    def add(self, node: str, lines: Iterable[tuple[str, float]]) -> None:
        """Add a node's journal lines, and keep the newest MAX_LINES. Known lines are ignored.

        lines: each line with the seconds by which the node's clock was behind the host's. shifted() adds
        these to the line's time, and returns "" if it is not a journal line.
        """
        known = self._lines.setdefault(node, {})
        for line, behind in lines:
            corrected = "" if line in known else shifted(line, behind)
            if corrected and float(corrected.partition(" ")[0]) >= self._since:
                known[line] = corrected
                self._events = self._linked_with = None
        if len(known) > MAX_LINES:
            oldest_first = sorted(known, key=known.__getitem__)  # each line starts with its time
            for line in oldest_first[:-MAX_LINES]:
                del known[line]

    def events(self, rosters: Sequence[Roster]) -> list[LogEvent]:
        """Parse the stored journal lines into the events of all clusters (`rosters`).

        Nodes get their machine names from the lab. The result is cached until lines are added or node names
        change.
        """
        self._update_names(rosters)
        if self._events is None:
            self._events = []
            for roster, ids in zip(rosters, self._names_by_id, strict=True):
                journals = {
                    name: filter(EVENT_LINE.search, self._sorted_lines(name)) for name in roster.machines
                }
                self._events += (_renamed(event, roster) for event in history(journals, ids))
        return self._events

    def recoveries(
        self, rosters: Sequence[Roster], resources: KnownResources, faults: FaultHistory
    ) -> tuple[Recovery, ...]:
        """Find the incidents of all clusters, oldest first. Names and caching are as for events()."""
        self._update_names(rosters)
        if self._linked_with != (resources, faults):
            found: list[Recovery] = []
            for roster, ids in zip(rosters, self._names_by_id, strict=True):
                journals = {member.name: self._sorted_lines(member.machine) for member in roster.members}
                for recovery in find_recoveries(journals, ids, resources, faults):
                    events = tuple(_renamed(event, roster) for event in recovery.events)
                    detection = recovery.detection and _renamed(recovery.detection, roster)
                    found.append(replace(recovery, events=events, detection=detection))
            self._recoveries = tuple(sorted(found, key=lambda recovery: recovery.start))
            self._linked_with = resources, faults
        return self._recoveries

    def _sorted_lines(self, machine: str) -> list[str]:
        return sorted(self._lines.get(machine, {}).values())

    def _update_names(self, rosters: Sequence[Roster]) -> None:
        """Map corosync ids to names for each cluster, and drop the cached results if that changes any.

        Earlier entries are kept, so that the events of a removed node keep its name, unless the number of
        clusters has changed.
        """
        earlier_names = self._names_by_id if len(self._names_by_id) == len(rosters) else [{}] * len(rosters)
        names_by_id = [
            old_names | {member.id: member.name for member in roster.members}
            for old_names, roster in zip(earlier_names, rosters, strict=True)
        ]
        if names_by_id != self._names_by_id:
            self._names_by_id = names_by_id
            self._events = self._linked_with = None


def _renamed(event: LogEvent, roster: Roster) -> LogEvent:
    """Replace the cluster's node names in an event with the names of the lab's machines."""

    def machine(name: str) -> str:
        by_hostname = (node.name for node in roster.lab.nodes if node.hostname == name)
        return roster.machine_of(name) or next(by_hostname, name)

    # The subject of an event is a node for the kinds in NODE_EVENT_KINDS, and otherwise a resource.
    about = machine(event.about) if event.kind in NODE_EVENT_KINDS else event.about
    return replace(event, about=about, node=machine(event.node))
