"""The line formats of all versions, and the clocks of several logs."""

from __future__ import annotations

import io
import random
import textwrap
from datetime import UTC, datetime, timedelta, timezone
from zoneinfo import ZoneInfo

import pytest

from labctl.pacemaker.logs import merge, records, scan
from labctl.pacemaker.logs.events import Logged, OperationSucceeded, ProbedInactive, TokenLost
from labctl.pacemaker.logs.lines import parse_line
from labctl.pacemaker.logs.merge import merge_logs
from labctl.pacemaker.logs.messages import event_of, notice_of
from labctl.pacemaker.logs.records import LogSource, read_log
from tests.rig.cluster_logs import START, recording

STOP = "Result of stop operation for db on a: ok"
SILENCE = "[TOTEM ] A processor failed, forming new configuration."


def parsed(text, file="log", modified=START):
    data = text.encode() if isinstance(text, str) else text
    return read_log(LogSource(file, "a", modified, lambda: io.BytesIO(data)))


def events(text):
    return [
        (record.at, record.host, record.event) for record in parsed(text).records if record.event != Logged()
    ]


def utc(record):
    return datetime.fromtimestamp(record.at, UTC).strftime("%Y-%m-%d %H:%M:%S")


@pytest.mark.parametrize(
    "line",
    [
        f"Mar  3 12:00:00 a pacemaker-controld[7]:  notice: {STOP}",
        f"Mar 03 12:00:00.120 a pacemaker-controld  [7] (log_executor_event) \tnotice: {STOP} | call=5",
        f"Mar 03 12:00:00 [7] a       crmd:   notice: process_lrm_event:\t{STOP} | call=5",
        f"Mar  3 12:00:00 a crmd[7]:   notice: process_lrm_event: {STOP}\r",
        f"\ufeffMar  3 12:00:00 crmd[7]:  notice: {STOP}",
        f" 3월 03 12:00:00 a pacemaker-controld[7]:  notice: {STOP}",
        f"2026-03-03T21:00:00.250000+09:00 a pacemaker-controld[7]:  notice: {STOP}",
        f"2026-03-03T07:00:00-0500 a pacemaker-controld[7]:  notice: {STOP}",
        f"Tue 2026-03-03 12:00:00 UTC a pacemaker-controld[7]:  notice: {STOP}",
        f"<29>1 2026-03-03T12:00:00Z a pacemaker-controld 7 - -  notice: {STOP}",
        f"{START}.000001 a pacemaker-controld[7]:  notice: {STOP}",
        f"\0\0\0Mar  3 12:00:00 a pacemaker-controld[7]:  notice: {STOP}",
        f"Mar  3 12:00:00 a corosync[7]:   {SILENCE}",
        f"Mar 03 12:00:00.120 [7] a corosync notice  {SILENCE}",
        f"Mar 03 12:00:00 [7] a corosyncnotice  {SILENCE}",
        f"Mar 03 12:00:00 corosync {SILENCE}",
        f"Mär 03 12:00:00 a crmd: [7]: notice: {STOP}",
        f"mars 03 12:00:00 a <daemon.notice> crmd[7]: notice: {STOP}",
        f"2026-03-03T12:00:00Z, notice, daemon, a, crmd[7]:,  notice: {STOP}",
        f"maalis  03 12:00:00 a crmd[7]: notice: {STOP}",
        f"Mar 03 12:00:00 {SILENCE}",
        f"Mar 03 12:00:00 notice  {SILENCE}",
    ],
)
def test_line_formats(line):
    [record] = parsed(f"noise\n{line}\n").records
    assert (utc(record), record.host, record.line) == ("2026-03-03 12:00:00", "a", 2)
    assert record.event == (TokenLost() if SILENCE in line else OperationSucceeded("db", "a", "stop"))


@pytest.mark.parametrize(
    ("text", "program"),
    [
        ("Mar  3 12:00:00 a LVM-activate(vg:0)[7]: ERROR: no disk", "LVM-activate(vg:0)"),
        ("Mar 03 12:00:00  Filesystem(fs)[7]:    ERROR: no disk", "Filesystem(fs)"),
        ("Filesystem(fs)[7]:\t2026/03/03_12:00:00 ERROR: no disk", "Filesystem(fs)"),
        ("Mar  3 12:00:00 a /fence_apc: ERROR: no disk", "/fence_apc"),
        ("[Tue Mar  3 12:00:00 2026] ERROR: no disk", "kernel"),
        ("2026-03-03 12:00:00 ERROR: no disk", ""),
    ],
)
def test_lines_of_other_programs(text, program):
    line = parse_line(text)
    assert (line.clock % 86400, line.program, line.message.strip()) == (43200, program, "ERROR: no disk")


@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize("block", [97, 4096, scan.BLOCK_BYTES])
def test_the_search_in_blocks_finds_what_a_loop_over_all_lines_finds(block, end, monkeypatch):
    monkeypatch.setattr(scan, "BLOCK_BYTES", block)
    monkeypatch.setattr(scan, "EDGE_LINES", 1)
    lines = recording("stop-timeout").splitlines()
    events = [
        (number, event_of(line.program, line.message) or notice_of(line.program, line.message))
        for number, line in enumerate(map(parse_line, lines), 1)
        if line
    ]
    expected = [
        (number, event) for number, event in events if event and not isinstance(event, ProbedInactive)
    ]
    log = parsed(end.join(lines))
    assert (
        [(record.line, record.event) for record in log.records if record.event != Logged()] == expected != []
    )
    assert (log.lines, log.unreadable) == (len(lines), 0)


PREFIXES = ("", "> > ", "{}:", "/var/log/messages-20260304:{}:", "messages-{}-", "{:6}\t", "n1: ", "    ")


@pytest.mark.parametrize("seed", range(24))
def test_pasting_changes_no_event(seed, monkeypatch):
    monkeypatch.setattr(scan, "BLOCK_BYTES", 20_000)
    chance, original = random.Random(seed), recording("stop-timeout").splitlines()[-500:]  # noqa: S311
    width, prefix = chance.choice((72, 80, 100, 132)), PREFIXES[seed % len(PREFIXES)]
    lines = [prefix.format(number) + line for number, line in enumerate(original, 1)]
    if seed % 3 == 1:  # a terminal
        lines = [line[start : start + width] for line in lines for start in range(0, len(line), width)]
    elif seed % 3 == 2:  # a mail
        wrapper = textwrap.TextWrapper(width, break_long_words=False, break_on_hyphens=False)
        pieces = (piece for line in original for piece in wrapper.wrap(line))
        lines = [prefix.format(number) + piece for number, piece in enumerate(pieces, 1)]
    text = chance.choice(("\n", "\r\n", "\r")).join(["[root@a ~]# less messages", *lines, "[root@a ~]# "])
    word = chance.choice(("pacemaker", "Result", ":", "Dec"))
    assert (
        events(text.replace(word, f"\x1b[01;31m\x1b[K{word}\x1b[m\x1b[K"))
        == events("\n".join(original))
        != []
    )


def test_a_remark_does_not_turn_a_success_into_a_failure():
    line = f"Mar  3 12:00:00 a pacemaker-controld[7]:  notice: {STOP}\n"
    assert events(line + "and then nothing happened") == events(line)


def test_a_line_without_a_time_has_that_of_its_neighbour():
    untimed = f"corosync[7]: {SILENCE}\n"
    assert events(untimed) == [(0, "a", TokenLost())]
    assert events(untimed + "Mar  3 12:00:00 b cron[1]: hello") == [(START, "b", TokenLost())]
    merged = merge_logs([parsed(untimed), parsed(ring("Mar  3 12:00:00", "a", 1), "old", START + 1e7)])
    assert merged.records[-1].at == START


def test_lines_with_an_unknown_time_are_counted():
    good, bad = (f"{month}  3 12:00:00 a cron[1]: a job has run\n" for month in ("Mar", "Xyz"))
    log = parsed(good * 500 + bad * 7 + "-- Reboot --\n\n" + good * 500)
    assert (log.lines, log.unreadable, log.first_unreadable) == (1009, 7, 501)


def test_a_flood_of_symptoms_displaces_no_other_event(monkeypatch):
    monkeypatch.setattr(records, "MAX_RECORDS", 5)
    flood = "Mar  3 12:00:01 a app[1]: write: No space left on device\n" * 1000
    found = events(f"Mar  3 12:00:00 a corosync[7]: {SILENCE}\n{flood}")
    assert (found[0][2], len(found)) == (TokenLost(), 1 + records.BURST_LINES)


@pytest.mark.parametrize("zone", [ZoneInfo("Europe/Berlin"), timezone(timedelta(hours=1)), None])
def test_the_end_of_summer_time_keeps_order_and_durations(zone):
    clocks = ("01:59:50", "02:59:50", "02:00:10", "02:59:55", "03:00:10")
    log = parsed("".join(ring(f"Oct 26 {clock}", "a", number) for number, clock in enumerate(clocks)))
    merged = merge_logs([log], zones={"a": zone} if zone else {})
    assert [record.at - log.records[0].at for record in log.records] == [0, 3600, 3620, 7205, 7220]
    assert utc(log.records[0]) == ("2025-10-25 23:59:50" if zone else "2025-10-26 01:59:50")
    assert bool(merged.summer_time_end) == (zone is None)


def test_damaged_lines_raise_no_error():
    chance, original = random.Random(1), recording("split").encode()[-120_000:]  # noqa: S311
    for _ in range(5):
        data = bytearray(original)
        for _ in range(2000):
            data[chance.randrange(len(data))] = chance.choice(b"\0\xff\n 9:[]()-")
        assert merge_logs([parsed(data)]).records


def ring(stamp, host, number):
    return f"{stamp} {host} corosync[7]:   [TOTEM ] A new membership (1.{number}) was formed. Members\n"


def test_years_follow_the_order_of_the_lines_and_end_at_the_date_of_the_file():
    days = ("Feb 29", "Dec 31", "Jan  1", "Nov  5", "Mar  3")
    log = parsed("".join(ring(f"{day} 12:00:00", "a", 1) for day in days))
    years = [utc(record)[:10] for record in log.records]
    assert years == ["2024-02-29", "2024-12-31", "2025-01-01", "2025-11-05", "2026-03-03"]
    assert merge_logs([log]).has_year


def test_year_and_zone_come_from_another_log_and_copies_are_merged():
    local = parsed(ring("Mar  3 21:00:00", "a", 1) + ring("Mar  3 21:05:00", "a", 2), "local", START + 1e8)
    merged = merge_logs([local, parsed(ring("2026-03-03T21:00:00.5+09:00", "a", 1), "exact")])
    assert [(utc(record), record.file) for record in merged.records] == [
        ("2026-03-03 12:00:00", "exact"),
        ("2026-03-03 12:05:00", "local"),
    ]


def test_the_zone_comes_from_a_scheduler_input_or_from_the_node():
    text = "Mar  3 21:00:00 a pengine[7]: notice: Calculated transition 1, saving inputs in /pe-input-1.bz2"
    assert not merge_logs([parsed(text)]).has_zone
    for source in ({"input_time": lambda *_: START}, {"zones": {"a": ZoneInfo("Asia/Seoul")}}):
        assert [utc(record) for record in merge_logs([parsed(text)], **source).records] == [
            "2026-03-03 12:00:00"
        ]


def test_a_skew_is_corrected_only_while_it_lasts():
    minutes = {"a": (0, 10, 20, 30), "b": (3, 13, 20, 30), "c": (0, 10, 20, 30)}
    logs = [
        parsed(
            "".join(ring(f"Mar  3 12:{minute:02}:00", host, n) for n, minute in enumerate(host_minutes)), host
        )
        for host, host_minutes in minutes.items()
    ]
    merged = merge_logs(logs)
    assert merged.skews == {"b": 180}
    assert [utc(record)[14:16] for record in merged.records if record.host == "b"] == ["00", "10", "20", "30"]


def test_only_the_newest_records_are_kept(monkeypatch):
    monkeypatch.setattr(merge, "MAX_RECORDS", 2)
    monkeypatch.setattr(merge, "MAX_SYMPTOMS", 0)
    merged = merge_logs([parsed(ring(f"Mar  3 12:0{n}:00", "a", n), str(n)) for n in (3, 1, 2)])
    assert ([record.file for record in merged.records], merged.is_cut) == (["2", "3"], True)
