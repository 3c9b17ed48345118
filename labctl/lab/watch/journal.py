"""The journal lines that the nodes have reported. A node's lines outlive its connection."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from labctl.checks.roster import Roster
from labctl.probe.facts import OF_NODES, Event, history
from labctl.probe.facts.history import LINE

MAX_LINES = 500  # of each node
# The DC's controller logs these around each transition (do_state_transition() in controld_fsa.c).
CONTROLLER = {"-> S_IDLE": "idle", "S_IDLE ->": "busy"}


class Journal:
    def __init__(self) -> None:
        self._lines: dict[str, dict[str, str]] = {}  # node → line as reported → with the host's time
        self._names: list[dict[int, str]] = []
        self._events: list[Event] | None = None

    def add(self, node: str, lines: Iterable[tuple[str, float]]) -> None:
        """lines: each with the seconds to add to its time. Known lines are ignored."""
        known = self._lines.setdefault(node, {})
        for line, behind in lines:
            if line not in known and (found := LINE.match(line)):
                known[line] = f"{float(found['at']) + behind:.6f}{line[found.end('at') :]}"
                self._events = None
        for line in sorted(known, key=known.__getitem__)[:-MAX_LINES] if len(known) > MAX_LINES else ():
            del known[line]

    def events(self, rosters: Sequence[Roster]) -> list[Event]:
        """The events of all clusters, with the lab's names for nodes; also the kinds "busy" and "idle"."""
        names = [{one.id: one.name for one in roster.members} for roster in rosters]
        if self._events is None or names != self._names:
            self._names, self._events = names, []
            for roster, by_id in zip(rosters, names, strict=True):
                own = {name: sorted(self._lines.get(name, {}).values()) for name in roster.machines}
                self._events += (_renamed(event, roster) for event in history(own, by_id))
                self._events += (event for name, lines in own.items() for event in _transitions(name, lines))
        return self._events


def _renamed(event: Event, roster: Roster) -> Event:
    def machine(name: str) -> str:
        by_host = (node.name for node in roster.lab.nodes if node.hostname == name)
        return roster.machine_of(name) or next(by_host, name)

    about = machine(event.about) if event.kind in OF_NODES else event.about
    return replace(event, about=about, node=machine(event.node))


def _transitions(node: str, lines: Iterable[str]) -> Iterator[Event]:
    for line in lines:
        for words, kind in CONTROLLER.items():
            if words in line and "State transition" in line:
                yield Event(float(line.partition(" ")[0]), kind, node, node)
