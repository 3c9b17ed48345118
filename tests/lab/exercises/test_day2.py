"""The container exercises of day 2."""

import pytest

from tests.rig.exercise_pass import in_containers

pytestmark = [pytest.mark.minutes(48), pytest.mark.timeout(2400)]


@pytest.mark.parametrize("exercise", in_containers("day2"))
def test_exercise(prove, exercise):
    prove(exercise)
