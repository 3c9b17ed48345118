"""Splits a line of shell text into simple commands and their words (POSIX.1-2017, XCU 2.3 and 2.9)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from labctl.base.text import Text
from labctl.pacemaker.cibfile.line_report import InputLine
from labctl.pacemaker.cibfile.transcript import CALL, NODE_ATTRIBUTE

# A part of a word that may contain spaces: a quotation, an escaped character or a command substitution.
PART = r"""\$'(?>(?:\\.|[^'\\])*)'|'[^']*'|\$?"(?>(?:\\.|[^"\\])*)"|\\.|\$\([^()]*\)|`[^`]*`"""
PLACEHOLDER = r"<[\w-]+>"  # guides and redacted posts have these in place of values
TOKEN = re.compile(
    r"(?P<comment>\#.*)"
    r"|(?P<redirect>[0-9&]?>>?[&|]?|<+-?)|(?P<operator>&&|\|\||[;|&])"
    rf"""|(?P<word>(?>(?:{PART}|{PLACEHOLDER}|[^\s;|&<>'"])+))|(?P<quote>['"].*)"""
)
SUBSTITUTION = re.compile(r"\$\([^)]*|`[^`]*")
OPENING = ("if", "for", "while", "until", "case", "{")
CLOSING = ("fi", "done", "esac", "}")
FUNCTION = re.compile(r"(function [\w-]+( ?\(\))?|[\w-]+ ?\(\)) ?\{")
# A comment that was meant as a part of a rule.
RULE_AS_COMMENT = re.compile(rf"{NODE_ATTRIBUTE} +(?:eq|ne|lte?|gte?) ")
HISTORY_EXPANSION = re.compile(r'![^\s=("]')
# The commands whose quotation may continue on later lines. Elsewhere it is an apostrophe in prose.
TAKES_LONG_TEXT = re.compile(r"\s*(?:(?:sudo|echo|printf|ssh|su|bash|sh|export|:) |\w+=)")
UNCLOSED = Text("A quotation mark is not closed on this line.")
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


def split(lines: Sequence[InputLine]) -> Iterator[ShellCommand]:
    """Split lines into their commands. The words keep their quotes."""
    open_quote = ""  # the mark that closes a quotation of several lines
    for line in lines:
        commands = list(_split_line(line))
        if open_quote:
            obstacle = Text("It is inside a quotation that begins on an earlier line.")
            commands = [replace(command, obstacle=obstacle) for command in commands]
            if line.text.count(open_quote) % 2 == 1:
                open_quote = ""
        elif commands and commands[-1].obstacle == UNCLOSED and TAKES_LONG_TEXT.match(line.text):
            unclosed_quotation = commands[-1].words[-1]
            open_quote = unclosed_quotation[0]
        yield from commands


def unquoted(text: str) -> str:
    """Remove the quotations, escaped characters and command substitutions from shell text."""
    return re.sub(PART, "", text)


def _split_line(line: InputLine) -> Iterator[ShellCommand]:
    """Split a line into commands at ;, &&, || and the like."""
    obstacle = ""  # why a command cannot be applied; it passes on to the next ones, up to a semicolon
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


def may_open_function(words: tuple[str, ...]) -> bool:
    """Whether the command is the head of a function, or a brace, which may follow such a head."""
    return words[:1] == ("{",) or bool(FUNCTION.match(" ".join(words)))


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
    """Build a command from its tokens, separating the words from the targets of redirections.

    obstacle: why it cannot be applied, if the commands before it already give a reason.
    """
    words = []
    output = ""
    redirection = ""  # the operator whose target is the next word
    for token in tokens:
        kind, text = token.lastgroup, token.group()
        if kind == "redirect":
            redirection = text
        elif kind == "quote":  # a mark that is never closed, with the rest of the line
            words.append(text)
            obstacle = UNCLOSED
        elif kind == "comment" and RULE_AS_COMMENT.match(text):  # e.g. #uname eq node1
            obstacle = Text("The shell reads the # as the start of a comment. Put the word in quotes.")
        elif kind == "word":
            obstacle = obstacle or _obstacle_in_word(text, is_interactive=bool(line.prompt))
            if not redirection:
                words.append(text)
            elif redirection in (">", "1>", "&>", ">|"):
                output = text
            elif redirection == "<":
                obstacle = Text("It has a placeholder, or reads another file.")
            redirection = ""
    return ShellCommand(line, tuple(words), output, obstacle)


def _obstacle_in_word(word: str, *, is_interactive: bool) -> str:
    """Why the shell would not pass a word on to the program, if it would not."""
    bare = unquoted(word)
    if ("(" in bare or ")" in bare) and "$(" not in bare:
        return Text("The shell does not pass on a parenthesis without quotes.")
    if is_interactive and "!" in word:
        parts = re.split(f"({PART})", word)
        # Only single quotes and a backslash protect a ! from history expansion.
        expandable = [part for part in parts if not part.startswith(("'", "$'", "\\"))]
        if any(HISTORY_EXPANSION.search(part) for part in expandable):
            return Text("At a prompt, the shell reads the ! as a reference to its history.")
    return ""


def _is_expected_to_succeed(command: ShellCommand) -> bool:
    """Whether a command before && is a step of the procedure, as opposed to a test."""
    text = " ".join(command.words)
    is_step = re.match(rf"{CALL}|cd |sleep ", text)
    is_query = re.search(" (status|show|config)( |$)", text)
    return bool(is_step) and not is_query
