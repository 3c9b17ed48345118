"""The container exercises of day 1."""

import pytest

from tests.rig.exercise_pass import in_containers

pytestmark = [pytest.mark.minutes(14), pytest.mark.timeout(2400)]


@pytest.mark.parametrize("exercise", in_containers("day1"))
def test_exercise(prove, exercise):
    prove(exercise)
