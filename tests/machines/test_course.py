"""`exercise test` for every exercise that needs its own kernel, as on a host with KVM.

The clocks are slowed (ADR 81), and each lab has the fewest nodes that its exercises allow.
"""

import pytest

from labctl import Lab
from tests.rig.course import IN_MACHINES, open_tester
from tests.rig.exercise_pass import assert_pass, attempts_for, parameters

pytestmark = [pytest.mark.needs("faketime"), pytest.mark.minutes(240), pytest.mark.mostly_idle]


@pytest.fixture(scope="module")
def tester(fast_host, tmp_path_factory):
    with open_tester(tmp_path_factory.mktemp("journals")) as opened:
        yield opened


@pytest.mark.parametrize("exercise", parameters(IN_MACHINES))
def test_exercise(tester, exercise, request):
    result = assert_pass(tester, exercise, attempts_for(exercise, request.config))
    print({step.id: step.seconds for step in result.steps})  # noqa: T201 - shown with -s
    assert Lab(result.lab).resolved().timeout_factor == 1
