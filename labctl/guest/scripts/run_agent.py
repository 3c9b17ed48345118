#!/usr/bin/env python3
"""Runs a resource agent's action as Pacemaker's executor does, and exits with its code.  argv: the action.

AGENT_PLAN is JSON (labctl/trials/agents/agent.py): the agent's `file`, its `parameters`, and `actions`, which
maps an action to its calls. All calls but one are notifications, whose results Pacemaker ignores.
See action_launch_child() and wait_for_sync_result() in Pacemaker's lib/services/services_linux.c.
"""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

FAILED, UNIMPLEMENTED, NOT_INSTALLED, TIMED_OUT = 1, 3, 5, 198
NOT_DEGRADED = {190: 0, 191: 8}
WORKING_DIRECTORY = "/var/lib/pacemaker/cores"
DEFAULTS = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C"}
# With these, ocf_log would write to the cluster's log instead of stderr, which the test shows.
WITHHELD = ("HA_LOGFACILITY", "HA_LOGFILE", "HA_DEBUGLOG", "NOTIFY_SOCKET")
INTERVAL = "OCF_RESKEY_CRM_meta_interval"
SERVICE_MARKS = {"coredump_filter": "0x133", "timerslack_ns": "50001"}  # kill_service.py
FROM_OCF_TESTER = "OCF_TESTER_FAIL_HAVE_BINARY"


def inherited() -> dict[str, str]:
    """The executor's own environment, which includes /etc/sysconfig/pacemaker or /etc/default/pacemaker."""
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "comm").read_bytes() == b"pacemaker-execd\n":
                entries = os.fsdecode((process / "environ").read_bytes()).split("\0")
                pairs = (entry.partition("=") for entry in entries if entry)
                kept = {name: value for name, _, value in pairs if name not in WITHHELD}
                return {**kept, "PCMK_service": "pacemaker-execd"}  # set after its start, so not in /proc
    return dict(DEFAULTS)


def call(file: str, action: str, environment: dict[str, str], timeout: float) -> int:
    # Files, because a started daemon may keep a pipe open.
    with tempfile.TemporaryFile() as stdout, tempfile.TemporaryFile() as stderr:
        try:
            process = subprocess.Popen(
                [file, action],
                env=environment,
                cwd=WORKING_DIRECTORY if os.access(WORKING_DIRECTORY, os.X_OK) else "/",
                stdin=subprocess.DEVNULL,
                stdout=stdout,
                stderr=stderr,
                start_new_session=True,
            )
        except OSError as error:
            sys.stderr.write(f"{error}\n")
            return NOT_INSTALLED
        try:
            code = process.wait(timeout)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            code = TIMED_OUT
        for written, stream in ((stdout, sys.stdout), (stderr, sys.stderr)):
            written.seek(0)
            shutil.copyfileobj(written, stream.buffer)
            stream.flush()
    if code < 0:
        sys.stderr.write(f"{action} was killed by signal {-code}\n")
        return FAILED
    return code


def main(plan: dict[str, Any], action: str) -> int:
    if action == "monitor" and os.environ.get(INTERVAL) == "0":
        action = "probe"  # as ocf-tester asks for it
    if action not in plan["actions"]:
        return UNIMPLEMENTED
    base = inherited()
    if FROM_OCF_TESTER in os.environ:
        base[FROM_OCF_TESTER] = os.environ[FROM_OCF_TESTER]
    if action != "meta-data":
        base.update(plan["parameters"])
    result = 0
    for step in plan["actions"][action]:
        code = call(plan["file"], step["action"], {**base, **step["environment"]}, step["timeout"])
        if step["action"] != "notify":
            result = code
    return NOT_DEGRADED.get(result, result) if plan.get("hide_degraded") else result


if __name__ == "__main__":
    os.umask(0o026)  # pacemakerd's
    for setting, mark in SERVICE_MARKS.items():
        with contextlib.suppress(OSError):  # a kernel without core dumps
            Path("/proc/self", setting).write_text(mark)
    sys.exit(main(json.loads(os.environ["AGENT_PLAN"]), sys.argv[1]))
