"""Breaks text into lines of a terminal's width, between words only. Commands stay valid when copied."""

from __future__ import annotations

import re
from collections.abc import Iterator

from rich.cells import cell_len, chop_cells

__all__ = ["cell_len", "chop_cells", "fold", "fold_script", "shortened"]

# A word, which includes any code in backticks; or a labctl command that ends the text after a colon.
WORDS = re.compile(r"(?<=: )(?:labctl|\S*/lab) [a-z][^`\n]*[^.\s`]$|(?:`[^`\n]*`|[^\s`]|`)+")
# A word of the shell, with any quotes and arithmetic; an unclosed quote or a comment takes the rest.
SHELL_WORD = re.compile(r"""#.*|(?:\\.|\$\(\(.*?\)\)|'[^']*'|"(?:\\.|[^"\\])*"|['"].*|\S)+""")
QUOTED = re.compile(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*"|(?:^|(?<=\s))#[^\n]*""", re.DOTALL)
HERE_DOCUMENT = re.compile(r"""(?<!<)<<-?\s*['"\\]?(\w+)""")
CONTINUED = " \\"
INDENT = 4


def fold(text: str, width: int, under: int = 0, begun: int = 0) -> str:
    """Text in lines narrower than `width`. A command in `backticks` is split only if no line can hold it.

    under: spaces before each continuation line.  begun: columns that the first line has used already.
    """
    rows = []
    for number, paragraph in enumerate(text.split("\n")):
        taken = 0 if number else begun
        if taken + cell_len(paragraph) < width:
            rows.append(paragraph)
            continue
        row = paragraph[: len(paragraph) - len(paragraph.lstrip())]
        used, fresh = taken + cell_len(row), True
        for word in WORDS.findall(paragraph):
            if not fresh and used + 1 + cell_len(word) >= width:
                rows.append(row)
                row, used, fresh = " " * under, under, True
            if not fresh:
                row, used = f"{row} ", used + 1
            first, *rest = _continued(word, width, under + 1, used)
            *full, row = [row + first, *rest]
            rows += full
            used, fresh = cell_len(row) if rest else used + cell_len(word), False
        rows.append(row)
    return "\n".join(rows)


def fold_script(script: str, width: int, begun: int = 0) -> str:
    """Shell commands with long lines continued by backslashes, except in quotes and here-documents."""
    rows: list[str] = []
    code, delimiter = "", ""
    for line in script.split("\n"):
        if delimiter:
            rows.append(line)
            delimiter = "" if line.strip() == delimiter else delimiter
            continue
        in_quotes = re.search("['\"]", QUOTED.sub("", code))
        under = len(line) - len(line.lstrip()) + INDENT
        rows += [line] if in_quotes else _continued(line, width, under, 0 if rows else begun)
        code += f"{line}\n"
        delimiter = found[1] if (found := HERE_DOCUMENT.search(line)) else ""
    return "\n".join(rows)


def _continued(line: str, width: int, under: int, begun: int) -> Iterator[str]:
    if begun + cell_len(line) < width:
        yield line
        return
    start = end = 0
    indent = ""
    for word in SHELL_WORD.finditer(line):
        too_long = begun + cell_len(indent + line[start : word.end()]) + len(CONTINUED) >= width
        if too_long and end > start and word[0] != "\\":
            yield indent + line[start:end] + CONTINUED
            start, indent, begun = word.start(), " " * under, 0
        end = word.end()
    yield indent + line[start:]


def shortened(text: str, width: int) -> str:
    """The first line of a text, cut after a word if it is too wide; an ellipsis marks that there is more."""
    first, *more = text.splitlines() or [""]
    if cell_len(first) + 2 * bool(more) < width:
        return f"{first} …" if more else first
    ends = [word.end() for word in re.finditer(r"\S+", first) if cell_len(first[: word.end()]) + 2 < width]
    return f"{first[: max(ends, default=0)]} …"
