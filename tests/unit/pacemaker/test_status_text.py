"""The text of crm_mon and `pcs status`."""

import io
import textwrap

import pytest

from labctl.pacemaker.logs.events import FenceResult, Logged, OperationFailed, StatusProblem, StatusRunning
from labctl.pacemaker.logs.records import LogSource, read_log
from labctl.pacemaker.report import open_report
from tests.rig.cluster_logs import START

NOON = "Tue Mar  3 12:00:00 2026"
STATUS = f"""\
Cluster Summary:
  * Current DC: a (1) (version 2.1.5) - partition WITHOUT quorum
  * Last updated: {NOON}
Node List:
  * Node b (2): UNCLEAN (offline)
  * Online: [ a (1) ]
  * OFFLINE: [ c (3) ]
Full List of Resources:
  * ip\t(ocf:heartbeat:IPaddr2):\t Started a
  * old\t(ocf:heartbeat:IPaddr2):\t Stopped (disabled)
  * db\t(systemd:mariadb):\t FAILED a (blocked)
  * Clone Set: web-clone [web]:
    * Stopped: [ a c ]
  * Clone Set: ping-clone [ping]:
    * Started: [ a ]
    * Stopped: [ c ]
"""


def events(text):
    log = read_log(LogSource("status", "", START, lambda: io.BytesIO(text.encode())))
    assert ({record.at for record in log.records}, log.unreadable) == ({START}, 0)
    return [record.event for record in log.records if record.event != Logged()]


def failed(operation, result, reason=""):
    return OperationFailed("my_db", "a", operation, result, reason, "status")


@pytest.mark.parametrize("prefix", ["", "> ", "a: ", "    12\t"])
def test_states(prefix):
    assert events(textwrap.indent(STATUS, prefix)) == [
        StatusProblem("no-quorum"),
        StatusProblem("unclean", "b"),
        StatusProblem("offline", "c"),
        StatusRunning("ip", "a", is_promoted=False, is_dated=True),
        StatusProblem("blocked", "a", "db"),
        StatusProblem("stopped", "", "web"),
        StatusRunning("ping", "a", is_promoted=False, is_dated=True),
    ]


@pytest.mark.parametrize("wrap", [str, textwrap.fill, lambda text: f"{text[:80]}\n{text[80:]}"])
@pytest.mark.parametrize(
    ("text", "event"),
    [
        (
            f"my_db start on a returned 'error' (can't open (sdb)) at {NOON} after 5ms",
            failed("start", "error", "can't open (sdb)"),
        ),
        (
            f"my_db 10s-interval monitor on a could not be executed (Timed Out: too slow) at {NOON}",
            failed("monitor", "Timed Out", "too slow"),
        ),
        (
            (
                "my_db_monitor_0 on a 'error' (1): call=3, status='complete', exitreason='can't, sorry', "
                "last-rc-change='2026-03-03 21:00:00 +09:00', queued=0ms"
            ),
            failed("probe", "error", "can't, sorry"),
        ),
        (
            (
                f"my_db_stop_0 on a 'unknown error' (1): call=3, status=Timed Out, exitreason='none', "
                f"last-rc-change='{NOON}'"
            ),
            failed("stop", "Timed Out"),
        ),
        (
            f"reboot of b failed: delegate=a, client=crmd.7, origin=a, last-failed='{NOON}'",
            FenceResult("b", "a", "reboot", "crmd.7", "failed"),
        ),
        (
            "turning off of b by a for crmd.7@a last failed (No route) at 2026-03-03 12:00:00Z",
            FenceResult("b", "a", "off", "crmd.7", "No route"),
        ),
    ],
)
def test_failures(text, event, wrap):
    assert events(wrap(f"  * {text}")) == [event]


def test_a_dash_may_stand_for_the_bullet():
    assert events(f"- my_db start on a returned 'error' at {NOON}") == [failed("start", "error")]


def test_a_directory_may_hold_a_status_and_the_log_of_any_program(tmp_path):
    files = {"now.txt": STATUS, "b.txt": "Mar  3 12:00:00 b sbd[1]: hello", "notes.txt": "It failed at noon."}
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    with open_report([tmp_path]) as report:
        assert {log.path.name for log in report.nodes[0].logs} == {"now.txt", "b.txt"}


def test_the_time_of_the_status_is_not_that_of_the_last_change():
    text = f"Last updated: {NOON}\t\tLast change: Mon Mar  2 08:00:00 2026 by root\nOFFLINE: [ b ]"
    assert events(text) == [StatusProblem("offline", "b")]


def test_a_named_file_with_warnings_needs_no_times(tmp_path):
    (tmp_path / "paste").write_text("vault: [5]: WARN: the seal is slow\n")
    with open_report([tmp_path / "paste"]) as report:
        assert len(report.nodes[0].logs) == 1
