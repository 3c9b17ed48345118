"""The line formats and messages of all versions, and the clocks of several logs."""

from __future__ import annotations

import io
import random
from datetime import UTC, datetime
from zoneinfo import ZoneInfo

import pytest

from labctl.pacemaker.logs import lines, merge
from labctl.pacemaker.logs.lines import marked_lines, parse_line
from labctl.pacemaker.logs.merge import merge_logs
from labctl.pacemaker.logs.messages import statement_of
from labctl.pacemaker.logs.records import UNUSED, parse_log
from tests.rig.cluster_logs import START, recording

STOP = "Result of stop operation for db on a: ok"
SILENCE = "[TOTEM ] A processor failed, forming new configuration."


def parsed(text, file="log", modified=START):
    return parse_log(marked_lines(io.BytesIO(text.encode())), file, "a", modified)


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
        f"Mar 03 12:00:00 notice  {SILENCE}",
    ],
)
def test_line_formats(line):
    [record] = parsed(f"noise\n{line}\n").records
    assert (utc(record), record.host, record.line) == ("2026-03-03 12:00:00", "a", 2)
    assert record.kind == ("token-lost" if SILENCE in line else "stopped")


MESSAGES = """\
crmd|Operation db_start_0: unknown error (node=a, call=9, rc=1, cib-update=3, confirmed=true)|\
failed db a start
crmd|Operation db_monitor_0: not running (node=a, call=9, rc=7, cib-update=3, confirmed=true)|
crmd|Result of start operation for db on a: 0 (ok)|started db a
crmd|Result of monitor operation for db on a: 8 (master)|active db a monitor
crmd|Result of stop operation for db on a: Timed Out|failed db a stop
pacemaker-controld|Result of monitor operation for db on a: Not running|failed db a monitor
pacemaker-controld|Result of probe operation for db on a: Not installed|
crmd|Action 9 (my_db_migrate_to_0) on b failed (target: 0 vs. rc: 1): Error|failure-seen my_db b migrate_to
crmd|Action 9 (db_monitor_0) on b failed (target: 7 vs. rc: 0): Error|
pacemaker-controld|Transition 4 action 19 (db_stop_0 on b): expected 'ok' but got 'error'|\
failure-seen db b stop
crmd|Peer b was terminated (reboot) by a for a: OK (ref=1-2) by client crmd.7|fenced b a reboot
crmd|Peer b was not terminated (off) by <anyone> on behalf of crmd.7: No such device|not-fenced b <anyone> off
pacemaker-controld|Peer b was not terminated (off) by the cluster on behalf of x.7@a: Error|\
not-fenced b the cluster off
crmd|crm_update_peer_state: pcmk_quorum_notification: Node b[2] - state is now lost (was member)|lost b
crmd|Unfencing of b by a failed: Timer expired (-62)|not-unfenced b
crmd|Too many failures to fence b (11), giving up|gave-up b
pengine|pe_fence_node: Node b will be fenced because of resource failure(s)|to-fence b will be fenced
pengine|LogActions: Move    db#011(Started b -> a)|planned db b Move
pengine|LogActions:Recover db:1(Started b)|planned db:1 b Recover
pengine| * Demote     db:0     ( Master -> Slave b )   due to no quorum|planned db:0 b Demote
pengine|Calculated Transition 28: /var/lib/pacemaker/pengine/pe-input-1.bz2|\
transition /var/lib/pacemaker/pengine/pe-input-1.bz2 28
pengine|Processing failed op monitor for db on b: not running (7)|failure-recorded db b monitor
stonith-ng|Client stonith_admin.5.28ac590f wants to fence (reboot) 'b' with device '(any)'|\
fence-requested b reboot
stonith-ng|Client crmd.5.28ac590f wants to fence (reboot) 'b' with device '(any)'|
stonith-ng|Operation 'off' [5] (call 2 from crmd.7) for host 'b' with device 'f' returned: -201 (Error)|\
device-failed b off
pacemaker-fenced|Operation 'off' [5] targeting b using f returned 1|device-failed b off
pacemaker-fenced|Operation 'off' [5] targeting b using f returned 0|
lrmd|db_start_0:44:stderr [ ocf-exit-reason:no disk ]|exit-reason db start
pacemakerd|Child process crmd terminated with signal 6 (pid=7, core=1)|crashed crmd
pacemakerd|pacemaker-based[7] exited with status 0 (OK)|
pacemakerd|Subdaemon pacemaker-based[7] is unresponsive to IPC after 5 attempts and will now be killed|\
crashed pacemaker-based
pacemakerd|pacemaker-based[7] is unresponsive to ipc after 1 tries|
sshd|Result of start operation for db on a: error|
"""


@pytest.mark.parametrize(
    ("program", "message", "expected"), [row.split("|") for row in MESSAGES.splitlines()]
)
def test_messages_of_all_versions(program, message, expected):
    records = parsed(f"Mar  3 12:00:00 a {program}[7]:  notice: {message}").records
    assert " ".join(" ".join(filter(None, record.key[:4])) for record in records) == expected


@pytest.mark.parametrize("block", [97, 4096, lines.BLOCK_BYTES])
def test_the_search_in_blocks_finds_what_a_loop_over_all_lines_finds(block, monkeypatch):
    monkeypatch.setattr(lines, "BLOCK_BYTES", block)
    text = recording("stop-timeout")
    statements = (
        (number, statement_of(line.program, line.message))
        for number, line in enumerate(map(parse_line, text.splitlines()), 1)
        if line
    )
    expected = [(number, own.key) for number, own in statements if own and own.kind not in UNUSED]
    assert [(record.line, record.key) for record in parsed(text).records] == expected != []


def test_damaged_lines_raise_no_error():
    chance, original = random.Random(1), recording("split").encode()[-120_000:]  # noqa: S311
    for _ in range(5):
        data = bytearray(original)
        for _ in range(2000):
            data[chance.randrange(len(data))] = chance.choice(b"\0\xff\n 9:[]()-")
        assert merge_logs([parse_log(marked_lines(io.BytesIO(data)), "log", "a", START)]).records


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
    assert [(utc(own), own.file) for own in merged.records] == [
        ("2026-03-03 12:00:00", "exact"),
        ("2026-03-03 12:05:00", "local"),
    ]


def test_the_zone_comes_from_a_scheduler_input_or_from_the_node():
    text = "Mar  3 21:00:00 a pengine[7]: notice: Calculated transition 1, saving inputs in /pe-input-1.bz2"
    assert not merge_logs([parsed(text)]).has_zone
    for source in ({"input_time": lambda *_: START}, {"zones": {"a": ZoneInfo("Asia/Seoul")}}):
        assert [utc(own) for own in merge_logs([parsed(text)], **source).records] == ["2026-03-03 12:00:00"]


def test_a_skew_is_corrected_only_while_it_lasts():
    minutes = {"a": (0, 10, 20, 30), "b": (3, 13, 20, 30), "c": (0, 10, 20, 30)}
    logs = [
        parsed("".join(ring(f"Mar  3 12:{minute:02}:00", host, n) for n, minute in enumerate(own)), host)
        for host, own in minutes.items()
    ]
    merged = merge_logs(logs)
    assert merged.skews == {"b": 180}
    assert [utc(own)[14:16] for own in merged.records if own.host == "b"] == ["00", "10", "20", "30"]


def test_only_the_newest_records_are_kept(monkeypatch):
    monkeypatch.setattr(merge, "MAX_RECORDS", 2)
    merged = merge_logs([parsed(ring(f"Mar  3 12:0{n}:00", "a", n), str(n)) for n in (3, 1, 2)])
    assert ([own.file for own in merged.records], merged.is_cut) == (["2", "3"], True)
