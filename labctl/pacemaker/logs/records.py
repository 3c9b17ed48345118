"""The messages of one log file as records, with the year that the file may lack."""

from __future__ import annotations

import sys
from collections import Counter, deque
from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from functools import lru_cache
from typing import BinaryIO, Generic, NamedTuple, TypeVar

from labctl.pacemaker.logs.events import (
    Logged,
    LoggedEvent,
    OperationFailed,
    ProbedInactive,
    StatusRunning,
    Symptom,
)
from labctl.pacemaker.logs.harmless import Occasion, is_daemon_warning, occasion_of
from labctl.pacemaker.logs.lines import DAY, NO_TIME, LogLine, parse_line, parse_without_stamp
from labctl.pacemaker.logs.markers import LOCAL_OPERATION, SUCCESSFUL_EXIT, LineSampler, has_marker, keywords
from labctl.pacemaker.logs.messages import agent_remark, event_of, notice_of
from labctl.pacemaker.logs.scan import LineChoice, LogScan
from labctl.pacemaker.logs.severity import is_warning
from labctl.pacemaker.logs.status_text import LeftOutLine, read_status
from labctl.pacemaker.logs.warning_store import WarningStore
from labctl.pacemaker.logs.years import YearCount, add_years, first_year, in_real_year, years_until

# The newest are kept. Symptoms have their own limit, so that a flood of them displaces no other event.
MAX_RECORDS, MAX_SYMPTOMS = 150_000, 30_000
BURST_LINES, BURST_SECONDS = 20, 10  # of one symptom
MAX_UNTIMED, MAX_HOSTS, MAX_LEFT_OUT = 10_000, 1000, 1000
MAX_NOTICES = 5000  # the scheduler repeats some in every run
MAX_REMARKS = 3  # of a log that has not even a warning
MAX_AGENT_LINES = 6  # before a failure; in a central log, some may be of other nodes
MAX_TEXT = 500  # characters of a line that are kept as evidence
TOLERANCE = 2 * DAY  # between a file's last line and its modification time, whatever the zone


Event_co = TypeVar("Event_co", bound=LoggedEvent, covariant=True)


@dataclass(slots=True, eq=False)
class EventRecord(Generic[Event_co]):
    """An event with its source. host: the node that has logged it.

    at: seconds since 1970 if `zone` is known, which is in seconds east of UTC; otherwise the wall clock.
    """

    event: Event_co
    at: float
    zone: int | None
    host: str
    file: str
    line: int
    text: bytes
    position: int = 0  # among the merged records; it orders those of the same second
    skew: float = 0.0  # what has been subtracted from the time
    local: float | None = None  # the wall clock of a line without a zone, once the logs are merged
    supplement: LogRecord | None = None  # another line, from which details of the event were taken


LogRecord = EventRecord[LoggedEvent]


class LogSource(NamedTuple):
    """A log that can be opened.

    host: for lines that name none.  modified: no line is much later than this.
    is_cut: a limit has cut off its beginning.
    """

    name: str
    host: str
    modified: float
    open: Callable[[], AbstractContextManager[BinaryIO]]
    is_cut: bool = False


@dataclass
class ParsedLog:
    """The records and warnings of one file.

    undated: those of the records whose line has no year.  is_dated: their year is certain.
    is_cut: a limit has cut off some records.
    unreadable: the number of lines with a time in an unknown format.  status_lines: those of crm_mon.
    left_out: the lines that were not understood, although they may report a fault or a recovery.
    local_nodes: by host name, the nodes that lines without an event call local.
    nodes: by host name, its node, once the logs are merged.
    """

    records: list[LogRecord]
    undated: list[LogRecord] = field(default_factory=list)
    is_dated: bool = True
    is_cut: bool = False
    file: str = ""
    host: str = ""
    lines: int = 0
    unreadable: int = 0
    first_unreadable: int = 0
    status_lines: set[int] = field(default_factory=set)
    left_out: list[LeftOutLine] = field(default_factory=list)
    local_nodes: dict[str, set[str]] = field(default_factory=dict)
    nodes: dict[str, str] = field(default_factory=dict)
    warnings: WarningStore = field(default_factory=WarningStore)

    @property
    def is_partial(self) -> bool:
        """Whether a limit has cut off records or warnings."""
        return self.is_cut or self.warnings.is_cut

    @property
    def has_readable_line(self) -> bool:
        """Whether any line has a time in a known format, or is a known message or a warning."""
        return bool(self.records or self.status_lines) or any(self.warnings)

    def move_near(self, moment: float) -> None:
        """Give the undated records the years that put the last one nearest to this moment."""
        years = years_until(self.undated[-1].at, moment)
        if years:
            for record in self.undated:
                record.at = add_years(record.at, years)
        self.is_dated = True


def read_log(source: LogSource) -> ParsedLog:
    """Read the events of a log or of crm_mon's output.

    Each host's earliest and latest line also gives a record, Logged, which marks the period covered.
    """
    choice = LineChoice(keywords(), has_marker, SUCCESSFUL_EXIT, LineSampler().wants)
    untimed: list[_UntimedLine] = []  # they may be a status, which is read as a whole
    with source.open() as stream:
        scan = LogScan(stream, choice)
        reader = _LogReader(source, scan)
        for number, text, line, has_time in scan:
            if has_time or len(untimed) == MAX_UNTIMED:
                reader.add(number, text, line, has_time=has_time)
            else:
                untimed.append(_UntimedLine(number, text, line, reader.years))
    reader.add_untimed(untimed)
    return reader.result()


def shortened(text: str) -> str:
    """Cut a long line between words: a part of a password would not be recognised and masked."""
    if len(text) > MAX_TEXT:
        text = text[:MAX_TEXT].rpartition(" ")[0]
    return text.strip()


def _is_daemons_complaint(text: str) -> bool:
    """Whether a line whose time cannot be read has a warning of a cluster daemon that may matter."""
    line = parse_without_stamp(text)
    if line is None or not is_warning(line.message) or not is_daemon_warning(line.program, line.message):
        return False
    return occasion_of(line.message) is not Occasion.ALWAYS


class _UntimedLine(NamedTuple):
    """A line without a time of its own. years: the reader's count at its place in the file."""

    number: int
    text: str
    parsed: LogLine | None
    years: YearCount


@dataclass(slots=True, eq=False)
class _Entry:
    record: LogRecord
    has_year: bool


@dataclass(slots=True, eq=False)
class _SpanEnd:
    """A host's earliest or latest line without an event. Most are replaced, so the record is made last."""

    at: float
    number: int
    text: str
    line: LogLine
    host: str


class _LogReader:
    """Collects the records of one file, line by line."""

    def __init__(self, source: LogSource, scan: LogScan) -> None:
        self._source, self._scan = source, scan
        self._log = ParsedLog([], file=source.name, host=source.host, is_cut=source.is_cut)
        self._events: deque[_Entry] = deque(maxlen=MAX_RECORDS)
        self._symptoms: deque[_Entry] = deque(maxlen=MAX_SYMPTOMS)
        self._notices: deque[_Entry] = deque(maxlen=MAX_NOTICES)
        self._remarks: list[_Entry] = []  # lines that only have a word of failure
        self._agent_lines: set[int] = set()  # the numbers of those that have been read
        # The earliest and the latest line without an event, by host and by whether it has a year.
        self._earliest: dict[tuple[str, bool], _SpanEnd] = {}
        self._latest: dict[tuple[str, bool], _SpanEnd] = {}
        self._burst: Counter[tuple[str, str, str]] = Counter()
        self._burst_start = 0.0
        self._has_times = False
        self.years = YearCount()

    def add(self, number: int, text: str, line: LogLine | None, *, has_time: bool) -> None:
        """Record the event of a line. line: its parts; None if its time cannot be read."""
        self._has_times |= has_time
        line = line or self._read_despite_its_time(number, text)
        if line is None:
            return
        if not line.has_year:
            self.years = self.years.following(line.clock)
        host = line.host or self._source.host
        event = _event_of(line.program, line.message)
        if not event and not has_time and line.program:
            # In a bare kernel message such as "dlm: …", the first word was mistaken for a program.
            event = _event_of("kernel", text[text.find(line.program) :])

        if event is None or isinstance(event, ProbedInactive):
            self._add_without_event(number, text, line, has_time=has_time)
        elif not isinstance(event, Symptom):
            self._keep(self._events, self._entry(event, number, text, line, host))
            # The scheduler repeats old failures, so the lines before its message are unrelated.
            if isinstance(event, OperationFailed) and event.source != "scheduler":
                self._add_last_agent_lines(event.resource.partition(":")[0], number)
        elif event.code == "cluster-notice":
            self._notices.append(self._entry(event, number, text, line, host))
        elif self._count_in_burst(event, host, line.clock) <= BURST_LINES:  # the rest of a flood is dropped
            self._keep(self._symptoms, self._entry(event, number, text, line, host))

    def _add_without_event(self, number: int, text: str, line: LogLine, *, has_time: bool) -> None:
        """Use a line without an event: as a hint at a fault, for its node's name, and for the log's span."""
        host = line.host or self._source.host
        writer = host if has_time or line.program else ""  # a command's output may be any node's
        if notice := _notice_of(line.program, line.message):
            self._notices.append(self._entry(notice, number, text, line, writer))
        elif line.program and not self._events and len(self._remarks) < MAX_REMARKS:
            # In case the log has nothing better, keep a few lines that merely have a word such as "failed".
            remark = notice_of(line.program, line.message, by_words=True)
            if remark:
                self._remarks.append(self._entry(remark, number, text, line, writer))
        if " operation " in line.message and (local := LOCAL_OPERATION.search(line.message)):
            self._log.local_nodes.setdefault(host, set()).add(local[1])
        has_doubtful_host = line.host and not line.program
        if has_time and not has_doubtful_host and len(self._earliest) < MAX_HOSTS:
            self._extend_span(_SpanEnd(self._time_of(line), number, text, line, host))

    def _add_last_agent_lines(self, resource: str, failure_line: int) -> None:
        """Record what a resource's agent has last logged as INFO before its failure."""
        for number, text in self._scan.agent_lines(resource, failure_line, MAX_AGENT_LINES):
            if number in self._agent_lines:
                continue  # it was recorded for an earlier failure
            if line := parse_line(text):
                self._agent_lines.add(number)
                event = agent_remark(resource, line.message)
                host = line.host or self._scan.host or self._source.host
                self._keep(self._symptoms, self._entry(event, number, text, line, host))

    def _read_despite_its_time(self, number: int, text: str) -> LogLine | None:
        """Count a line whose time cannot be read. Return its parts if it is still of use.

        That is so only for a symptom in a log without any times. Without their times, other events would
        all merge into one incident.
        """
        self._log.unreadable += 1
        self._log.first_unreadable = min(self._log.first_unreadable or number, number)
        line = None if self._has_times else parse_without_stamp(text)
        if line and isinstance(_event_of(line.program, line.message), Symptom):
            return line
        if len(self._log.left_out) < MAX_LEFT_OUT and (has_marker(text) or _is_daemons_complaint(text)):
            self._log.left_out.append(LeftOutLine(number, shortened(text)))
        return None

    def _count_in_burst(self, symptom: Symptom, host: str, clock: float) -> int:
        """Count one more symptom of this kind, and return how many the host has logged in a few seconds."""
        if abs(clock - self._burst_start) > BURST_SECONDS:
            self._burst.clear()
            self._burst_start = clock
        kind = host, symptom.code, symptom.resource
        self._burst[kind] += 1
        return self._burst[kind]

    def add_untimed(self, lines: list[_UntimedLine]) -> None:
        """Read the lines without a time: first as the output of crm_mon, and the rest as log lines.

        They were put aside, so the count of New Years is reset to that at each one's place in the file.
        """
        by_number = {line.number: line for line in lines}
        entries, left_out = read_status((line.number, line.text) for line in lines)
        if entries and len(lines) == MAX_UNTIMED:  # the status may continue, or another may follow
            self._log.is_cut = True
        self._log.left_out += [line._replace(text=shortened(line.text)) for line in left_out]
        for item in entries:
            first_line = by_number[item.numbers[0]]
            self.years = first_line.years
            time = item.time or first_line.parsed or NO_TIME
            self._keep(self._events, self._entry(item.event, first_line.number, item.text, time, ""))
            if not isinstance(item.event, StatusRunning):  # a list of resources alone is no whole status
                self._log.status_lines.update(item.numbers)
        for line in lines:
            if line.number not in self._log.status_lines:
                self.years = line.years
                self.add(line.number, line.text, line.parsed, has_time=False)

    def result(self) -> ParsedLog:
        """Complete the log, with its records in the order of their lines."""
        entries = [*self._events, *self._symptoms, *self._notices]
        if not entries and not any(self._scan.warnings):
            entries += self._remarks  # the last resort: lines that merely have a word such as "failed"
        # Each host's first and last line mark the period that the log covers. They may be the same line.
        for end in dict.fromkeys([*self._earliest.values(), *self._latest.values()]):
            entry = self._entry(Logged(), end.number, end.text, end.line, end.host)
            entry.record.at = end.at  # with the count of years at its place in the file
            entries.append(entry)
        entries.sort(key=lambda entry: entry.record.line)
        log = self._log
        log.lines, log.warnings = self._scan.lines, self._scan.warnings
        log.records = [entry.record for entry in entries]
        log.undated = [entry.record for entry in entries if not entry.has_year]
        if log.undated:
            self._supply_years(entries)
        return log

    def _supply_years(self, entries: list[_Entry]) -> None:
        """Date the lines without a year by the file's other lines, or else by its modification time."""
        log, modified = self._log, self._source.modified
        year = first_year(log.undated[-1].at, modified + TOLERANCE)
        for record in log.undated:
            record.at = in_real_year(record.at, year)
        log.is_dated = abs(log.undated[-1].at - modified) <= TOLERANCE
        for entry in reversed(entries):  # a line that states its year overrides the modification time
            if entry.has_year and entry.record.at:
                log.move_near(entry.record.at)
                break

    def _entry(self, event: LoggedEvent, number: int, text: str, line: LogLine, host: str) -> _Entry:
        """Make the record of a line."""
        at = self._time_of(line)
        evidence = shortened(text).encode()
        record = EventRecord(event, at, line.zone, sys.intern(host), self._log.file, number, evidence)
        return _Entry(record, line.has_year)

    def _time_of(self, line: LogLine) -> float:
        """Return a line's time: in UTC if it states its zone, and after the turns of the year so far."""
        at = line.clock - (line.zone or 0)
        return at if line.has_year else at + self.years.shift

    def _keep(self, entries: deque[_Entry], entry: _Entry) -> None:
        """Append an entry, and note if that displaces the oldest one."""
        if len(entries) == entries.maxlen:
            self._log.is_cut = True
        entries.append(entry)

    def _extend_span(self, end: _SpanEnd) -> None:
        """Keep a line if it is its host's earliest or latest so far."""
        key = end.host, end.line.has_year
        earliest = self._earliest.setdefault(key, end)
        latest = self._latest.setdefault(key, end)
        if end.at < earliest.at:
            self._earliest[key] = end
        elif end.at >= latest.at:
            self._latest[key] = end


_event_of = lru_cache(maxsize=4096)(event_of)  # repeated messages also share one event
_notice_of = lru_cache(maxsize=1024)(notice_of)
