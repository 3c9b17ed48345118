"""Adds the causes of failed actions to the explanation of a lab's resource."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from labctl.base.text import Text
from labctl.diagnose.checks.failed_actions import FailedOperation
from labctl.diagnose.why.answer import AnswerLine, ResourceAccount


def with_failure_causes(
    account: ResourceAccount, operations: Sequence[FailedOperation], addressed: Callable[[str], str]
) -> ResourceAccount:
    """Add the causes of failed operations to the explanation of a resource.

    The causes follow the first line, each with the command that shows it. The cleanups come last, because
    they only help after the repair.

    operations: the failed ones of the resource and of what it depends on. addressed: adds the lab's name to a
    command.
    """
    state, *rest = account.lines
    causes, cleanups = [], []
    for operation in operations:
        if operation.cause is None:
            continue
        command = addressed(operation.cause.command)
        if operation.cause.text:
            causes.append(AnswerLine(Text("Cause: {cause}.", cause=operation.cause.text), command=command))
        rest = [_without_premature_command(line, operation, command) for line in rest]
        advice = Text("After the repair, let the cluster try {resource} again.", resource=operation.resource)
        cleanups.append(AnswerLine(advice, operation.cleanup))
    return replace(account, lines=(state, *causes, *rest, *dict.fromkeys(cleanups)))


def _without_premature_command(line: AnswerLine, operation: FailedOperation, command: str) -> AnswerLine:
    """Remove a line's command if it cannot help before the repair, because the operation would fail again.

    If the failure's cause is unknown, the line about it gets `command` instead, which shows the details.
    """
    is_about_failure = line.argv == operation.cleanup
    if is_about_failure and operation.cause and not operation.cause.text:
        return replace(line, argv=(), command=command)
    return replace(line, argv=()) if is_about_failure or operation.is_down else line
