"""Splits a script or a pasted terminal session into its lines of input, without prompts."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import NamedTuple

from labctl.base.errors import BadFile
from labctl.base.text import Joined, Text, listed
from labctl.pacemaker.cibfile.unpack import shown

SHOWN_LINES = 10
MAX_LINE = 16384
# A call of pcs or crm, as opposed to a sentence that begins with their name.
CALL = (
    r"(?:sudo +(?:-\w+ +)*)?(?:/[\w/]{1,40}/)?(?:pcs|crm)(?: *$|\s+(?:[-<\\]|(?:acl|alert|booth|cib"
    r"|cluster|conf\w*|constraint|host|node|property|quorum|resource|status|stonith|tag)\b))"
)
BARE_CALL = re.compile(rf"\s*{CALL}")
COMMENTED_CHANGE = re.compile(rf"\s*# *{CALL}.*(create|add|set|order|location|primitive|=)")
ERROR = re.compile(r"\s*(Error|ERROR|Usage):")
CRM_PROMPT = re.compile(r"\s*crm\([\w./-]{1,80}\)(?P<level>\w{0,20})# ?")
SHELL_PROMPT = re.compile(
    r"\s*(?:\([\w.-]{1,40}\) )?(?:"
    r"(?:\[[^\]]{1,120}\]|[\w.-]{1,60}@[\w.-]{1,80}(?:[: ][^\s#$%>]{0,120})?) ?[#$%>]"
    r"|[\w.-]{1,80}:[~/][^\s#$>]{0,120} ?[#$>]|[$%](?= )"
    rf"|(?:[\w.:~/-]{{1,80}}[#$>]|(?:root|[\w.-]{{0,80}}\d) [#$]|[0-9]{{1,6}} )(?= *{CALL})"  # also `history`
    r") ?"
)
ROOT_PROMPT = re.compile(rf"\s*# +(?={CALL}|(?:export )?\w+=|cibadmin |crm_\w+ -|cp |for \w+ in )")
HERE_DOCUMENT = re.compile(r"""(?<!<)<<-? *(?P<quote>['"\\]?)(?P<delimiter>[A-Za-z_]\w*)""")
# What word processors and web pages make of spaces, quotes and dashes.
SPACES = str.maketrans("\u00a0\u2009\u202f\u3000", "    ", "\u200b\u2060\u00ad\a")
QUOTES = str.maketrans("\u2018\u2019\u201c\u201d\u2033", '\'\'"""')
DASH = re.compile("(?<= )[\u2013\u2014]")
DASH_OF_LONG_OPTION = re.compile(DASH.pattern + "(?=[a-z]{2})")


@dataclass(frozen=True)
class InputLine:
    """One line of input, joined with the rows on which it continues.

    prompt: "shell", "root" (a mere #), "crm", or empty.  level: that of crmsh's prompt.
    following: the next row of the text, unless it has a prompt.  document: its here-document.
    """

    number: int
    text: str
    prompt: str = ""
    level: str = ""
    following: str = ""
    document: tuple[InputLine, ...] = ()

    @property
    def has_failed(self) -> bool:
        """Whether the session shows an error message for this line."""
        return bool(self.prompt and ERROR.match(self.following))


class PromptedRow(NamedTuple):
    """A row of the text, split at the end of its prompt. The fields are those of InputLine."""

    prompt: str
    level: str
    text: str


@dataclass
class LineReport:
    """Collects the lines of a file that are refused, and remarks on those that are not taken literally."""

    name: str
    refused: dict[int, str] = field(default_factory=dict)
    remarks: dict[Text, list[int]] = field(default_factory=dict)

    def refuse(self, line: InputLine, reason: str) -> None:
        """Record why a line cannot be applied. Only its first reason is kept."""
        text = " ".join(line.text.split())
        without_values = re.sub(r"(=| -p ).*", r"\1…", text)  # values may be passwords
        excerpt = shown(without_values[:60])
        entry = Text("Line {line} ({text}): {reason}", line=line.number, text=excerpt, reason=reason)
        self.refused.setdefault(line.number, entry)

    def note(self, line: InputLine, remark: Text) -> None:
        """Record an assumption about a line, or why it is skipped."""
        self.remarks.setdefault(remark, []).append(line.number)

    def notes(self) -> list[str]:
        """One message for each remark, with the numbers of its lines."""
        messages: list[str] = []
        for remark, numbers in self.remarks.items():
            lines = listed([str(number) for number in numbers])
            messages.append(Text("Line {lines} of the input: {remark}", lines=lines, remark=remark))
        return messages

    def require_complete(self, code: str = "cib.not_applied") -> None:
        """Raise BadFile if any line was refused."""
        if not self.refused:
            return
        first_numbers = sorted(self.refused)[:SHOWN_LINES]
        raise BadFile(
            Text("Lines of {path} that cannot be applied: {count}.", path=self.name, count=len(self.refused)),
            details=Joined("\n", [self.refused[number] for number in first_numbers]),
            fix=Text("Correct or remove these lines, or run this on a node: cibadmin --query > cib.xml"),
            code=code,
        )


def lines(text: str, report: LineReport) -> list[InputLine]:
    """Split a text into its lines of input, without comments.

    `# pcs …` is a command after root's prompt, unless other commands have no prompt.
    """
    rows = [_without_typography(row) for row in text.translate(SPACES).split("\n")]
    is_script = text.startswith("#!") or any(BARE_CALL.match(row) for row in rows)
    result = []
    for line in _input_lines(rows, first_number=1, has_root_prompt=not is_script):
        if any(len(part.text) > MAX_LINE for part in (line, *line.document)):
            report.refuse(line, Text("It is longer than {limit} characters.", limit=MAX_LINE))
        elif not _is_comment(line.text):
            result.append(line)
        elif COMMENTED_CHANGE.match(line.text):
            report.note(line, Text("read as a comment."))
    return result


def split_prompt(row: str, *, has_root_prompt: bool) -> PromptedRow:
    """Separate a row's prompt from its text. has_root_prompt: a mere # counts as a prompt."""
    if match := CRM_PROMPT.match(row):
        return PromptedRow("crm", match["level"], row[match.end() :])
    if match := SHELL_PROMPT.match(row):
        return PromptedRow("shell", "", row[match.end() :])
    if has_root_prompt and (match := ROOT_PROMPT.match(row)):
        return PromptedRow("root", "", row[match.end() :])
    return PromptedRow("", "", row)


def _without_typography(row: str) -> str:
    """Restore the quotes and dashes that a word processor has replaced.

    A row with plain quotes has not been through one, so its typographic characters are meant.
    """
    row = row.rstrip()
    if '"' in row or "'" in row:
        return row
    row = row.translate(QUOTES)
    row = DASH_OF_LONG_OPTION.sub("--", row)
    return DASH.sub("-", row)


def _input_lines(
    rows: list[str], first_number: int, *, has_root_prompt: bool = False, is_document: bool = False
) -> Iterator[InputLine]:
    """Group rows into lines, each with its continuation rows and its here-document."""
    position = 0
    while position < len(rows):
        number = first_number + position
        first_row = split_prompt(rows[position], has_root_prompt=has_root_prompt)
        text, position = _join_continuation(first_row, rows, position + 1)

        document: tuple[InputLine, ...] = ()
        marker = HERE_DOCUMENT.search(text)
        if marker and not is_document and not _is_comment(first_row.text):
            end = _end_of_document(rows, position, marker["delimiter"])
            body = [_without_secondary_prompt(row, first_row.prompt) for row in rows[position:end]]
            document = tuple(_input_lines(body, first_number + position, is_document=True))
            position = end + 1

        if text.strip():
            following = _row_unless_prompted(rows, position)
            yield InputLine(number, text, first_row.prompt, first_row.level, following, document)


def _join_continuation(first_row: PromptedRow, rows: list[str], position: int) -> tuple[str, int]:
    """Append the rows from `position` on that continue a line. Also returns the position after them."""
    if _is_comment(first_row.text):
        return first_row.text, position
    parts = []
    part = first_row.text
    while part.endswith(("\\", "&&", "||")):
        parts.append(part.removesuffix("\\"))
        next_row = rows[position] if position < len(rows) else ""
        part = _without_secondary_prompt(next_row, first_row.prompt)
        position += 1
    return "".join(parts) + part, position


def _end_of_document(rows: list[str], start: int, delimiter: str) -> int:
    """The position of the row that ends a here-document, or else the end of the text."""
    for position in range(start, len(rows)):
        if rows[position].lstrip("> \t") == delimiter:
            return position
    return len(rows)


def _row_unless_prompted(rows: list[str], position: int) -> str:
    """The row at a position; empty if it has a prompt, or if the text has ended."""
    if position >= len(rows):
        return ""
    row = split_prompt(rows[position], has_root_prompt=True)
    return "" if row.prompt else row.text


def _without_secondary_prompt(row: str, prompt: str) -> str:
    """Remove the `> ` with which a shell asks for the rest of a command that began after a prompt."""
    return re.sub(r"^ *> ?", "", row) if prompt else row


def _is_comment(text: str) -> bool:
    return text.lstrip().startswith("#")
