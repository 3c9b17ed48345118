"""The exercises that need virtual machines, with the sizes, timeouts and values that they have under KVM."""

import pytest

from labctl import Lab
from tests.rig.course import IN_MACHINES, open_tester

pytestmark = pytest.mark.needs("faketime")


@pytest.fixture(scope="module")
def tester(fast_host, tmp_path_factory):
    with open_tester(tmp_path_factory.mktemp("journals")) as opened:
        yield opened


@pytest.mark.parametrize("exercise", IN_MACHINES, ids=lambda exercise: exercise.word)
def test_exercise(tester, exercise):
    result = tester.test(exercise, "near-misses")
    print({step.id: step.seconds for step in result.steps})  # noqa: T201 - shown with -s
    assert result.status == "passed", f"{result.message}\n{result.explanation()}"
    assert Lab(result.lab).resolved().timeout_factor == 1
