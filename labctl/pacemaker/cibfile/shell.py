"""Finds the simple commands in shell text, without running any (POSIX.1-2017, XCU 2).

Braces, variables with literal values and `for` loops over literal words are evaluated, as bash does. A
command that depends on anything else carries that obstacle.
"""

from __future__ import annotations

import posixpath
import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace

from labctl.base.errors import BadFile
from labctl.base.text import Text
from labctl.pacemaker.cibfile import foreign, shell_syntax, transcript
from labctl.pacemaker.cibfile.line_report import CommandFailure, InputLine, LineReport
from labctl.pacemaker.cibfile.shell_syntax import CONDITIONAL, PLACEHOLDER, SUBSTITUTION, ShellCommand
from labctl.pacemaker.cibfile.shell_variables import ASSIGNMENT, DECLARATIONS, VariableTracker
from labctl.pacemaker.cibfile.shell_words import ASSUMED_HOME, TILDE, UNKNOWN, WordExpander

MAX_COMMANDS = 50_000
MAX_NESTING = 8
TOOLS = ("pcs", "crm")
PREFIXES = ("sudo", "time", "command", "env", *DECLARATIONS)
# With one of these variables, Pacemaker's programs change something other than the cluster.
OTHER_CIB = ("CIB_file", "CIB_shadow")
CONTROL_CHARACTER = re.compile("[\x01-\x08\x0b-\x1f]")
UNKNOWN_VALUE = Text(
    "It needs a shell to compute a value, such as a command's output, an unset variable or a file pattern."
)
UNKNOWN_OUTCOME = Text("An error follows, but the text does not show whether this command took effect.")


def commands(lines: Sequence[InputLine], report: LineReport) -> list[ShellCommand]:
    """The commands that a shell would run for these lines, with their final arguments. Raises BadFile."""
    script = list(shell_syntax.split(lines))
    expanded = list(_Interpreter(report).run(script))
    calls_by_line = Counter(command.line.number for command in expanded if command.words[0] in TOOLS)
    return [_with_doubt(command, calls_by_line[command.line.number]) for command in expanded]


def _with_doubt(command: ShellCommand, calls_on_line: int) -> ShellCommand:
    """Give a command an obstacle if an error may be its own or that of another call."""
    line = command.line
    if line.failure is CommandFailure.POSSIBLE or (line.has_failed and calls_on_line > 1):
        line = replace(line, failure=CommandFailure.POSSIBLE)
        return replace(command, line=line, obstacle=UNKNOWN_OUTCOME)
    return command


class _Interpreter:
    """Follows a script's assignments and loops."""

    def __init__(self, report: LineReport) -> None:
        self._report = report
        self._step_count = 0
        self._expander = WordExpander(self._count_step)
        self._tracker = VariableTracker(self._expander)

    def run(self, script: Sequence[ShellCommand], nesting: int = 0) -> Iterator[ShellCommand]:
        """Expand the commands of a script, or of a loop's body. nesting: the number of loops around it.

        A command that may not run gets an obstacle: the reason why it cannot be applied.
        """
        depth = 0  # of the blocks that are not evaluated, such as conditions
        has_exited = is_in_function = False
        remaining = iter(script)
        for command in remaining:
            self._count_step()
            words = shell_syntax.without_keywords(command.words)
            if depth == 0 and nesting < MAX_NESTING and _is_loop_over_words(words):
                body = self._take_block(remaining)
                yield from self._run_loop(replace(command, words=words), body, nesting)
                continue

            if depth == 0:  # the outermost block decides this for all commands in it
                is_in_function = shell_syntax.may_open_function(words)
            depth = max(depth + shell_syntax.depth_change(command.words), 0)
            obstacle = command.obstacle
            if not obstacle and depth > 0:
                obstacle = CONDITIONAL
            if not obstacle and has_exited:
                obstacle = Text("The script exits before it.")
            simple_command = replace(command, words=words, obstacle=obstacle)
            yield from self._run_simple(simple_command)
            self._tracker.forget_side_effects(simple_command, is_in_function=is_in_function)
            # After `exit` at a prompt, the session continues in another shell.
            if words[:1] == ("exit",) and not obstacle and not command.line.prompt:
                has_exited = True

    def _take_block(self, remaining: Iterator[ShellCommand]) -> list[ShellCommand]:
        """Consume the commands of the block that has just been opened, and the keyword that closes it."""
        body = []
        depth = 1
        for command in remaining:
            self._count_step()
            depth += shell_syntax.depth_change(command.words)
            if depth == 0:
                break
            body.append(command)
        return body

    def _run_loop(
        self, head: ShellCommand, body: Sequence[ShellCommand], nesting: int
    ) -> Iterator[ShellCommand]:
        """Repeat a `for` loop's body for each value.

        If the iterations cannot be predicted, the body is expanded once, and marked as conditional.
        """
        _for, variable, _in, *words = head.words
        values = self._arguments(words)
        has_unknown_value = any(UNKNOWN in value for value in values)
        if head.obstacle or has_unknown_value or any(_is_break_or_continue(command) for command in body):
            values = [UNKNOWN]
            body = [replace(command, obstacle=CONDITIONAL) for command in body]
        for value in values:
            self._expander.variables[variable] = value
            yield from self.run(body, nesting + 1)

    def _run_simple(self, command: ShellCommand) -> Iterator[ShellCommand]:
        """Apply a command's assignments, and yield it with expanded words if it calls a program."""
        prefix = _prefix(command.words)
        self._tracker.assign(command, prefix)
        expanded = self._arguments(command.words[len(prefix) :])
        if not expanded:
            self._note_assumptions(command)
            return
        program, *arguments = expanded
        if " " not in program:  # otherwise it is a quoted command line, not a path
            program = posixpath.basename(program)
        if program in TOOLS:
            self._note_assumptions(command)

        line = self._with_expanded_document(command.line)
        text = "".join(expanded) + "".join(inner.text for inner in line.document)
        obstacle = command.obstacle or self._obstacle_in(text)
        yield ShellCommand(line, (program, *arguments), self._expander.value(command.output), obstacle)

    def _obstacle_in(self, expanded_text: str) -> str:
        """Why a command cannot be applied with these arguments and the current variables, if it cannot."""
        if UNKNOWN in expanded_text:
            return UNKNOWN_VALUE
        if CONTROL_CHARACTER.search(expanded_text):
            return Text("It has control characters from editing in a terminal.")
        if any(self._expander.variables.get(name) for name in OTHER_CIB):
            return Text("The text sets CIB_file or CIB_shadow, so it may not change the cluster.")
        return ""

    def _note_assumptions(self, command: ShellCommand) -> None:
        """Report the words of a command whose meaning has to be assumed."""
        for word in command.words:
            if TILDE.match(word) and "HOME" not in self._expander.variables:
                self._report.note(command.line, Text("~ is assumed to be {path}.", path=ASSUMED_HOME))
            if re.search(PLACEHOLDER, shell_syntax.unquoted(word)):
                self._report.note(command.line, Text("a word in <> is assumed to stand for a value."))

    def _arguments(self, words: Sequence[str]) -> list[str]:
        """The arguments that these words expand to."""
        arguments = []
        for word in words:
            arguments += self._expander.fields(word)
        return arguments

    def _with_expanded_document(self, line: InputLine) -> InputLine:
        """Replace the variables in a line's here-document, unless its delimiter is quoted."""
        marker = transcript.here_document_marker(line.text)
        if not marker or marker["quote"]:
            return line
        document = [replace(inner, text=self._expander.in_document(inner.text)) for inner in line.document]
        return replace(line, document=tuple(document))

    def _count_step(self) -> None:
        """Count a command or an expansion, so that nested loops cannot run for long. Raises BadFile."""
        self._step_count += 1
        if self._step_count > MAX_COMMANDS:
            raise too_many(self._report.name, MAX_COMMANDS)


def too_many(name: str, limit: int) -> BadFile:
    """The error for a text with more commands than the limit."""
    return BadFile(
        Text("{path} has more than {limit} commands.", path=name, limit=limit),
        fix=Text("On a cluster node, run: cibadmin --query > cib.xml"),
        code="cib.too_large",
    )


def _prefix(words: tuple[str, ...]) -> tuple[str, ...]:
    """The words before a command's program: assignments, and wrappers such as `sudo -i`."""
    has_wrapper = bool(words) and words[0] in PREFIXES
    for position, word in enumerate(words):
        is_assignment = ASSIGNMENT.fullmatch(word) and not _hides_a_change(word)
        is_wrapper = word in PREFIXES or (has_wrapper and word.startswith("-"))
        if not is_assignment and not is_wrapper:
            return words[:position]
    return words


def _is_loop_over_words(words: tuple[str, ...]) -> bool:
    """Whether the command is `for NAME in …`."""
    return len(words) >= 3 and words[0] == "for" and words[2] == "in"


def _is_break_or_continue(command: ShellCommand) -> bool:
    """Whether the command is `break` or `continue`, possibly after a keyword such as `then`."""
    return any(word in ("break", "continue") for word in command.words[:2])


def _hides_a_change(word: str) -> bool:
    """Whether a command substitution in the word changes the configuration, as in OUT=$(pcs …)."""
    return any(foreign.CHANGE.search(substitution) for substitution in SUBSTITUTION.findall(word))
