"""Stores the intended states of a lab in its directory."""

from __future__ import annotations

from typing import Any

from labctl.base.paths import LabPaths
from labctl.base.stored_file import StoredFile
from labctl.diagnose.checks.intended import NO_INTENT, Intent


def _parse(document: dict[str, Any]) -> Intent:
    standby, maintenance = document["standby"], document["maintenance"]
    if not (isinstance(standby, list) and isinstance(maintenance, list)):
        raise TypeError("the nodes are not in lists")
    return Intent(frozenset(map(str, standby)), frozenset(map(str, maintenance)))


FILE = StoredFile(_parse)


def load(paths: LabPaths) -> Intent:
    """Nothing is intended if the file is missing or damaged. Raises BadFile for a newer format."""
    return FILE.read_unless_damaged(paths.intent) or NO_INTENT


def save(paths: LabPaths, intent: Intent) -> None:
    if intent == NO_INTENT:
        FILE.remove(paths.intent)
    else:
        states = {"standby": sorted(intent.standby), "maintenance": sorted(intent.maintenance)}
        FILE.write(paths.intent, states)
