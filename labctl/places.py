"""The released names of labctl.base.paths, which scripts pass to labctl.faults."""

from labctl.base.paths import LabPaths as LabPlaces
from labctl.base.paths import lab_paths as lab_places

__all__ = ["LabPlaces", "lab_places"]
