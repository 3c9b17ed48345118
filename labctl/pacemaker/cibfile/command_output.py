"""Assigns the output in a pasted session to its commands, and tells from it which of them have failed."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from labctl.pacemaker.cibfile.line_report import CommandFailure, InputLine
from labctl.pacemaker.cibfile.transcript import CALL

# A call of pcs or crm, also later in the line or through a variable.
TOOL_CALL = re.compile(rf"(?:^\s*|[;&|] *)(?:do |then )?(?:{CALL}|\$\{{?\w+\}}? )")
# The messages of pcs and crmsh, of the shell, and of sudo.
ERROR = re.compile(
    r"(?m)^[ \t]*(?:(?:Error|ERROR|Usage):|Traceback \(most recent call last\)"
    r"|-?(?:ba|da|z)?sh: (?!warning)|\S+: line \d+: |sudo: (?!unable to resolve)|\S+ is not in the sudoers)"
)
INTERRUPTION = re.compile(r"(?m)^\^C")
# Despite an error, these show that the configuration was changed.
SUCCESS = re.compile(r"Cluster has been successfully set up|CIB updated|commit \(y/n\)\? *y")
FAILED_WAIT = re.compile(r"(?i)waiting timeout|is (?:not )?running on")
# The tools' own output begins with a capital letter, or with a name and a colon.
MAY_BE_COMMAND = re.compile(r"(?m)^[ \t]*(?!\S+:(?: |$))[a-z./]")


@dataclass
class _Exchange:
    """A command, and the lines up to the next one."""

    command: InputLine
    output: list[InputLine] = field(default_factory=list)

    @property
    def has_first_prompt(self) -> bool:
        return self.command.prompt not in ("", "secondary")


def with_outcomes(lines: Sequence[InputLine]) -> list[InputLine]:
    """Copy a session's lines, and fill in each command's output and whether it has failed."""
    result: list[InputLine] = []
    for entered_together in _group_by_prompt(_exchanges(lines)):
        commands = [_with_output(exchange) for exchange in entered_together]
        # Commands pasted at one prompt print after the last of them, so an error may be that of any.
        if len(commands) > 1 and commands[-1].failure is not CommandFailure.NONE:
            commands = [replace(command, failure=CommandFailure.POSSIBLE) for command in commands]
        for command, exchange in zip(commands, entered_together, strict=True):
            result += [command, *exchange.output]
    return result


def _exchanges(lines: Sequence[InputLine]) -> list[_Exchange]:
    """Pair each command with the lines up to the next one."""
    exchanges: list[_Exchange] = []
    for line in lines:
        if not exchanges or _is_command(line):
            exchanges.append(_Exchange(line))
        else:
            exchanges[-1].output.append(line)
    return exchanges


def _is_command(line: InputLine) -> bool:
    """Whether a line is certainly a command: it has the shell's first prompt, or it calls pcs or crm."""
    if line.prompt not in ("", "secondary"):
        return True
    return bool(TOOL_CALL.search(line.text)) and not ERROR.match(line.text)


def _group_by_prompt(exchanges: Sequence[_Exchange]) -> list[list[_Exchange]]:
    """Group the commands that were entered together at one prompt. Their output follows the last of them."""
    groups: list[list[_Exchange]] = []
    may_continue = False  # the last group began at a prompt, and has printed nothing yet
    for exchange in exchanges:
        if may_continue and not exchange.has_first_prompt:
            groups[-1].append(exchange)
        else:
            groups.append([exchange])
        has_output = any(not MAY_BE_COMMAND.match(line.text) for line in exchange.output)
        may_continue = groups[-1][0].has_first_prompt and not has_output
    return groups


def _with_output(exchange: _Exchange) -> InputLine:
    output = "\n".join(line.text for line in exchange.output)
    return replace(exchange.command, output=output, failure=_failure(exchange, output))


def _failure(exchange: _Exchange, output: str) -> CommandFailure:
    """Tell from a command's output whether it has failed to change the configuration."""
    if not _is_command(exchange.command):
        return CommandFailure.NONE  # the beginning of a text that has no command yet
    has_only_failed_to_wait = "--wait" in exchange.command.text and FAILED_WAIT.search(output)
    if SUCCESS.search(output) or has_only_failed_to_wait:
        return CommandFailure.NONE
    error = ERROR.search(output)
    if not error:
        return CommandFailure.POSSIBLE if INTERRUPTION.search(output) else CommandFailure.NONE
    # Without prompts, a line before the error may be the command that it belongs to.
    if not exchange.has_first_prompt and MAY_BE_COMMAND.search(output, 0, error.start()):
        return CommandFailure.POSSIBLE
    return CommandFailure.CERTAIN
