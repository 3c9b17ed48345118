"""The .env file next to a Compose file: NAME=value lines, as Compose reads them.

https://docs.docker.com/compose/how-tos/environment-variables/variable-interpolation/#env-file-syntax
Escapes and comments follow compose-go, dotenv/parser.go.
"""

from __future__ import annotations

import re
from collections import ChainMap
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from labctl.base.text import Text
from labctl.base.yamlfile.mistake import Mistake, Where, shown
from labctl.base.yamlfile.read import read_text
from labctl.labfile.parser.interpolation import interpolate

MAX_BYTES: Final = 64 * 1024
# A quoted value may span several lines. An unquoted value ends at a # that follows a space.
_LINE: Final = re.compile(
    r"""[^\S\n]*(?:export[^\S\n]+)?(?P<name>[^\s=:\#\'"]+)[^\S\n]*
        (?:[=:][^\S\n]*
          (?:'(?P<literal>(?:[^'\\]|\\.)*|[^']*)'|"(?P<quoted>(?:[^"\\]|\\.)*)"|(?P<bare>[^'"\n][^\n]*|))
          (?P<rest>[^\n]*))?(?:\n|$)""",
    re.VERBOSE | re.DOTALL,
)
_BLANK_OR_COMMENT: Final = re.compile(r"[^\S\n]*(?:\#[^\n]*)?(?:\n|$)")
_ESCAPE: Final = re.compile(r"\\(?:0(?P<octal>[0-3][0-7]{2})|(?P<character>.))", re.DOTALL)
_ESCAPES: Final = {**dict(zip('abfnrtv"\\', '\a\b\f\n\r\t\v"\\', strict=True)), "$": "$$"}


def read_dotenv(
    path: Path, environment: Mapping[str, str], *, raw: bool = False
) -> tuple[dict[str, str], list[Mistake]]:
    """Return the variables of a file and all errors in it. A missing file has neither.

    An error in a value has the variable's name as its path.
    environment: resolves variables in values, and takes precedence over the file's own variables.
    raw: take values literally, including quotes and dollar signs.
    """
    if not path.is_file():
        return {}, []
    text, mistakes = read_text(path, most=MAX_BYTES)
    if text is None:
        return {}, mistakes
    if raw:
        pairs = (line.partition("=") for line in text.splitlines() if not _BLANK_OR_COMMENT.fullmatch(line))
        return {name.strip(): value for name, _, value in pairs}, []
    return parse(text, str(path), environment)


def parse(text: str, file: str, environment: Mapping[str, str]) -> tuple[dict[str, str], list[Mistake]]:
    """Return the variables in the text of a .env file, and all errors in it.

    file: the file's name, for error messages.
    environment: resolves variables in values, and takes precedence over the file's own variables.
    """
    text = text.replace("\r\n", "\n").replace("\r", "\n")
    values: dict[str, str] = {}
    mistakes = []
    position = 0
    while position < len(text):
        if skipped := _BLANK_OR_COMMENT.match(text, position):
            position = skipped.end()
            continue
        line_number = text.count("\n", 0, position) + 1
        match = _LINE.match(text, position)  # one assignment, which spans several lines if its quotes do
        if match is None or _has_trailing_text(match):
            line = text[position:].partition("\n")[0]
            message = Text("must be NAME=value, not {line}", line=shown(line.strip()))
            mistakes.append(Mistake(Where(file, line_number), (), "env", message))
            position += len(line) + 1
            continue
        position = match.end()
        try:
            value = _value(match, ChainMap(environment, values))  # type: ignore[arg-type] # only read
        except ValueError as error:
            mistakes.append(Mistake(Where(file, line_number), (match["name"],), "variable", error.args[0]))
            continue
        if value is not None:  # None: the line has only a name, and that variable is not set
            values[match["name"]] = value
    return values, mistakes


def _has_trailing_text(match: re.Match[str]) -> bool:
    """Whether anything but a comment follows the value."""
    rest = match["rest"] or ""
    return bool(rest.partition("#")[0].strip())


def _value(found: re.Match[str], known: Mapping[str, str]) -> str | None:
    """Return the value of a matched .env line, with variables from `known` expanded unless single-quoted.

    The match has one of the groups literal ('...'), quoted ("...") and bare (no quotes). It has none for a
    name without a value, which is looked up in `known`, and is None if unset.
    """
    if found["literal"] is not None:
        return found["literal"].replace("\\'", "'")
    if found["quoted"] is not None:
        return interpolate(_ESCAPE.sub(_unescaped, found["quoted"]), known)
    if found["bare"] is None:
        return known.get(found["name"])
    return interpolate(found["bare"].partition(" #")[0].strip(), known)


def _unescaped(escape: re.Match[str]) -> str:
    """Return the character for an escape sequence. An unknown sequence is left unchanged."""
    if escape["octal"]:
        return chr(int(escape["octal"], 8))
    return _ESCAPES.get(escape["character"], escape[0])
