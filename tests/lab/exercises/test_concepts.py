"""The lessons."""

import pytest

from tests.rig.course import in_containers

pytestmark = [pytest.mark.minutes(5), pytest.mark.timeout(2400)]


@pytest.mark.parametrize("exercise", in_containers("concepts"))
def test_exercise(prove, exercise):
    prove(exercise)
