"""The lessons."""

import pytest

from tests.rig.exercise_pass import in_containers

pytestmark = [pytest.mark.minutes(6), pytest.mark.timeout(2400)]


@pytest.mark.parametrize("exercise", in_containers("concepts"))
def test_exercise(prove, exercise):
    prove(exercise)
