"""Expands the words of a shell command as far as literal variables allow (POSIX.1-2017, XCU 2.6)."""

from __future__ import annotations

import re
from collections.abc import Callable

from labctl.pacemaker.cibfile.shell_syntax import PART

UNKNOWN = "\0"  # stands for a value that only a shell could compute
# crmsh's $id= and $role= are no variables.
EXPANSION = re.compile(
    r"""\\(?P<escaped>[$"`\\])
    | \$(?!(?:id|id-ref|role)=)(?:
        (?P<name>\w+)
        | \{(?P<braced_name>\w+)(?::?[-=](?P<default>[^}$]*))?\}
        | [({@*]
    )
    | `""",
    re.VERBOSE,
)


class WordExpander:
    """Holds the shell's variables, and expands words with them.

    count_step: is called for each expansion, and raises an error if there are too many.
    """

    def __init__(self, count_step: Callable[[], None]) -> None:
        self.variables: dict[str, str] = {}
        self._count_step = count_step

    def fields(self, word: str) -> list[str]:
        """The arguments that a word becomes. The value of an unquoted variable is split at spaces."""
        fields = [""]
        is_quoted = False
        for part in re.split(f"({PART})", word):
            if part.startswith("'"):
                fields[-1] += part[1:-1]
                is_quoted = True
            elif part.startswith('"'):
                fields[-1] += self.substituted(part[1:-1])
                is_quoted = True
            elif part.startswith("\\"):
                fields[-1] += part[1:]
            else:
                first, *others = re.split(r"\s+", self.substituted(part))
                fields[-1] += first
                fields += others
        if is_quoted:
            return fields
        return [field for field in fields if field]

    def substituted(self, text: str) -> str:
        """Replace the variables in a text, as the shell does between double quotes."""
        return EXPANSION.sub(self._value, text)

    def _value(self, expansion: re.Match[str]) -> str:
        """The text that replaces a match of EXPANSION."""
        self._count_step()
        if expansion["escaped"]:
            return expansion["escaped"]
        name = expansion["name"] or expansion["braced_name"]
        if name in self.variables:
            return self.variables[name]
        if expansion["default"] is not None:
            return expansion["default"]
        return UNKNOWN
