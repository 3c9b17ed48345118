"""Splits a line of a log into time, host, program and message.

The formats: syslog (RFC 3164, RFC 5424 and rsyslog's default), journalctl's short formats, dmesg, the log
files of Pacemaker 1.1 and of 2 and 3 (set_format_string() in lib/common/logging.c), the agents' lines in them
(ha_log() in ocf-shellfuncs), corosync's own log file, and those of MariaDB and PostgreSQL.
"""

from __future__ import annotations

import re
from datetime import date
from functools import lru_cache
from typing import NamedTuple

from labctl.pacemaker.logs.months import MONTHS

MAX_LINE_BYTES = 2000  # the rest of a line is ignored
DAY = 86400
NO_YEAR = 2000  # stands in for a missing year; a leap year, so that every date exists
EPOCH = date(1970, 1, 1).toordinal()

# What quoting, `cat -n`, grep and pdsh put before a line.
_PREFIX = r"(?P<prefix>[\s>|│•*`\"+-]*+(?:(?:\d++\s|[^\s:]++:)[\s>]*+){0,4}?(?:[^\s:]*?\d-|<\d+>(?:1 )?)??)"
_MONTH_DAY = r"(?P<day>(?:[^\W\d]{3,6}\.?|[0-9]{1,2}[월月]) +[0-9]{1,2})"
_DATE = r"(?P<day>[0-9]{4}[-/][0-9]{2}[-/][0-9]{2})"
_CLOCK = r"(?P<clock>[0-9]{1,2}:[0-9]{2}:[0-9]{2})(?P<fraction>[.,][0-9]+)?"
_OFFSET = r"Z|[+-][0-9]{2}:?[0-9]{2}"
_ZONE_NAME = r"(?:[A-Z]{2,3}T|MSK)(?= +[\[\d])"  # before PostgreSQL's process id
_YEAR = r"(?P<year>[12][0-9]{3})"
_AGENT = r"(?P<program>[\w.-]+(?:\(\S+\))?)\[\d+\]:\s+"  # Heartbeat's daemons log in the same form
_STAMPS = (
    rf"{_MONTH_DAY} {_CLOCK}\s+(?!\d{{4}}\b(?![.-]))",
    rf"{_DATE}(?:[T_]| +){_CLOCK}(?: ?(?P<zone>{_OFFSET}|UTC|{_ZONE_NAME})| [+-]\d\d)?[:,]?\s+",
    rf"[A-Z][a-z]{{2}} {_DATE} {_CLOCK} (?P<zone>\S+) ",
    r"(?P<epoch>[0-9]{9,10}\.[0-9]+) ",
    rf"(?P<kernel>\[)\S+ +{_MONTH_DAY} {_CLOCK} {_YEAR}\] ",  # dmesg --ctime
    rf"\[{_DATE}[T ]{_CLOCK}(?: ?(?P<zone>{_OFFSET}|UTC))?\]:?\s+",
    rf"(?:[A-Z][a-z]{{2}} )?{_MONTH_DAY} {_CLOCK} {_YEAR}:?\s+",  # ctime(3)
    rf"(?P<day>[0-9]{{6}}) +{_CLOCK} +",  # MySQL 5.5, and MariaDB's crash handler
    rf"{_AGENT}{_DATE}_{_CLOCK} ",
    rf"{_AGENT}{_MONTH_DAY} {_CLOCK} ",
)
# Without a prefix first, which is faster.
STAMPS = (
    *(re.compile(f"(?P<prefix>){stamp}") for stamp in _STAMPS[:2]),
    *(re.compile(_PREFIX + stamp) for stamp in reversed(_STAMPS)),
)
HAS_TIME = re.compile(r":\d\d:\d\d|\d{9}\.")
STATED_TIMES = (
    re.compile(rf"(?:.*\w{{3}} +)?{_MONTH_DAY} {_CLOCK} {_YEAR}"),  # the scheduler may omit the weekday
    re.compile(rf".*{_DATE} {_CLOCK} ?(?P<zone>{_OFFSET})"),
)
_SEVERITY = r"(?i:debug|info|notice|warn|warning|err|error|crit|critical|emerg|alert|fatal|panic|log|failed)"
_PROGRAM = rf"(?!{_SEVERITY}:|\S+Error:|ocf-exit)(?P<program>[\w./@-]++(?:\(\S+\))?|\([\w-]+\))"
_PID = r"(?::? *\[\d+\]:?)"
_HOST = rf"(?!(?:{_SEVERITY}|block|drbd) )(?P<host>[\w.-]++)"
_UPTIME = r"(?P<kernel>)(?=\[ *\d+\.\d{6}\] )"
ORIGINS = tuple(
    re.compile(pattern, re.ASCII)
    for pattern in (
        rf"(?:\[\d+\] )?(?:{_HOST} )??(?P<program>corosync)(?= ?[a-z]* +\[[A-Z])",
        # Some configurations of syslog add the facility and the priority.
        rf"(?:\[\d+\] )?<?{_HOST}>?\s+(?:<?[a-z\d]+\.[a-z]+>? )?{_PROGRAM}(?:{_PID}|:| \S+ \S+ -(?= ))",
        rf"{_PROGRAM}(?:{_PID}|:)",  # journalctl --no-hostname
        r"(?:\[\d+\] )?(?=(?:[a-z]+ +)?\[(?!ERROR|WARN|INFO)[A-Z]{2,6} *\])",
        rf"(?:{_SEVERITY} +|{_HOST} +)?{_UPTIME}",  # netconsole
        rf"(?:[a-z\d]+,? ){{0,2}}(?!\d+ ){_HOST},? {_PROGRAM}\[\d+\]:,?",  # a template of rsyslog
        rf"(?P<host>[^:\[]{{1,40}}?) +{_PROGRAM}\[\d+\]:",  # a host name that someone has replaced
    )
)
UNTIMED = re.compile(
    rf"[\s>`•│]*(?:- |std(?:err|out): |\d+[\t:]|<\d>|\[\d+\] )?"
    r"(?:\[ *\d+\.\d{6}\] (?=(?:\S+ )?(?:kernel|[\w-]+\[\d+\]): ))?"  # journalctl -o short-monotonic
    rf"(?:{_UPTIME}|{_HOST} +(?=\S+\[\d+\]:|[a-z-]+ +\[\d+\]|kernel:|[a-z-]+: +(?:{_SEVERITY}:|\[)))?"
    rf"(?:{_PROGRAM}(?:{_PID}(?:(?<=:)|(?= \())|:)(?=\s))?",
    re.ASCII,
)
UNREADABLE_STAMP = re.compile(r".{0,60}?\d:\d\d:\d\d[^\s\"]*\s*")
PDSH = re.compile(r"([\w.-]+): ")


class LogLine(NamedTuple):
    """The parts of a line.

    clock: seconds since 1970 on the writer's wall clock, in the year NO_YEAR unless `has_year`.
    zone: that clock's seconds east of UTC, if the line says so.  host, program: may be empty.
    """

    clock: float
    has_year: bool
    zone: int | None
    host: str
    program: str
    message: str


NO_TIME = LogLine(0, True, None, "", "", "")


def find_stamp(text: str) -> re.Match[str] | None:
    """Find a valid time at the start of a line. The match's group `prefix` has what precedes it."""
    if not HAS_TIME.search(text, 0, 300):
        return None
    for pattern in STAMPS:
        if stamp := pattern.match(text, 0, 400):
            is_invalid = "day" in pattern.groupindex and _midnight(stamp["day"], NO_YEAR) is None
            return None if is_invalid else stamp
    return None


def parse_line(text: str, *, is_quoted: bool = False) -> LogLine | None:
    """Split a line into its parts; None without a readable time.

    is_quoted: the text is the message of another line, so no further line is looked for in it.
    """
    stamp = find_stamp(text)
    if not stamp:
        return None
    fields = stamp.groupdict("")
    if "kernel" in fields:  # dmesg
        host, program, message = "", "kernel", text[stamp.end() :]
    elif "program" in fields:  # an agent's name precedes its time
        host, program, message = "", fields["program"], text[stamp.end() :]
    else:
        host, program, message = _split_origin(text[stamp.end() :])

    if not host and not is_quoted:
        inner_line = parse_line(message, is_quoted=True)
        if inner_line and inner_line.host:
            return inner_line  # a test's or a container's log has added its own time
    if not host and (pdsh := PDSH.match(fields["prefix"])):  # pdsh puts "HOST: " before each line
        host = pdsh[1]
    return _line(fields, host, program, message)


@lru_cache(maxsize=4096)  # a log repeats its messages
def _split_origin(text: str) -> tuple[str, str, str]:
    """Split the text after a line's time into host, program and message. The first two may be empty."""
    for pattern in ORIGINS:
        if origin := pattern.match(text):
            names = origin.groupdict("")
            host = names.get("host", "").replace(" ", "")
            # Only corosync's own log file has a form without a program.
            program = "kernel" if "kernel" in names else names.get("program", "corosync")
            return host, program, text[origin.end() :]
    return "", "", text


def parse_untimed(text: str, neighbour: LogLine) -> LogLine:
    """Split a line without a time. Its neighbour supplies the time and a missing host."""
    origin = next(UNTIMED.finditer(text))  # it may be empty
    program = origin["program"] or ""
    if origin["kernel"] is not None:
        program = "kernel"
    host = origin["host"] or neighbour.host
    return neighbour._replace(host=host, program=program, message=text[origin.end() :])


def parse_without_stamp(text: str) -> LogLine | None:
    """Split what follows a time that is incomplete or has an unknown format; None without such a time."""
    stamp = UNREADABLE_STAMP.match(text)
    return stamp and parse_untimed(text[stamp.end() :], NO_TIME)


def stated_time(text: str) -> LogLine | None:
    """Read the last time inside a text, in the format of ctime(3) or in ISO 8601 with a zone."""
    for pattern in STATED_TIMES:
        if stamp := pattern.match(text):
            return _line(stamp.groupdict(""), "", "", text)
    return None


def _line(fields: dict[str, str], host: str, program: str, message: str) -> LogLine | None:
    """Make a LogLine from the named groups of its time; None if the date does not exist."""
    if "epoch" in fields:
        clock = float(fields["epoch"])
        return LogLine(clock, has_year=True, zone=0, host=host, program=program, message=message)
    day = fields["day"]
    midnight = _midnight(day, int(fields.get("year", NO_YEAR)))
    if midnight is None:
        return None
    hours, minutes, seconds = fields["clock"].split(":")
    decimals = fields["fraction"][1:]  # after a point or a comma
    time_of_day = int(hours) * 3600 + int(minutes) * 60 + float(f"{seconds}.{decimals}")
    has_year = "year" in fields or " " not in day  # only the form "Mar 3" lacks it
    return LogLine(midnight + time_of_day, has_year, _zone(fields.get("zone", "")), host, program, message)


@lru_cache(maxsize=1024)
def _midnight(day: str, year: int) -> int | None:
    """Convert a date to seconds since 1970; None if it is invalid. year: for a date that has none."""
    try:
        if " " in day:  # Mar 3
            month_name, number = day.split()
            month = MONTHS.get(month_name.lower().strip(".").lstrip("0"), 0)
            parsed = date(year, month, int(number))
        elif day.isdigit():  # 260303
            parsed = date.fromisoformat(f"20{day}")
        else:  # 2026-03-03 or 2026/03/03
            parsed = date.fromisoformat(day.replace("/", "-"))
    except ValueError:
        return None
    return (parsed.toordinal() - EPOCH) * DAY if 1970 < parsed.year < 3000 else None


@lru_cache(maxsize=64)
def _zone(text: str) -> int | None:
    """Convert a zone such as +01:00 to seconds east of UTC; None for an ambiguous name such as CST."""
    if text in ("Z", "UTC", "GMT"):
        return 0
    offset = re.fullmatch(r"([+-])([01]\d):?([0-5]\d)?", text)
    if not offset:
        return None
    sign, hours, minutes = offset.groups("0")
    seconds = int(hours) * 3600 + int(minutes) * 60
    return -seconds if sign == "-" else seconds
