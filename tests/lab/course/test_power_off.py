"""An exercise continues after labctl has powered its lab off to make room for another."""

import pytest

from labctl import Context, Lab
from labctl.api.course import room
from labctl.api.course.contract import Contract
from labctl.api.temporary import TemporaryLab, random_name
from labctl.course import progress
from tests.rig.course import EXERCISES
from tests.rig.driver import FAMILY

pytestmark = pytest.mark.minutes(12)
BY_NAME = {exercise.word: exercise for exercise in EXERCISES}


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    context = Context(student="tester", students_dir=tmp_path_factory.mktemp("students"))
    handle = Lab(random_name("t-off"), context)
    temporary = TemporaryLab(handle)
    try:
        temporary.provide({"family": FAMILY}, until="all")
        progress.update(handle.paths, owner="tester")  # saves the backup snapshot
        yield handle
    finally:
        temporary.remove()


def power_cycle(lab):
    with room.made(lab, room.Room((lab.name,)), 0):
        assert not lab.running
    assert lab.course().start(power_off=True).resumed


@pytest.mark.parametrize(
    ("name", "before"),
    [
        ("day4/health", {"at-start", "check"}),  # a tmpfs, and a transient attribute
        ("day4/break-fix/firewall", {"at-start"}),
        ("day4/break-fix/full-disk", {"at-start"}),
        ("day4/break-fix/expected-votes", {"at-start"}),  # no quorum
        ("day2/node-states", {"at-start", "check"}),  # unmanaged and sticky resources
        ("day2/first-resource", {"check"}),  # a history that a new start of the resource would spoil
        ("day2/iscsi-repair", {"at-start"}),  # missing disks
    ],
    ids=lambda value: value if isinstance(value, str) else "+".join(sorted(value)),
)
def test_the_grades_are_those_without_a_power_off(lab, name, before):
    for clause in Contract(lab.course(), BY_NAME[name], {}).clauses("solution"):
        if clause.id in before:
            power_cycle(lab)
        clause.verify()


def test_a_node_gets_its_volatile_state_back_only_once(lab):
    lab.course().start("day2/first-resource", reset=True)
    node = lab.node("node1")
    change = """
        mkdir '/srv/a b' && mount -t tmpfs -o size=1m scratch '/srv/a b'
        echo kept | tee '/srv/a b/x' /tmp/x
        systemd-run --unit=worker sleep infinity && systemctl disable pcsd
    """
    look = """
        cat '/srv/a b/x' /tmp/x; findmnt -no SIZE '/srv/a b'
        systemctl is-active worker pcsd; true
    """
    node.run("sh", "-ec", change)
    power_cycle(lab)
    assert node.run("sh", "-c", look).stdout.split() == ["kept", "kept", "1M", "active", "active"]

    lab.down(keep=True)
    room.power_on(lab, 0)
    assert "kept" not in node.run("sh", "-c", "cat '/srv/a b/x'; true").stdout
    assert node.run("sh", "-c", "systemctl is-active worker; true").stdout.strip() == "inactive"
