"""What one call of `up` did, and what it leaves to say."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from labctl.checks.result import CheckResult
from labctl.description.model import Lab
from labctl.lab.plan import Action


@dataclass(frozen=True)
class Outcome:
    """actions is empty when the lab was there already.

    disks_refused: the lab was to have shared disks, and this host cannot give it any.
    wrong: what `validate` finds, and was not repaired.  fencing: what the cluster itself says of it, None
    without one.  held: keys of its file that only a new lab can have.
    """

    lab: Lab
    seconds: float
    stages: Mapping[str, float]
    actions: tuple[Action, ...]
    forwards: tuple[tuple[int, int, str, int], ...]
    disks_refused: bool = False
    held: tuple[str, ...] = ()
    wrong: tuple[CheckResult, ...] = ()
    fencing: bool | None = None
