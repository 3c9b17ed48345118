"""The contract of every exercise that needs a kernel of its own, on four virtual machines.

And of those that a machine does differently from a container: restore with memory, profiles of its own.

Emulated, this takes hours. LABCTL_TEST_MACHINES=all adds the exercises that tests/lab holds in containers; -k
names some of them.
"""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest

from labctl import Lab
from labctl.course.exercise import Exercise
from labctl.course.needs import absent_from
from tests.rig.contract import COURSE, IN_MACHINES, IN_SCENARIOS, Starts, hold
from tests.rig.driver import Driver

NAME = "t-machines"
TIMEOUT = 1800.0
DIFFERENT = [COURSE.find(each) for each in ("day1/snapshot", "day1/network")]
EVERY = os.environ.get("LABCTL_TEST_MACHINES") == "all"
ANYWHERE = [each for each in COURSE.exercises if each not in IN_SCENARIOS]
EXERCISES = ANYWHERE if EVERY else [*DIFFERENT, *IN_MACHINES]


@pytest.fixture(scope="module")
def lab(image: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Driver]:
    made = Driver(NAME)
    made.log = tmp_path_factory.mktemp(NAME)
    made.timeout = TIMEOUT
    made.up("--mode", "vm", "--storage", "lio")
    yield made
    made.down()


@pytest.fixture(scope="module")
def starts() -> Starts:
    return Starts()


@pytest.mark.timeout(7200)
@pytest.mark.parametrize("exercise", EXERCISES, ids=lambda each: each.id)
def test_the_contract(lab: Driver, starts: Starts, exercise: Exercise) -> None:
    if absent := absent_from(Lab(lab.name).description().family, exercise):
        pytest.skip(f"the family of this run lacks {', '.join(absent)}")
    hold(lab, exercise, starts)
