"""Undoes what terminals, browsers and mail programs do to a log: colours, line ends and wrapping."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from functools import lru_cache

from labctl.pacemaker.logs.lines import MAX_LINE_BYTES, find_stamp

# Control sequences and hyperlinks (ECMA-48, 5.4 and 8.3.89), and colours as rsyslog and `cat -v` show them.
ESCAPES = re.compile(
    rb"\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\a\x1b\n]*(?:\a|\x1b\\)|\(B)|(?:#033|\^\[)\[[\d;]*[mK]"
)
MARKDOWN_ESCAPE = re.compile(rb"\\(?=[][_*<>'-])")
REPLACEMENTS = {"\xa0": " ", "\u202f": " ", "\ufeff": "", "\u200b": "", "\x85": "\n", "\u2028": "\n"}
MAIL_WIDTH, TERMINAL_WIDTH = 70, 80  # the least at which they break a line
USUAL_WIDTHS = (TERMINAL_WIDTH, 120, 132)  # of terminals
PROMPT = re.compile(r"\[?[\w.-]+@[\w.-]+[ :].{0,200}?[#$](?: |$)|[\w.-]+:\S* # |[#$] ")
# Blank lines, omissions, Markdown, the remarks of journalctl and tail, crm_mon, and another log line.
NO_CONTINUATION = re.compile(
    r"\s*(?:$|-- |--$|░|==> |```|~~~|[\[(<]?(?:\.\.\.|…|snip)|Cluster (?:name|Summary):|Stack: "
    r"|ocf-exit-reason:.*[^\] ]$|Failed [\w ]*[Aa]ctions:|\* \S+ .*\bon \S+ (?:'|returned|could)"
    r"|\[ *\d+\.\d{6}\] |[\w-]+\(\S+\)\[\d+\]:"
    r"|.{0,30}\d\d:\d\d:\d\d\S* \S+ [\w-]+(?: *\[\d+\]|:))"
)
# Text that followed one of these results would turn it into a failure.
SUCCESS = re.compile(r"(?:: |\()(?:ok|promoted|master|cancelled)\)? *$", re.IGNORECASE)


def plain_text(block: bytes) -> bytes:
    """Remove colours, Markdown's escapes and unusual spaces from a text, and give it Unix line ends."""
    # A search for one byte is much faster than one for several, so it comes first.
    has_escapes = (
        b"\x1b" in block or (b"#" in block and b"#033[" in block) or (b"^" in block and b"^[[" in block)
    )
    if has_escapes:
        block = ESCAPES.sub(b"", block)
    if b"\\" in block and b"\\]: " in block:  # a process id in Markdown
        block = MARKDOWN_ESCAPE.sub(b"", block)
    if b"\r" in block:
        block = block.replace(b"\r\r\n", b"\n").replace(b"\r\n", b"\n")
        # A lone carriage return ends a line only if most lines end that way.
        is_line_end = block.count(b"\r") > block.count(b"\n")
        block = block.replace(b"\r", b"\n" if is_line_end else b" ")
    if not block.isascii():
        for character, replacement in REPLACEMENTS.items():
            block = block.replace(character.encode(), replacement.encode())
    return block


def unwrapped(lines: Mapping[int, str], unstamped: Sequence[int]) -> dict[int, str]:
    """Join the pieces of each wrapped line, under the number of its first piece.

    lines: by ascending number.  unstamped: those without a time; `lines` also has their predecessors.
    A terminal cuts at its last column, so its pieces are joined directly. A mail program breaks between
    words, so the space is restored.
    """
    pieces = _possible_pieces(lines, unstamped)
    if not pieces:
        return dict(lines)
    broken_lines = [lines[number - 1] for number in pieces]
    widest = max(map(len, broken_lines))
    is_from_terminal = _is_cut_at_a_column(broken_lines)
    margin = min(max(map(len, lines.values())), MAIL_WIDTH)

    joined: dict[int, str] = {}
    start: int | None = None  # the number of the line that a piece would continue
    for number, text in lines.items():
        piece, before = pieces.get(number), lines.get(number - 1, "")
        if not piece:
            joined[number] = text
            start = number
        elif start is not None and is_from_terminal and len(before.expandtabs()) >= widest:
            joined[start] = (joined[start] + piece)[:MAX_LINE_BYTES]
        elif start is not None and _is_wrapped(before, piece, margin):
            joined[start] = f"{joined[start].rstrip()} {piece.lstrip()}"[:MAX_LINE_BYTES]
        else:
            joined[number] = text
            start = None
    return joined


def _possible_pieces(lines: Mapping[int, str], unstamped: Sequence[int]) -> dict[int, str]:
    """Find the lines that may continue a log line. They are returned without its prefix, such as "> "."""
    pieces: dict[int, str] = {}
    prefix = ""
    for number in unstamped:
        if number - 1 not in pieces:  # a first piece must follow a line with a time
            stamp = find_stamp(lines.get(number - 1, ""))
            if not stamp:
                continue
            # Numbers in the prefix, as from `grep -n`, change from line to line; 0 stands for any.
            prefix = re.sub(r"\d+", "0", stamp["prefix"]) if stamp["prefix"].strip() else ""
        piece = _prefix_pattern(prefix).sub("", lines[number], 1)
        if not NO_CONTINUATION.match(piece) and not PROMPT.match(piece):
            pieces[number] = piece
    return pieces


def _is_cut_at_a_column(broken_lines: Sequence[str]) -> bool:
    """Whether a terminal has broken these lines: at a fixed column, even inside a word.

    Most of them then have the same width. Not all do, because a copy may lack the spaces at the break.
    """
    widest = max(map(len, broken_lines))
    if len(broken_lines) == 1:
        return widest in USUAL_WIDTHS
    full_lines = sum(widest in (len(line), len(line.expandtabs())) for line in broken_lines)
    if full_lines < 0.6 * len(broken_lines):
        return False
    return widest >= TERMINAL_WIDTH or full_lines > 5  # a narrow terminal needs more evidence


def _is_wrapped(before: str, piece: str, margin: int) -> bool:
    """Whether a piece continues the line before it, because its first word had no room there."""
    word = piece.split(maxsplit=1)[0]
    # Only details can follow a result such as "ok". Other text would turn it into a failure.
    if SUCCESS.search(before) and not word.startswith(("|", "(")):
        return False
    if before.rstrip().endswith(":"):
        return True
    if before.endswith(" "):  # a mail in format=flowed keeps the space at a break (RFC 3676)
        margin -= 10
    return len(before.expandtabs()) + 1 + len(word) >= margin


@lru_cache(maxsize=64)
def _prefix_pattern(prefix: str) -> re.Pattern[str]:
    """Compile a pattern for a line's prefix, in which each 0 stands for any number."""
    if not prefix:
        return re.compile("^")
    return re.compile(r"^ *" + re.escape(prefix.lstrip()).replace("0", r"\d+"))
