"""Follows the effect of shell commands on variables. A value is either certain or UNKNOWN."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from labctl.pacemaker.cibfile import shell_syntax
from labctl.pacemaker.cibfile.shell_syntax import ShellCommand
from labctl.pacemaker.cibfile.shell_words import UNKNOWN, WordExpander

MAX_VALUE = 4096
ASSIGNMENT = re.compile(r"(?P<name>[A-Za-z_]\w*)(?P<appends>\+?)=(?P<value>.*)")
DECLARATIONS = ("export", "readonly", "declare", "typeset", "local")
# Commands that can set any variable that they name.
SETS_VARIABLES = re.compile(
    r"(?:^| )(?:read|unset|let|mapfile|readarray|getopts|eval|select|for|printf -v) |\(\(|^\(|^\w+\["
)
BARE_NAME = re.compile(r"(?<![\w${-])[A-Za-z_]\w*")
ASSIGNED_NAME = re.compile(r"(?<![\w-])([A-Za-z_]\w*)\+?=")


class VariableTracker:
    """Keeps the variables of a WordExpander up to date."""

    def __init__(self, expander: WordExpander) -> None:
        self._expander = expander
        self._variables = expander.variables
        self._set_by_functions: set[str] = set()
        self._before_subshell: dict[str, str] | None = None

    def assign(self, command: ShellCommand, prefix: Sequence[str]) -> None:
        """Apply the assignments among a command's first words, the prefix.

        A variable becomes UNKNOWN if it is set before a program, in a declaration with options
        (`declare -i`), or by a command that may not run.
        """
        is_declaration = bool(prefix) and prefix[0] in DECLARATIONS
        has_program = len(prefix) < len(command.words) and not is_declaration
        has_options = any(word.startswith("-") for word in prefix)
        is_certain = not (command.obstacle or has_program or has_options)

        declared: dict[str, str] = {}  # a declaration expands all its arguments before it assigns any
        for word in prefix:
            if assignment := ASSIGNMENT.fullmatch(word):
                value = self._value(assignment, is_declaration=is_declaration) if is_certain else UNKNOWN
                target = declared if is_declaration else self._variables
                target[assignment["name"]] = value
        self._variables.update(declared)

    def forget_side_effects(self, command: ShellCommand, *, is_in_function: bool) -> None:
        """Make the variables unknown that a command may change other than by a plain assignment."""
        text = " ".join(command.words)
        names = []
        if SETS_VARIABLES.search(shell_syntax.unquoted(text)):
            names = BARE_NAME.findall(text)
        elif command.obstacle:  # e.g. in a condition, where any NAME= may or may not take effect
            names = ASSIGNED_NAME.findall(text)
        self._forget(names)
        if is_in_function:  # it may be called at any later time
            self._set_by_functions.update(names)
        self._follow_subshell(text)

    def _value(self, assignment: re.Match[str], *, is_declaration: bool) -> str:
        """The value that an assignment gives its variable."""
        word = assignment["value"]
        has_brace_expansion = is_declaration and re.search(r"(?<!\$)\{", shell_syntax.unquoted(word))
        if assignment["appends"] or has_brace_expansion or assignment["name"] in self._set_by_functions:
            return UNKNOWN
        value = self._expander.value(word)
        return value if len(value) <= MAX_VALUE else UNKNOWN

    def _follow_subshell(self, text: str) -> None:
        """At a closing parenthesis, forget the variables that have changed since the opening one."""
        syntax = shell_syntax.unquoted(text)
        if syntax.count("(") > syntax.count(")") and self._before_subshell is None:
            self._before_subshell = dict(self._variables)
        elif syntax.count(")") > syntax.count("(") and self._before_subshell is not None:
            before = self._before_subshell
            self._forget([name for name, value in self._variables.items() if before.get(name) != value])
            self._before_subshell = None

    def _forget(self, names: Iterable[str]) -> None:
        for name in names:
            self._variables[name] = UNKNOWN
