"""Finds the simple commands in shell text, without running any (POSIX.1-2017, XCU 2).

Variables with literal values and `for` loops over literal words are evaluated. A command that depends on
anything else carries that obstacle.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from labctl.base.errors import BadFile
from labctl.base.text import Text
from labctl.pacemaker.cibfile import foreign, shell_syntax
from labctl.pacemaker.cibfile.shell_syntax import CONDITIONAL, SUBSTITUTION, ShellCommand
from labctl.pacemaker.cibfile.shell_words import UNKNOWN, WordExpander
from labctl.pacemaker.cibfile.transcript import HERE_DOCUMENT, InputLine

MAX_COMMANDS = 50_000
MAX_VALUE = 4096
MAX_NESTING = 8
ASSIGNMENT = re.compile(r"(?P<name>[A-Za-z_]\w*)(?P<appends>\+?)=(?P<value>.*)")
PREFIXES = ("sudo", "time", "command", "env", "export", "readonly", "declare", "local")
CONTROL_CHARACTER = re.compile("[\x01-\x08\x0b-\x1f]")
UNKNOWN_VALUE = Text("It uses a command's output, or a variable that the file does not set.")


def commands(lines: Sequence[InputLine], name: str) -> list[ShellCommand]:
    """The commands that a shell would run for these lines, with their final arguments.

    name: of the file. Raises BadFile.
    """
    script: list[ShellCommand] = []
    for line in lines:
        script += shell_syntax.split(line)
    return list(_Interpreter(name).run(script))


class _Interpreter:
    """Follows a script's assignments and loops. name: of the file."""

    def __init__(self, name: str) -> None:
        self._name = name
        self._step_count = 0
        self._expander = WordExpander(self._count_step)

    def run(self, script: Sequence[ShellCommand], nesting: int = 0) -> Iterator[ShellCommand]:
        """Expand the commands of a script, or of a loop's body. nesting: the number of loops around it."""
        depth = 0  # of the blocks that are not evaluated, such as conditions
        has_exited = False
        remaining = iter(script)
        for command in remaining:
            self._count_step()
            words = shell_syntax.without_keywords(command.words)
            if depth == 0 and nesting < MAX_NESTING and _is_loop_over_words(words):
                body = self._take_block(remaining)
                yield from self._run_loop(replace(command, words=words), body, nesting)
                continue

            depth = max(depth + shell_syntax.depth_change(command.words), 0)
            obstacle = command.obstacle
            if not obstacle and depth > 0:
                obstacle = CONDITIONAL
            if not obstacle and has_exited:
                obstacle = Text("The script exits before it.")
            yield from self._run_simple(replace(command, words=words, obstacle=obstacle))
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
        """Repeat a `for` loop's body for each value. If these are unknown, the body gets an obstacle."""
        _for, variable, _in, *words = head.words
        values = self._arguments(words)
        has_unknown_values = re.search(f"[{UNKNOWN}*?{{]", "".join(values))
        if head.obstacle or has_unknown_values or any(_is_jump(command) for command in body):
            values = [UNKNOWN]
            body = [replace(command, obstacle=CONDITIONAL) for command in body]
        for value in values:
            self._expander.variables[variable] = value
            yield from self.run(body, nesting + 1)

    def _run_simple(self, command: ShellCommand) -> Iterator[ShellCommand]:
        """Apply a command's assignments, and yield it with expanded words if it calls a program."""
        words = self._apply_prefixes(command)
        expanded = self._arguments(words)
        if not expanded:
            return
        program, *arguments = expanded
        if program in ("read", "unset"):
            for name in arguments:
                self._expander.variables[name] = UNKNOWN

        line = self._with_expanded_document(command.line)
        output = "".join(self._expander.fields(command.output))
        text = "".join(expanded) + "".join(inner.text for inner in line.document)
        obstacle = command.obstacle
        if UNKNOWN in text:
            obstacle = obstacle or UNKNOWN_VALUE
        elif CONTROL_CHARACTER.search(text):
            obstacle = Text("It has control characters from editing in a terminal.")
        if " " not in program:
            program = posixpath.basename(program)
        yield ShellCommand(line, (program, *arguments), output, obstacle)

    def _apply_prefixes(self, command: ShellCommand) -> Sequence[str]:
        """Apply the leading assignments, and skip prefixes such as `sudo -i`. Returns the remaining words."""
        has_prefix = bool(command.words) and command.words[0] in PREFIXES
        for position, word in enumerate(command.words):
            assignment = ASSIGNMENT.fullmatch(word)
            is_prefix_option = has_prefix and word.startswith("-")
            if assignment and not _hides_a_change(word):
                self._assign(assignment, command)
            elif word not in PREFIXES and not is_prefix_option:
                return command.words[position:]
        return ()

    def _assign(self, assignment: re.Match[str], command: ShellCommand) -> None:
        """Set a variable. It becomes unknown unless it certainly gets a plain value."""
        value = " ".join(self._expander.fields(assignment["value"]))
        is_array = value.startswith("(")
        if command.obstacle or assignment["appends"] or is_array or len(value) > MAX_VALUE:
            value = UNKNOWN
        self._expander.variables[assignment["name"]] = value

    def _arguments(self, words: Sequence[str]) -> list[str]:
        """The arguments that these words expand to."""
        arguments = []
        for word in words:
            arguments += self._expander.fields(word)
        return arguments

    def _with_expanded_document(self, line: InputLine) -> InputLine:
        """Replace the variables in a line's here-document, unless its delimiter is quoted."""
        marker = HERE_DOCUMENT.search(line.text)
        if not marker or marker["quote"]:
            return line
        document = [replace(inner, text=self._expander.substituted(inner.text)) for inner in line.document]
        return replace(line, document=tuple(document))

    def _count_step(self) -> None:
        """Count a command or an expansion, so that nested loops cannot run for long. Raises BadFile."""
        self._step_count += 1
        if self._step_count > MAX_COMMANDS:
            raise too_many(self._name, MAX_COMMANDS)


def too_many(name: str, limit: int) -> BadFile:
    """The error for a text with more commands than the limit."""
    return BadFile(
        Text("{path} has more than {limit} commands.", path=name, limit=limit),
        fix=Text("On a cluster node, run: cibadmin --query > cib.xml"),
        code="cib.too_large",
    )


def _is_loop_over_words(words: tuple[str, ...]) -> bool:
    """Whether the command is `for NAME in …`."""
    return len(words) >= 3 and words[0] == "for" and words[2] == "in"


def _is_jump(command: ShellCommand) -> bool:
    """Whether the command is `break` or `continue`, possibly after a keyword such as `then`."""
    return any(word in ("break", "continue") for word in command.words[:2])


def _hides_a_change(word: str) -> bool:
    """Whether a command substitution in the word changes the configuration, as in OUT=$(pcs …)."""
    return any(foreign.CHANGE.search(substitution) for substitution in SUBSTITUTION.findall(word))
