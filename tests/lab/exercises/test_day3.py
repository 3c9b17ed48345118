"""The container exercises of day 3."""

import pytest

from tests.rig.exercise_pass import in_containers

pytestmark = [pytest.mark.minutes(15), pytest.mark.timeout(2400)]


@pytest.mark.parametrize("exercise", in_containers("day3"))
def test_exercise(prove, exercise):
    prove(exercise)
