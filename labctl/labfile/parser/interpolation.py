"""Compose's variables in values: $NAME, ${NAME}, ${NAME:-default} and their like; $$ is a dollar.

compose-spec, 12-interpolation.md. A dollar that starts no variable is literal, and a default may contain
pairs of braces (compose-go, template/template.go).
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final

from labctl.base.text import Text

MAX_DEPTH: Final = 8
_NAME: Final = r"[A-Za-z_][A-Za-z0-9_]*"
_VARIABLE: Final = re.compile(
    rf"\$(?:(?P<escaped>\$)|(?P<bare>{_NAME})|\{{(?P<name>{_NAME})(?P<operator>:?[-?+])?|\{{)"
)
_BRACE: Final = re.compile(r"[{}]")


def interpolate(text: str, environment: Mapping[str, str]) -> str:
    """Replace the variables in one value.

    Unlike Compose, a variable that is not set and has no default is refused: an empty
    password or address would only fail later.  Raises ValueError.
    """
    return _substitute(text, environment, 0) if "$" in text else text


def _substitute(text: str, environment: Mapping[str, str], depth: int) -> str:
    """Replace $NAME, ${NAME} and ${NAME:-word} in the text with their values, and $$ with a dollar sign.

    In ${NAME:-word}, the operator is ":-"; as in sh, there are also + and ?. The word may itself contain
    variables. depth: the number of variables in which the text is nested. Raises ValueError.
    """
    parts, position = [], 0
    while match := _VARIABLE.search(text, position):
        parts.append(text[position : match.start()])
        position = match.end()
        if match["escaped"]:
            parts.append("$")
            continue
        name = match["bare"] or match["name"]  # from $NAME or from ${NAME
        operator, word = match["operator"] or "", ""
        # The name is None for a "${" that no valid name follows.
        if name is None or depth == MAX_DEPTH:
            raise ValueError(_INVALID_SYNTAX)
        if operator:
            is_set = _lookup(name, operator, environment) is not None
            # After +, the word applies if the variable is set. After - and ?, it applies if it is not.
            uses_word = is_set if operator.endswith("+") else not is_set
            end = _closing_brace(text, position)
            # An unused word may refer to unset variables, so only its syntax is checked.
            word = _substitute(text[position:end], environment if uses_word else _EverythingSet(), depth + 1)
            position = end
        has_braces = bool(match["name"])
        if has_braces:
            if text[position : position + 1] != "}":
                raise ValueError(_INVALID_SYNTAX)
            position += 1
        parts.append(_expansion(name, operator, word, environment))
    return "".join(parts) + text[position:]


def _closing_brace(text: str, start: int) -> int:
    """Return the index of the brace that closes a ${ opened before `start`.

    If the braces are unbalanced, return that of the last closing brace, or len(text) if there is none.
    """
    open_braces, last_closing = 1, len(text)
    for brace in _BRACE.finditer(text, start):
        if brace[0] == "{":
            open_braces += 1
            continue
        open_braces, last_closing = open_braces - 1, brace.start()
        if not open_braces:
            break
    return last_closing


_INVALID_SYNTAX: Final = Text(
    "invalid variable syntax: use ${NAME} or ${NAME:-default}, or $$ for a literal dollar sign"
)


class _EverythingSet(dict[str, str]):
    """An environment in which every variable is set."""

    def get(self, _key: str, _default: object = None) -> str:
        return "-"


def _lookup(name: str, operator: str, environment: Mapping[str, str]) -> str | None:
    """Return a variable's value, or None if it is unset. An operator with a colon treats "" as unset."""
    value = environment.get(name)
    if not value and operator.startswith(":"):
        return None
    return value


def _expansion(name: str, operator: str, word: str, environment: Mapping[str, str]) -> str:
    """Return the text that replaces ${NAME<operator>word}. Raises ValueError if a required NAME is unset.

    As in sh, the word replaces a set variable after +, is the default after -, and the error message after ?.
    A variable without an operator is required, too.
    """
    given = _lookup(name, operator, environment)
    if operator.endswith("+"):
        return word if given is not None else ""
    if given is not None:
        return given
    if operator.endswith("-"):
        return word
    if word:
        raise ValueError(Text("the environment variable {name} is not set: {reason}", name=name, reason=word))
    raise ValueError(
        Text("the environment variable {name} is not set; set it, or write ${{{name}:-default}}", name=name)
    )
