"""Splits a line of shell text into simple commands and their words (POSIX.1-2017, XCU 2.3 and 2.9)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from labctl.base.text import Text
from labctl.pacemaker.cibfile.transcript import CALL, InputLine

# A part of a word that may contain spaces: a quotation, an escaped character or a command substitution.
PART = r"""'[^']*'|"(?>(?:\\.|[^"\\])*)"|\\.|\$\([^()]*\)|`[^`]*`"""
# Guides leave the # of Pacemaker's built-in node attributes unquoted.
TOKEN = re.compile(
    r"(?P<comment>\#(?!(?:uname|kind|id|is_dc|site-name|cluster-name|health\S*) \w).*)"
    r"|(?P<redirect>[0-9&]?>>?&?|<+-?)|(?P<operator>&&|\|\||[;|&])"
    rf"""|(?P<word>(?>(?:{PART}|<[\w-]+>|[^\s;|&<>'"])+))|(?P<quote>['"].*)"""
)
SUBSTITUTION = re.compile(r"\$\([^)]*|`[^`]*")
OPENING = ("if", "for", "while", "until", "case", "{")
CLOSING = ("fi", "done", "esac", "}")
FUNCTION = re.compile(r"(function [\w-]+( ?\(\))?|[\w-]+ ?\(\)) ?\{")
CONDITIONAL = Text("It depends on a condition, a loop or a function.")


@dataclass(frozen=True)
class ShellCommand:
    """A program with its arguments.

    output: the file that it is redirected to.  obstacle: why it cannot be applied, if it matters.
    """

    line: InputLine
    words: tuple[str, ...]
    output: str = ""
    obstacle: str = ""


def split(line: InputLine) -> Iterator[ShellCommand]:
    """Split a line into commands at ;, &&, || and the like. The words keep their quotes."""
    obstacle = ""  # passes on to the following commands, up to a semicolon
    for tokens, operator in _between_operators(line.text):
        command = _command(line, tokens, obstacle)
        if command.words:
            yield command
        if operator == ";":
            obstacle = ""
        elif operator == "||" or (operator == "&&" and not _is_expected_to_succeed(command)):
            obstacle = CONDITIONAL
        else:
            obstacle = command.obstacle


def without_keywords(words: tuple[str, ...]) -> tuple[str, ...]:
    """Remove the keywords that continue or end a block, such as `then` and `done`."""
    words = _without_continuing_keywords(words)
    if words and words[0] in CLOSING:
        return ()
    return words


def depth_change(words: tuple[str, ...]) -> int:
    """1 if the command opens a block, -1 if it closes one, and otherwise 0."""
    words = _without_continuing_keywords(words)
    if not words:
        return 0
    if words[0] in CLOSING:
        return -1
    if words[0] in OPENING or FUNCTION.match(" ".join(words)):
        return 1
    return 0


def _without_continuing_keywords(words: tuple[str, ...]) -> tuple[str, ...]:
    while words and words[0] in ("do", "then", "else"):
        words = words[1:]
    return words


def _between_operators(text: str) -> Iterator[tuple[list[re.Match[str]], str]]:
    """The tokens of each command, and the operator that ends it; that is empty for the last."""
    tokens: list[re.Match[str]] = []
    for token in TOKEN.finditer(text):
        if token.lastgroup == "operator":
            yield tokens, token.group()
            tokens = []
        else:
            tokens.append(token)
    yield tokens, ""


def _command(line: InputLine, tokens: Sequence[re.Match[str]], obstacle: str) -> ShellCommand:
    """Build a command from its tokens, separating the words from the targets of redirections."""
    words = []
    output = ""
    redirection = ""  # the operator whose target is the next word
    for token in tokens:
        kind, text = token.lastgroup, token.group()
        if kind == "redirect":
            redirection = text
        elif kind == "quote":
            words.append(text)
            obstacle = Text("A quotation mark is not closed on this line.")
        elif kind == "word":
            if not redirection:
                words.append(text)
            elif redirection == ">":
                output = text
            elif redirection == "<":
                obstacle = Text("It has a placeholder, or reads another file.")
            redirection = ""
    return ShellCommand(line, tuple(words), output, obstacle)


def _is_expected_to_succeed(command: ShellCommand) -> bool:
    """Whether a command before && is a step of the procedure, as opposed to a test."""
    text = " ".join(command.words)
    is_step = re.match(rf"{CALL}|cd |sleep ", text)
    is_query = re.search(" (status|show|config)( |$)", text)
    return bool(is_step) and not is_query
