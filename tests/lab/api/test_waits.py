"""Waits directly after a change of the configuration, on which Pacemaker acts only after a delay."""

import pytest

from labctl import Lab
from tests.rig.driver import FAMILY
from tests.rig.errors import raises_code

pytestmark = pytest.mark.minutes(2)

DUMMY = "ocf:pacemaker:Dummy"
REMOTE = "remote1"


@pytest.fixture(scope="module")
def lab(image):
    try:
        yield Lab.up("t-waits", nodes=2, scenario="remote", storage="none", snapshot=False, family=FAMILY)
    finally:
        Lab("t-waits").down(lock_timeout=60)


@pytest.fixture
def pcs(lab):
    """Runs pcs. The configuration is restored afterwards."""
    node = lab.node("node1")
    before = node.run("cibadmin", "--query", "--scope", "configuration").stdout
    yield lambda *words: node.run("pcs", *words)
    node.run("cibadmin", "--replace", "--scope", "configuration", "--xml-pipe", stdin=before)
    lab.wait_for_idle()


def delay_transitions(lab, name="transition-delay"):
    lab.node("node1").run("crm_attribute", "--name", name, "--update", "4s")


def test_a_wait_returns_the_outcome_of_a_change(lab, pcs):
    pcs("resource", "create", "web", DUMMY, "--group", "site")
    before = lab.wait_for_resource("site").node
    delay_transitions(lab)
    pcs("resource", "ban", "site", lab.node(before).hostname)
    assert lab.wait_for_resource("site").node != before
    pcs("resource", "disable", "web")
    with raises_code("wait.timed_out"):
        lab.wait_for_resource("web", timeout=0)
    lab.wait_for_resource("web", state="stopped")
    pcs("resource", "enable", "web")
    with raises_code("wait.timed_out"):
        lab.wait_for_resource("web", state="stopped", timeout=0)


def test_a_wait_returns_the_new_promoted_instance(lab, pcs):
    pcs("resource", "create", "db", "ocf:pacemaker:Stateful", "promotable")
    before = lab.wait_for_resource("db-clone", state="promoted").node
    assert lab.wait_for_resource("db").nodes == ["node1", "node2", REMOTE]
    delay_transitions(lab)
    pcs("resource", "ban", "db-clone", lab.node(before).hostname, "--promoted")
    assert lab.wait_for_resource("db-clone", state="promoted").node != before


def test_neither_another_resource_nor_a_blocked_action_delays_a_wait(lab, pcs):
    pcs("resource", "create", "first", DUMMY, "--group", "both")
    pcs("resource", "create", "last", DUMMY, "--group", "both")
    node = lab.wait_for_resource("both").node
    pcs("resource", "unmanage", "last")
    pcs("resource", "disable", "first")  # it cannot stop before `last` does
    pcs("resource", "create", "slow", "ocf:heartbeat:Delay", "startdelay=15", "stopdelay=0", "mondelay=0")
    lab.wait_for(lambda: "Starting" in pcs("resource", "status").stdout)
    assert lab.wait_for_resource("first", timeout=0).node == node
    with raises_code("wait.timed_out"):
        lab.wait_for_resource("slow", timeout=0)


@pytest.mark.parametrize("name", ["transition-delay", "crmd-transition-delay"])
def test_a_delayed_move_under_a_placement_strategy_is_awaited(lab, pcs, name):
    pcs("property", "set", "placement-strategy=balanced")
    pcs("resource", "create", "web", DUMMY)
    before = lab.wait_for_resource("web").node
    delay_transitions(lab, name)
    pcs("resource", "ban", "web", lab.node(before).hostname)
    lab.wait_for_idle()
    assert lab.wait_for_resource("web", timeout=0).node != before


def test_a_remote_node_that_is_about_to_leave_is_not_online(lab, pcs):
    lab.wait_for_node(REMOTE)
    delay_transitions(lab)
    pcs("resource", "disable", lab.node(REMOTE).hostname)
    with raises_code("wait.timed_out"):
        lab.wait_for_node(REMOTE, timeout=0)
    lab.wait_for_node(REMOTE, state="offline")
