"""Expands the words of a shell command as far as the text itself determines them (bash(1), "EXPANSION")."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import NamedTuple

from labctl.pacemaker.cibfile import shell_braces
from labctl.pacemaker.cibfile.shell_syntax import PART

UNKNOWN = "\0"  # stands for a value that only a shell on the node could compute
ASSUMED_HOME = "/root"
EXPANSION = re.compile(
    r"""\\(?P<escaped>[$"`\\])
    | \$(?P<name>[A-Za-z_]\w*)
    | \$\{(?P<braced_name>\w+)(?:(?P<operator>:?[-=])(?P<default>[^}$`~\\]*))?\}
    | \$[({\[@*#?$!0-9-]  # a substitution, arithmetic, another operator, or a special parameter
    | `""",
    re.VERBOSE | re.ASCII,
)
# bash also expands a tilde in an argument that looks like an assignment.
TILDE = re.compile(r"(?P<assignment>[A-Za-z_]\w*=)?~(?P<user>[\w.+-]*)(?=/|$)")
WILDCARD = re.compile(r"[*?]|\[[^][]+\]")


class _WordPiece(NamedTuple):
    """A part of a word, after its variables are replaced and its quotes removed."""

    text: str
    is_quoted: bool


@dataclass
class _Field:
    """An argument in the making. unquoted: the part of its text in which wildcards count."""

    text: str = ""
    unquoted: str = ""
    has_quotes: bool = False

    def append(self, text: str, *, is_quoted: bool) -> None:
        self.text += text
        self.unquoted += "_" if is_quoted else text
        self.has_quotes = self.has_quotes or is_quoted

    def after_pathname_expansion(self) -> str:
        """Mark a pattern as unknown, because it stands for files on the node.

        A pattern such as clientspec=* or regexp%web.* matches no file, and then stays as it is.
        """
        may_name_files = "=" not in self.text and "%" not in self.text
        if may_name_files and WILDCARD.search(self.unquoted):
            return self.text + UNKNOWN
        return self.text


class WordExpander:
    """Holds the shell's variables, and expands words with them.

    count_step: is called for each expansion, and raises an error if there are too many.
    """

    def __init__(self, count_step: Callable[[], None]) -> None:
        self.variables: dict[str, str] = {}
        self._count_step = count_step

    def fields(self, word: str) -> list[str]:
        """The arguments that a word becomes, after all kinds of expansion."""
        words = shell_braces.expand(word)
        if words is None:
            return [UNKNOWN]
        for _ in words[1:]:  # each word that braces add counts against the script's limit
            self._count_step()
        fields = []
        for expanded_word in words:
            fields += self._split(expanded_word)
        return [field.after_pathname_expansion() for field in fields]

    def value(self, word: str) -> str:
        """Expand the right side of an assignment, in which braces, spaces and wildcards mean nothing."""
        return "".join(piece.text for piece in self._pieces(word))

    def in_document(self, text: str) -> str:
        """Replace the variables in a line of a here-document. A backslash before a quote stays there."""
        return '\\"'.join(self._substituted(part) for part in re.split(r'(?<!\\)\\"', text))

    def _split(self, word: str) -> list[_Field]:
        """Expand a word, and split it at the spaces in the values of its unquoted variables."""
        fields = [_Field()]
        for piece in self._pieces(word):
            if piece.is_quoted:
                fields[-1].append(piece.text, is_quoted=True)
                continue
            for position, text in enumerate(re.split(r"[ \t\n]+", piece.text)):
                if position > 0:
                    fields.append(_Field())
                fields[-1].append(text, is_quoted=False)
        return [field for field in fields if field.text or field.has_quotes]

    def _pieces(self, word: str) -> Iterator[_WordPiece]:
        """Expand the tilde and the variables in a word, part by part."""
        if tilde := TILDE.match(word):
            home = UNKNOWN if tilde["user"] else self.variables.get("HOME", ASSUMED_HOME)
            yield _WordPiece((tilde["assignment"] or "") + home, is_quoted=True)
            word = word[tilde.end() :]
        for part in re.split(f"({PART})", word):
            if part.startswith("$'") and "\\" in part:
                yield _WordPiece(UNKNOWN, is_quoted=True)  # it has escape sequences of C
            elif part.startswith(("'", "$'")):
                yield _WordPiece(part.removeprefix("$")[1:-1], is_quoted=True)
            elif part.startswith(('"', '$"')):
                yield _WordPiece(self._substituted(part.removeprefix("$")[1:-1]), is_quoted=True)
            elif part.startswith("\\"):
                yield _WordPiece(part[1:], is_quoted=True)
            elif "$" in part and "IFS" in self.variables:
                yield _WordPiece(UNKNOWN, is_quoted=False)  # it is split at other characters
            else:
                yield _WordPiece(self._substituted(part), is_quoted=False)

    def _substituted(self, text: str) -> str:
        """Replace the variables in a text, as the shell does between double quotes."""
        return EXPANSION.sub(self._replacement, text)

    def _replacement(self, expansion: re.Match[str]) -> str:
        """The text that replaces a match of EXPANSION."""
        self._count_step()
        if expansion["escaped"]:
            return expansion["escaped"]
        name = expansion["name"] or expansion["braced_name"]
        if expansion["operator"]:
            return self._value_or_default(name, expansion["operator"], expansion["default"])
        return self.variables.get(name, UNKNOWN)

    def _value_or_default(self, name: str, operator: str, default: str) -> str:
        """Expand ${NAME-DEFAULT}. With `:`, an empty value counts as none. With `=`, the default is kept."""
        value = self.variables.get(name)
        if value is not None and (value or not operator.startswith(":")):
            return value
        if operator.endswith("="):
            self.variables[name] = default
        return default
