"""`exercise test --thorough` for every exercise that needs its own kernel, on four virtual machines.

Also for those that work differently in a machine: a restore with memory, and network profiles.

Emulated, this takes hours. LABCTL_TEST_MACHINES=all adds the container exercises; -k selects some.
"""

import os

import pytest

from tests.rig.course import COURSE, IN_DEFAULT_LAB, IN_MACHINES, assert_contract, open_tester

DIFFERENT = [COURSE.find(name) for name in ("day1/snapshot", "day1/network")]
EVERY = os.environ.get("LABCTL_TEST_MACHINES") == "all"
EXERCISES = [*(IN_DEFAULT_LAB if EVERY else DIFFERENT), *IN_MACHINES]


@pytest.fixture(scope="module")
def tester(image, tmp_path_factory):
    with open_tester(tmp_path_factory.mktemp("journals"), mode="vm") as opened:
        yield opened


@pytest.mark.timeout(7200)
@pytest.mark.parametrize("exercise", EXERCISES, ids=lambda exercise: exercise.word)
def test_exercise(tester, exercise):
    assert_contract(tester, exercise, "thorough")
