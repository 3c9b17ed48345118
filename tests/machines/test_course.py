"""`exercise test --thorough` for every exercise that needs its own kernel, as on a host with KVM.

The clocks are slowed (ADR 81), and each lab has the fewest nodes that its exercises allow.
"""

import pytest

from labctl import Lab
from tests.rig.course import IN_MACHINES, open_tester

pytestmark = [pytest.mark.needs("faketime"), pytest.mark.minutes(240)]


@pytest.fixture(scope="module")
def tester(fast_host, tmp_path_factory):
    with open_tester(tmp_path_factory.mktemp("journals")) as opened:
        yield opened


@pytest.mark.parametrize("exercise", IN_MACHINES, ids=lambda exercise: exercise.word)
def test_exercise(tester, exercise):
    result = tester.test(exercise, "thorough")
    print({step.id: step.seconds for step in result.steps})  # noqa: T201 - shown with -s
    if result.status == "skipped":
        pytest.skip(result.message)
    assert result.status == "passed", f"{result.message}\n{result.explanation()}"
    assert Lab(result.lab).resolved().timeout_factor == 1
