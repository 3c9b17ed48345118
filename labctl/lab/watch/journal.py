"""The journal lines that the nodes have reported. A node's lines outlive its connection."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from labctl.diagnose.checks.roster import Roster
from labctl.pacemaker.log_events import OF_NODES, LogEvent, history, read_transitions, shifted

MAX_LINES = 500  # of each node


class ReportedJournals:
    """Keeps the latest journal lines of each node, and parses them into events."""

    def __init__(self) -> None:
        self._lines: dict[str, dict[str, str]] = {}  # node → reported line → same line in host time
        self._names_by_id: list[dict[int, str]] = []  # for each cluster, its node names by corosync id
        self._events: list[LogEvent] | None = None  # None if the lines must be parsed again

    def add(self, node: str, lines: Iterable[tuple[str, float]]) -> None:
        """Add a node's journal lines, and keep the newest MAX_LINES. Known lines are ignored.

        lines: each line with the seconds by which the node's clock was behind the host's. shifted() adds
        these to the line's time, and returns "" if it is not a journal line.
        """
        known = self._lines.setdefault(node, {})
        for line, behind in lines:
            if line not in known and (corrected := shifted(line, behind)):
                known[line] = corrected
                self._events = None
        if len(known) > MAX_LINES:
            oldest_first = sorted(known, key=known.__getitem__)  # each line starts with its time
            for line in oldest_first[:-MAX_LINES]:
                del known[line]

    def events(self, rosters: Sequence[Roster]) -> list[LogEvent]:
        """Parse the stored journal lines into the events of all clusters (`rosters`).

        Nodes get their machine names from the lab. The events include the DC becoming "busy" and "idle". The
        result is cached until lines are added or node names change.
        """
        # Map corosync ids to names for each cluster. Earlier entries are kept, so that the events of a
        # removed node keep its name, unless the number of clusters has changed.
        earlier_names = self._names_by_id if len(self._names_by_id) == len(rosters) else [{}] * len(rosters)
        names_by_id = [
            old_names | {member.id: member.name for member in roster.members}
            for old_names, roster in zip(earlier_names, rosters, strict=True)
        ]
        if self._events is None or names_by_id != self._names_by_id:
            self._names_by_id, self._events = names_by_id, []
            for roster, cluster_names in zip(rosters, names_by_id, strict=True):
                lines_by_node = {name: sorted(self._lines.get(name, {}).values()) for name in roster.machines}
                self._events += (_renamed(event, roster) for event in history(lines_by_node, cluster_names))
                for name, lines in lines_by_node.items():
                    self._events += read_transitions(name, lines)
        return self._events


def _renamed(event: LogEvent, roster: Roster) -> LogEvent:
    """Replace the cluster's node names in an event with the names of the lab's machines."""

    def machine(name: str) -> str:
        by_hostname = (node.name for node in roster.lab.nodes if node.hostname == name)
        return roster.machine_of(name) or next(by_hostname, name)

    # The subject of an event is a node for the kinds in OF_NODES, and otherwise a resource.
    about = machine(event.about) if event.kind in OF_NODES else event.about
    return replace(event, about=about, node=machine(event.node))
