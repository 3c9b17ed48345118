"""Adds the causes of failed actions to the explanation of a lab's resource."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from labctl.base.text import Text
from labctl.diagnose.checks.failed_actions import FailedOperation
from labctl.diagnose.checks.obstacles import BUSY
from labctl.diagnose.why.answer import AnswerLine, ResourceAccount, reason_line


def with_failure_causes(
    account: ResourceAccount, operations: Sequence[FailedOperation], addressed: Callable[[str], str]
) -> ResourceAccount:
    """Add the causes of failed operations to the explanation of a resource.

    The causes follow the first line, each with the command that shows its details. The cleanup commands come
    last, because they only help after the repair.

    operations: the failed ones of the resource and of what it depends on.
    addressed: a function that adds the lab's name to a labctl command.
    """
    state_line, *other_lines = account.lines
    cause_lines, cleanup_lines = [], []
    for operation in operations:
        if operation.awaited:
            cause_lines.append(reason_line(operation.delay, BUSY.argv))
            other_lines = [_without_premature_command(line, operation, "") for line in other_lines]
        if operation.cause is None:
            continue
        details_command = addressed(operation.cause.command)
        if operation.cause.text:
            cause_lines.append(
                AnswerLine(Text("Cause: {cause}.", cause=operation.cause.text), command=details_command)
            )
        other_lines = [_without_premature_command(line, operation, details_command) for line in other_lines]
        advice = Text("After the repair, let the cluster try {resource} again.", resource=operation.resource)
        cleanup_lines.append(AnswerLine(advice, operation.cleanup))
    return replace(
        account, lines=(state_line, *dict.fromkeys(cause_lines), *other_lines, *dict.fromkeys(cleanup_lines))
    )


def _without_premature_command(
    line: AnswerLine, operation: FailedOperation, details_command: str
) -> AnswerLine:
    """Remove a line's command if it cannot help before the repair, because the operation would fail again.

    That applies to the failure's cleanup, and to every command if the operation's resource is down.
    details_command: shows the failure's details. It replaces the cleanup if the failure's cause is unknown.
    """
    # A line's `argv` is a command for a node, and its `command` is one for the host.
    suggests_cleanup = line.argv == operation.cleanup
    # A cause without a text means that the nodes were examined, and told nothing new.
    is_cause_unknown = operation.cause is not None and not operation.cause.text
    if suggests_cleanup and is_cause_unknown:
        return replace(line, argv=(), command=details_command)
    if suggests_cleanup or operation.is_down:
        return replace(line, argv=())
    return line
