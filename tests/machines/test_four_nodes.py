"""Exercises on four virtual machines with ordinary clocks: without KVM, they get emulation's timeouts.

LABCTL_TEST_MACHINES=all runs all exercises of the default lab instead; -k selects some.
"""

import os

import pytest

from tests.rig.course import COURSE, IN_DEFAULT_LAB, IN_MACHINES, assert_contract, open_tester

pytestmark = pytest.mark.minutes(45)

if os.environ.get("LABCTL_TEST_MACHINES") == "all":
    CASES = [(exercise, "thorough") for exercise in [*IN_DEFAULT_LAB, *IN_MACHINES]]
else:
    CASES = [
        (COURSE.find("day1/snapshot"), "thorough"),  # a machine is restored with its memory
        (COURSE.find("day1/network"), "thorough"),  # a machine has network profiles
        (COURSE.find("day2/fence-scsi"), "solution"),  # test_course.py has its wrong solutions
    ]


@pytest.fixture(scope="module")
def tester(image, tmp_path_factory):
    with open_tester(tmp_path_factory.mktemp("journals"), mode="vm") as opened:
        yield opened


@pytest.mark.parametrize(("exercise", "depth"), CASES, ids=[exercise.word for exercise, _ in CASES])
def test_exercise(tester, exercise, depth):
    assert_contract(tester, exercise, depth)
