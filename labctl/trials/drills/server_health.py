"""Runs the command of --healthy in each server, before the first fault and after each one."""

from __future__ import annotations

import time
from collections.abc import Callable

from labctl.base.deadline import Deadline
from labctl.base.errors import ActionFailed
from labctl.base.text import Joined, Text
from labctl.base.threads import in_parallel
from labctl.base.wait import found_within
from labctl.client.command_output import describe_output
from labctl.trials.drills.members import Members
from labctl.trials.drills.rounds import RoundRecovery
from labctl.trials.drills.settings import Argv, DrillSettings

COMMAND_SECONDS = 10.0
READY_SECONDS = 30.0
POLL_SECONDS = 1.0


def require_healthy(members: Members, settings: DrillSettings, waiting: Callable[[str], None]) -> None:
    """Raise ActionFailed unless the command succeeds in all servers."""
    if unhealthy := _await(members, settings.healthy, waiting, READY_SECONDS):
        raise ActionFailed(
            Text("The command of --healthy does not succeed on {nodes}.", nodes=", ".join(unhealthy)),
            details=Joined("\n", list(unhealthy.values())),
            code="drill.not_healthy",
        )


def confirmed(
    recovery: RoundRecovery, members: Members, settings: DrillSettings, waiting: Callable[[str], None]
) -> RoundRecovery:
    """Let a recovery last until the command succeeds in all servers, and fail if it does not."""
    if recovery.healthy_at is None or not _failures(members, settings.healthy):
        return recovery
    if unhealthy := _await(members, settings.healthy, waiting, settings.recovery_seconds):
        return RoundRecovery(missing=tuple(unhealthy), causes=tuple(unhealthy.values()))
    return RoundRecovery(time.time())


def _await(members: Members, command: Argv, waiting: Callable[[str], None], timeout: float) -> dict[str, str]:
    """Return the failures that remain after the timeout."""
    what = Text("all servers to be healthy")

    def are_healthy() -> bool:
        if failures := _failures(members, command):
            waiting(what)
        return not failures

    if found_within(what, are_healthy, deadline=Deadline(timeout, members.engine), every=POLL_SECONDS):
        return {}
    return _failures(members, command)


def _failures(members: Members, command: Argv) -> dict[str, str]:
    """Return why each unhealthy server is so, as a clause. Without a command, all are healthy."""
    nodes = members.names if command else ()
    results = in_parallel(lambda node: members.attempt(node, command, timeout=COMMAND_SECONDS), nodes)
    return {
        node: Text(
            "the command of --healthy failed on {node}: {output}", node=node, output=describe_output(result)
        )
        for node, result in zip(nodes, results, strict=True)
        if not result.ok
    }
