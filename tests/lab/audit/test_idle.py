"""The scheduler's half of the test for an idle cluster, with the Pacemaker of the node image."""

from xml.etree import ElementTree as ET

import pytest

from labctl.api.common.sandbox import pacemaker_sandbox
from labctl.base.context import Context
from labctl.pacemaker.idle import EXIT_IF_ACTIONS, NO_ACTIONS, REBALANCING
from tests.rig.cib_states import cib, group, location, node, primitive, result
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


@pytest.mark.parametrize(
    ("properties", "more", "may_rebalance"),
    [
        ({"placement_strategy": "utilization"}, [], True),
        ({"placement_strategy": "balanced"}, [], True),
        ({"placement_strategy": "utilization"}, [primitive("new")], False),
        ({"placement_strategy": "utilization", "transition_delay": "5s"}, [], True),
        ({"placement_strategy": "default"}, [], False),
        ({}, [], False),
    ],
)
def test_only_moves_under_a_placement_strategy_may_be_a_rebalancing(image, properties, more, may_rebalance):
    root = cib(app(), location("app", "n2", 100), node("n1", result("app")), node("n2"), *more, **properties)
    sandbox = pacemaker_sandbox(Context(), image.rpartition(":")[2])
    script = f"cat >cib; export CIB_file=cib; {EXIT_IF_ACTIONS}"
    found = sandbox.run(["sh", "-c", script], stdin=ET.tostring(root, "unicode"), timeout=60, check=False)
    assert (found.rc == REBALANCING) is may_rebalance
