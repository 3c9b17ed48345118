"""The rules by which tests/lab/course/test_mutations.py changes a solution."""

from __future__ import annotations

import pytest

from labctl.course import catalog
from tests.rig.mutations import effective_lines, mutations, sample


@pytest.fixture(scope="module")
def health():
    return catalog.load(only=["day4/health"]).find("day4/health")


@pytest.mark.parametrize(
    ("script", "effective"),
    [
        ("pcs status --full\npcs constraint config", False),
        ("until crm_mon -1 | grep 'a; b > c'; do sleep 1; done", False),
        ("for site in a b; do\n  curl http://$site/ 2>&1 >/dev/null\ndone", False),
        ("pcs cluster config update totem token=1000", True),
        ("pcs stonith history cleanup", True),
        ("crm_mon -1 >/root/answer", True),
        ("crm_resource --wait && pcs resource enable web", True),
        ("cat <<END | cibadmin --create\nEND", True),
        ("echo $(pcs resource delete web)", True),
    ],
)
def test_steps_that_only_observe_are_recognised(script, effective):
    assert bool(effective_lines(script)) is effective


def test_steps_are_dropped_and_stated_values_are_changed(health):
    changed = {
        mutation.change: "\n".join(step.run for step in mutation.steps) for mutation in mutations(health)
    }
    assert "node-health-strategy" not in changed["without-step-1"]
    assert "min_disk_free=33M" in changed["16-as-33"]
    assert "interval=21s" in changed["10-as-21"]
    assert "node2-as-node4" not in changed, "the solution only waits for node2"


def test_declared_exceptions_are_left_alone(health):
    first, second, *rest = health.solution
    steps = (
        first.model_copy(update={"graded": False}),
        second.model_copy(update={"examples": ("16",)}),
        *rest,
    )
    left = {mutation.id for mutation in mutations(health.model_copy(update={"solution": steps}))}
    assert {mutation.change for mutation in mutations(health) if mutation.id not in left} == {
        "without-step-1",
        "16-as-33",
    }


def test_the_seed_decides_the_sample(health):
    assert sample([health], 3, "1") == sample([health], 3, "1") != sample([health], 3, "2")
    assert sample([health], None, "1") == mutations(health)
