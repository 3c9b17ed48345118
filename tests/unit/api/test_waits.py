"""The waits accept only a cluster status that is settled and up to date."""

import json

import pytest

from labctl import Lab
from labctl.base.run import RunResult
from labctl.pacemaker.idle import QUERY_PROPERTIES, _begins_nothing
from labctl.pacemaker.scheduler.decision import NEXT, SEPARATOR
from tests.fakes import recorded
from tests.rig.errors import raises_code

DC_TEST = ["sh", "-c", _begins_nothing(0)]


def resource(name, node="", *, role="Started", **more):
    attributes = "".join(f' {key}="{value}"' for key, value in more.items())
    where = f'<node name="{node}.example.com"/>' if node else ""
    return f'<resource id="{name}" role="{role if node else "Stopped"}"{attributes}>{where}</resource>'


def crm_mon(*resources, node2='online="true"', quorum="true"):
    xml = f"""<pacemaker-result>
      <summary><current_dc present="true" name="node1.example.com" with_quorum="{quorum}"/></summary>
      <nodes><node name="node1.example.com" online="true"/><node name="node2.example.com" {node2}/></nodes>
      <resources>{"".join(resources)}</resources></pacemaker-result>"""
    return recorded.answer(crm_mon=xml)


def plan(engine, status, *actions, node=""):
    """Let the scheduler see the status of this crm_mon(), and plan these (operation, primitive)."""
    xml = json.loads(status.stdout)["commands"]["crm_mon"]["out"]
    listing = xml[xml.index("<nodes>") : xml.index("</pacemaker-result>")]
    synapses = "".join(
        f'<synapse><action_set><rsc_op id="{number}" operation="{operation}"><primitive id="{name}"/>'
        "</rsc_op></action_set></synapse>"
        for number, (operation, name) in enumerate(actions)
    )
    output = (
        f"<result><cluster_status>{listing}</cluster_status></result>{SEPARATOR}<graph>{synapses}</graph>"
    )
    engine.script(QUERY_PROPERTIES, RunResult((), 0, "<crm_config/>", ""), node=node)
    engine.script(DC_TEST, RunResult((), int(bool(actions)), "", ""), node=node)
    engine.script(["sh", "-c", NEXT], RunResult((), 0, output, ""), node=node)


def report(engine, status, *actions, node=""):
    engine.script(recorded.PROBE, status, node=node)
    plan(engine, status, *actions, node=node)


def group(*members, tag="group"):
    return f'<{tag} id="app">{"".join(members)}</{tag}>'


UNCLEAN = 'online="false" unclean="true"'
REPLICAS = group(
    resource("db", "node1", role="Unpromoted"), resource("db", "node2", role="Promoted"), tag="clone"
)


@pytest.mark.parametrize(
    ("status", "conditions", "nodes"),
    [
        (crm_mon(resource("app", "node2")), {}, ["node2"]),
        (crm_mon(resource("app", "node2")), {"on": "node2.example.com"}, ["node2"]),
        (crm_mon(resource("app", "node2")), {"not_on": "node1"}, ["node2"]),
        (crm_mon(resource("app")), {"state": "stopped"}, []),
        (crm_mon(group(resource("a", "node1"), resource("b", "node1"))), {}, ["node1"]),
        (crm_mon(group(resource("a", "node1"), resource("a"), tag="clone")), {}, ["node1"]),
        (crm_mon(REPLICAS), {}, ["node1", "node2"]),
        (crm_mon(REPLICAS), {"state": "promoted"}, ["node2"]),
    ],
)
def test_a_resource_in_the_expected_state_ends_the_wait(running_lab, status, conditions, nodes):
    report(running_lab, status)
    assert Lab("x").wait_for_resource("app", timeout=0, **conditions).nodes == nodes


@pytest.mark.parametrize(
    ("resources", "state", "action", "is_settled"),
    [
        (resource("app", "node1"), "started", ("stop", "app"), False),
        (resource("app", "node1"), "started", ("migrate_to", "app"), False),
        (resource("app", "node1"), "started", ("reload-agent", "app"), False),
        (resource("app", "node1"), "started", ("monitor", "app"), True),
        (resource("app", "node1"), "started", ("start", "other"), True),
        (resource("app"), "stopped", ("start", "app"), False),
        (group(resource("a", "node1"), resource("b", "node1")), "started", ("stop", "b"), False),
        (REPLICAS, "started", ("start", "db:2"), False),
        (REPLICAS, "promoted", ("start", "db:2"), True),
        (REPLICAS, "promoted", ("demote", "db:1"), False),
    ],
)
def test_only_planned_actions_that_change_the_result_delay_it(
    running_lab, resources, state, action, is_settled
):
    report(running_lab, crm_mon(resources), action)
    if is_settled:
        assert Lab("x").wait_for_resource("app", state=state, timeout=0)
    else:
        with raises_code("wait.timed_out") as caught:
            Lab("x").wait_for_resource("app", state=state, timeout=0)
        assert action[0] in caught.value.details


def test_a_move_that_ends_during_an_attempt_is_in_the_result(running_lab):
    running_lab.script(recorded.PROBE, crm_mon(resource("app", "node1")))
    plan(running_lab, crm_mon(resource("app", "node2")))
    assert Lab("x").wait_for_resource("app", timeout=0).node == "node2"


def test_a_move_that_the_cluster_does_not_begin_is_not_awaited(running_lab):
    report(running_lab, crm_mon(resource("app", "node1")), ("stop", "app"), ("start", "app"))
    running_lab.script(DC_TEST, RunResult((), 0, "", ""))
    assert Lab("x").wait_for_resource("app", timeout=0).node == "node1"


@pytest.mark.parametrize(
    ("status", "conditions"),
    [
        (crm_mon(), {}),
        (crm_mon(), {"state": "stopped"}),
        (crm_mon(resource("app")), {}),
        (crm_mon(resource("app")), {"not_on": "node1"}),
        (crm_mon(resource("app", "node2")), {"on": "node1"}),
        (crm_mon(resource("app", "node2")), {"not_on": "node2"}),
        (crm_mon(resource("app", "node2")), {"state": "promoted"}),
        (crm_mon(resource("app", "node2", role="Stopping")), {"state": "stopped"}),
        (crm_mon(resource("app", "node2", role="Starting")), {}),
        (crm_mon(resource("app", "node2", failed="true")), {}),
        (crm_mon(resource("app", "node2"), node2=UNCLEAN), {}),
        (crm_mon(group(resource("a", "node1"), resource("b"))), {}),
        (RunResult((), 102, "", "Not connected"), {}),
    ],
)
def test_any_other_state_times_out(running_lab, status, conditions):
    running_lab.script(recorded.PROBE, status)
    with raises_code("wait.timed_out") as caught:
        Lab("x").wait_for_resource("app", timeout=0, **conditions)
    assert caught.value.details


@pytest.mark.parametrize(
    "wait", [lambda lab: lab.wait_for_resource("app", timeout=0), lambda lab: lab.wait_for_quorum(timeout=0)]
)
def test_a_status_that_lists_a_powered_off_node_as_online_is_not_accepted(running_lab, wait):
    report(running_lab, crm_mon(resource("app", "node2")))
    assert wait(Lab("x"))
    running_lab.power_off("node2")
    with raises_code("wait.timed_out"):
        wait(Lab("x"))


def test_the_partition_with_quorum_is_believed(running_lab):
    running_lab.script(recorded.PROBE, crm_mon(resource("app", "node1"), quorum="false"), node="node1")
    report(running_lab, crm_mon(resource("app", "node2")), node="node2")
    assert Lab("x").wait_for_resource("app", timeout=0).node == "node2"


def test_a_lost_node_is_offline_only_once_it_is_fenced(running_lab):
    running_lab.power_off("node2")
    answers = [crm_mon(), crm_mon(node2=UNCLEAN), crm_mon(node2='online="false"')]
    running_lab.script(recorded.PROBE, lambda *_: answers.pop(0))
    assert Lab("x").wait_for_node("node2", state="offline", timeout=600).state == "offline"
    assert answers == []


@pytest.mark.parametrize(
    ("conditions", "code"),
    [
        ({"state": "running"}, "wait.unknown_state"),
        ({"on": "node1", "not_on": "node1"}, "wait.contradiction"),
        ({"state": "stopped", "on": "node1"}, "wait.contradiction"),
        ({"not_on": "node9"}, "node.not_found"),
    ],
)
def test_an_impossible_wait_is_refused(running_lab, conditions, code):
    running_lab.script(recorded.PROBE, crm_mon())
    with raises_code(code):
        Lab("x").wait_for_resource("app", **conditions)


def test_a_condition_is_called_until_it_is_true(running_lab):
    values = iter([None, [], "found"])
    assert Lab("x").wait_for(lambda: next(values)) == "found"


def fails_an_assertion():
    raise AssertionError("two leaders")


@pytest.mark.parametrize(("condition", "seen"), [(set, "set()"), (fails_an_assertion, "two leaders")])
def test_the_timeout_of_a_condition_shows_what_it_saw(running_lab, condition, seen):
    with raises_code("wait.timed_out") as caught:
        Lab("x").wait_for(condition, timeout=0)
    assert seen in caught.value.details


def test_a_mistake_in_a_condition_is_not_waited_out(running_lab):
    lab = Lab("x")
    with raises_code("node.not_found"):
        lab.wait_for(lambda: lab.node("nowhere"))


@pytest.mark.parametrize(
    ("call", "named"),
    [
        (lambda lab: lab.wait_for(True), "condition"),
        (lambda lab: lab.wait_for_resource("app", timeout="5m"), "timeout"),
        (lambda lab: lab.wait_for_node(["node1"]), "node"),
        (lambda lab: lab.node(1), "name"),
        (lambda lab: lab.inject_fault("cut", between=(["node1"], ["node2"])), "between"),
        (lambda lab: lab.inject_fault("loss", "node1", amount=20), "amount"),
        (lambda lab: lab.inject_fault("cut", ["node1", "node2"]), "node"),
        (lambda lab: lab.node("node1").run("cat", stdin=["line"]), "stdin"),
        (lambda lab: lab.node("node1").run("env", env=["A=1"]), "env"),
        (lambda lab: lab.node("node1").run("id", user=0), "user"),
        (lambda lab: lab.node("node1").wait_for_port("80"), "port"),
        (lambda lab: lab.node("node1").put(b"content", "/root/file"), "local"),
    ],
)
def test_an_argument_of_the_wrong_type_is_named(running_lab, call, named):
    with pytest.raises(TypeError, match=f"^{named} must"):
        call(Lab("x"))
