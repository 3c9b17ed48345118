"""Which failed actions have a cause to look for, and which line of a journal it is."""

from xml.etree import ElementTree as ET

import pytest

from labctl.base.run import RunResult
from labctl.diagnose.checks.failed_actions import FailedOperation
from labctl.diagnose.failure_causes import logged_cause
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.status import ActionFailure

AT = 1798695225


class Journal:
    """lines: each with its seconds after the time that Pacemaker gives for the failure."""

    def __init__(self, *lines):
        self.lines = [(AT + offset, text) for offset, text in lines]

    def run(self, argv, **_):
        since, until = (int(word.partition("@")[2]) for word in argv[-2:])
        output = "".join(f"{at:.6f} node1 {text}\n" for at, text in self.lines if since <= at <= until)
        return RunResult(tuple(argv), 0, output, "")


def cause(journal, agent, seconds=0.0):
    failure = ActionFailure("db", "start", "node1", "error", "", AT, seconds=seconds)
    return logged_cause(journal, "node1", failure, agent, CibConfiguration(ET.Element("configuration")))


@pytest.mark.parametrize("seconds", [0.0, 4.0])
def test_a_unit_fails_before_the_time_of_its_action_and_only_its_last_run_counts(seconds):
    journal = Journal(
        (-40, "systemd[1]: Starting mariadb.service..."),
        (-39, "mariadbd[1]: [ERROR] repaired since: No such file or directory"),
        (-4, "systemd[1]: Starting mariadb.service..."),
        (-3, "mariadbd[2]: [ERROR] Can't create ./ddl.log: Permission denied"),
        (-2, "mariadbd[2]: [ERROR] Aborting"),
    )
    found = cause(journal, "systemd:mariadb", seconds)
    assert ("Permission denied" in found.text, found.argv) == (True, ("journalctl", "-u", "mariadb"))


def test_the_error_of_another_resource_is_no_cause():
    other = (0.2, "apache(web)[3]: ERROR: /etc/web.conf: Permission denied")
    assert cause(Journal(other), "ocf:heartbeat:pgsql").text == ""
    found = cause(Journal(other, (0.5, "pgsql(db)[4]: ERROR: no data directory")), "ocf:heartbeat:pgsql")
    assert ("no data directory" in found.text, found.argv) == (True, ("journalctl", "-t", "pgsql(db)"))


@pytest.mark.parametrize(
    ("task", "interval", "is_down", "needs_repair"),
    [
        ("monitor", 10, False, False),
        ("asyncmon", 0, False, False),
        ("asyncmon", 0, True, True),
        ("monitor", 0, False, True),
        ("start", 0, False, True),
    ],
    ids=["recovered", "simulated and recovered", "simulated and down", "probe", "started elsewhere"],
)
def test_only_a_recovered_failure_of_a_running_resource_needs_no_repair(
    task, interval, is_down, needs_repair
):
    failure = ActionFailure("db", task, "node1", "error", "", AT, interval=interval)
    operation = FailedOperation((failure,), is_down, of_fence_device=False, cause=None)
    assert operation.needs_repair is needs_repair
