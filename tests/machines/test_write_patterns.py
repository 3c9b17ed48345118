"""A virtual machine is the reference for tests/lab/nodes/test_write_patterns.py."""

import pytest

from labctl.base.wait import wait_until
from labctl.course.causes.power_losses import last_reset
from labctl.course.records import progress
from tests.rig.driver import Driver
from tests.rig.fault_contract import boot_id
from tests.rig.machines import MACHINES, UP_SECONDS, WITHOUT_ACCEPTANCE
from tests.rig.write_patterns import PatternLab, WritePatternTests, one_node

pytestmark = pytest.mark.minutes(6)


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    made = Driver("t-patterns-vm")
    made.timeout = UP_SECONDS
    try:
        made.up(*MACHINES, *one_node(tmp_path_factory.mktemp(made.name)), env=WITHOUT_ACCEPTANCE)
        yield made
    finally:
        made.down()


@pytest.fixture(scope="module")
def patterns(lab):
    return PatternLab(lab, "node1")


class TestVirtualMachine(WritePatternTests):
    pass


def test_in_an_exercise_a_power_cut_keeps_the_writes_and_only_a_reset_is_blamed(lab):
    def is_blamed_after(end_boot):
        before = boot_id(lab, "node1")
        end_boot()
        wait_until("the boot", lambda: boot_id(lab, "node1") not in ("", None, before), timeout=lab.timeout)
        return bool(last_reset(lab.paths, lab.engine.node("node1")))

    def in_node(script):
        lab.on("node1", "systemd-run", "--on-active=2", "--timer-property=AccuracySec=1", "sh", "-c", script)

    progress.update(lab.paths, active="day3/gfs2")
    lab.on("node1", "sh", "-c", "echo work >/root/work")
    assert not is_blamed_after(lambda: lab("power", "cycle", "node1"))
    assert lab.on("node1", "cat", "/root/work").stdout == "work\n"
    assert is_blamed_after(lambda: in_node("journalctl --sync; echo b >/proc/sysrq-trigger"))
    assert not is_blamed_after(lambda: in_node("systemctl reboot"))
