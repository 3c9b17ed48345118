"""The parts of `why` that need no scheduler; tests/lab/why/test_why_saved.py has those that do."""

import random
from dataclasses import replace
from xml.etree import ElementTree as ET

import pytest

from labctl.api.explanations.why_result import account_fields
from labctl.api.why import require_answers
from labctl.base.errors import TimedOut
from labctl.base.run import RunResult
from labctl.diagnose.checks.kernel import KernelLimit
from labctl.diagnose.checks.obstacles import not_examined
from labctl.diagnose.why.cluster import ExplainedCluster
from labctl.diagnose.why.inquiry import BATCH_BYTES, Inquiry
from labctl.diagnose.why.limits import with_limits
from labctl.diagnose.why.links import DependencyGraph
from labctl.diagnose.why.resource import ResourceExplainer, of_live
from labctl.diagnose.why.search import MAX_PARTS, Goal, Search
from labctl.diagnose.why.suspect import cib_without
from labctl.diagnose.why.suspects import Suspects
from labctl.labfile.kernel_features import FEATURES
from labctl.nodes.facts import NodeFacts, ProbeFailure
from labctl.pacemaker.cib.configuration import CibConfiguration
from labctl.pacemaker.cib.elements import INFINITY
from labctl.pacemaker.scheduler.placement import Placement, after
from labctl.pacemaker.status import ClusterNode, ClusterView, FenceEvent, Resource
from tests.rig.cib_states import (
    NEVER,
    cib,
    clone,
    colocation,
    disabled,
    element,
    expression,
    group,
    location,
    node,
    order,
    primitive,
    resource_set,
    result,
    section,
)  # fmt: skip
from tests.rig.errors import raises_code


def view_of(root, **running):
    """A status for the CIB. running: the node of each resource that runs."""
    nodes = tuple(
        ClusterNode(state.get("uname"), state.get("crmd") == "online", False, False, False, False)
        for state in root.iter("node_state")
    )
    resources = []
    for top in root.find("configuration/resources"):
        for name in (member.get("id") for member in top.iter("primitive")):
            role, where = ("Started", (running[name],)) if name in running else ("Stopped", ())
            parents = () if top.tag == "primitive" else (top.get("id"),)
            resources.append(
                Resource(name, "ocf:x:y", role, where, True, True, False, False, False, "", parents)
            )
    return ClusterView("n1", True, False, False, nodes, tuple(resources))


def cluster_of(*parts, **running):
    root = cib(*parts)
    return ExplainedCluster(root, view_of(root, **running))


class Unreachable:
    calls = 0

    def run(self, *_, **__):
        self.calls += 1
        raise TimedOut("late")


def test_the_scheduler_is_not_asked_about_a_resource_that_runs():
    root, runner = cib(group("g", primitive("a"), primitive("b")), location("g", "n2")), Unreachable()
    account = of_live(root, view_of(root, a="n1", b="n1"), {"a": {"n1": 0, "n2": -INFINITY}}, "g", runner)
    assert (account.runs, account.findings, runner.calls) == (("n1",), (), 0)
    assert [place.codes for place in account.places] == [[], ["constraint"]]


@pytest.mark.parametrize(("capacity", "codes"), [("4", ["room"]), ("5", [])])
def test_a_node_without_enough_capacity_left_is_named(capacity, codes):
    root = cib(primitive("a"), primitive("b"))
    configuration = CibConfiguration(root)
    strategy = {"placement-strategy": "utilization"}
    configuration.add_set(configuration.section("crm_config"), "cluster_property_set", "more", strategy)
    owners = configuration.resources() | configuration.nodes()
    for name, cpu in {"a": "3", "b": "2", "n1": "3", "n2": capacity}.items():
        configuration.add_set(owners[name], "utilization", f"{name}-cpu", {"cpu": cpu})
    account = of_live(root, view_of(root, a="n1", b="n2"), {"a": {"n1": 0, "n2": 0}}, "a", Unreachable())
    assert [place.codes for place in account.places] == [[], codes]


def test_an_error_of_the_scheduler_call_is_not_reported_as_a_cause_in_the_cluster():
    root = cib(primitive("a"), location("a", "n2"))
    fields = account_fields(of_live(root, view_of(root), {}, "a", Unreachable()))
    [cause] = fields["causes"]
    assert (cause.code, "late" in cause.message) == ("not-examined", True)
    assert [reason.message for reason in fields["reasons"][1:]] == [cause.message]
    assert "scheduler" not in fields["nodes"][0].message
    assert fields["nodes"][1].codes == ["constraint"]


def test_missing_scores_are_not_taken_for_equal_scores():
    root = cib(primitive("a"))
    account = of_live(root, view_of(root, a="n1"), {}, "a", Unreachable())
    assert [line.text for line in account.lines[1:]] == [not_examined("late")]


@pytest.mark.parametrize(
    "facts",
    [
        ProbeFailure("n1", "on", "late"),
        ProbeFailure("n1", "", "podman does not answer"),
        NodeFacts("n1", 1.0, tool_errors={"crm_mon": "no answer within 5 s"}),
    ],
)
def test_a_status_that_could_not_be_read_does_not_mean_that_a_resource_is_absent(facts):
    stopped = {
        "n2": ProbeFailure("n2", "off", "off"),
        "n3": NodeFacts("n3", 1.0, tool_errors={"crm_mon": "down"}),
    }
    require_answers(stopped, fix="")
    with raises_code("why.no_status"):
        require_answers({**stopped, "n1": facts}, fix="")


class Mute:
    """A scheduler that gives no answer for any copy of the CIB."""

    def __init__(self):
        self.inputs = []

    def run(self, argv, *, stdin, **_):
        self.inputs.append(stdin)
        return RunResult(tuple(argv), 0, "", "")


def test_copies_that_the_scheduler_fails_on_are_not_an_unknown_cause():
    inquiry = Inquiry(cluster_of(primitive("a"), location("a", "n1"), location("a", "n2")), {}, Mute())
    [cause] = account_fields(ResourceExplainer(inquiry, "a").account())["causes"]
    assert cause.code == "not-examined"


def test_a_command_gets_only_as_many_copies_as_fit_in_a_node():
    parts = primitive("a"), location("a", "n1"), location("a", "n2")
    cluster, scheduler = cluster_of(*parts), Mute()
    cluster.cib.find(".//primitive").set("description", "x" * (BATCH_BYTES * 2 // 3))
    Inquiry(cluster, {}, scheduler).find("stopped", Goal(("a",)))
    assert len(scheduler.inputs) > 1
    assert max(map(len, scheduler.inputs)) <= BATCH_BYTES


def story(root, view, name):
    """For a scheduler that starts the resource on n2."""
    cluster = ExplainedCluster(root, view, Placement({name: {"n2": [(name, False)]}}))
    return ResourceExplainer(Inquiry(cluster, {}), name, is_live=True).account()


@pytest.mark.parametrize(("code_on_n2", "runs"), [(6, ()), (0, ("n2",))])
def test_a_resource_does_not_run_where_its_parameters_were_rejected(code_on_n2, runs):
    states = node("n1", result("db", "stop", 6)), node("n2", result("db", "start", code_on_n2))
    root = cib(primitive("db"), *states)
    view = view_of(root, db="n1")
    view = replace(view, resources=(replace(view.resources[0], nodes=("n1", "n2"), failed=True),))
    account = ResourceExplainer(Inquiry(ExplainedCluster(root, view), {}), "db", is_live=True).account()
    assert account.runs == runs == tuple(place.node for place in account.places if place.runs)
    assert any("crm_resource --validate" in line.text for line in account.lines)


def test_what_is_about_to_start_is_waited_for():
    root = cib(primitive("db"))
    assert [line.argv for line in story(root, view_of(root), "db").lines if line.argv] == [
        ("crm_resource", "--wait")
    ]


def test_nobody_knows_what_runs_on_a_lost_node():
    root = cib(primitive("vip"))
    view = view_of(root, vip="n1")
    nodes = (replace(view.nodes[0], online=False, unclean=True), view.nodes[1])
    failed = FenceEvent("n1", "reboot", "failed", reason="No such device")
    account = story(root, replace(view, nodes=nodes, fencings=(failed,)), "vip")
    assert account.runs == ()
    assert any("No such device" in line.text for line in account.lines)


@pytest.mark.parametrize(
    ("status", "command"), [("failed", "pcs"), ("pending", "crm_resource"), ("success", "")]
)
def test_a_start_that_waits_for_unfencing_names_the_device(status, command):
    root = cib(primitive("app"), primitive("gate", provides="unfencing"))
    history = (FenceEvent("n1", "on", "failed", at=1), FenceEvent("n1", "on", status, at=2))
    view = replace(view_of(root), fencings=history)
    cluster = ExplainedCluster(root, view, Placement.of(view_of(root, app="n1")))
    account = ResourceExplainer(Inquiry(cluster, {}), "app", is_live=True).account()
    assert "".join(line.argv[0] for line in account.lines if "gate" in line.text) == command
    assert [(wait.code, wait.nodes) for wait in account.waits] == [("unfencing", ("n1",))] * bool(command)


@pytest.mark.parametrize(("other", "is_named"), [(5, False), (20, True)])
def test_a_weaker_preference_for_another_node_is_no_objection(other, is_named):
    root = cib(primitive("a"), location("a", "n1", "10"), location("a", "n2", str(other)))
    account = of_live(root, view_of(root, a="n1"), {"a": {"n1": 30, "n2": other}}, "a", Unreachable())
    assert any("n2" in line.text for line in account.lines) == is_named


@pytest.mark.parametrize(
    ("constraint", "expected"),
    [
        (element("rsc_order", resource_set("a", "b", "c")), "b<a c<b"),
        (
            element("rsc_order", resource_set("a", "b", sequential="false"), resource_set("c", "d")),
            "c<a c<b d<c",
        ),
        (
            element("rsc_colocation", resource_set("a", "b"), resource_set("c", "d"), score="INFINITY"),
            "a<d b<a d<c",
        ),
        (order("a", "b", first_action="stop"), "a<b"),
        (order("a", "b", kind="Optional"), ""),
        (colocation("a", "b", 100), ""),
    ],
)
def test_who_needs_whom(constraint, expected):
    links = DependencyGraph(cluster_of(*map(primitive, "abcd"), constraint))
    steps = [step for name in "abcd" for step in links.primaries(name) if step.link.is_needed]
    assert sorted(f"{step.dependent}<{step.primary}" for step in steps) == expected.split()


@pytest.mark.parametrize(
    ("parts", "nodes", "is_certain"),
    [
        ([expression("speed", "lt", 10)], ["n1"], True),  # as numbers; an unset attribute is not less
        ([expression("speed", "lt", 10, type="string")], [], True),
        ([expression("speed", "ne", 9)], ["n2", "n3"], True),
        ([expression("#uname", "eq", "N2")], ["n2"], True),
        ([expression("speed", "defined"), element("date_expression", operation="gt")], ["n1", "n2"], False),
        ([element("rule", id_ref="rule")], ["n1", "n2", "n3"], False),  # refers to itself
    ],
)
def test_rules(parts, nodes, is_certain):
    constraint = element("rsc_location", element("rule", *parts, id="rule", score=NEVER), rsc="a")
    [found] = cluster_of(
        primitive("a"), constraint, node("n1", speed=9), node("n2", speed=10), node("n3")
    ).locations()
    assert (list(found.scores), found.is_certain) == (nodes, is_certain)


@pytest.mark.parametrize(
    ("pattern", "resources", "is_certain"),
    [("^a", ("ab",), True), ("!^a", ("b",), True), ("(a+)+$", ("ab", "b"), False), ("(", ("ab", "b"), False)],
)
def test_only_simple_patterns_are_evaluated(pattern, resources, is_certain):
    constraint = element("rsc_location", rsc_pattern=pattern, node="n1", score=NEVER)
    [found] = cluster_of(primitive("ab"), primitive("b"), constraint).locations()
    assert (found.resources, found.is_certain) == (resources, is_certain)


def test_the_original_cib_is_not_changed():
    cluster = cluster_of(
        clone("c", disabled("a"), promotable="true"), location("c", "n1"), node("n1", standby="on")
    )
    before = ET.tostring(cluster.cib)
    changed = ET.tostring(cib_without(cluster.cib, Suspects(cluster).all))
    assert ET.tostring(cluster.cib) == before
    assert not [word for word in (b"Stopped", b"rsc_location", b"standby") if word in changed]


def search(count, needed):
    """A group of disabled members, and a scheduler that starts the last one once `needed` are enabled."""
    names = [f"r{number}" for number in range(count)]
    rounds = []

    def scheduler(trials):
        rounds.append(len(trials))
        works = (needed <= {suspect.resources[0] for suspect in trial} for trial in trials)
        return [Placement({names[-1]: {"n1": [(names[-1], False)]}} if runs else {}) for runs in works]

    made = Search(Suspects(cluster_of(group("g", *map(disabled, names)))), Goal((names[-1],)), scheduler, {})
    return {cause.resource for cause in made.causes()}, made.is_complete, rounds


@pytest.mark.parametrize("seed", range(20))
def test_the_search_finds_exactly_the_suspects_that_matter(seed):
    chance = random.Random(seed)  # noqa: S311 (a seeded test)
    count = chance.randint(4, 30)
    needed = {f"r{number}" for number in chance.sample(range(count), chance.randint(1, 4))}
    assert search(count, needed)[:2] == (needed, True)


def test_one_cause_takes_one_run():
    assert search(1, {"r0"}) == ({"r0"}, True, [1])


def test_many_causes_are_cut_off_and_that_is_said():
    found, is_complete, rounds = search(100, {f"r{number}" for number in range(100)})
    assert (len(found), is_complete) == (MAX_PARTS, False)
    assert sum(rounds) < 30


def test_an_unreachable_goal_has_no_causes():
    assert search(3, {"other"})[0] == set()


def graph(*actions):
    """actions: an operation, its node, and the operations that it waits for."""
    root = section("transition_graph")
    for task, host, *inputs in map(str.split, actions):
        action = element("rsc_op", element("primitive", id="a"), id=task, operation=task)
        action.set("on_node", host)
        triggers = (section("trigger", element("rsc_op", id=name)) for name in inputs)
        root.append(section("synapse", section("action_set", action), section("inputs", *triggers)))
    return root


@pytest.mark.parametrize(
    ("actions", "nodes", "promoted"),
    [
        (["start n1", "stop n1"], ("n1",), ()),
        (["stop n1", "start n1 stop promote", "promote n1 start"], (), ()),
        (["migrate_from n2", "migrate_to n1", "stop n1"], ("n2",), ()),
        (["promote n2", "start n2", "stop n1", "demote n1"], ("n2",), ("n2",)),
        (["monitor n2", "demote n2"], ("n1",), ()),
    ],
)
def test_the_placement_after_a_transition(actions, nodes, promoted):
    placement = after(view_of(cib(primitive("a")), a="n1"), graph(*actions))
    assert (placement.nodes("a"), placement.nodes("a", promoted=True)) == (nodes, promoted)


def test_stopping_a_surplus_instance_leaves_the_other():
    view = view_of(cib(clone("c", primitive("a"))), a="n1")
    assert after(replace(view, resources=view.resources * 2), graph("stop n1")).nodes("a") == ("n1",)


def test_a_configured_resource_that_the_status_omits_is_known():
    cluster = ExplainedCluster(
        cib(primitive("a"), clone("c", group("g", primitive("b")))), view_of(cib(primitive("a")))
    )
    assert (cluster.names_with_parents("b"), cluster.primitives_in("c"), cluster.runs("c")) == (
        ("b", "g", "c"),
        ["b"],
        False,
    )


@pytest.mark.parametrize("is_live", [True, False])
def test_a_pending_start_is_not_running(is_live):
    operations = section("operations", element("op", name="start", interval="0", timeout="10min"))
    pending = ET.Element("lrm_rsc_op", {"operation": "start", "op-status": "-1", "last-rc-change": "86400"})
    root = cib(primitive("db", operations), node("n1", ("db", pending)))
    view = view_of(root, db="n1")
    view = replace(view, resources=(replace(view.resources[0], role="Starting"),))
    account = ResourceExplainer(Inquiry(ExplainedCluster(root, view), {}), "db", is_live=is_live).account()
    [wait] = account.waits
    assert (account.runs, [place.runs for place in account.places]) == ((), [False])
    assert (wait.code, wait.nodes, wait.text.values["timeout"]) == ("busy", ("n1",), 600)
    assert ("1970-01-02" in wait.text) is not is_live


def test_a_limit_is_named_for_what_still_waits_for_the_limited_resource():
    root = cib(group("files", primitive("server"), primitive("vip")), primitive("other"))
    limit = KernelLimit(FEATURES[0], ("server",), "labctl up")
    for name, commands in {"vip": ["labctl up"], "other": []}.items():
        account = with_limits(story(root, view_of(root, server="n2"), name), [limit])
        assert [line.command for line in account.lines if line.command] == commands
