"""Finds the programs that a shell script of an exercise calls.

This is not a shell parser. It misses a program inside quotes, a here-document or another program's arguments.
That is the safe error: a false match would make a healthy image fail its acceptance test.
"""

from __future__ import annotations

import re

HERE_DOCUMENT = re.compile(r"""<<-?\s*['"]?(\w+)['"]?([^\n]*)\n.*?^\s*\1$""", re.DOTALL | re.MULTILINE)
# Text without commands: escapes, strings, comments, arithmetic, [[ tests ]], ${expansions} and arrays.
OPAQUE = re.compile(
    r"""\\.|'[^']*'|"(?>(?:\\.|\$\([^()]*\)|[^"\\])*)"|(?<!\S)#[^\n]*"""
    r"|\(\(.*?\)\)|\[\[ .*? \]\]|\$\{[^}]*\}|=\([^)]*\)",
    re.DOTALL,
)
CASE_PATTERN = re.compile(r"(?:\bcase [^\n]*? in\b|;;(?!\s*esac))[^)]*\)")
COMMAND = re.compile(
    r"(?:^|[;&|(]|\{ )\s*"
    r"(?>(?:(?:if|then|elif|else|while|until|do|timeout \d+|[!{]|\w+=[^\s(;]*)[ \t]+)*)"
    r"([a-z][\w.-]*)(?=[\s;|)]|$)",
    re.MULTILINE,
)
FUNCTION = re.compile(r"(\w+) ?\(\)")
OPTIONAL = re.compile(r"command -v ([\w.-]+)")
# bash's keywords and builtins, and the functions `problem` and `progress`, which labctl defines for checks.
NO_PROGRAMS = frozenset({
    "break", "case", "cd", "command", "continue", "declare", "do", "done", "echo", "else", "esac", "eval",
    "exec", "exit", "export", "false", "fi", "for", "kill", "local", "mapfile", "printf", "problem",
    "progress", "read", "return", "set", "shift", "shopt", "source", "test", "then", "trap", "true", "umask",
    "unset", "wait",
})  # fmt: skip


def programs(script: str) -> set[str]:
    """The names that the script looks up in PATH, except those that it tests for with `command -v`."""
    # Remove everything that could be mistaken for a command.
    code = HERE_DOCUMENT.sub(r"\2", script)  # keeps the rest of the line with the <<
    code = OPAQUE.sub("%", code)  # strings, comments and the like; "%" is never taken for a program
    code = CASE_PATTERN.sub(";", code)  # a command follows the pattern of a `case`, as it follows a ";"
    not_needed = {*NO_PROGRAMS, *FUNCTION.findall(code), *OPTIONAL.findall(code)}
    return set(COMMAND.findall(code)) - not_needed
