"""A line of a user's text, and the report on the lines that are not applied as they stand."""

from __future__ import annotations

import enum
import re
from dataclasses import dataclass, field

from labctl.base.errors import BadFile
from labctl.base.text import Joined, Text, listed, printable

CORRECT_LINES = Text("Correct or remove these lines, or run this on a node: cibadmin --query > cib.xml")
SHOWN_LINES = 10


class CommandFailure(enum.Enum):
    """Whether a session shows that a command has failed."""

    NONE = enum.auto()
    POSSIBLE = enum.auto()  # there is an error, but it may be that of another command
    CERTAIN = enum.auto()


@dataclass(frozen=True)
class InputLine:
    """One line of input, joined with the rows on which it continues.

    prompt: "shell", "root" (a mere #), "secondary" (>), "crm", or empty.  level: that of crmsh's prompt.
    following: the next row of the text, unless it has a prompt.  document: its here-document.
    output: of a command, the lines up to the next one.  failure: what that output says about it.
    """

    number: int
    text: str
    prompt: str = ""
    level: str = ""
    following: str = ""
    document: tuple[InputLine, ...] = ()
    output: str = ""
    failure: CommandFailure = CommandFailure.NONE

    @property
    def has_failed(self) -> bool:
        return self.failure is CommandFailure.CERTAIN


@dataclass
class LineReport:
    """Accounts for the lines of a file that are not applied as they stand.

    refused: by line number, why the file cannot be used.  remarks: the assumptions, each with its lines.
    left_out: by line number, what is not applied although it may belong to the configuration.
    """

    name: str
    refused: dict[int, str] = field(default_factory=dict)
    remarks: dict[Text, set[int]] = field(default_factory=dict)
    left_out: dict[int, str] = field(default_factory=dict)

    def record_refusal(self, line: InputLine, reason: str) -> None:
        """Record why a line cannot be applied, for raise_if_refused(). Only its first reason is kept."""
        self.refused.setdefault(line.number, _with_excerpt(line, reason))

    def leave_out(self, line: InputLine, reason: str) -> None:
        """Record that a line is skipped although it may change the configuration."""
        self.left_out.setdefault(line.number, _with_excerpt(line, reason))

    def omissions(self) -> tuple[str, ...]:
        """One message for each of the first lines that are left out."""
        return tuple(self.left_out[number] for number in sorted(self.left_out)[:SHOWN_LINES])

    def note(self, line: InputLine, remark: Text) -> None:
        """Record an assumption about a line, or why it is skipped."""
        self.remarks.setdefault(remark, set()).add(line.number)

    def notes(self) -> list[str]:
        """One message for each remark, with the numbers of its lines."""
        messages: list[str] = []
        for remark, numbers in self.remarks.items():
            lines = listed([str(number) for number in sorted(numbers)])
            messages.append(Text("Line {lines} of the input: {remark}", lines=lines, remark=remark))
        return messages

    def raise_if_refused(self, code: str = "cib.not_applied") -> None:
        """Raise BadFile if any line was refused. It also names those left out, which may be the reason."""
        if not self.refused:
            return
        first_numbers = sorted(self.refused)[:SHOWN_LINES]
        entries = [self.refused[number] for number in first_numbers]
        entries += [entry for number, entry in sorted(self.left_out.items()) if number not in self.refused]
        raise BadFile(
            Text("Lines of {path} that cannot be applied: {count}.", path=self.name, count=len(self.refused)),
            details=Joined("\n", entries[: 2 * SHOWN_LINES]),
            fix=CORRECT_LINES,
            code=code,
        )


def _with_excerpt(line: InputLine, reason: str) -> str:
    """Put a line's number and its beginning before a sentence about it."""
    text = " ".join(line.text.split())
    without_values = re.sub(r"(=| -p ).*", r"\1…", text)  # values may be passwords
    excerpt = printable(without_values[:60])
    return Text("Line {line} ({text}): {reason}", line=line.number, text=excerpt, reason=reason)
