"""Labs and snapshots of labctl 0.1.0: lab.json says how `up` was called, and the user's file the rest."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from labctl.lab.machines import fitted
from labctl.lab.options import Options, settled

MACHINES = "machines.json"  # what the machines are made of


def converted(raw: dict[str, Any], folder: Path, lab: str) -> dict[str, Any]:
    """What `up` had settled, as ResolvedLab takes it, from the document of lab.json and the files next to it.

    Raises BadFile, UsageError for the user's file; ValueError, TypeError, KeyError for a damaged one.
    """
    asked = {key: raw[key] or None for key in ("file", "scenario", "nodes", "mode")}
    options = Options.model_validate({**asked, "overrides": raw["overrides"]})
    described = options.describe(lab)
    found = settled(described, raw["family"], raw["storage"])
    machines = None
    if (folder / MACHINES).exists():
        machines = json.loads((folder / MACHINES).read_text())
        memory, cpus, _ = (machines.pop(key) for key in ("memory", "cpus", "alone"))
        found = fitted(found, machines["pace"], {name: (memory[name], cpus[name]) for name in memory})
    return {
        **{key: raw[key] for key in ("version", "until", "image")},
        "options": options,
        "described": described,
        "lab": found,
        "machines": machines,
    }
