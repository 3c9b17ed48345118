"""Which of a daemon's errors are quoted."""

import json
from types import SimpleNamespace

import pytest

from labctl.base.password_mask import PasswordMask
from labctl.diagnose.daemon_errors import RESTART_SCHEDULED, STARTED, STARTING, STOPPING, last_errors

JOBS = (RESTART_SCHEDULED, STARTED, STARTING, STOPPING)


def quoted(*entries):
    """An entry is the id of one of systemd's messages, the seconds of a pause, or an error."""
    lines, at = ["no JSON"], 0
    for entry in entries:
        at += entry if isinstance(entry, int) else 1
        fields = {"MESSAGE": entry, "PRIORITY": "3", "SYSLOG_IDENTIFIER": "d"}
        if entry in JOBS:
            fields = {"MESSAGE": "job", "MESSAGE_ID": entry, "PRIORITY": "6", "SYSLOG_IDENTIFIER": "systemd"}
        lines.append(json.dumps(fields | {"__REALTIME_TIMESTAMP": str(at * 10**6)}))
    node = SimpleNamespace(run=lambda *_, **__: SimpleNamespace(stdout="\n".join(lines)))
    cause = last_errors(node, "node1", "d", PasswordMask())
    return cause and cause.text.partition("reported: ")[2]


@pytest.mark.parametrize(
    ("entries", "expected"),
    [
        pytest.param([STARTING, "old", STARTING, STARTED], None, id="repaired"),
        pytest.param([STARTING, "bad", STARTED, STOPPING, "bye"], None, id="stopped"),
        pytest.param([STARTED, "old", STARTED, "new"], "new", id="simple-service"),
        pytest.param([STARTING, STARTED, "old", 3600, "new"], "new", id="long-ago"),
        pytest.param(
            [STARTING, "bad 1", *[RESTART_SCHEDULED, STARTING, STARTED, "bad 2"] * 100, RESTART_SCHEDULED],
            "bad 2 (101 times)",
            id="restart-loop",
        ),
        pytest.param(
            [STARTING, "d[5] exited with status 1", "giving up", "/x: Permission denied"],
            "/x: Permission denied; giving up",
            id="cause-first",
        ),
        pytest.param([STARTING, "bad password=hunter2"], "bad password=REMOVED", id="password"),
        pytest.param([STARTING, "bad \x07\x9b2J key"], r"bad \x07\x9b2J key", id="control-characters"),
        pytest.param(
            [STARTING, "Error in connection setup (/dev/shm/qb-16-52-15-Z6xI7i/qb): Remote I/O error (121)"],
            None,
            id="command-on-a-remote-node",
        ),
        pytest.param([STARTING, None, [255]], None, id="no-text"),
    ],
)
def test_the_errors_of_the_last_start(entries, expected):
    assert quoted(*entries) == expected
