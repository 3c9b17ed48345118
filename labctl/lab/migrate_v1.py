"""Converts the state of labctl 0.1.0, whose lab.json held only the options of `up`, to format 2."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from labctl.lab.machines import fitted
from labctl.lab.options import LabOptions, settled

MACHINES = "machines.json"  # the hardware of the VMs


def converted(raw: dict[str, Any], folder: Path, lab: str) -> dict[str, Any]:
    """The fields of a ResolvedLab, from an old lab.json and the files next to it.

    Raises BadFile or UsageError for the lab file; ValueError, TypeError or KeyError for damaged state.
    """
    asked = {key: raw[key] or None for key in ("file", "scenario", "nodes", "mode")}
    options = LabOptions.model_validate({**asked, "overrides": raw["overrides"]})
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
