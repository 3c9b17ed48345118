"""Adds the limits of container nodes to the explanation of a lab's resource."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from labctl.diagnose.checks.kernel import KernelLimit
from labctl.diagnose.checks.obstacles import BUSY
from labctl.diagnose.why.answer import ResourceAccount, reason_line


def with_limits(account: ResourceAccount, limits: Sequence[KernelLimit]) -> ResourceAccount:
    """Add to a resource's explanation the missing kernel features of container nodes that keep it stopped.

    Commands that cannot help against such a limit are removed from the other lines.
    """
    involved = account.involved  # the resources that it requires, and those to which a cause applies
    is_waiting_to_start = bool(account.will_run) and not account.runs
    # A limit matters if it hits the resource or one that it needs. A limit with a `blocker`, a fence device
    # that cannot work, also holds up every other start.
    relevant_limits = [
        limit
        for limit in limits
        if involved.intersection(limit.resources) or (limit.blocker and is_waiting_to_start)
    ]
    if not relevant_limits:
        return account

    # It is no use to wait, to read the fencing history, or to act on a resource that cannot run here.
    # Such commands are recognized by these arguments.
    futile_arguments = {"--wait", "history", *(name for limit in relevant_limits for name in limit.resources)}
    busy_line = reason_line(BUSY.text, BUSY.argv)  # it would claim that the cluster only needs more time
    state_line, *other_lines = [
        replace(line, argv=()) if futile_arguments.intersection(line.argv) else line
        for line in account.lines
        if line != busy_line
    ]
    limit_lines = [replace(reason_line(limit.text), command=limit.command) for limit in relevant_limits]
    # The first line states the resource's state, and the limits follow it as the main reason.
    return replace(account, lines=(state_line, *limit_lines, *other_lines))
