"""Reading the host's processes from /proc."""

import os
import shlex
import shutil
import subprocess
import time
from pathlib import Path

import pytest

from labctl.base.paths import LabPaths
from labctl.base.run import kill_group, spawn
from labctl.base.wait import wait_until
from labctl.bubble import start
from labctl.host import processes
from tests.rig.markers import needs_root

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


@needs_root
@pytest.mark.parametrize("in_container", [False, True])
def test_a_lab_in_a_container_is_not_this_hosts(tmp_path, in_container):
    """An Incus instance has its labs under the same paths, and the host sees their processes."""
    paths, private = LabPaths("x", tmp_path / "x"), ["unshare", "--pid", "--fork", "--kill-child"]
    script, ready = 'touch "$0"; read -r _', tmp_path / "ready"
    lab = [*private, "--", "sh", "-c", script, ready, start.MODULE, paths.conf / "bubble.json"]
    container = [*private, "sh", "-c", f"{shlex.join(map(str, lab))}; :"]
    with subprocess.Popen(container if in_container else lab, stdin=subprocess.PIPE):
        wait_until("the process", ready.exists, timeout=60)
        found = (bool(start.find(paths)), start.running(tmp_path))
    assert found == ((False, []) if in_container else (True, ["x"]))
