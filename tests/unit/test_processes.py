"""Reading the host's processes from /proc."""

import os
import shutil
import time
from pathlib import Path

import pytest

from labctl.host import processes
from labctl.run import kill_group, spawn
from labctl.wait import wait_until

NAME = "a) Z (b"  # looks like the end of the name in /proc/PID/stat, followed by a zombie's state


@pytest.fixture
def sleeper(tmp_path):
    program = shutil.copy(shutil.which("sh"), tmp_path / NAME)
    process = spawn([str(program), "-c", "sleep 60; :"], log_file=Path(os.devnull))
    wait_until("its child", lambda: processes.first_owned_child(process.pid), timeout=30)
    yield process
    kill_group(process)
    process.wait()


def test_a_process_is_found_by_name_and_by_owner(sleeper):
    assert Path(f"/proc/{sleeper.pid}") in processes.named(NAME)
    assert dict(processes.owned())[sleeper.pid][1:] == ["-c", "sleep 60; :"]
    assert processes.parent_of_init(sleeper.pid) == 0


def test_a_zombie_has_exited(sleeper):
    assert not processes.has_exited(sleeper.pid)
    kill_group(sleeper)
    os.waitid(os.P_PID, sleeper.pid, os.WEXITED | os.WNOWAIT)
    assert processes.has_exited(sleeper.pid)
    sleeper.wait()
    assert processes.has_exited(sleeper.pid)


def test_cpu_time_agrees_with_the_process_clock():
    before = time.process_time()
    measured = processes.cpu_seconds(os.getpid())
    assert before - 0.05 <= measured <= time.process_time()  # /proc counts whole ticks
