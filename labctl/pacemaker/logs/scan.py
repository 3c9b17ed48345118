"""Selects lines of a log without running Python code for each line (ADR 64).

A line's shape is its text with every hexadecimal digit replaced by 0. A log has far fewer shapes than lines,
and each shape is examined once.
"""

from __future__ import annotations

import io
import re
from collections.abc import Callable, Iterator
from itertools import chain, compress, count, islice
from operator import not_
from typing import BinaryIO, NamedTuple

from labctl.base.context import cancellation
from labctl.pacemaker.logs.keywords import KeywordFilter
from labctl.pacemaker.logs.lines import (
    MAX_LINE_BYTES,
    NO_TIME,
    UNREADABLE_STAMP,
    LogLine,
    find_stamp,
    parse_line,
    parse_untimed,
)
from labctl.pacemaker.logs.pasted import plain_text, unwrapped
from labctl.pacemaker.logs.severity import is_warning, may_warn
from labctl.pacemaker.logs.warning_store import WarningStore

BLOCK_BYTES = 1 << 18
EDGE_LINES = 200  # at both ends of a log; they are always selected
MAX_PIECES = 40  # of a wrapped line at the end of a block
HOST_BYTES, STAMP_BYTES = 40, 36
MAX_SHAPE_BYTES = 16 << 20
TO_SHAPE = bytes.maketrans(b"123456789abcdef", b"0" * 15)
MAX_BURSTS = 10_000
NAMING_A_NODE = " has no active links"  # by its number, so such warnings are a burst only if they are equal
NUL = 0  # the byte that a crash leaves in a log
# The verdicts on a shape. A warning that is not wanted has a positive one: the length of its time and host.
SKIPPED, WANTED, UNSTAMPED, AGENT_INFO = 0, -1, -2, -3
# A resource agent's message of low severity, as in "Filesystem(fs)[1500]: INFO: ".
AGENT_INFO_LINE = re.compile(r"\w\([\w.:-]+\)(?:\[\d+\])?:.{0,40}?\sINFO: ")
RECENT_AGENT_LINES = 2000
REMARK = re.compile(r"-- |--$|░")  # of journalctl and grep


class ScannedLine(NamedTuple):
    """A selected line. parsed: None if it has a time that cannot be read.

    A line without a time or a host has those of its predecessor; the time is 0 if the log has none.
    """

    number: int
    text: str
    parsed: LogLine | None
    has_time: bool


class LineChoice(NamedTuple):
    """Which lines with a time a scan selects.

    keywords: must admit all lines that are wanted, sampled, or warn.
    is_wanted: must give the same answer for all lines of a shape.  unwanted: the exceptions among these.
    is_sampled: is asked about the first line of each other shape.
    """

    keywords: KeywordFilter
    is_wanted: Callable[[str], bool]
    unwanted: re.Pattern[bytes]
    is_sampled: Callable[[str], bool]


def shape_of(text: str) -> str:
    """Replace every hexadecimal digit of a text by 0."""
    return text.encode().translate(TO_SHAPE).decode()


class LogScan:
    """Iterates over the chosen lines, those without a time, and those at both ends of a log.

    lines: how many have been read.  warnings: those of all lines, selected or not.
    """

    def __init__(self, log: BinaryIO, choice: LineChoice) -> None:
        self._log, self._choice = log, choice
        self._sampled: list[int] = []  # the current block's lines that choice.is_sampled has selected
        self._agent_lines: list[tuple[int, bytes]] = []  # the recent ones, with their numbers
        # A shape is a line with its digits replaced by 0. Logs repeat few shapes, so each is judged once.
        self._verdict_of_shape: dict[bytes, int] = {}  # WANTED, SKIPPED and so on
        self._shape_bytes = 0  # the memory of that cache, which is emptied at a limit
        self._stamped: set[bytes] = set()  # the beginnings of shapes in which a time has been found
        self._bursts: set[tuple[bytes, bytes]] = set()  # the shape, and time and host, of stored warnings
        self.host = ""  # of the latest line that names one
        self.lines = 0
        self.warnings = WarningStore()

    def __iter__(self) -> Iterator[ScannedLine]:
        """Parse the selected lines, and store the warnings among them."""
        lines = ((number, text, parse_line(text)) for number, text in self._selected())
        # The first lines have no predecessor, so they borrow the first time and host that follow.
        head = list(islice(lines, EDGE_LINES))
        timed_head = [line for _, _, line in head if line]
        previous = timed_head[0] if timed_head else NO_TIME
        self.host = next((line.host for line in timed_head if line.host), "")

        for number, text, line in chain(head, lines):
            if line:
                previous = self._with_host(line)
                if is_warning(line.message):
                    self.warnings.add(number, text, previous.host, previous)
                yield ScannedLine(number, text, previous, True)
            elif _has_content(text):
                yield ScannedLine(number, text, self._read_untimed(number, text, previous), False)
        self.warnings.flush()

    def agent_lines(self, resource: str, before: int, most: int) -> list[tuple[int, str]]:
        """List the last INFO lines of a resource's agent before the line `before`, which was just yielded.

        They are too many to be parsed unless an operation fails.
        """
        names = f"({resource})".encode(), f"({resource}:".encode()  # the latter for a clone's instance
        found = []
        for number, line in reversed(self._agent_lines):
            if number < before and (names[0] in line or names[1] in line):
                found.append((number, _text(line)))
                if len(found) == most:
                    break
        return found

    def _with_host(self, line: LogLine) -> LogLine:
        """Remember the line's host, or give the line the latest one if it names none."""
        if not line.host:
            return line._replace(host=self.host)
        self.host = line.host
        return line

    def _read_untimed(self, number: int, text: str, previous: LogLine) -> LogLine | None:
        """Parse a line without a readable time, and store it if it warns. None if its time is garbled."""
        line = parse_untimed(text, previous._replace(host=self.host))
        has_unreadable_time = not line.program and UNREADABLE_STAMP.match(text.partition(": ")[0])
        if has_unreadable_time:
            # Only a log without any times keeps such a warning: a neighbour's time might be days off.
            if not previous.clock and is_warning(text):
                self.warnings.add(number, text, line.host, line)
            return None
        if is_warning(line.message, by_words=bool(line.program)):
            self.warnings.add(number, text, line.host, line)
        return line

    def _selected(self) -> Iterator[tuple[int, str]]:
        """Yield the number and unwrapped text of each line worth parsing, and store the others' warnings.

        For speed, lines are judged by their shape: their text with every hexadecimal digit replaced by 0.
        """
        for block, is_last in self._blocks():
            cancellation().check()
            lines = _split_lines(block)
            shapes = _split_lines(block.translate(TO_SHAPE))
            verdicts = self._verdicts(lines, shapes)
            not_skipped = list(compress(count(), verdicts))  # their indexes; SKIPPED is 0
            unstamped = [index for index in not_skipped if verdicts[index] == UNSTAMPED]
            wanted = [index for index in not_skipped if verdicts[index] == WANTED]
            agent_infos = [index for index in not_skipped if verdicts[index] == AGENT_INFO]
            self._remember_agent_lines(lines, agent_infos)

            selected = {index for index in wanted if not self._choice.unwanted.search(lines[index])}
            selected.update(self._sampled, unstamped)
            self._sampled.clear()
            selected.update(index - 1 for index in unstamped if index)  # the lines that they may continue
            selected.update(self._edge_indexes(len(lines), is_last=is_last))
            texts = {index: _text(lines[index]) for index in sorted(selected)}
            for index, text in unwrapped(texts, unstamped).items():
                yield self.lines + index + 1, text

            # Only warnings have a positive verdict.
            warnings = [index for index in not_skipped if verdicts[index] > 0 and index not in selected]
            self._store_warnings(warnings, lines, shapes, verdicts)
            self.lines += len(lines)

    def _remember_agent_lines(self, lines: list[bytes], indexes: list[int]) -> None:
        """Keep these lines of the block for agent_lines(), and forget the oldest of earlier blocks."""
        del self._agent_lines[:-RECENT_AGENT_LINES]
        self._agent_lines += [(self.lines + index + 1, lines[index]) for index in indexes]

    def _edge_indexes(self, block_lines: int, *, is_last: bool) -> list[int]:
        """List the indexes of the block's lines that are among the first or last of the log."""
        indexes = list(range(min(block_lines, EDGE_LINES - self.lines)))
        if is_last:
            indexes += range(block_lines)[-EDGE_LINES:]
        return indexes

    def _store_warnings(
        self, indexes: list[int], lines: list[bytes], shapes: list[bytes], verdicts: list[int]
    ) -> None:
        """Store these lines of the block as warnings, but only one of each burst.

        A burst's lines have the same time, host and shape (the text apart from its digits).
        verdicts: for a warning, the length of the time and host at its start.
        """
        if len(self._bursts) > MAX_BURSTS:
            self._bursts.clear()
        for index in indexes:
            time_and_host = lines[index][: verdicts[index]]
            burst = shapes[index][:MAX_LINE_BYTES], time_and_host
            if burst not in self._bursts:
                self._bursts.add(burst)
                self.warnings.add(self.lines + index + 1, _text(lines[index]), self.host)

    def _verdicts(self, lines: list[bytes], shapes: list[bytes]) -> list[int]:
        """Look up the verdict on each line by its shape. With map(), no Python code runs for known shapes."""
        try:
            return list(map(self._verdict_of_shape.__getitem__, shapes))
        except KeyError:
            self._examine_new_shapes(lines, shapes)
            return list(map(self._verdict_of_shape.__getitem__, shapes))

    def _examine_new_shapes(self, lines: list[bytes], shapes: list[bytes]) -> None:
        """Decide for each new shape (a line with its digits replaced by 0) what to do with its lines."""
        if self._shape_bytes > MAX_SHAPE_BYTES:
            self._verdict_of_shape.clear()
            self._stamped.clear()
            self._shape_bytes = 0
        known, has_keyword = self._verdict_of_shape, self._choice.keywords.admits
        is_new = map(not_, map(known.__contains__, shapes))  # lazily, so that a shape is new only once
        for index in compress(count(), is_new):
            shape, line = shapes[index], lines[index]
            has_usual_time = shape[:STAMP_BYTES] in self._stamped and NUL not in line
            if has_usual_time and not has_keyword(line):  # the fast path: it is neither wanted nor a warning
                known[shape] = AGENT_INFO if b"INFO: " in line and _is_agent_info(_text(line)) else SKIPPED
            else:
                text = _text(line)
                known[shape] = self._verdict(text, shape)
                if known[shape] == SKIPPED and self._choice.is_sampled(text):
                    self._sampled.append(index)
            self._shape_bytes += len(shape) + 100  # with Python's overhead

    def _verdict(self, text: str, shape: bytes) -> int:
        """Decide from one line what to do with all lines of its shape, which differ only in their digits.

        Returns one of the named verdicts or, for a warning, the length of its time and host.
        """
        stamp = find_stamp(text)
        if not stamp:
            return UNSTAMPED if _has_content(text) else SKIPPED
        if stamp.end() < STAMP_BYTES and NUL not in shape:
            # Other shapes that begin like this one need no search for their time.
            self._stamped.add(shape[:STAMP_BYTES])
        if self._choice.is_wanted(text):
            return WANTED
        if may_warn(text):
            return len(shape) if NAMING_A_NODE in text else stamp.end() + HOST_BYTES
        return AGENT_INFO if _is_agent_info(text) else SKIPPED

    def _blocks(self) -> Iterator[tuple[bytes, bool]]:
        """Yield the log as blocks of plain text, each with whether it is the last.

        A block's last entry is held back, because it may be wrapped and continue in the next block.
        """
        block = self._log.read(BLOCK_BYTES)
        while more := self._log.read(BLOCK_BYTES):
            # An escape sequence or a character may be cut, so only whole lines are converted.
            end = _end_of_whole_lines(block)
            text = plain_text(block[:end])
            last_entry = _start_of_last_entry(text)
            if last_entry:
                yield text[:last_entry], False
            held_back = text[last_entry:]
            if b"\n" not in block:  # the log's lines end with CR, and one block must not mix both ends
                held_back = held_back.replace(b"\n", b"\r")
            incomplete_line = block[end : end + MAX_LINE_BYTES]
            block = held_back + incomplete_line + more
        if block:
            yield plain_text(block), True


def _is_agent_info(text: str) -> bool:
    """Whether a resource agent has logged a line as INFO."""
    return "INFO: " in text and bool(AGENT_INFO_LINE.search(text))


def _has_content(text: str) -> bool:
    """Whether a line is neither blank nor a remark of journalctl or grep."""
    return bool(text.strip()) and not REMARK.match(text)


def _split_lines(block: bytes) -> list[bytes]:
    """Split a block into lines with their ends. This is twice as fast as split()."""
    return io.BytesIO(block).readlines()


def _end_of_whole_lines(block: bytes) -> int:
    """Find the position after the block's last line end. A final CR may be half of a CRLF."""
    if b"\n" in block:
        return block.rfind(b"\n") + 1
    return block.rstrip(b"\r").rfind(b"\r") + 1


def _start_of_last_entry(text: bytes) -> int:
    """Find where the last line with a time begins. Returns the text's length if none is near its end."""
    end = len(text)
    for _ in range(MAX_PIECES):
        start = text.rfind(b"\n", 0, max(end - 1, 0)) + 1
        if find_stamp(_text(text[start:end])):
            return start
        end = start
    return len(text)


def _text(line: bytes) -> str:
    """Decode a line. If a crash has left zeros in it, only the text after them is kept."""
    return line.rstrip(b"\0\n").rpartition(b"\0")[2][:MAX_LINE_BYTES].decode(errors="replace")
