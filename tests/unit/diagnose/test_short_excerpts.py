"""Excerpts that lack the usual lines."""

import io
import time

import pytest

from labctl.diagnose.incidents.index import RecordIndex
from labctl.diagnose.incidents.linking import find_incidents
from labctl.pacemaker.logs.merge import merge_logs
from labctl.pacemaker.logs.messages import event_of, unknown_error
from labctl.pacemaker.logs.records import LogSource, read_log
from labctl.pacemaker.logs.severity import is_warning


@pytest.mark.parametrize(("minute", "incidents"), [(10, 1), (40, 2)])
def test_a_prompt_fence_decision_names_the_lost_id(minute, incidents):
    text = (
        "Jun  9 08:10:00 oak corosync[7]: [TOTEM ] A new membership (1.a) was formed. Members left: 5\n"
        f"Jun  9 08:{minute}:01 oak pacemaker-schedulerd[9]: warning: Cluster node elm will be fenced: "
        "peer is no longer part of the cluster\n"
    )
    log = read_log(LogSource("log", "", 1.7e9, lambda: io.BytesIO(text.encode())))
    assert len(find_incidents(RecordIndex(merge_logs([log]), ()), {}, (), ())) == incidents


@pytest.mark.parametrize(
    ("program", "message", "code"),
    [
        ("kernel", "e1000e 0000:03:00.0 lan4: Detected Hardware Unit Hang:", "interface-down"),
        ("mariadbd", "[ERROR] Disk full (/srv/t1); waiting", "disk-full"),
        ("dlm_stonith", "kick_helper error -62 nodeid 5", "dlm"),
        ("multipathd", "vol7: failed in domap for addition of new path sdq", "path-failed"),
    ],
)
def test_system_faults_are_stated(program, message, code):
    assert (event_of(program, message) or unknown_error(program, message)).code == code


@pytest.mark.parametrize("message", ["Oops: 0002 [#3] SMP", "BUG: kernel NULL pointer dereference"])
def test_a_kernel_crash_is_a_warning(message):
    assert is_warning(message)


@pytest.mark.parametrize(
    ("failed", "modified", "year"),
    [
        ("Jun  9 08:00:00 2021", 1.7e9, 2021),
        ("Wed Jan  6 08:00:00 2021", 1.7e9, 2021),
        ("Nov 30 08:00:00 2021", 1.7e9, 2022),
        ("Jun  9 08:00:00 2021", 1686300000, 2023),  # the file's date fits the line
    ],
)
def test_the_time_of_a_failure_gives_a_log_its_year(failed, modified, year):
    text = (
        "Jun  9 08:10:00 oak pacemaker-schedulerd[9]: warning: Unexpected result (error) was recorded for "
        f"monitor of db on elm at {failed}\n"
    )
    log = read_log(LogSource("log", "", modified, lambda: io.BytesIO(text.encode())))
    assert time.gmtime(merge_logs([log]).records[0].at).tm_year == year
