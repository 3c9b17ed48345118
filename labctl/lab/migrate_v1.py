"""Converts the state of labctl 0.1.0, whose lab.json held only the options of `up`, to format 2."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from labctl.lab.up.host_fit import fitted
from labctl.lab.up.options import LabOptions, settled

MACHINES = "machines.json"  # the hardware of the VMs


def converted(raw: dict[str, Any], folder: Path, lab: str) -> dict[str, Any]:
    """Convert a lab.json of labctl 0.1.0 (`raw`) into the fields of a ResolvedLab.

    That format has only the options of `up`, so the lab's description is rebuilt from them.
    folder: the directory of lab.json, which also has the VMs' hardware file.
    Raises BadFile or UsageError for the lab file; ValueError, TypeError or KeyError for damaged state.
    """
    given_options = {key: raw[key] or None for key in ("file", "scenario", "nodes", "mode")}
    options = LabOptions.model_validate({**given_options, "overrides": raw["overrides"]})
    described = options.describe(lab)
    resolved_lab = settled(described, raw["family"], raw["storage"])  # fills in these two choices
    hardware = None
    hardware_file = folder / MACHINES
    if hardware_file.exists():  # only a lab with VMs has one
        hardware = json.loads(hardware_file.read_text())
        # Format 2 stores the sizes with the nodes, and has no key "alone".
        memory, cpus = hardware.pop("memory"), hardware.pop("cpus")
        hardware.pop("alone")
        timeout_factor = hardware["pace"]
        sizes = {name: (memory[name], cpus[name]) for name in memory}
        resolved_lab = fitted(resolved_lab, timeout_factor, sizes)  # sets VM sizes and cluster timeouts
    return {
        **{key: raw[key] for key in ("version", "until", "image")},
        "options": options,
        "described": described,
        "lab": resolved_lab,
        "machines": hardware,
    }
