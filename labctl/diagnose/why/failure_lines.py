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
    """Name the causes first, with the commands that show them. Each cleanup comes last, after the repair.

    operations: those of the resource, and of what it depends on.  addressed: adds the lab to a command.
    """
    state, *rest = account.lines
    causes, cleanups = [], []
    for operation in operations:
        if operation.cause is None:
            continue
        sentence = Text("Cause: {cause}.", cause=operation.cause.text or operation.text)
        causes.append(AnswerLine(sentence, command=addressed(operation.cause.command)))
        rest = [replace(line, argv=()) if line.argv == operation.cleanup else line for line in rest]
        advice = Text("After the repair, let the cluster try {resource} again.", resource=operation.resource)
        cleanups.append(AnswerLine(advice, operation.cleanup))
    return replace(account, lines=(state, *causes, *rest, *dict.fromkeys(cleanups)))
