"""The scheduler checks' simulations, with the Pacemaker of the node image."""

import pytest

from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.base.context import Context
from labctl.pacemaker.scheduler.what_if import can_run
from tests.rig.cib_states import cib, location, node, primitive, result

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
