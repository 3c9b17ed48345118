"""The states from which a rollback must not continue. tests/lab/api/test_cib_reset.py has real clusters."""

from __future__ import annotations

import pytest

from labctl.pacemaker.rollback import ClusterState, Rollback
from labctl.pacemaker.status import ActionFailure, ClusterView, Resource
from tests.rig.cibs import cib, pairs, primitive

FAILED_MONITOR = (ActionFailure("app", "monitor", "a", "error", "", key="app_monitor_10000"),)


def state(configured="", status="", **view):
    return ClusterState(cib(configured, status=status), ClusterView("a", True, True, False, **view))


def attributes(node, **values):
    block = f"<transient_attributes>{pairs('instance_attributes', node, **values)}</transient_attributes>"
    return f'<node_state uname="{node}">{block}</node_state>'


def programs(rollback):
    return [argv[0] for argv in rollback.commands()]


def test_a_deleted_resource_is_not_cleaned_up_while_it_runs():
    orphan = Resource("app", "ocf:acme:app", "Started", ("a",), True, False, True, False, False, "")
    assert programs(Rollback(state(failures=FAILED_MONITOR), state())) == ["crm_resource"]
    running = Rollback(state(failures=FAILED_MONITOR, resources=(orphan,)), state())
    assert programs(running) == []
    assert "app" in running.difference()


def test_the_failures_of_the_goal_stay():
    rollback = Rollback(state(failures=FAILED_MONITOR), state(failures=FAILED_MONITOR))
    assert (programs(rollback), rollback.difference()) == ([], "")


@pytest.mark.parametrize(
    ("now", "goal", "name"),
    [
        (attributes("a", pingd="0"), attributes("a", pingd="1"), "pingd"),
        (attributes("b", pingd="1"), attributes("a", pingd="1"), "pingd"),
        ('<tickets><ticket_state id="site" granted="true" owner="1"/></tickets>', "", "site"),
    ],
)
def test_the_state_of_agents_and_of_booth_is_not_overwritten(now, goal, name):
    rollback = Rollback(state(status=now), state(status=goal))
    assert programs(rollback) == []
    assert name in rollback.difference()


def test_a_promotion_score_may_move():
    now, goal = (state(status=attributes(node, **{"master-db": "10"})) for node in "ab")
    assert Rollback(now, goal).difference() == ""


def test_a_resource_is_added_if_it_contains_nothing_of_the_goal():
    goal = state(primitive("old") + primitive("replaced"))
    now = state(
        f'<group id="mixed">{primitive("old")}{primitive("new")}</group>'
        f'<clone id="outer"><group id="inner">{primitive("replaced", "ocf:acme:other")}</group></clone>'
    )
    assert Rollback(now, goal).added == ["new", "outer"]
