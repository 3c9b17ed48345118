"""Splits a script or a pasted terminal session into its lines of input, without prompts."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from labctl.base.text import Text
from labctl.pacemaker.cibfile.line_report import InputLine, LineReport

MAX_LINE = 16384
# A call of pcs or crm, as opposed to a sentence that begins with their name.
CALL = (
    r"(?:sudo +(?:-\w+ +)*)?(?:/[\w/]{1,40}/)?(?:pcs|crm)(?: *$|\s+(?:[-<\\]|(?:acl|alert|booth|cib"
    r"|cluster|conf\w*|constraint|host|node|property|quorum|resource|status|stonith|tag)\b))"
)
BARE_CALL = re.compile(rf"\s*{CALL}")
COMMENTED_CHANGE = re.compile(rf"\s*# *{CALL}.*(create|add|set|order|location|primitive|=)")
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
SECONDARY_PROMPT = re.compile(r" *> ?")
QUOTED = re.compile(r"""'[^']*'|"(?>(?:\\.|[^"\\])*)"|\\.""")
# Pacemaker's built-in node attributes. In crmsh's own input, their # starts no comment.
NODE_ATTRIBUTE = r"#(?:uname|kind|id|is_dc|site-name|cluster-name|health\S*)(?!\S)"
COMMENT = re.compile(rf"(?<!\S)(?!{NODE_ATTRIBUTE})#.*")
# What word processors and web pages make of spaces, quotes and dashes.
SPACES = str.maketrans("\u00a0\u2009\u202f\u3000", "    ", "\u200b\u2060\u00ad\a")
QUOTES = str.maketrans("\u2018\u2019\u201c\u201d\u2033", '\'\'"""')
DASH = re.compile("(?<= )[\u2013\u2014]")
DASH_OF_LONG_OPTION = re.compile(DASH.pattern + "(?=[a-z]{2})")


class PromptedRow(NamedTuple):
    """A row of the text, split at the end of its prompt. The fields are those of InputLine."""

    prompt: str
    level: str
    text: str


def lines(text: str, report: LineReport) -> list[InputLine]:
    """Split a text into its lines of input, without comments.

    In a script, # begins a comment. In a pasted session it is root's prompt, but a line with it is only
    recognized as a command if it has a known program, as in `# pcs …`.
    """
    rows = _plain_rows(text, report)
    bare_calls = sum(bool(BARE_CALL.match(row)) for row in rows)
    is_script = text.startswith("#!") or bare_calls > 0
    all_lines = list(_input_lines(rows, first_number=1, has_root_prompt=not is_script))
    is_root_session = any(line.prompt == "root" for line in all_lines)
    commented_changes = [line for line in all_lines if COMMENTED_CHANGE.match(line.text)]
    # If most calls follow a #, the text is more likely a session in which a few have lost their prompt.
    may_be_session = not text.startswith("#!") and len(commented_changes) > bare_calls > 0
    result = []
    for line in all_lines:
        if any(len(part.text) > MAX_LINE for part in (line, *line.document)):
            report.record_refusal(line, Text("It is longer than {limit} characters.", limit=MAX_LINE))
        elif not line.text.lstrip().startswith("#"):
            result.append(line)
        elif may_be_session and COMMENTED_CHANGE.match(line.text):
            report.leave_out(line, Text("It was read as a comment, because other commands have no prompt."))
        elif COMMENTED_CHANGE.match(line.text):  # e.g. `# pcs resource create …` in a script
            report.note(line, Text("read as a comment."))
        elif is_root_session:
            # `# ls` may be a command. An empty one in its place ends the previous command's output.
            result.append(InputLine(line.number, "", prompt="root"))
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


def indentation(row: str) -> int:
    return len(row) - len(row.lstrip())


def here_document_marker(text: str) -> re.Match[str] | None:
    """The match of HERE_DOCUMENT in a line, unless it is in a quotation or a comment."""
    position = _only_syntax(text).find("<<")
    return HERE_DOCUMENT.match(text, position) if position >= 0 else None


def _only_syntax(text: str) -> str:
    """Blank out a line's quotations and escaped characters with underscores, and drop its comment."""
    masked = QUOTED.sub(lambda quoted: "_" * len(quoted.group()), text)
    return COMMENT.sub("", masked)


def _plain_rows(text: str, report: LineReport) -> list[str]:
    """Split a text into rows, and undo what copying has done to their spaces, quotes and dashes."""
    rows = []
    for number, row in enumerate(text.translate(SPACES).split("\n"), 1):
        rows.append(_without_typography(row.rstrip()))
        if row.rstrip().endswith("\\") and row[-1].isspace():
            report.note(InputLine(number, row), Text("the spaces after the backslash are ignored."))
    return rows


def _without_typography(row: str) -> str:
    """Restore the quotes and dashes that a word processor has replaced.

    A row with plain quotes has not been through one, so its typographic characters are meant.
    """
    if '"' in row or "'" in row:
        return row
    row = row.translate(QUOTES)
    row = DASH_OF_LONG_OPTION.sub("--", row)
    return DASH.sub("-", row)


def _input_lines(
    rows: list[str], first_number: int, *, has_root_prompt: bool = False, is_document: bool = False
) -> Iterator[InputLine]:
    """Group the text's rows into logical lines, each with its continuation rows and its here-document.

    has_root_prompt: a mere # counts as a prompt.  is_document: the rows are a here-document's body.
    """
    position = 0
    previous_prompt = ""
    while position < len(rows):
        number = first_number + position
        first_row = split_prompt(rows[position], has_root_prompt=has_root_prompt)
        if previous_prompt and (secondary := SECONDARY_PROMPT.match(rows[position])):
            first_row = PromptedRow("secondary", "", rows[position][secondary.end() :])
        # Only a shell continues with the secondary prompt `> `; crmsh does not.
        previous_prompt = "" if first_row.prompt == "crm" else first_row.prompt
        text, position = _join_continuation(first_row, rows, position + 1)

        document: tuple[InputLine, ...] = ()
        marker = here_document_marker(text)
        if marker and not is_document:
            end = _end_of_document(rows, position, marker["delimiter"])
            body = [_without_secondary_prompt(row, first_row.prompt) for row in rows[position:end]]
            document = tuple(_input_lines(body, first_number + position, is_document=True))
            position = end + 1

        if text.strip():
            following = _row_unless_prompted(rows, position)
            yield InputLine(number, text, first_row.prompt, first_row.level, following, document)


def _join_continuation(first_row: PromptedRow, rows: list[str], position: int) -> tuple[str, int]:
    """Append the rows from `position` on that continue a line. Also returns the position after them."""
    parts = []
    part = first_row.text
    while _is_continued(part):
        parts.append(part.removesuffix("\\"))
        next_row = rows[position] if position < len(rows) else ""
        part = _without_secondary_prompt(next_row, first_row.prompt)
        position += 1
    return "".join(parts) + part, position


def _is_continued(row: str) -> bool:
    """Whether a row ends in a backslash, && or ||, outside of a comment and of single quotes."""
    syntax = _only_syntax(row)
    is_in_single_quotes = "'" in syntax and '"' not in syntax
    return syntax.endswith(("\\", "&&", "||")) and not is_in_single_quotes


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
    secondary = SECONDARY_PROMPT.match(row)
    return row[secondary.end() :] if prompt and secondary else row
