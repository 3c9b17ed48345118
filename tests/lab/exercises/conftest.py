"""Every container exercise passes `exercise test`. Each day has a file, so that days can run in parallel.

A file's minutes are those of a release that has changed none of its exercises.
"""

import pytest

from tests.rig.exercise_pass import assert_pass, attempts_for


@pytest.fixture
def prove(tester, request):
    def run(exercise):
        assert_pass(tester, exercise, attempts_for(exercise, request.config))

    return run
