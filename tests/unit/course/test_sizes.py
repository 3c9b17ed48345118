"""labctl.course.files.sizes: the exercises in virtual machines serve labs of three and of four nodes."""

import re

import pytest

from labctl.course import needs
from labctl.course.files import sizes
from labctl.lab.up.options import LabOptions
from tests.rig.course import COURSE

FLEXIBLE = [exercise for exercise in COURSE.exercises if exercise.fewer_nodes]
# In Korean, 2 and 4 end in a vowel and 3 in a consonant, so they take different particles.
WRONG_PARTICLE = re.compile(r"node[24][이을은과]|node3[가를는와]")


def lab_of(nodes):
    return LabOptions.checked(mode="vm", storage="lio", family="debian", nodes=nodes).describe("vm")


@pytest.mark.parametrize("exercise", FLEXIBLE, ids=lambda exercise: exercise.id)
def test_an_exercise_runs_on_three_nodes_and_is_unchanged_on_four(exercise):
    three, four = lab_of(3), lab_of(4)
    assert sizes.fitted(exercise, four) == exercise
    assert not needs.unmet_needs(exercise, four)
    assert not needs.unmet_needs(exercise, three)
    assert needs.unmet_needs(exercise, lab_of(2))
    smaller = sizes.fitted(exercise, three)
    assert smaller.nodes == ("node1", "node2", "node3")
    assert "node4" not in smaller.model_dump_json()
    assert WRONG_PARTICLE.findall(smaller.model_dump_json()) == []


@pytest.mark.parametrize(
    ("written", "expected"),
    [
        ("{node2.hostname},{node3.hostname},{node4.hostname} x", "{node2.hostname},{node3.hostname} x"),
        ("fence-node1 fence-node2 fence-node3 fence-node4", "fence-node1 fence-node2 fence-node3"),
        ("{node3.hostname} {node2.internal}", "{node2.hostname} {node2.internal}"),
        ("node2 node20 node40 node4에서", "node2 node20 node40 node3에서"),
    ],
)
def test_names_are_replaced_and_listed_once(written, expected):
    exercise = COURSE.find("day3/gfs2").model_copy(update={"slide": written})
    assert sizes.smallest(exercise).slide == expected


def test_the_nodes_that_have_gfs2_at_the_start_exclude_the_one_to_add():
    checks = {check.id: check.on for check in sizes.smallest(COURSE.find("day3/gfs2-grow")).checks}
    assert (checks["volume"], checks["mounted"]) == (("node1", "node2"), ("node3",))
