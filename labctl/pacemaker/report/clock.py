"""A node's time zone, from the files that sos and `crm report` save. crm_report saves none."""

from __future__ import annotations

import contextlib
import io
import posixpath
import re
import struct
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta, timezone, tzinfo
from zoneinfo import ZoneInfo

from labctl.base.errors import BadFile
from labctl.pacemaker.logs.months import MONTHS
from labctl.pacemaker.logs.zones import ZONE_STEP
from labctl.pacemaker.report.collect import KeptFile
from labctl.pacemaker.report.model import ReportFile

TIMEDATECTL = re.compile(r"Time ?zone: (\S+)(?: \(.{1,10}, ([-+][0-9]{4})\))?")
LOCAL_TIME = re.compile(r"Time: \w{3} (\w{3}) +([0-9]{1,2}) ([0-9]{2}):([0-9]{2}):([0-9]{2}) ([0-9]{4})")
WRITING_SECONDS = 10
MAX_ZONE_BYTES = 2**16


def time_zone(files: Sequence[KeptFile]) -> tzinfo | None:
    """A zone with rules for daylight saving time is preferred to the offset at the time of the report."""
    zones: list[tzinfo | None] = []
    for kept in files:
        base = posixpath.basename(kept.name)
        with contextlib.suppress(BadFile, ValueError, OverflowError):
            if kept.file is None:
                zones.append(_named(kept.link.partition("zoneinfo/")[2]))
            elif base == "localtime":
                zones.append(_from_rules(kept.file))
            elif base == "timezone":
                zones.append(_named(kept.file.read_text().strip()))
            elif base == "time.txt":
                zones.append(_from_local_time(kept.file))
            elif match := TIMEDATECTL.search(kept.file.read_text()):
                zones.insert(0, _named(match[1]) or datetime.strptime(match[2] or "", "%z").tzinfo)
    return min(filter(None, zones), key=lambda zone: isinstance(zone, timezone), default=None)


def _named(key: str) -> tzinfo | None:
    try:
        return ZoneInfo(key)
    except (KeyError, ValueError, OSError):
        return None


def _from_rules(file: ReportFile) -> tzinfo | None:
    with file.open() as stream:
        data = stream.read(MAX_ZONE_BYTES)
    try:  # without the line ends, zoneinfo would search a truncated file for its last line forever
        return ZoneInfo.from_file(io.BytesIO(data + b"\n\n"))
    except (struct.error, AssertionError, IndexError, MemoryError):
        return None


def _from_local_time(file: ReportFile) -> tzinfo | None:
    """time.txt holds the local time at which it was written, and its modification time is that moment."""
    match = LOCAL_TIME.match(file.read_text())
    if not match:
        return None
    day, hour, minute, second, year = map(int, match.groups()[1:])
    local = datetime(year, MONTHS.get(match[1].lower(), 0), day, hour, minute, second, tzinfo=UTC)
    difference = local.timestamp() - file.modified
    offset = round(difference / ZONE_STEP) * ZONE_STEP
    is_plausible = abs(difference - offset) <= WRITING_SECONDS and -12 * 3600 <= offset <= 14 * 3600
    return timezone(timedelta(seconds=offset)) if is_plausible else None
