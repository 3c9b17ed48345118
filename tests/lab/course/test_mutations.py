"""A reference solution without one of its steps, or with a wrong value, must not pass its exercise."""

from __future__ import annotations

import os

import pytest

from labctl.course.attempt import await_pcsd_everywhere
from labctl.course.steps import UNLESS_SECONDS, run_steps
from tests.rig.course import IN_DEFAULT_LAB, course_timeout, graded, place
from tests.rig.driver import Driver
from tests.rig.mutations import sample
from tests.rig.releases import SEED

pytestmark = pytest.mark.minutes(11)

COUNT = os.environ.get("LABCTL_TEST_MUTATIONS", "12")
MUTATIONS = sample(IN_DEFAULT_LAB, None if COUNT == "all" else int(COUNT), SEED)


@pytest.fixture(scope="module")
def lab(image, tmp_path_factory):
    made = Driver("t-mutations")
    made.log = tmp_path_factory.mktemp(made.name)
    made.up()
    yield made
    made.down()


def has_nothing_to_do(env, exercise, step):
    """Whether the step's `unless` holds on all its nodes, as for a unit that this family does not enable."""
    return step.unless and all(
        env.node(name).run(["bash", "-c", env.fill(step.unless)], timeout=UNLESS_SECONDS, check=False).ok
        for name in exercise.targets(step.on)
    )


@pytest.mark.timeout(2400)  # steps that wait for what was dropped run into their timeouts
@pytest.mark.parametrize("mutation", MUTATIONS, ids=lambda mutation: mutation.id)
def test_a_mutated_solution_fails(lab, mutation):
    exercise = mutation.exercise
    lab("exercise", exercise.word, "--reset", "--no-save", timeout=course_timeout(lab))
    env = place(lab)
    await_pcsd_everywhere(env)
    position, dropped = mutation.dropped or (0, None)
    run_steps(env, exercise, mutation.steps[:position], keep_going=True)
    is_reference_solution = dropped and has_nothing_to_do(env, exercise, dropped)
    run_steps(env, exercise, mutation.steps[position:], keep_going=True)
    if is_reference_solution:
        assert not graded(lab)["failed"]
    else:
        assert graded(lab, "--quick")["failed"] or graded(lab)["failed"], (
            "The exercise is passed. Add a check, or declare `graded: false` or `examples` in the solution."
        )
