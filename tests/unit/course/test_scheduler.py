"""What the scheduler would do: its answer read, the copy of the configuration changed, and both judged."""

from __future__ import annotations

import re
from xml.etree import ElementTree as ET

import pytest
from pydantic import TypeAdapter

from labctl.base.errors import ActionFailed
from labctl.base.run import RunResult
from labctl.course.checks.resource_names import PRIMITIVES, resource_of
from labctl.course.checks.scheduler_checks import problems
from labctl.course.environment import ExerciseEnv
from labctl.course.files.check_types import Check
from labctl.course.proofs.move_check import move_through_nodes
from labctl.diagnose.checks.node_names import ineffective_constraints
from labctl.pacemaker.scheduler.simulation import parsed
from labctl.pacemaker.scheduler.what_if import FAILURES, forget, monitor_failure_options, move, stop
from tests.fakes.course import FakeLabControl
from tests.fakes.engine import FakeEngine
from tests.unit.course.test_checks import ALL, LAB, TEXT, observed

CHECK = TypeAdapter(Check)
NODES = [node.hostname for node in LAB.nodes]
CIB = f"""<cib><configuration>
<nodes>{"".join(f"<node uname='{name}'/>" for name in NODES)}</nodes>
<resources><group id='site'>
  <primitive id='vip' type='IPaddr2'>
    <instance_attributes><nvpair name='ip' value='192.0.2.1'/></instance_attributes>
  </primitive>
  <primitive id='web' type='apache'/>
</group></resources>
<constraints>
  <rsc_location id='dead' rsc='web' node='node2' score='5'/>
  <rsc_location id='good' rsc='web' node='{NODES[1]}' score='5'/>
  <rsc_location id='rule' rsc='web'>
    <rule><expression attribute='#uname' operation='eq' value='nodeX'/></rule>
  </rsc_location>
</constraints></configuration>
<status><node_state uname='{NODES[0]}'>
  <lrm_resource id='vip'><lrm_rsc_op operation='monitor' interval='10000'/></lrm_resource>
  <nvpair name='fail-count-web#start_0' value='INFINITY'/>
</node_state></status></cib>"""


def answer(where: dict[str, str], *, steps: tuple[str, ...] = (), scores: str = "") -> str:
    """As `crm_simulate --simulate --show-scores --output-as=xml` prints it; where: resource to node."""
    resources = "".join(
        f"<resource id='{name}' role='{'Started' if node else 'Stopped'}'>"
        + (f"<node name='{node}.example.com'/>" if node else "")
        + "</resource>"
        for name, node in where.items()
    )
    done = "".join("<rsc_action resource='{}' op='{}'/>".format(*step.split()) for step in steps)
    return (
        f"<pacemaker-result><allocations>{scores}</allocations><transition>{done}</transition>"
        f"<revised_cluster_status><resources>{resources}</resources></revised_cluster_status></pacemaker-result>"
    )


@pytest.fixture
def engine() -> FakeEngine:
    made = FakeEngine(on=ALL, strict=False)
    made.script(["cibadmin"], RunResult((), 0, CIB, ""))
    return made


def asked(engine: FakeEngine, **words: object) -> list[str]:
    definition = CHECK.validate_python(
        {"id": "it", "type": "scheduler", "point": TEXT, "look": "true", "on": "node1"} | words
    )
    return problems(observed(), definition, engine.node("node1"))


def test_groups_clones_and_promoted_instances_are_read() -> None:
    status = """<pacemaker-result><revised_cluster_status><resources>
    <group id='site'><resource id='ip' role='Started'><node name='a'/></resource>
      <resource id='web' role='Stopped'/></group>
    <clone id='locks' multi_state='false'><resource id='dlm' role='Started'><node name='a'/></resource>
      <resource id='dlm' role='Started'><node name='b'/></resource></clone>
    <clone id='copies' multi_state='true'><resource id='drbd:0' role='Promoted'><node name='a'/></resource>
      <resource id='drbd:1' role='Unpromoted'><node name='b'/></resource></clone>
    </resources></revised_cluster_status></pacemaker-result>"""
    where = parsed(status).where
    assert (where["site"], where["ip"]) == (frozenset(), {"a"}), "a group is where all of it is"
    assert (where["locks"], where["copies"], where["drbd"]) == ({"a", "b"}, {"a"}, {"a", "b"})


@pytest.mark.parametrize(
    ("words", "then", "said"),
    [
        ({"where": {"web": "node2"}}, {"web": "node2"}, ""),
        ({"where": {"web": "node2"}}, {"web": "node3"}, "web would run on node3 and not on node2"),
        ({"where": {"web": "node2"}, "down": "node1"}, {"web": ""}, "without node1: web would run nowhere"),
        (
            {"where": {"web": "nowhere"}, "stopped": "vip"},
            {"web": "node1"},
            "with vip stopped: web would run on node1",
        ),
        ({"where": {"web": "vip"}}, {"web": "node1", "vip": "node1"}, ""),
        ({"where": {"web": "vip"}}, {"web": "node1", "vip": "node2"}, "run on node1, and vip would not"),
        ({"where": {"192.0.2.1": "somewhere"}}, {"vip": "node1"}, ""),
        ({"where": {"tomcat": "somewhere"}}, {}, "has no resource tomcat"),
        ({"watched": ["site"]}, {}, "has no resource site"),  # a group is not watched itself
        ({"never": {"web": "node1"}}, {"web": "node1"}, "web can run on node1"),
        ({"may": {"web": "node1"}}, {"web": ""}, "web cannot run on node1"),
    ],
)
def test_a_place_is_judged(
    engine: FakeEngine, words: dict[str, object], then: dict[str, str], said: str
) -> None:
    engine.script(["crm_simulate"], RunResult((), 0, answer(then), ""))
    found = asked(engine, **words)
    assert bool(found) is bool(said)
    assert said in "".join(found[:1])


def test_a_failed_start_does_not_hide_the_node_where_a_constraint_is_wrong(engine):
    def scheduler(words, stdin):
        barred = "fail-count-web" in stdin or "web_last_failure_0" in stdin
        return RunResult(words, 0, answer({"web": "node2" if barred else "node1", "vip": "node2"}), "")

    failed = "<lrm_resource id='web'><lrm_rsc_op id='web_last_failure_0' operation='start'/></lrm_resource>"
    cib = CIB.replace("</node_state>", f"<lrm><lrm_resources>{failed}</lrm_resources></lrm></node_state>")
    engine.script(["cibadmin"], RunResult((), 0, cib, ""))
    engine.script(["crm_simulate"], scheduler)
    assert asked(engine, where={"web": "vip"}) == []
    assert asked(engine, where={"web": "vip"}, moved="web")


def test_scores_and_preferences_are_judged(engine: FakeEngine) -> None:
    scores = "".join(
        f"<node_weight id='web' node='{node}' score='{score}'/>"
        for node, score in zip(NODES, ("100", "1010", "0", "-INFINITY"), strict=True)
    )
    engine.script(["crm_simulate"], RunResult((), 0, answer({"web": "node2"}, scores=scores), ""))
    assert asked(engine, scores={"web": {"node1": 100, "node4": "-INFINITY"}}, prefers={"web": "node2"}) == []
    assert "web on node1 is 100, not 10" in asked(engine, scores={"web": {"node1": 10}})[0]
    assert "does not prefer node1" in asked(engine, prefers={"web": "node1"})[0]


def test_steps_are_judged_in_their_order(engine: FakeEngine) -> None:
    steps = ("web stop", "fence start", "vip stop", "vip start")
    engine.script(["crm_simulate"], RunResult((), 0, answer({}, steps=steps), ""))
    assert asked(engine, failed="vip", steps=["web stop", "vip stop"]) == []
    assert asked(engine, failed="vip", steps=["vip stop", "web stop"])
    simulated = [call.arguments[0] for call in engine.calls if "crm_simulate" in str(call.arguments)]
    assert f"vip_monitor_10000@{NODES[0]}=7" in str(simulated[0])


def test_a_failure_that_cannot_be_simulated_does_not_pass(engine: FakeEngine) -> None:
    engine.script(["crm_simulate"], RunResult((), 0, answer({"vip": "node1", "web": "node1"}), ""))
    assert asked(engine, failed="vip", where={"vip": "somewhere"}) == []
    assert asked(engine, failed="web", where={"vip": "somewhere"}), "web has no active monitor"


def test_a_resource_without_a_recurring_monitor_is_not_watched(engine: FakeEngine) -> None:
    started = answer({"web": "node1"}, steps=("web monitor", "web start", "web monitor"))
    engine.script(["crm_simulate"], RunResult((), 0, started, ""))
    assert "has no monitor operation" in asked(engine, watched="apache")[0], "there is only the probe"
    watched = started.replace("op='monitor'/></transition>", "op='monitor' interval='10000'/></transition>")
    engine.script(["crm_simulate"], RunResult((), 0, watched, ""))
    assert asked(engine, watched="apache") == []


def test_a_disabled_resource_is_not_said_to_lack_a_monitor(engine: FakeEngine) -> None:
    engine.script(["crm_simulate"], RunResult((), 0, answer({"web": ""}, steps=("web monitor",)), ""))
    assert "apache would run nowhere" in asked(engine, watched="apache")[0]


def test_a_resource_is_tried_on_each_node_that_may_run_it(engine: FakeEngine) -> None:
    def simulated(_: tuple[str, ...], given: str | None) -> RunResult:
        barred = {
            location.get("node")
            for location in ET.fromstring(given or "").iter("rsc_location")
            if "ban" in location.get("id", "")
        }
        [at] = [name.partition(".")[0] for name in NODES if name not in barred]
        vip = "" if at == "node4" else at
        return RunResult((), 0, answer({"vip": vip, "web": "node1" if at == "node3" else vip}), "")

    engine.script(["crm_simulate"], simulated)
    first, *_ = asked(engine, moved="vip", where={"web": "vip"})
    assert first == "with vip on node3: web would run on node1, and vip would not"


def test_a_constraint_for_an_unknown_node_is_named(engine: FakeEngine) -> None:
    dead = list(ineffective_constraints(ET.fromstring(CIB)))
    assert [("dead" in problem, "node2" in problem) for problem in dead] == [(True, True), (False, False)]
    assert "nodeX" in dead[1]
    engine.script(["crm_simulate"], RunResult((), 0, answer({"web": "node1"}), ""))
    assert asked(engine, where={"web": "node2"})[1:] == dead


@pytest.mark.parametrize("node", ["far", "Guest", "box-0", "nowhere"])
def test_remote_guest_and_bundle_nodes_are_known(node: str) -> None:
    cib = ET.fromstring(f"""<cib><configuration><nodes><node uname="a"/></nodes><resources>
        <primitive id="far" class="ocf" provider="pacemaker" type="remote"/>
        <primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">
          <meta_attributes id="m"><nvpair id="n" name="remote-node" value="guest"/></meta_attributes>
        </primitive></resources>
        <constraints><rsc_location id="l" rsc="web" node="{node}" score="1"/></constraints>
        </configuration><status><node_state uname="box-0" remote_node="true"/></status></cib>""")
    assert bool(list(ineffective_constraints(cib))) == (node == "nowhere")


def test_a_scheduler_that_cannot_be_asked(engine: FakeEngine) -> None:
    engine.failures["run"] = ActionFailed("The node is gone.")
    assert "The node is gone." in asked(engine, where={"web": "node2"})[0]


def test_the_copy_is_changed() -> None:
    cib = ET.fromstring(CIB)
    stop(cib, "web")
    move(cib, "vip", NODES[2])
    forget(cib, FAILURES)
    text = ET.tostring(cib, encoding="unicode")
    assert "fail-count" not in text
    assert cib.find(".//primitive[@id='web']/meta_attributes/nvpair[@value='Stopped']") is not None
    assert len(cib.findall(".//rsc_location[@rsc='vip'][@score='-INFINITY']")) == len(NODES) - 1
    assert [resource_of(cib, name) for name in ("site", "apache", "192.0.2.1", "x")] == [
        "site",
        "web",
        "vip",
        "",
    ]


def test_a_group_may_be_called_as_what_runs_in_it() -> None:
    cib = ET.fromstring(CIB.replace("'site'", "'apache'"))
    assert resource_of(cib, "apache") == "apache"
    assert resource_of(cib, "apache", PRIMITIVES) == "web"


def test_a_systemd_unit_may_have_its_full_name() -> None:
    cib = ET.fromstring(CIB.replace("'apache'", "'apache.service'"))
    assert resource_of(cib, "apache") == "web"


# -- a service on its tour --------------------------------------------------------------------------


def on_tour(engine: FakeEngine, path: list[str], *, then: str = "") -> list[str]:
    """The service is seen at these nodes, one after the other. then: where it would be at the end."""
    seen = iter([f"{name}.example.com" if name else "" for name in path])
    engine.script(["crm_resource"], lambda *_: RunResult((), 0, next(seen), ""))
    engine.script(["crm_simulate"], RunResult((), 0, answer({"vip": then}), ""))
    failure = "<failure op_key='web_start_0' node='node3.example.com' exitreason='port taken'/>"
    engine.script(["crm_mon"], RunResult((), 0, f"<x><summary/><failures>{failure}</failures></x>", ""))
    env = ExerciseEnv(LAB, FakeLabControl(engine), {}, {})
    judged = iter([[], ["the page does not answer"], []])
    return list(move_through_nodes(env, "node4", "192.0.2.1", lambda: next(judged), lambda _: None))


def test_a_service_is_judged_on_each_node_until_one_fails(engine: FakeEngine) -> None:
    found = on_tour(engine, ["node1", "node2", "node3", ""])
    assert found == [
        "on node3: the page does not answer",
        "the start operation of web failed on node3 (port taken)",
    ]
    commands = str([call.arguments for call in engine.calls])
    left = re.findall(r"crm_standby --node (\S+) --lifetime reboot --update", commands)
    back = re.findall(r"crm_standby --node (\S+) --lifetime reboot --delete", commands)
    assert left == back == NODES[:2], "the tour ends at the first problem, and all nodes may work again"


def test_a_service_that_could_run_and_does_not(engine: FakeEngine) -> None:
    found = on_tour(engine, ["node1", ""], then="node2")
    assert found[0] == "after the move: vip is not running on any node"


def test_a_stopped_service_does_not_pass(engine: FakeEngine) -> None:
    assert on_tour(engine, [""])


def test_a_service_that_stays_where_it_was(engine: FakeEngine) -> None:
    assert "stayed on node1" in on_tour(engine, ["node1", "node1"])[0]


# -- words ------------------------------------------------------------------------------------------


def test_a_resource_dies_where_it_runs_and_not_where_it_was() -> None:
    def ran(node: str, last: str) -> str:
        operations = f"<lrm_rsc_op id='vip_last_0' operation='{last}' interval='0'/>"
        operations += "<lrm_rsc_op id='vip_monitor_10000' operation='monitor' interval='10000'/>"
        return f"<node_state uname='{node}'><lrm_resource id='vip'>{operations}</lrm_resource></node_state>"

    cib = ET.fromstring(f"<cib><status>{ran('node1', 'stop')}{ran('node2', 'start')}</status></cib>")
    assert monitor_failure_options(cib, "vip") == ["--op-inject", "vip_monitor_10000@node2=7"]


def test_an_incomplete_simulation_does_not_prove_that_nothing_runs(engine: FakeEngine) -> None:
    engine.script(
        ["crm_simulate"], RunResult((), 0, "<pacemaker-result><modifications/></pacemaker-result>", "")
    )
    assert asked(engine, where={"web": "nowhere"})


def test_the_interval_of_a_monitor_is_judged(engine: FakeEngine) -> None:
    started = answer({"web": "node1"}, steps=("web start", "web monitor"))
    engine.script(
        ["crm_simulate"], RunResult((), 0, started.replace("'monitor'", "'monitor' interval='25000'"), "")
    )
    assert asked(engine, every={"apache": 25}) == []
    assert "25" in asked(engine, every={"apache": 10})[0]


@pytest.mark.parametrize(
    ("steps", "restarts"),
    [(("vip stop", "vip start"), True), (("vip stop",), False), (("vip start",), False)],
)
def test_a_restart_is_a_stop_and_a_start(engine: FakeEngine, steps: tuple[str, ...], restarts: bool) -> None:
    engine.script(["crm_simulate"], RunResult((), 0, answer({"vip": "node1"}, steps=steps), ""))
    assert bool(asked(engine, restarts="vip")) is not restarts
    assert asked(engine, restarts="web"), "it has no monitor that could fail"


def test_each_choice_of_lost_nodes_is_simulated(engine: FakeEngine) -> None:
    engine.script(["sh"], lambda words, _: RunResult(words, 0, " ".join(words), ""))
    engine.script(
        ["crm_simulate"],
        lambda words, cib: RunResult(words, 0, answer({"web": "" if "node3" in cib else "node3"}), ""),
    )
    found = asked(engine, down=["node1", "node2", "node3"], down_count=2, where={"web": "somewhere"})
    assert [problem.partition(":")[0] for problem in found[:2]] == [
        "without node1, node3",
        "without node2, node3",
    ]
