"""The reset of @pytest.mark.lab(reset="cib") (docs/reference/pytest.md)."""

from __future__ import annotations

from functools import partial

from labctl.api import faults
from labctl.api.common.handle import LabHandle, operation
from labctl.api.power import power
from labctl.lab import cib_reset, lock
from labctl.lab.cib_reset import LabBaseline

__all__ = ["LabBaseline", "record_baseline", "reset_cib"]


@operation
def record_baseline(lab: LabHandle) -> LabBaseline:
    """The state that reset_cib() returns to. Waits until the clusters are idle. Raises LabError."""
    known = lab.require_cluster()
    lab.require_running()
    with lab.engine() as engine:
        return cib_reset.record(engine, known)


@operation
def reset_cib(lab: LabHandle, baseline: LabBaseline, *, lock_timeout: float = 0) -> None:
    """Heal all faults, stop the added resources, restore each CIB and clear the failures.

    Raises LabError if the lab is not as in the baseline afterwards; it then needs a restore.
    The pytest plugin calls this between tests, so the lab's lock names "pytest" as its holder.
    """
    faults.heal(lab)
    power_on = partial(power, lab, "on")  # for the nodes that a test has left off
    with lock.held(lab.name, "pytest", lock_timeout=lock_timeout), lab.engine() as engine:
        cib_reset.reset(engine, lab.resolved(), baseline, power_on)
