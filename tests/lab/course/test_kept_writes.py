"""A student who tests a failover loses nothing that they wrote. Outside the course, a server's rules hold."""

import pytest

from labctl import Lab
from tests.rig.driver import FQDN, Driver
from tests.rig.fault_contract import fault, inject
from tests.rig.small_course import EXERCISE, write_course

# A test that writes gigabytes meanwhile starts the kernel's writeback, which saves these writes too.
pytestmark = [pytest.mark.alone, pytest.mark.minutes(4)]

ABOUT_LOST_WRITES = "extra/lost"
# Without fsync, each write is acknowledged as soon as it is in the page cache.
WRITE = """
mkdir -p '/mnt/my data'; mount /dev/sdb '/mnt/my data'; sync
echo $0 >/root/$0; echo $0 >'/mnt/my data'/$0
"""
READ = "until test -b /dev/sdb; do sleep 0.2; done; mount /dev/sdb /mnt; cat /root/$0 /mnt/$0; umount /mnt"


@pytest.fixture(scope="module")
def course(tmp_path_factory):
    directory = write_course(tmp_path_factory.mktemp("course"), start="fresh")
    return str(write_course(directory, exercise=ABOUT_LOST_WRITES, start="fresh", loses_writes=True))


@pytest.fixture(scope="module")
def lab(image):
    made = Driver("t-kept-writes")
    try:
        made.up("--nodes", "2", "--storage", "userspace")
        yield made
    finally:
        made.down()


def start(lab, course, exercise):
    lab.disconnect()
    lab("exercise", exercise, "--reset", "--no-save", "--course", course)
    lab.on("node2", "mkfs.ext4", "-qF", "/dev/sdb", "64M")


@pytest.fixture(scope="class")
def exercise(lab, course):
    start(lab, course, EXERCISE)


def fence(lab):
    lab.on("node1", "stonith_admin", "--reboot", f"node2{FQDN}")


def crash(lab):
    inject(lab, "crash", "node2")


def freeze(lab):
    inject(lab, "freeze", "node2")  # node1 then fences it


def sysrq(lab):
    lab.on("node2", "sh", "-c", "echo b >/run/sysrq-trigger", check=False)


def crash_without_storage(lab):
    name = inject(lab, "target-gone")
    crash(lab)
    fault(lab, "heal", name)


def surviving_copies(lab, cut_power):
    """Write a file on node2's own disk and on a shared one, cut its power, and count the copies."""
    name, before = cut_power.__name__, lab.started("node2")
    lab.on("node2", "sh", "-ec", WRITE, name)
    cut_power(lab)
    lab.await_restart("node2", before)
    Lab(lab.name).wait_for_node("node2")
    return lab.on("node2", "sh", "-c", READ, name).stdout.split().count(name)


def names_a_power_loss(lab):
    return "lost power" in " ".join(lab("check", "--quick", "--lang", "en", check=False).stdout.split())


@pytest.mark.usefixtures("exercise")
class TestDuringAnExercise:
    @pytest.mark.parametrize("cut_power", [fence, crash, freeze, sysrq])
    def test_a_power_loss_keeps_unsynced_writes(self, lab, cut_power):
        assert surviving_copies(lab, cut_power) == 2
        assert not names_a_power_loss(lab)

    def test_a_node_without_its_disks_still_goes_off_and_check_says_so(self, lab):
        assert surviving_copies(lab, crash_without_storage) == 1
        assert names_a_power_loss(lab)


def test_an_exercise_about_lost_writes_loses_them(lab, course):
    start(lab, course, ABOUT_LOST_WRITES)
    assert surviving_copies(lab, fence) == 0


def test_after_the_course_acknowledged_writes_are_lost_again(lab, course):
    start(lab, course, EXERCISE)
    lab.disconnect()
    lab("finish")
    lab.on("node2", "mkfs.ext4", "-qF", "/dev/sdb", "64M")
    assert surviving_copies(lab, fence) == 0
