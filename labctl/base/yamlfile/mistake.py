"""An error in a file, as data: location, key path, stable code and message."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from labctl.base.errors import BadFile
from labctl.base.text import Joined, Text

KeyPath = tuple[str | int, ...]
Problem = tuple[KeyPath, str, str]
"""An error whose place is still to be found: key path, code, text."""


@dataclass(frozen=True)
class Where:
    """A place in a file; lines count from 1."""

    file: str
    line: int


@dataclass(frozen=True)
class Mistake:
    """One error in a file. `code` is stable; the text is for people."""

    where: Where
    path: KeyPath
    code: str
    text: str

    @property
    def message(self) -> Text:
        """The error as one line: FILE:LINE: KEY: TEXT."""
        key = "".join(f"[{part}]" if isinstance(part, int) else f".{shown(part)}" for part in self.path)
        place = f"{self.where.file}:{self.where.line}"
        return Joined(": ", filter(None, (place, key.lstrip("."), self.text)))

    def __str__(self) -> str:
        return str(self.message)


def bad_file(mistakes: Iterable[Mistake], fix: str) -> BadFile:
    """All errors as one error, in the order of the files' lines."""
    listed = sorted(set(mistakes), key=lambda mistake: (mistake.where.file, mistake.where.line, str(mistake)))
    files = ", ".join(dict.fromkeys(mistake.where.file for mistake in listed))
    return BadFile(
        Text("Found an error in {files}.", files=files)
        if len(listed) == 1
        else Text("Found {count} errors in {files}.", count=len(listed), files=files),
        details=Joined("\n", (mistake.message for mistake in listed)),
        fix=fix,
        code="file.invalid",
    )


def shown(text: str) -> str:
    """Text from a file, made printable and shortened for use in a message."""
    safe = "".join(char if char.isprintable() else "?" for char in text)
    return safe if len(safe) <= 120 else safe[:117] + "..."
