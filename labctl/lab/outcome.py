"""The outcome of one call of `up`."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from labctl.diagnose.checks.result import CheckResult
from labctl.lab.plan import PlanAction
from labctl.labfile.model import LabSpec


@dataclass(frozen=True)
class UpOutcome:
    """actions is empty if the lab needed no change.

    disks_refused: shared disks were requested, but this host cannot provide them.
    wrong: failed checks that were not repaired.  fencing: whether it is enabled; None without a cluster.
    held: changed keys of the lab file that require recreating the lab.  clusters: their own names.
    """

    lab: LabSpec
    seconds: float
    stages: Mapping[str, float]
    actions: tuple[PlanAction, ...]
    forwards: tuple[tuple[int, int, str, int], ...]
    disks_refused: bool = False
    held: tuple[str, ...] = ()
    wrong: tuple[CheckResult, ...] = ()
    fencing: bool | None = None
    clusters: tuple[str, ...] = ()
