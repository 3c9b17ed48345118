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


def assigned(lines: Sequence[InputLine]) -> list[InputLine]:
    """The same lines, with the output and the failure of each command filled in."""
    exchanges: list[_Exchange] = []
    for line in lines:
        if not exchanges or _starts_exchange(line):
            exchanges.append(_Exchange(line))
        else:
            exchanges[-1].output.append(line)

    result: list[InputLine] = []
    for block in _blocks(exchanges):
        commands = [_with_output(exchange) for exchange in block]
        is_ambiguous = len(block) > 1 and commands[-1].failure is not CommandFailure.NONE
        for command, exchange in zip(commands, block, strict=True):
            result.append(replace(command, failure=CommandFailure.POSSIBLE) if is_ambiguous else command)
            result += exchange.output
    return result


def _starts_exchange(line: InputLine) -> bool:
    """Whether a line is certainly a command: it has the shell's first prompt, or it calls pcs or crm."""
    if line.prompt not in ("", "secondary"):
        return True
    return bool(TOOL_CALL.search(line.text)) and not ERROR.match(line.text)


def _blocks(exchanges: Sequence[_Exchange]) -> list[list[_Exchange]]:
    """Group the commands that were entered together at one prompt. Their output follows the last of them."""
    blocks: list[list[_Exchange]] = []
    is_open = False
    for exchange in exchanges:
        if is_open and not exchange.has_first_prompt:
            blocks[-1].append(exchange)
        else:
            blocks.append([exchange])
        has_output = any(not MAY_BE_COMMAND.match(line.text) for line in exchange.output)
        is_open = blocks[-1][0].has_first_prompt and not has_output
    return blocks


def _with_output(exchange: _Exchange) -> InputLine:
    output = "\n".join(line.text for line in exchange.output)
    return replace(exchange.command, output=output, failure=_failure(exchange, output))


def _failure(exchange: _Exchange, output: str) -> CommandFailure:
    """Judge a command by its output."""
    if not _starts_exchange(exchange.command):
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
