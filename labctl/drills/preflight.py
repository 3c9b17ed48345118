"""Checks that a lab is healthy before a drill, so that existing problems are not blamed on its faults."""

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

# A drill may run without fencing, to show the consequences.
TOLERATED_FAILURES = frozenset({"fencing.enabled"})


def claim(members: Members, paths: LabPaths, record: ResolvedLab, say: ProgressCallback) -> None:
    """Reserve the lab for a drill. Raises ActionFailed if it is not healthy.

    `labctl fault inject` waits during the check, and is refused once the drill's record exists.
    """
    with fault_lock(paths, members.engine.pace):
        _require_healthy(members, paths, record, say)
        cleanup.CleanupRecord().save(paths)


def _require_healthy(members: Members, paths: LabPaths, record: ResolvedLab, say: ProgressCallback) -> None:
    """Clean up after an interrupted drill, then validate the lab."""
    flag = lab_flag(paths.lab)
    if record.until is Until.NODES:
        raise ActionFailed(
            Text("Lab {lab} has no cluster because it was started with --until nodes.", lab=paths.lab),
            fix=f"labctl up{flag}",
            code="drill.no_cluster",
        )
    if cleanup.clean_up_interrupted_locked(members, paths):
        say(Text("Cleaned up after an interrupted drill."))
    if faults := active(paths):
        raise ActionFailed(
            Text(
                "Lab {lab} already has active faults: {faults}.",
                lab=paths.lab,
                faults=", ".join(one.id for one in faults),
            ),
            fix=f"labctl fault heal{flag}",
            code="drill.faults_active",
        )
    say(Text("checking lab health"))
    failures = [
        one
        for one in examine(members.engine, record, active_tests=False).failures
        if one.id not in TOLERATED_FAILURES
    ]
    if failures:
        raise ActionFailed(
            Text("Cannot start a drill because lab {lab} is not healthy.", lab=paths.lab),
            details=Joined(
                "\n",
                [Text("{node}: {what}", node=one.node or paths.lab, what=one.message) for one in failures],
            ),
            fix=f"labctl validate{flag}",
            code="drill.lab_unhealthy",
        )
