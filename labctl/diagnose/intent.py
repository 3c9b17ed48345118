"""The states of a lab that somebody has prepared on purpose. They are neither problems nor reasons."""

from __future__ import annotations

import json
from dataclasses import dataclass

from labctl.base import files
from labctl.base.paths import LabPaths
from labctl.diagnose.checks.roster import Roster

FORMAT = 1


@dataclass(frozen=True)
class Intent:
    """The machines that are meant to be in standby, and in maintenance."""

    standby: frozenset[str] = frozenset()
    maintenance: frozenset[str] = frozenset()

    def standby_nodes(self, roster: Roster) -> frozenset[str]:
        """Those in standby, by their names in a cluster."""
        return frozenset(entry.name for entry in roster.entries if entry.machine in self.standby)


NO_INTENT = Intent()


def load(paths: LabPaths) -> Intent:
    """Nothing is intended if the file is missing, damaged or of another format."""
    document = files.read_object(paths.intent)
    lists = [document.get("standby"), document.get("maintenance")]
    if document.get("format") != FORMAT or not all(isinstance(names, list) for names in lists):
        return Intent()
    return Intent(*(frozenset(map(str, names or ())) for names in lists))


def save(paths: LabPaths, intent: Intent) -> None:
    if intent == Intent():
        paths.intent.unlink(missing_ok=True)
    else:
        states = {"standby": sorted(intent.standby), "maintenance": sorted(intent.maintenance)}
        files.write(paths.intent, json.dumps({"format": FORMAT, **states}))
