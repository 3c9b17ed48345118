"""Reads the commands and examples of a page in docs/, so that a test runs what a reader would."""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

DOCS = Path(__file__).parents[2] / "docs"
FENCED = re.compile(r"^```(\w*)\n(.*?)^```$", re.DOTALL | re.MULTILINE)
COMMENT = re.compile(r" {2,}# .*")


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

    def commands(self) -> list[str]:
        """The lines of indented blocks, and those after a prompt, in order and without comments."""
        text = FENCED.sub(lambda block: block[2] if block[1] == "console" else "", self.markdown)
        text = re.sub(r"\\\n {8}", "", text)  # a continued line
        return [COMMENT.sub("", line) for line in re.findall(r"^(?:\$ | {4})(\S.*)$", text, re.MULTILINE)]

    def command(self, part: str) -> str:
        """The first command that contains these words; those in tables and sentences come last."""
        inline = [code.replace(r"\|", "|") for code in re.findall(r"`([^`\n]+)`", self.markdown)]
        matching = [line for line in (*self.commands(), *inline) if part in line]
        assert matching, f"the page has no command with {part!r}"
        return matching[0]

    def rows(self) -> list[list[str]]:
        """The cells of all tables, with their headings."""
        lines = re.findall(r"^\|(?! ---)(.*)\|$", self.markdown, re.MULTILINE)
        return [[cell.strip() for cell in re.split(r"(?<!\\)\|", line)] for line in lines]


def page(name: str) -> Text:
    return Text((DOCS / name).read_text(encoding="utf-8"))
