"""The daemons behind failed checks, and the place of their errors in the results. Pure: no I/O.

labctl.diagnose.daemon_errors reads the errors.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from labctl.base.paths import for_lab
from labctl.base.text import Joined
from labctl.diagnose.checks.failed_actions import FailureCause
from labctl.diagnose.checks.result import CheckResult
from labctl.diagnose.checks.roster import Roster

OF_COROSYNC = ("corosync.members", "corosync.links", "corosync.internal-only")


class SuspectedDaemon(NamedTuple):
    """is_working: it runs and answers, but is not in touch with its peers."""

    machine: str
    unit: str
    is_working: bool = False


def suspected_daemons(result: CheckResult, clusters: Sequence[Roster]) -> Iterator[SuspectedDaemon]:
    """Yield the daemons whose log may tell why a check has failed, the most basic first."""
    is_injected = result.hint.startswith("labctl fault heal")
    if result.cause or is_injected:
        return
    if result.id in OF_COROSYNC and result.node:
        yield SuspectedDaemon(result.node, "corosync", is_working=True)
    for problem in result.problems:
        parts = problem.explained_by if result.id == "node.units" else problem.breaks
        for aspect, machine, name in sorted(parts):
            if aspect == "unit" and result.id in ("daemons", "node.units"):
                yield SuspectedDaemon(machine, name)
            elif aspect == "pacemaker" and result.id == "dc":
                yield SuspectedDaemon(machine, "pacemaker")
            elif aspect == "node" and result.id == "nodes.online" and problem.explained_by:
                # No outage, and so no error, explains a remote node whose connection is disabled.
                yield from _pacemaker_of_absent(name, clusters)


def _pacemaker_of_absent(name: str, clusters: Sequence[Roster]) -> Iterator[SuspectedDaemon]:
    """Yield the Pacemaker of the node with this name, if it has not joined its cluster."""
    for roster in clusters:
        for entry in roster.entries:
            if entry.name == name and entry.machine and roster.view and name not in roster.view.healthy:
                yield SuspectedDaemon(
                    entry.machine, "pacemaker" if entry.kind == "member" else "pacemaker_remote"
                )


def with_daemon_errors(
    results: Sequence[CheckResult], errors: Mapping[CheckResult, FailureCause], lab: str
) -> list[CheckResult]:
    """Add the daemons' errors to the results that they explain.

    Another start would fail alike, so the hint now shows the log, also for the failure's consequences.
    """
    explained = {}
    for result, error in errors.items():
        command = for_lab(lab, error.command)
        message = Joined("; ", [result.message, error.text], end=".")
        explained[result] = replace(result, message=message, hint=command, look=command)

    def updated(result: CheckResult) -> CheckResult:
        if root := explained.get(result.cause) if result.cause else None:
            return replace(result, cause=root, hint=root.hint)
        return explained.get(result, result)

    return [updated(result) for result in results]
