"""The released names of labctl.paths, which scripts pass to labctl.faults (docs/reference/stability.md)."""

from labctl.paths import LabPaths as LabPlaces
from labctl.paths import lab_paths as lab_places

__all__ = ["LabPlaces", "lab_places"]
