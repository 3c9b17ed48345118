"""Stores the intended states of a lab in its directory."""

from __future__ import annotations

import json

from labctl.base import files
from labctl.base.paths import LabPaths
from labctl.diagnose.checks.intended import NO_INTENT, Intent

FORMAT = 1


def load(paths: LabPaths) -> Intent:
    """Nothing is intended if the file is missing, damaged or of another format."""
    document = files.read_object(paths.intent)
    standby, maintenance = document.get("standby"), document.get("maintenance")
    if document.get("format") == FORMAT and isinstance(standby, list) and isinstance(maintenance, list):
        return Intent(frozenset(map(str, standby)), frozenset(map(str, maintenance)))
    return NO_INTENT


def save(paths: LabPaths, intent: Intent) -> None:
    if intent == NO_INTENT:
        paths.intent.unlink(missing_ok=True)
    else:
        states = {"standby": sorted(intent.standby), "maintenance": sorted(intent.maintenance)}
        files.write(paths.intent, json.dumps({"format": FORMAT, **states}))
