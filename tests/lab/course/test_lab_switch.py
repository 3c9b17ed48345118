"""`exercise` on a terminal creates the first lab, and returns to one that was powered off."""

import shlex

import pytest

from labctl import Context, Lab
from labctl.api.course import free_memory, students
from labctl.base.run import run
from labctl.host import capacity
from labctl.lab import memory_use
from tests.rig.course import LONG
from tests.rig.driver import LABCTL, ROOT

pytestmark = pytest.mark.minutes(3)
EXERCISE = "day3/apache"


def answer(lab, typed, *words):
    command = shlex.join([*LABCTL, "exercise", *words, "--lab", lab.name])
    result = run(["script", "-qec", command, "/dev/null"], stdin=typed, timeout=LONG, check=False, cwd=ROOT)
    assert result.ok, result.describe()


def test_the_way_to_the_first_task_and_back_after_a_power_off(make_lab, image, monkeypatch):
    lab = make_lab("t-switch")
    monkeypatch.setenv("LABCTL_STUDENT", lab.name)
    handle = Lab(lab.name)
    try:
        answer(lab, "n\n", EXERCISE)
        assert not handle.exists
        answer(lab, "y\n", EXERCISE)
        assert handle.course().current().id == EXERCISE

        work = "mkfs.ext4 -qF /dev/sdb && mount /dev/sdb /mnt && echo unflushed | tee /mnt/work /root/work"
        handle.node("node1").run("sh", "-c", work)
        held = memory_use.held_mib(handle.paths)
        assert 100 * 4 < held < capacity.read_host(handle.paths.root).memory_mib
        with free_memory.room_made(handle, free_memory.Room((lab.name,)), 0):
            assert (handle.running, memory_use.held_mib(handle.paths)) == (False, 0)

        answer(lab, "n\n", "day3")
        assert not handle.running
        answer(lab, "y\n", "day3")
        read = handle.node("node1").run("sh", "-c", "mount /dev/sdb /mnt && cat /mnt/work /root/work")
        assert read.stdout.split() == ["unflushed"] * 2

        handle.course().finish()
        with free_memory.room_made(handle, free_memory.Room((lab.name,)), 0):
            pass
        answer(lab, "", EXERCISE)
        assert handle.running
    finally:
        students.delete(Context(), lab.name)
