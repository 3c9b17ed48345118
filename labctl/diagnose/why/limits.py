"""Adds the limits of container nodes to the explanation of a lab's resource."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from labctl.diagnose.checks.kernel import KernelLimit
from labctl.diagnose.checks.obstacles import BUSY
from labctl.diagnose.why.answer import ResourceAccount, reason


def with_limits(account: ResourceAccount, limits: Sequence[KernelLimit]) -> ResourceAccount:
    """Add the limits of container nodes that stop a resource, or its primaries, to its explanation.

    Commands that cannot help against such a limit are removed from the other lines.
    """
    involved = account.involved
    is_waiting_to_start = bool(account.will_run) and not account.runs
    relevant = [
        limit
        for limit in limits
        if involved.intersection(limit.resources) or (limit.blocker and is_waiting_to_start)
    ]
    if not relevant:
        return account
    # It is no use to wait, to read the fencing history, or to act on a resource that cannot run here.
    futile_words = {"--wait", "history", *(name for limit in relevant for name in limit.resources)}
    busy_line = reason(BUSY.text, BUSY.argv)
    state, *rest = (
        replace(line, argv=()) if futile_words.intersection(line.argv) else line
        for line in account.lines
        if line != busy_line
    )
    reasons = (replace(reason(limit.text), command=limit.command) for limit in relevant)
    return replace(account, lines=(state, *reasons, *rest))
