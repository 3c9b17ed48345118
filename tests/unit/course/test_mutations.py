"""The rules by which tests/lab/course/test_mutations.py changes a solution."""

from __future__ import annotations

import pytest

from labctl.course import catalog
from labctl.course.files.bilingual import Bilingual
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


def test_a_step_that_is_not_printed_is_not_dropped(health):
    first, *rest = health.solution
    hidden = health.model_copy(update={"solution": (first.model_copy(update={"printed": False}), *rest)})
    assert "without-step-1" not in {mutation.change for mutation in mutations(hidden)}


@pytest.mark.parametrize("quote", ["", "`"])
def test_values_are_found_in_prose_and_in_code(health, quote):
    task = "Create a resource named `shop` for `{vip.web}` in `/srv/shop`, with a limit of `3`."
    step = health.solution[0].model_copy(update={"run": "create shop ip={vip.web} dir=/srv/shop limit=3"})
    exercise = health.model_copy(
        update={"tasks": (Bilingual(en=task.replace("`", quote)),), "solution": (step,)}
    )
    assert {mutation.change for mutation in mutations(exercise)} == {
        "without-step-1",
        "shop-as-shop2",
        "{vip.web}-as-{vip.nfs}",
        "/srv/shop-as-/srv/shop2",
        "3-as-7",
    }


def test_the_seed_decides_the_sample(health):
    assert sample([health], 3, "1") == sample([health], 3, "1") != sample([health], 3, "2")
    assert sample([health], None, "1") == mutations(health)
