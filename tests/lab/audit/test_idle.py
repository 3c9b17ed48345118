"""The scheduler's half of the test for an idle cluster, with the Pacemaker of the node image."""

from xml.etree import ElementTree as ET

import pytest

from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.base.context import Context
from labctl.pacemaker.idle import NO_ACTIONS
from tests.rig.cib_states import cib, group, node, primitive, result
from tests.rig.stopped_cases import STOPPED, app


def probed(*names):
    return node("n1", *(result(name, "monitor", 7, expected=7) for name in names))


def lost(name):
    state = node(name, online=False)
    state.set("expected", "member")
    return state


BLOCKED = STOPPED["a blocked start blocks a colocated one"][0]
STUCK = group("g", app(), primitive("last", is_managed="false"), target_role="Stopped")
# The CIB, whether its transition graph has actions, and whether the cluster is idle.
CASES = {
    "nothing to do": (cib(app(), node("n1", result("app"))), False, True),
    "a monitor waits for a blocked start": (cib(*BLOCKED, probed("app", "addr", "disk")), True, True),
    "only pseudo-actions": (cib(STUCK, node("n1", result("app"), result("last"))), True, True),
    "a start": (cib(app(), probed("app")), True, False),
    "a probe next to a blocked start": (cib(*BLOCKED, probed("app", "addr")), True, False),
    "fencing": (
        cib(app(), node("n1", result("app")), lost("n2"), stonith_enabled="true", have_watchdog="true"),
        True,
        False,
    ),
    "no answer": (ET.Element("nonsense"), False, False),
}


@pytest.mark.parametrize("case", CASES)
def test_only_actions_that_can_run_count(image, case):
    root, has_actions, is_idle = CASES[case]
    sandbox = pacemaker_sandbox(Context(), image.rpartition(":")[2])
    script = f"cat >cib; export CIB_file=cib; crm_simulate -LRQ --save-graph graph; cat graph; {NO_ACTIONS}"
    found = sandbox.run(["sh", "-c", script], stdin=ET.tostring(root, "unicode"), timeout=60, check=False)
    assert ("<synapse" in found.stdout, found.ok) == (has_actions, is_idle)
