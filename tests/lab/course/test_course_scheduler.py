"""The scheduler checks' simulations, with the Pacemaker of the node image."""

from types import SimpleNamespace

import pytest

from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.base.context import Context
from labctl.course.causes.constraints import failures_due_to_other_tasks
from labctl.course.causes.evidence import CheckEvidence, FailedCheck
from labctl.course.causes.vocabulary import Vocabulary
from labctl.course.causes.work import StudentWork
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.settings import settings_of
from labctl.pacemaker.scheduler.what_if import can_run
from tests.rig.cib_states import cib, colocation, location, node, order, primitive, result
from tests.rig.course import COURSE
from tests.unit.course.test_checks import observed

OFF = node("n2", online=False)
UNCLEAN = node("n2", result("app"), online=False)
UNCLEAN.set("expected", "member")
CASES = {
    "off": (cib(primitive("app"), node("n1", result("app")), OFF), True),
    "about to be fenced": (cib(primitive("app"), node("n1"), UNCLEAN), True),
    "off and banned": (cib(primitive("app"), location("app", "n2"), node("n1", result("app")), OFF), False),
}


@pytest.mark.parametrize("case", CASES)
def test_where_a_resource_can_run_does_not_depend_on_power(image, case):
    root, expected = CASES[case]
    sandbox = pacemaker_sandbox(Context(), image.rpartition(":")[2])
    assert can_run(sandbox, root, "app", "n2") is expected


@pytest.mark.parametrize(
    ("constraints", "causes"),
    [
        ([colocation("web", "vip"), order("web", "vip")], {"leads": "order"}),
        ([colocation("vip", "web"), order("web", "vip")], {}),
        ([colocation("vip", "web")], {}),
    ],
)
def test_a_correct_colocation_is_not_blamed_for_a_reversed_order(image, constraints, causes):
    exercise = COURSE.find("day2/constraints")
    root = cib(primitive("vip"), primitive("web"), *constraints, node("n1", result("vip"), result("web")))
    sandbox = pacemaker_sandbox(Context(), image.rpartition(":")[2])
    node1 = SimpleNamespace(name="node1", run=sandbox.run)
    facts = observed()
    facts.cibs.get("node1", lambda: root)
    failures = [FailedCheck(check, []) for check in exercise.checks if check.id in ("leads", "order")]
    work = StudentWork({}, settings_of(CibConfiguration(root)), frozenset())
    evidence = CheckEvidence(Vocabulary(exercise, {}), failures, work, {})
    env = SimpleNamespace(node=lambda _: node1, variables={})
    assert failures_due_to_other_tasks(env, facts, evidence) == causes
