"""The exercises of the course continue after a power-off of their lab, and after a crash of the host."""

import pytest

from labctl import Context, Lab
from labctl.api.course import room
from labctl.api.course.contract import Contract
from labctl.api.temporary import TemporaryLab, random_name
from labctl.api.up import up
from labctl.bubble import start as bubble
from labctl.course import progress
from tests.rig.course import EXERCISES
from tests.rig.driver import FAMILY

pytestmark = pytest.mark.minutes(16)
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


def make_room(lab):
    with room.made(lab, room.Room((lab.name,)), 0):
        assert not lab.running
    assert lab.course().start(power_off=True).resumed


def keep(lab):
    lab.down(keep=True)
    up(lab)


def crash(lab):
    bubble.stop(lab.paths)
    up(lab)


@pytest.mark.parametrize(
    ("name", "power_cycle", "before"),
    [
        ("day4/health", make_room, {"at-start", "check"}),  # a tmpfs, and a transient attribute
        ("day4/health", crash, {"at-start"}),
        ("day4/break-fix/firewall", keep, {"at-start"}),
        ("day4/break-fix/firewall", crash, {"at-start"}),
        ("day4/break-fix/full-disk", keep, {"at-start"}),
        ("day4/break-fix/full-disk", crash, {"at-start"}),
        ("day4/break-fix/expected-votes", keep, {"at-start"}),  # no quorum
        ("day4/break-fix/disabled-at-boot", crash, {"at-start"}),  # `up` would start the cluster there
        ("day2/node-states", make_room, {"at-start", "check"}),  # unmanaged and sticky resources
        ("day2/first-resource", crash, {"check"}),  # a history that a new start of the resource would spoil
        ("day2/iscsi-repair", keep, {"at-start"}),  # missing disks
    ],
    ids=lambda value: "+".join(sorted(value)) if isinstance(value, set) else None,
)
def test_the_grades_are_those_without_a_power_off(lab, name, power_cycle, before):
    for clause in Contract(lab.course(), BY_NAME[name], {}).clauses("solution"):
        if clause.id in before:
            power_cycle(lab)
        clause.verify()
