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
    """standby: the machines that are meant to be in standby."""

    standby: frozenset[str] = frozenset()

    def standby_nodes(self, roster: Roster) -> frozenset[str]:
        """The same by their names in a cluster."""
        return frozenset(entry.name for entry in roster.entries if entry.machine in self.standby)


def load(paths: LabPaths) -> Intent:
    """Nothing is intended if the file is missing, damaged or of another format."""
    document = files.read_object(paths.intent)
    standby = document.get("standby") if document.get("format") == FORMAT else None
    return Intent(frozenset(map(str, standby))) if isinstance(standby, list) else Intent()


def save(paths: LabPaths, intent: Intent) -> None:
    if intent == Intent():
        paths.intent.unlink(missing_ok=True)
    else:
        files.write(paths.intent, json.dumps({"format": FORMAT, "standby": sorted(intent.standby)}))
