"""Reads the commands and examples of a page in docs/, so that a test runs what a reader would."""

from __future__ import annotations

import doctest
import re
from dataclasses import dataclass
from pathlib import Path

DOCS = Path(__file__).parents[2] / "docs"
FENCED = re.compile(r"^```(\w*)\n(.*?)^```$", re.DOTALL | re.MULTILINE)
COMMENT = re.compile(r" {2,}# .*")
COMMAND = re.compile(
    r"^\$ (?P<prompted>.*)\n(?P<output>(?:(?!\$ |```).*\n)*)|^ {4}(?P<indented>\S.*)$", re.MULTILINE
)
# What differs between two runs of a command, and the text that stands for it in a comparison.
VARYING = {
    r"\./lab\b": "labctl",
    r" --lab [\w-]+": "",
    r"\[ *(?=\d)": "[",  # the padding of a progress line's time
    r"\d+(\.\d+)?": "0",
    r"─+": "─",
    r"\.": "·",  # a full stop would merge with doctest's marker
    r"\s*…\s*": doctest.ELLIPSIS_MARKER,
}


class Command(str):
    """A page's command line, with the output that the page shows below it, if any."""

    __slots__ = ("output",)

    def __new__(cls, line: str, output: str = "") -> Command:
        command = super().__new__(cls, line)
        command.output = output
        return command

    def adapted(self, old: str, new: str) -> Command:
        """The command with other words, e.g. for a smaller lab. It must still print the page's output."""
        return Command(self.replace(old, new), self.output)

    def assert_shows(self, printed: str) -> None:
        assert self.output, f"the page shows no output of {self}"
        assert shows(self.output, printed), (
            f"The page shows:\n{self.output}\nThe command has printed:\n{printed}"
        )


def shows(documented: str, printed: str) -> bool:
    """Whether a page shows this output. Figures and white space may differ, and `…` stands for any text."""
    for pattern, replacement in VARYING.items():
        documented, printed = (re.sub(pattern, replacement, text) for text in (documented, printed))
    flags = doctest.ELLIPSIS | doctest.NORMALIZE_WHITESPACE
    return doctest.OutputChecker().check_output(documented, printed, flags)


@dataclass(frozen=True)
class Text:
    """A page, or one of its sections."""

    markdown: str

    def section(self, heading: str) -> Text:
        """The text from this heading to the next one of any level."""
        match = re.search(
            rf"^#+ {re.escape(heading)}\n(.*?)(?=^#+ |\Z)", self.markdown, re.DOTALL | re.MULTILINE
        )
        assert match, f"the page has no section {heading!r}"
        return Text(match[1])

    def blocks(self, language: str) -> list[str]:
        return [block for name, block in FENCED.findall(self.markdown) if name == language]

    def commands(self) -> list[Command]:
        """The lines of indented blocks, and those after a prompt, in order and without comments."""
        text = FENCED.sub(lambda block: block[0] if block[1] == "console" else "", self.markdown)
        text = re.sub(r"\\\n {8}", "", text)  # a continued line
        return [
            Command(COMMENT.sub("", found["prompted"] or found["indented"]), found["output"] or "")
            for found in COMMAND.finditer(text)
        ]

    def command(self, part: str) -> Command:
        """The first command that contains these words; those in tables and sentences come last."""
        inline = [Command(code.replace(r"\|", "|")) for code in re.findall(r"`([^`\n]+)`", self.markdown)]
        matching = [line for line in (*self.commands(), *inline) if part in line]
        assert matching, f"the page has no command with {part!r}"
        return matching[0]

    def rows(self) -> list[list[str]]:
        """The cells of all tables, with their headings."""
        lines = re.findall(r"^\|(?! ---)(.*)\|$", self.markdown, re.MULTILINE)
        return [[cell.strip() for cell in re.split(r"(?<!\\)\|", line)] for line in lines]


def page(name: str) -> Text:
    return Text((DOCS / name).read_text(encoding="utf-8"))
