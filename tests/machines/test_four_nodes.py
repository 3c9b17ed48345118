"""Exercises on four virtual machines with ordinary clocks: without KVM, they get emulation's timeouts.

LABCTL_TEST_MACHINES=all runs all exercises of the default lab instead; -k selects some.
"""

import os

import pytest

from tests.rig.course import COURSE, IN_DEFAULT_LAB, IN_MACHINES, assert_contract, open_tester
from tests.rig.exercise_pass import attempts_for

pytestmark = pytest.mark.minutes(45)

TESTS_ALL = os.environ.get("LABCTL_TEST_MACHINES") == "all"
if TESTS_ALL:
    EXERCISES = [*IN_DEFAULT_LAB, *IN_MACHINES]
else:
    EXERCISES = [
        COURSE.find("day1/snapshot"),  # a machine is restored with its memory
        COURSE.find("day1/network"),  # a machine has network profiles
        COURSE.find("day2/fence-scsi"),
    ]


@pytest.fixture(scope="module")
def tester(image, tmp_path_factory):
    with open_tester(tmp_path_factory.mktemp("journals"), mode="vm") as opened:
        yield opened


@pytest.mark.parametrize("exercise", EXERCISES, ids=lambda exercise: exercise.word)
def test_exercise(tester, exercise, request):
    is_repeated = exercise in IN_MACHINES  # test_course.py has its wrong solutions
    has_attempts = not is_repeated and attempts_for(exercise, request.config) != "none"
    assert_contract(tester, exercise, "thorough" if TESTS_ALL or has_attempts else "solution")
