"""Every container exercise passes `exercise test`. Each day has a file, so that days can run in parallel."""

import pytest

from tests.rig.course import SAMPLE, assert_contract


@pytest.fixture
def prove(tester, request):
    """The sample is tested with --thorough; in `./lab test all`, every exercise is."""

    def run(exercise):
        thorough = request.config.option.all or exercise.word in SAMPLE
        assert_contract(tester, exercise, "thorough" if thorough else "solution")

    return run
