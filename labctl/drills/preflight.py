"""A drill begins with a lab that is whole: it would blame its faults for what was wrong before."""

from __future__ import annotations

from labctl.drills import cleanup
from labctl.drills.members import Members
from labctl.errors import ActionFailed
from labctl.faults.client import fault_lock
from labctl.faults.record import active
from labctl.lab.examine import examine
from labctl.lab.plan import Until
from labctl.lab.resolved import ResolvedLab
from labctl.paths import LabPaths, lab_flag
from labctl.text import Joined, ProgressCallback, Text

# What is off, not broken: the drill shows what it costs.
TOLERATED_FAILURES = frozenset({"fencing.enabled"})


def claim(members: Members, paths: LabPaths, known: ResolvedLab, say: ProgressCallback) -> None:
    """Take a lab for a drill. Raises ActionFailed for one that is not whole.

    `labctl fault inject` waits while the lab is examined, and refuses once the drill's record is there.
    """
    with fault_lock(paths, members.engine.pace):
        _require_healthy(members, paths, known, say)
        cleanup.CleanupRecord().save(paths)


def _require_healthy(members: Members, paths: LabPaths, known: ResolvedLab, say: ProgressCallback) -> None:
    """Clear what a killed drill has left, then look."""
    flag = lab_flag(paths.lab)
    if known.until is Until.NODES:
        raise ActionFailed(
            Text("Lab {lab} has no cluster: it is up to its nodes only.", lab=paths.lab),
            fix=f"labctl up{flag}",
        )
    if cleanup.clean_up_interrupted_locked(members, paths):
        say(Text("removed what a drill had left that was killed"))
    if there := active(paths):
        raise ActionFailed(
            Text(
                "Lab {lab} has a fault already: {faults}.",
                lab=paths.lab,
                faults=", ".join(one.id for one in there),
            ),
            fix=f"labctl fault heal{flag}",
        )
    say(Text("looking whether the lab is whole"))
    wrong = [
        one for one in examine(members.engine, known, try_it=False).wrong if one.id not in TOLERATED_FAILURES
    ]
    if wrong:
        raise ActionFailed(
            Text("Lab {lab} is not whole, so a drill would prove nothing.", lab=paths.lab),
            details=Joined(
                "\n", [Text("{node}: {what}", node=one.node or paths.lab, what=one.message) for one in wrong]
            ),
            fix=f"labctl validate{flag}",
        )
